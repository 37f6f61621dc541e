/**
 * Role changes (Figure 4) and the election timer. Invariants: currentTerm only grows; a new term
 * starts without a vote; state that belongs to a role is cleared when the role ends.
 */
import { appendNoop } from './append.ts';
import { type MemberId, memberOf } from './configuration.ts';
import type { Role, Term } from './message.ts';
import { event } from './outbox.ts';
import { forgetQueue } from './overload.ts';
import { PURPOSE_ELECTION, uniform } from './random.ts';
import type { RaftState } from './state.ts';
import { adoptPeers, configurationInForce } from './tracker.ts';

/**
 * F2 RS.A.2: a higher term is adopted, and this member becomes a follower in it, without a vote.
 */
export function becomeFollower(
  raft: RaftState,
  term: Term,
  leader: MemberId,
  reason: string,
): void {
  if (term > raft.currentTerm) enterTerm(raft, term, 0);
  const wasFollower = raft.role === 'follower';
  raft.role = 'follower';
  if (!wasFollower) {
    leaveRole(raft);
    resetElectionTimer(raft);
    announce(raft, 'follower', reason);
  }
  setLeader(raft, leader);
}

/** Dissertation 9.6: asks for votes before the election, and changes nothing durable. */
export function becomePreCandidate(raft: RaftState, reason: string): void {
  leaveRole(raft);
  raft.role = 'pre-candidate';
  setLeader(raft, 0);
  resetElectionTimer(raft);
  announce(raft, 'pre-candidate', reason);
}

/**
 * F2 RS.C.1: increment currentTerm, vote for self, reset the election timer (the requests are sent
 * when the vote is durable).
 */
export function becomeCandidate(raft: RaftState, reason: string): void {
  leaveRole(raft);
  raft.role = 'candidate';
  enterTerm(raft, raft.currentTerm + 1, raft.id);
  setLeader(raft, 0);
  resetElectionTimer(raft);
  announce(raft, 'candidate', reason);
}

/**
 * F2 RS.C.2: votes from a majority make a leader. nextIndex and matchIndex are initialised; the
 * no-op is its first entry.
 */
export function becomeLeader(raft: RaftState): void {
  leaveRole(raft);
  raft.role = 'leader';
  raft.electionDeadline = Infinity;
  raft.heartbeatDeadline = raft.now + raft.config.heartbeatInterval;
  raft.leaderlessTimeouts = 0;

  adoptPeers(raft);
  raft.confirmedRound = raft.round;
  raft.leaseSurrendered = false;
  raft.ledTerm = raft.currentTerm;
  raft.forwardSeen = [];
  raft.forwardQueued = [];
  raft.nextPreferenceAt = raft.now + raft.config.electionTimeoutMax;
  raft.uncommittedBytes = raft.log.bytesBetween(raft.commitIndex + 1, raft.log.lastIndex);
  raft.aboveHighWater = false;

  setLeader(raft, raft.id);
  announce(raft, 'leader', 'elected by a majority');
  raft.termStartIndex = appendNoop(raft);
  raft.lastIndexAtBeat = raft.termStartIndex;
}

function enterTerm(raft: RaftState, term: Term, votedFor: MemberId): void {
  raft.currentTerm = term;
  raft.votedFor = votedFor;
  raft.hardStateDirty = true;
  // Messages that wait for a write are only sent in their own term.
  raft.held = [];
  raft.echoedRound = 0;
  raft.matchedIndex = 0;
  raft.leader = 0;
}

/**
 * Clears the state of the current role, above all the matchIndexes. Open requests are answered at
 * the end of the step.
 */
function leaveRole(raft: RaftState): void {
  raft.heartbeatDeadline = Infinity;
  raft.peers = [];
  raft.incomingSlots = [];
  raft.outgoingSlots = [];
  raft.votesGranted = [];
  forgetQueue(raft);
}

