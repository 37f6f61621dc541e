/**
 * Collects the effects of a step. Only this file decides whether a message may be sent now or is
 * held until a write is durable ("respond after updating stable storage", Figure 2). Invariant: no
 * message is sent in a term that is not durable here.
 */
import type {
  Effects,
  Entry,
  Event,
  PeerMessage,
  Persist,
  ProposalOutcome,
  Reply,
} from './message.ts';
import type { RaftState } from './state.ts';

const NONE: readonly never[] = Object.freeze([]);

/** The effects of a step without effects. Shared and frozen. */
const NO_EFFECTS: Effects = Object.freeze({
  messages: NONE,
  persist: null,
  commits: NONE,
  replies: NONE,
  snapshotChunk: null,
  events: NONE,
});

/** Whether this step changed something that must become durable. */
export function isDirty(raft: RaftState): boolean {
  return (
    raft.hardStateDirty ||
    raft.appendedFrom !== 0 ||
    raft.truncatedFrom !== 0 ||
    raft.installing !== null ||
    raft.repairWrite !== null
  );
}

/** Sends `message` immediately if the current term is durable here, otherwise as soon as it is. */
export function send(raft: RaftState, message: PeerMessage): void {
  if (raft.durableTerm !== raft.currentTerm) hold(raft, message);
  else if (raft.outMessages === null) raft.outMessages = [message];
  else raft.outMessages.push(message);
}

/**
 * Sends `message` when all writes so far, including the one of this step, are durable, if the term
 * is still the same then. On a full disk a write may wait forever, so of several held messages
 * with the same purpose only the latest is kept.
 */
export function hold(raft: RaftState, message: PeerMessage): void {
  const seq = raft.issuedSeq + (isDirty(raft) ? 1 : 0);
  const { held } = raft;
  let latest = message;
  for (let i = held.length - 1; i >= 0 && held[i]!.seq === seq; i -= 1) {
    const earlier = held[i]!.message;
    if (!isRenewedBy(earlier, message)) continue;
    latest = renewed(earlier, message);
    held.splice(i, 1);
    break;
  }
  held.push({ seq, term: raft.currentTerm, message: latest });
}

/** Whether `later` makes `earlier` unnecessary. */
function isRenewedBy(earlier: PeerMessage, later: PeerMessage): boolean {
  if (earlier.type !== later.type || earlier.to !== later.to) return false;
  if (earlier.term !== later.term) return true;
  if ('success' in earlier && 'success' in later) return earlier.success === later.success;
  // Each of these belongs to a command of one client, so none replaces another.
  const isForwarded = earlier.type === 'ForwardProposal' || earlier.type === 'ForwardProposalReply';
  return !isForwarded || earlier.id === (later as typeof earlier).id;
}

/** Messages can be reordered, so an acknowledgement keeps the highest matchIndex of both. */
function renewed(earlier: PeerMessage, later: PeerMessage): PeerMessage {
  if (earlier.type !== 'AppendEntriesReply' || later.type !== 'AppendEntriesReply') return later;
  if (earlier.term !== later.term || !later.success) return later;
  const matchIndex = Math.max(earlier.matchIndex, later.matchIndex);
  const round = Math.max(earlier.round, later.round);
  const { type, from, to, term, success, rejectedIndex, conflictIndex, conflictTerm } = later;
  return {
    type,
    from,
    to,
    term,
    success,
    matchIndex,
    rejectedIndex,
    conflictIndex,
    conflictTerm,
    round,
    lastIndex: later.lastIndex,
    promise: later.promise,
  };
}

/** Sends a message that was held. */
export function release(raft: RaftState, message: PeerMessage): void {
  if (raft.outMessages === null) raft.outMessages = [message];
  else raft.outMessages.push(message);
}

export function reply(raft: RaftState, outcome: Reply): void {
  if (raft.outReplies === null) raft.outReplies = [outcome];
  else raft.outReplies.push(outcome);
}

export function event(raft: RaftState, happened: Event): void {
  if (raft.outEvents === null) raft.outEvents = [happened];
  else raft.outEvents.push(happened);
}

/** Reports the result of a proposal to the local driver, or to the member that forwarded it. */
export function replyToProposal(
  raft: RaftState,
  id: number,
  origin: number,
  outcome: ProposalOutcome,
): void {
  if (origin === 0) {
    reply(raft, { type: 'ProposalReply', id, result: outcome });
    return;
  }
  send(raft, {
    type: 'ForwardProposalReply',
    from: raft.id,
    to: origin,
    term: raft.currentTerm,
    id,
    outcome,
  });
}

export function beginStep(raft: RaftState, at: number): void {
  if (at > raft.now) raft.now = at;
  raft.beforeTerm = raft.currentTerm;
  raft.beforeVotedFor = raft.votedFor;
  raft.beforeCommitIndex = raft.commitIndex;
}

/** Ends the step: returns its effects as one immutable value, and clears the outbox. */
export function takeEffects(raft: RaftState, persist: Persist | null): Effects {
  const messages = raft.outMessages;
  const commits: readonly Entry[] | null = raft.outCommits;
  const replies = raft.outReplies;
  const events = raft.outEvents;
  const snapshotChunk = raft.outChunk;

  raft.hardStateDirty = false;
  raft.appendedFrom = 0;
  raft.truncatedFrom = 0;
  raft.installing = null;
  raft.repairWrite = null;
  raft.commitCheckDue = false;

  if (
    messages === null &&
    persist === null &&
    commits === null &&
    replies === null &&
    events === null &&
    snapshotChunk === null
  ) {
    return NO_EFFECTS;
  }

  raft.outMessages = null;
  raft.outCommits = null;
  raft.outReplies = null;
  raft.outEvents = null;
  raft.outChunk = null;
  return {
    messages: messages ?? NONE,
    persist,
    commits: commits ?? NONE,
    replies: replies ?? NONE,
    snapshotChunk,
    events: events ?? NONE,
  };
}
