/**
 * Client commands (Figure 2, "Rules for Servers, Leaders"): append, refuse with a reason, or
 * forward to the leader; and the single final result of each. Invariants: an id is answered exactly
 * once; `rejected` only if no member appended it; `superseded` only if another entry is committed
 * in its place.
 */
import { appendOwnEntry } from './append.ts';
import { advanceCommitIndex } from './commit.ts';
import type { MemberId } from './configuration.ts';
import { isDiskSlow, isSilenced } from './durability.ts';
import { entrySize } from './log.ts';
import type {
  Entry,
  ForwardProposal,
  ForwardProposalReply,
  Proposal,
  ProposalOutcome,
  RefusalCode,
} from './message.ts';
import { MIN_BANDWIDTH, requestTimeout } from './options.ts';
import { replyToProposal, send } from './outbox.ts';
import { admit } from './overload.ts';
import { isLogSmall, requestSnapshot } from './snapshot.ts';
import { type OpenProposal, type RaftState, REQUESTS_PER_BOOT } from './state.ts';

/** The size of an entry without its data. */
const EMPTY_ENTRY_SIZE = entrySize({
  index: 0,
  term: 0,
  kind: 'noop',
  data: new Uint8Array(0),
  checksum: 0,
  configuration: null,
} satisfies Entry);

/**
 * A proposal below this size crosses the slowest supported link in a second, so retries are cheap.
 */
const LARGE_PROPOSAL = 1000 * MIN_BANDWIDTH;

/** F2 RS.L.2: a command from a client: append it to the log, respond after it is committed. */
export function handlePropose(raft: RaftState, proposals: readonly Proposal[]): void {
  for (let i = 0; i < proposals.length; i += 1) {
    const { id, data, checksum = 0, client = 0 } = proposals[i]!;
    if (raft.role === 'leader') proposeHere(raft, id, 0, data, checksum, client);
    else proposeElsewhere(raft, id, data, checksum);
  }
}

function proposeHere(
  raft: RaftState,
  id: number,
  origin: MemberId,
  data: Uint8Array,
  checksum: number,
  client: number,
): void {
  const refusal = refusalFor(raft, data.length, client);
  if (refusal !== null) {
    reject(raft, id, origin, refusal);
    return;
  }
  const index = appendOwnEntry(raft, 'command', data, checksum, null);
  openProposal(raft, id, index, origin);
}

/** Back-pressure, and the states in which no new proposals are accepted. */
function refusalFor(raft: RaftState, length: number, client: number): RefusalCode | null {
  const { config } = raft;
  if (raft.transfer !== null) return 'TRANSFERRING';
  if (raft.diskFull) return 'NO_SPACE';
  if (length > config.maxEntryBytes) return 'ENTRY_TOO_LARGE';
  const size = length + EMPTY_ENTRY_SIZE;
  if (raft.uncommittedBytes > 0 && raft.uncommittedBytes + size > config.maxUncommittedBytes) {
    return 'UNCOMMITTED_LIMIT';
  }
  if (!admit(raft, size, client)) return 'UNCOMMITTED_LIMIT';
  // A snapshot may free nothing of a small log, so a large command would be refused for ever.
  if (raft.log.bytes + size > config.maxLogBytes && !isLogSmall(raft)) {
    requestSnapshot(raft, 'bytes');
    return 'LOG_LIMIT';
  }
  return null;
}

/** Registers a proposal that has to be answered. */
export function openProposal(raft: RaftState, id: number, index: number, origin: MemberId): void {
  raft.proposals.push({ id, index, term: raft.currentTerm, origin });
}

export function reject(raft: RaftState, id: number, origin: MemberId, code: RefusalCode): void {
  replyToProposal(raft, id, origin, { outcome: 'rejected', code, leader: raft.leader });
}

function proposeElsewhere(raft: RaftState, id: number, data: Uint8Array, checksum: number): void {
  if (raft.leader === 0) {
    reject(raft, id, 0, 'NO_LEADER');
    return;
  }
  if (!raft.config.forwardProposals || isSilenced(raft)) {
    reject(raft, id, 0, raft.config.forwardProposals ? 'NOT_READY' : 'NOT_LEADER');
    return;
  }

  const request = raft.nextRequest;
  raft.nextRequest += 1;
  raft.forwardTerm = raft.currentTerm;
  raft.forwardLeader = raft.leader;
  const expiresAt = raft.now + requestTimeout(raft.config);
  // Allow for two transfers at the minimum bandwidth: to the leader, and on to the followers.
  const travel = Math.ceil((2 * data.length) / MIN_BANDWIDTH);
  raft.forwardedProposals.push(
    data.length < LARGE_PROPOSAL
      ? { id, request, expiresAt }
      : { id, request, expiresAt, limit: expiresAt + travel },
  );
  send(raft, {
    type: 'ForwardProposal',
    from: raft.id,
    to: raft.leader,
    term: raft.currentTerm,
    id: request,
    data,
    checksum,
    hops: 1,
  });
}

/**
 * Handles a command forwarded by a follower. Only the leader of the sender's own term accepts it: a
 * term has only one leader, so neither a duplicated message nor an outdated hint can execute it
 * twice. `rejected` is only sent if no copy can have been accepted: for a term that this member led
 * since its last boot. Otherwise it does not answer, and the sender reports the result as unknown.
 */
