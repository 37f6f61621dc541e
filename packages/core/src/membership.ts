/**
 * Cluster membership changes (section 6; dissertation ch. 4): single-server and joint, learners
 * first, one change in flight. Invariants: no change before the term's first commit nor while
 * another is uncommitted or joint; any two configurations that can be in force at once share a
 * member in every pair of quorums; a removed leader never counts itself.
 */
import { appendConfiguration } from './append.ts';
import {
  type Configuration,
  changeSingle,
  enterJoint,
  leaveJoint,
  type MemberChange,
} from './configuration.ts';
import type { ChangeMembership, RefusalCode } from './message.ts';
import { replyToProposal } from './outbox.ts';
import type { Progress } from './progress.ts';
import { openProposal, reject } from './proposal.ts';
import type { RaftState } from './state.ts';
import {
  configurationIndexInForce,
  configurationInForce,
  findProgress,
  isVoterInForce,
} from './tracker.ts';
import { handOver } from './transfer.ts';

/**
 * A change is an entry, and is answered like any proposal. A change that leaves its joint
 * configuration automatically is answered with the entry that leaves it, since only then can the
 * removed members be stopped.
 */
export function handleChangeMembership(raft: RaftState, order: ChangeMembership): void {
  const refusal = refusalOfChange(raft);
  if (refusal !== null) {
    reject(raft, order.id, 0, refusal);
    return;
  }
  const next = nextConfiguration(raft, order);
  if (typeof next === 'string') {
    reject(raft, order.id, 0, next);
    return;
  }
  const index = appendConfiguration(raft, next);
  if (!next.autoLeave) openProposal(raft, order.id, index, 0);
  else raft.jointChange = { id: order.id, index, term: raft.currentTerm, origin: 0 };
}

/**
 * Leadership is lost during a joint change. Its first entry may be committed; then the next leader
 * continues the change.
 */
export function endJointChange(raft: RaftState): void {
  const { id, index, term } = raft.jointChange!;
  raft.jointChange = null;
  // The term of a compacted entry is unknown, so it proves nothing.
  const isGone = index <= raft.commitIndex && (raft.log.termAt(index) ?? term) !== term;
  replyToProposal(raft, id, 0, { outcome: isGone ? 'superseded' : 'unknown', index, term });
}

function refusalOfChange(raft: RaftState): RefusalCode | null {
  if (raft.role !== 'leader') return raft.leader === 0 ? 'NO_LEADER' : 'NOT_LEADER';
  if (raft.transfer !== null) return 'TRANSFERRING';
  if (raft.diskFull) return 'NO_SPACE';
  // Prevents the bug of single-server changes that was found in 2015: without this check, a change
  // by an earlier leader may still be committed beside this one, with disjoint majorities.
  if (raft.commitIndex < raft.termStartIndex) return 'NO_COMMIT_IN_TERM';
  return isChangeInFlight(raft) ? 'CHANGE_IN_FLIGHT' : null;
}

function isChangeInFlight(raft: RaftState): boolean {
  return configurationIndexInForce(raft) > raft.commitIndex;
}

function nextConfiguration(raft: RaftState, order: ChangeMembership): Configuration | RefusalCode {
  const configuration = configurationInForce(raft);
  if (order.changes.length === 0) return leaveJoint(configuration);
  if (configuration.outgoing !== null) return 'CHANGE_IN_FLIGHT';
  for (const change of order.changes) {
    if (change.type === 'promote' && isLagging(raft, change)) return 'LAGGING';
  }
  if (order.mode === 'single') return changeSingle(configuration, order.changes);
  return enterJoint(configuration, order.changes, order.mode === 'joint');
}

function isLagging(raft: RaftState, change: MemberChange & { readonly type: 'promote' }): boolean {
  const progress = findProgress(raft, change.id);
  return progress !== null && !isCaughtUp(raft, progress);
}

// --- catching up

/**
 * Dissertation 4.2.1: replication to a new member in rounds, each up to the end of the log when it
 * began. Once a round takes less than an election timeout, the remaining gap is small enough.
 */
export function noteCatchUp(raft: RaftState, progress: Progress): void {
  if (progress.matchIndex < progress.catchUpTarget) return;
  progress.caughtUp = raft.now - progress.catchUpStartedAt < raft.config.electionTimeoutMin;
  progress.catchUpTarget = raft.log.lastIndex;
  progress.catchUpStartedAt = raft.now;
}

function isCaughtUp(raft: RaftState, progress: Progress): boolean {
  const responsive = raft.now < progress.lastContact + raft.config.electionTimeoutMax;
  return progress.caughtUp && responsive && progress.state === 'replicate';
}

/** With autoPromote: a learner that has caught up becomes a voter, one at a time. */
export function promoteCaughtUpLearner(raft: RaftState): void {
  const configuration = configurationInForce(raft);
  // This runs at each step of a leader, and most clusters have no learner.
  if (configuration.members.length === raft.incomingVoters.length) return;
  if (refusalOfChange(raft) !== null) return;
  if (configuration.outgoing !== null) return;
  for (const { id, role, demoted } of configuration.members) {
    if (role !== 'learner' || demoted) continue;
    const progress = findProgress(raft, id);
    if (progress === null || progress.matchIndex === 0 || !isCaughtUp(raft, progress)) continue;
    const next = changeSingle(configuration, [{ type: 'promote', id }]);
    if (typeof next === 'string') continue;
    appendConfiguration(raft, next);
    return;
  }
}

// --- after a commit

/**
 * The leader leaves a committed joint configuration, even if another leader entered it. Not during
 * a transfer: the target would start its election without this entry, and lose (dissertation 3.10).
 */
export function leaveCommittedJoint(raft: RaftState): void {
  const configuration = configurationInForce(raft);
  if (configuration.outgoing === null || !configuration.autoLeave || raft.transfer !== null) return;
  if (isChangeInFlight(raft) || raft.commitIndex < raft.termStartIndex) return;
  const next = leaveJoint(configuration);
  if (typeof next === 'string') return;
  const index = appendConfiguration(raft, next);
  if (raft.jointChange === null) return;
  openProposal(raft, raft.jointChange.id, index, 0);
  raft.jointChange = null;
}

/**
 * Dissertation 4.2.2: a leader that is no longer a voter leads until the change is committed, then
 * steps down and hands over to a successor.
 */
export function stepDownIfRemoved(raft: RaftState): void {
  if (isVoterInForce(raft) || isChangeInFlight(raft)) return;
  handOver(raft, 'removed from the voters');
}
