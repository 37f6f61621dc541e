/**
 * Whether a learner's state machine keeps up with its log. Dissertation 4.2.1: a new member votes
 * once it has caught up. A leader measures that by acknowledgements, so a learner gives none while
 * it reads a snapshot, or needs more than an election timeout for the entries that wait.
 */
import type { Index } from './message.ts';
import type { RaftState } from './state.ts';
import { isVoterInForce } from './tracker.ts';

/** Times the entries after `from` and up to `to`, which all waited at `since`. */
export interface ApplyRound {
  readonly from: Index;
  readonly to: Index;
  readonly since: number;
  /** How many entries an election timeout allows for, at the speed of the previous round. */
  readonly capacity: number;
}

/** Begins the next round once the entries of this one are applied. */
export function timeApplying(raft: RaftState): void {
  const { applyRound: round, lastApplied, deliveredIndex, now } = raft;
  // Loading a snapshot says nothing about the speed of entries.
  if (isVoterInForce(raft) || lastApplied < (raft.snapshot?.lastIncludedIndex ?? 0)) {
    raft.applyRound = null;
    return;
  }
  if (round !== null && (lastApplied < round.to || deliveredIndex === round.from)) return;
  let capacity = round?.capacity ?? 0;
  if (round !== null && round.to > round.from) {
    const took = Math.max(1, now - round.since);
    capacity = Math.floor(((lastApplied - round.from) * raft.config.electionTimeoutMin) / took);
  }
  raft.applyRound = { from: lastApplied, to: deliveredIndex, since: now, capacity };
}

/** Under a steady load some entries always wait, so that alone does not count. */
export function isCatchingUp(raft: RaftState): boolean {
  const waiting = raft.deliveredIndex - raft.lastApplied;
  if (waiting === 0 || isVoterInForce(raft)) return false;
  const round = raft.applyRound;
  if (round === null || waiting > round.capacity) return true;
  return raft.now >= round.since + raft.config.electionTimeoutMin;
}
