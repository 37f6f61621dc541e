/**
 * Repair of members that lack entries which they acknowledged, because a disk lost them or was set
 * back to an old copy. Recovery detects the first case (Recovered.repairUntil). The second is only
 * known to a leader, which remembers the acknowledgements of its term. Invariant: the member neither
 * votes nor acknowledges until those entries and a commit index of its leader are durable.
 */
import type { MemberId } from './configuration.ts';
import type { AppendEntries, AppendEntriesReply, Index, InstallSnapshot, Term } from './message.ts';
import { event } from './outbox.ts';
import type { Progress } from './progress.ts';
import type { RaftState } from './state.ts';

/** A repair in which the member has heard a leader. */
export interface Repair {
  /** The term of that leader, and the first commit index that it named. */
  readonly term: Term;
  readonly commitIndex: Index;
  /** The write that ends the repair, or 0 until it is issued. */
  readonly lastSeq: number;
}

// --- leader

/**
 * Detects lost entries: a reply shows a log that lacks an acknowledged entry, although the
 * message that it answers was sent after that acknowledgement arrived. The lost entries no longer
 * count as matched. Returns whether any were lost.
 */
export function noteLoss(raft: RaftState, progress: Progress, rpc: AppendEntriesReply): boolean {
  const { id, matchIndex, matchRound } = progress;
  if (rpc.round <= matchRound) return false;
  const held = heldAtMost(raft, matchIndex, rpc);
  if (held >= matchIndex) return false;
  event(raft, { type: 'FollowerLost', id, fromIndex: held + 1, toIndex: matchIndex });
  progress.lostUntil = Math.max(progress.lostUntil, matchIndex);
  progress.matchIndex = 0;
  return true;
}

/**
 * The last index at which the follower's log can equal the leader's. An old copy may be long and
 * still lack the entry at `matchIndex`; then its refusal names an earlier index or an older term.
 */
function heldAtMost(raft: RaftState, matchIndex: Index, rpc: AppendEntriesReply): Index {
  const { success, lastIndex, rejectedIndex, conflictIndex, conflictTerm } = rpc;
  if (success || conflictIndex >= rejectedIndex || lastIndex < matchIndex) return lastIndex;
  const isOwn = matchIndex >= raft.termStartIndex;
  const matchTerm = isOwn ? raft.currentTerm : (raft.log.termAt(matchIndex) ?? 0);
  return conflictTerm < matchTerm ? Math.min(conflictIndex, matchIndex - 1) : conflictIndex;
}

/** Every message tells the follower which entries it lost, until they are restored. */
export function withLoss<M extends AppendEntries | InstallSnapshot>(
  { lostUntil, matchIndex }: Progress,
  message: M,
): M {
  return lostUntil > matchIndex ? Object.assign(message, { repairUntil: lostUntil }) : message;
}

// --- follower

/**
 * Starts a repair. A disk that was rolled back may also have lost this member's vote in the term. A
 * vote for the leader of the term is harmless; a vote for another candidate could elect a second
 * leader.
 */
export function beginRepair(raft: RaftState, leader: MemberId, until: Index): void {
  if (until <= Math.max(confirmedIndex(raft), raft.repairUntil)) return;
  raft.repairUntil = until;
  raft.repair = null;
  raft.repairWrite = until;
  if (raft.votedFor === 0) raft.votedFor = leader;
}

/** The index up to which the durable log is known to equal that of this term's leader. */
function confirmedIndex(raft: RaftState): Index {
  const { log, durableIndex, matchedIndex, commitIndex } = raft;
  if (log.lastTerm === raft.currentTerm) return durableIndex;
  return Math.min(durableIndex, Math.max(matchedIndex, commitIndex));
}

/**
 * Keeps the first commit index of each leader as a goal. A newer one would never be reached while
 * clients write.
 */
export function noteLeaderCommit(raft: RaftState, commitIndex: Index): void {
  const { repair, currentTerm: term } = raft;
  if (repair === null || (repair.term !== term && repair.lastSeq === 0))
    raft.repair = { term, commitIndex, lastSeq: 0 };
}

/**
 * The write that brings the log to both goals also records the end of the repair, and the repair
 * ends once that write is durable. So a restart neither ends a repair nor brings one back.
 */
export function advanceRepair(raft: RaftState): void {
  const { repair } = raft;
  if (repair === null) return;
  const { term, commitIndex, lastSeq } = repair;
  if (lastSeq === 0) {
    if (term !== raft.currentTerm) return;
    if (raft.matchedIndex < Math.max(raft.repairUntil, commitIndex)) return;
    raft.repair = { term, commitIndex, lastSeq: raft.issuedSeq + 1 };
    raft.repairWrite = 0;
  } else if (raft.persistedSeq >= lastSeq) {
    raft.repair = null;
    raft.repairUntil = 0;
  }
}