export function handleForwardProposal(raft: RaftState, rpc: ForwardProposal): void {
  if (rpc.term !== raft.ledTerm || !isFirstCopy(raft, rpc)) return;
  if (rpc.hops > raft.config.maxForwardHops) reject(raft, rpc.id, rpc.from, 'TOO_MANY_HOPS');
  else if (raft.role !== 'leader') reject(raft, rpc.id, rpc.from, 'NOT_LEADER');
  else if (rpc.refusal !== undefined) reject(raft, rpc.id, rpc.from, rpc.refusal);
  // All clients of a follower share one turn in a full queue.
  else proposeHere(raft, rpc.id, rpc.from, rpc.data, rpc.checksum, -rpc.from);
}

/** A driver that reorders proposals first names them, so that each is still accepted once. */
function isFirstCopy(raft: RaftState, rpc: ForwardProposal): boolean {
  const { from } = rpc;
  for (const id of rpc.queued ?? []) {
    if (isFirstSeen(raft, { from, id })) raft.forwardQueued.push({ from, id });
  }
  const at = raft.forwardQueued.findIndex((one) => one.from === from && one.id === rpc.id);
  if (at !== -1) raft.forwardQueued.splice(at, 1);
  return at !== -1 || isFirstSeen(raft, rpc);
}

/**
 * A repeated or reordered request gets no answer: the result of the first copy counts, and the
 * sender reports a lost one as unknown.
 */
function isFirstSeen(raft: RaftState, rpc: Pick<ForwardProposal, 'from' | 'id'>): boolean {
  const boot = Math.floor(rpc.id / REQUESTS_PER_BOOT);
  const at = raft.forwardSeen.findIndex((seen) => seen.from === rpc.from && seen.boot === boot);
  const seen = { from: rpc.from, boot, highest: rpc.id };
  if (at === -1) {
    raft.forwardSeen.push(seen);
    return true;
  }
  if ((raft.forwardSeen[at]?.highest ?? 0) >= rpc.id) return false;
  raft.forwardSeen[at] = seen;
  return true;
}

export function handleForwardProposalReply(raft: RaftState, rpc: ForwardProposalReply): void {
  const at = raft.forwardedProposals.findIndex((forwarded) => forwarded.request === rpc.id);
  if (at === -1) return;
  const { id } = raft.forwardedProposals[at]!;
  raft.forwardedProposals.splice(at, 1);
  adoptOutcome(raft, rpc.outcome);
  replyToProposal(raft, id, 0, rpc.outcome);
}

/**
 * If this log has an entry of the same term at the committed index, that entry and all before it
 * are committed (Log Matching, 5.3). Without this, a client's answer would wait for the next
 * heartbeat to repeat what the leader has just reported.
 */
function adoptOutcome(raft: RaftState, outcome: ProposalOutcome): void {
  if (outcome.outcome !== 'committed') return;
  if (raft.log.termAt(outcome.index) === outcome.term) advanceCommitIndex(raft, outcome.index);
}

/**
 * Ends forwarded proposals whose answer can no longer be relied upon: the leader changed, or it
 * took too long.
 */
export function endForwardedProposals(raft: RaftState): void {
  const changed = raft.forwardTerm !== raft.currentTerm || raft.forwardLeader !== raft.leader;
  const open = raft.forwardedProposals;
  let ended = 0;
  while (ended < open.length) {
    const { id, expiresAt } = open[ended]!;
    if (!changed && expiresAt > raft.now) break;
    replyToProposal(raft, id, 0, { outcome: 'unknown', index: 0, term: raft.forwardTerm });
    ended += 1;
  }
  open.splice(0, ended);
}

/**
 * A leader's proposals end as committed when their entries are delivered to the state machine, in
 * log order. With a stuck disk that may never happen, so then they end with what is known.
 */
export function endCommittedProposals(raft: RaftState): void {
  const open = raft.proposals;
  let head = raft.proposalsHead;
  const isStuck = isDiskSlow(raft);
  const decided = isStuck ? raft.commitIndex : raft.deliveredIndex;
  while (head < open.length) {
    const { id, index, term, origin } = open[head]!;
    const outcome = index <= decided ? 'committed' : 'unknown';
    if (outcome === 'unknown' && !(isStuck && raft.diskFull)) break;
    replyToProposal(raft, id, origin, { outcome, index, term });
    head += 1;
  }

  raft.proposalsHead = head;
  if (head === open.length) {
    while (open.length > 0) open.pop();
    raft.proposalsHead = 0;
  } else if (head >= 1024) {
    open.splice(0, head);
    raft.proposalsHead = 0;
  }
}

/** Leadership is lost: every open proposal ends now, with the knowledge at the end of this step. */
export function endAllProposals(raft: RaftState): void {
  for (let i = raft.proposalsHead; i < raft.proposals.length; i += 1) {
    const open = raft.proposals[i]!;
    replyToProposal(raft, open.id, open.origin, outcomeOnLoss(raft, open));
  }
  raft.proposals = [];
  raft.proposalsHead = 0;
}

/**
 * An entry that was overwritten here may exist on other members and still be committed (Figure 8),
 * so only a different *committed* entry in its place proves that it is lost.
 */
function outcomeOnLoss(raft: RaftState, open: OpenProposal): ProposalOutcome {
  const { index, term } = open;
  const termThere = index <= raft.commitIndex ? raft.log.termAt(index) : undefined;
  if (termThere === undefined) return { outcome: 'unknown', index, term };
  return { outcome: termThere === term ? 'committed' : 'superseded', index, term };
}
