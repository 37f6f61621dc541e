/**
 * Leases (dissertation 6.4.1): how long a follower votes for nobody else after it heard from its
 * leader, and how long the leader may rely on that. Each member uses its own settings and its own
 * clock, so members may have different timeouts and drift bounds. Invariant: the lease ends before
 * any majority may vote for a successor.
 */
import type { RaftConfig } from './options.ts';
import type { Progress } from './progress.ts';
import type { RaftState } from './state.ts';
import { quorumOf } from './tracker.ts';

/**
 * The promise in an answer, in whole milliseconds of true time. The clock that measures
 * electionTimeoutMin has a resolution of one millisecond, so one may be missing, and it may be fast
 * by the drift bound. Without leases a member may vote earlier, so it promises nothing.
 */
export function promisedTime(config: RaftConfig): number {
  if (!config.leaseReads || !config.checkQuorum) return 0;
  return Math.floor((config.electionTimeoutMin - 1) / (1 + config.clockDriftBound));
}

/**
 * Starts a round of heartbeats. Promises count from here, since no follower can have received the
 * heartbeat earlier.
 */
export function timeRound(raft: RaftState): void {
  if (!raft.config.leaseReads) return;
  const stale = raft.now - raft.config.electionTimeoutMin;
  for (const progress of raft.peers) {
    // Times one round at a time, so that nothing accumulates while a follower is silent. If its
    // answer is lost, a later round replaces it.
    if (progress.timedRound !== 0 && progress.timedAt > stale) continue;
    progress.timedRound = raft.round;
    progress.timedAt = raft.now;
  }
}

/**
 * A follower answered `round` with a promise: for this time, measured by this member's clock, which
 * may be slow, it votes for nobody else.
 */
export function notePromise(
  raft: RaftState,
  progress: Progress,
  round: number,
  promise: number,
): void {
  if (progress.timedRound === 0 || round < progress.timedRound) return;
  progress.timedRound = 0;
  const until = progress.timedAt + Math.floor(promise * (1 - raft.config.clockDriftBound));
  if (until > progress.promisedUntil) progress.promisedUntil = until;
}

/**
 * Whether no successor can be elected yet. TimeoutNow overrides all promises, and the vote requests
 * that it causes may be delayed, so after it there is no lease for the rest of the term.
 */
export function isLeaseValid(raft: RaftState): boolean {
  if (!raft.config.leaseReads || raft.leaseSurrendered) return false;
  return raft.now < quorumOf(raft, 'promisedUntil');
}
