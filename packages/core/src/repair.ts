/**
 * Repair of members that lack entries which they acknowledged, because a disk lost them or was set
 * back to an old copy. Recovery detects the first case (Recovered.repairUntil). The second is only
 * known to a leader, which remembers the acknowledgements of its term. Invariant: until the entries
 * are restored, the member neither votes nor acknowledges.
 */
import type { MemberId } from './configuration.ts';
import type { AppendEntries, AppendEntriesReply, Index, InstallSnapshot } from './message.ts';
import { event } from './outbox.ts';
import type { Progress } from './progress.ts';
import type { RaftState } from './state.ts';

// --- leader

/**
 * Detects lost entries: a reply shows a log that ends before an acknowledged index, although the
 * message that it answers was sent after that acknowledgement arrived. The lost entries no longer
 * count as matched. Returns whether any were lost.
 */
export function noteLoss(raft: RaftState, progress: Progress, rpc: AppendEntriesReply): boolean {
  const { id, matchIndex, matchRound } = progress;
  if (rpc.lastIndex >= matchIndex || rpc.round <= matchRound) return false;
  event(raft, { type: 'FollowerLost', id, fromIndex: rpc.lastIndex + 1, toIndex: matchIndex });
  progress.lostUntil = Math.max(progress.lostUntil, matchIndex);
  progress.matchIndex = 0;
  return true;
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
  if (until <= Math.max(raft.durableIndex, raft.repairUntil)) return;
  raft.repairUntil = until;
  raft.repairBegins = true;
  if (raft.votedFor === 0) raft.votedFor = leader;
}

/**
 * The repair ends when everything that was acknowledged and everything that is committed is durable
 * again.
 */
export function finishRepair(raft: RaftState, leaderCommit: Index): void {
  const restored = Math.min(raft.durableIndex, raft.matchedIndex);
  if (restored >= raft.repairUntil && restored >= leaderCommit) raft.repairUntil = 0;
}