function announce(raft: RaftState, role: Role, reason: string): void {
  raft.roleReason = reason;
  event(raft, { type: 'BecameRole', role, term: raft.currentTerm, reason });
}

function setLeader(raft: RaftState, leader: MemberId): void {
  if (raft.leader === leader) return;
  raft.leader = leader;
  if (leader !== 0) event(raft, { type: 'LeaderKnown', leader, term: raft.currentTerm });
}

/**
 * F2 RS.C.3 and the timer half of F2 RS.F.2: a message from a leader of this term arrived. Returns
 * false if it must be ignored (a term cannot have two leaders, so a message from a second one is
 * damaged).
 */
export function hearLeader(raft: RaftState, from: MemberId): boolean {
  if (raft.role === 'leader') return false;
  if (raft.leader !== from) {
    if (raft.leader !== 0) return false;
    becomeFollower(raft, raft.currentTerm, from, 'it heard from the leader of this term');
  }
  raft.lastLeaderContact = raft.now;
  raft.leaderlessTimeouts = 0;
  waitForElection(raft, timeoutForLeader(raft));
  return true;
}

/**
 * How long a follower waits for its leader. Taking turns, the first one stands right after the
 * shortest timeout. That needs voters who object while they still hear the leader, or one bad link
 * would depose it sooner. Elections that follow a failed one always use drawn timeouts.
 */
export function timeoutForLeader(raft: RaftState): number {
  const { preVote, checkQuorum, electionTimeoutMin, electionTimeoutMax } = raft.config;
  if (!preVote || !checkQuorum || priorityHandicap(raft) > 0) return raft.electionTimeout;
  return turnBetween(raft, electionTimeoutMin, electionTimeoutMax);
}

/**
 * The part of a turn that passes first, since the others may have heard the leader a little later.
 */
const GRACE = 1 / 16;

/**
 * This follower's wait, between `shortest` and `longest` ms. The voters after the leader take turns
 * in the cyclic order of their ids, so that they do not split the vote.
 */
export function turnBetween(raft: RaftState, shortest: number, longest: number): number {
  const { id, leader, incomingVoters } = raft;
  let ahead = 0;
  for (const voter of incomingVoters) {
    if (leader < id ? leader < voter && voter < id : leader < voter || voter < id) ahead += 1;
  }
  const turn = (longest - shortest) / (incomingVoters.length + 1);
  return shortest + Math.floor((ahead + GRACE) * turn);
}

/** Draws a new timeout, once per wait, so that reading the timer never changes it. */
export function resetElectionTimer(raft: RaftState): void {
  const { electionTimeoutMin, electionTimeoutMax } = raft.config;
  const drawn = uniform(
    raft.seed,
    PURPOSE_ELECTION,
    raft.drawOrdinal,
    electionTimeoutMin,
    electionTimeoutMax,
  );
  raft.drawOrdinal += 1;
  raft.electionTimeout = drawn + priorityHandicap(raft);
  waitForElection(raft);
}

/**
 * Restarts the election timer. It does not fire before the promises of earlier boots expire, since
 * this member's own election would break them.
 */
export function waitForElection(raft: RaftState, timeout = raft.electionTimeout): void {
  raft.electionDeadline = Math.max(raft.now + timeout, raft.refuseVotesUntil);
}

/**
 * Members with a lower priority wait longer, but each timeout without a leader halves the
 * difference, so that a failed preferred member does not delay the others for long.
 */
function priorityHandicap(raft: RaftState): number {
  const members = configurationInForce(raft).members;
  const own = memberOf(configurationInForce(raft), raft.id)?.priority ?? 0;
  let rank = 0;
  // This runs at each heartbeat, where an iterator is measurably slower.
  for (let i = 0; i < members.length; i += 1) {
    if (members[i]!.priority > own && members[i]!.role === 'voter') rank += 1;
  }
  const halvings = Math.min(raft.leaderlessTimeouts, 30);
  return (Math.min(rank, 4) * raft.config.electionTimeoutMin) >> halvings;
}
