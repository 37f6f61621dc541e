/**
 * Log replication (sections 5.3, 5.5; Figure 2, AppendEntries). A leader sends entries to each
 * follower from nextIndex on, pipelined; a follower checks them, removes conflicts, appends, and
 * acknowledges what is durable. Invariants: a follower's log only changes where it conflicts with
 * the leader's; a committed entry never changes; only durable entries are acknowledged.
 */
import { appendEntry, truncateLog } from './append.ts';
import { isCatchingUp } from './applying.ts';
import { advanceCommitIndex } from './commit.ts';
import { promisedTime } from './lease.ts';
import type { AppendEntries, AppendEntriesReply, Entry, Index } from './message.ts';
import { hold, send } from './outbox.ts';
import type { Progress } from './progress.ts';
import { batchBytes, noteAcknowledged, windowBytes } from './receipts.ts';
import { beginRepair, noteLeaderCommit, noteLoss, withLoss } from './repair.ts';
import { hearLeader } from './role.ts';
import { resendStaleChunks, sendSnapshotChunks, startSnapshot } from './snapshot.ts';
import type { RaftState } from './state.ts';

const NO_ENTRIES: readonly Entry[] = Object.freeze([]);

/**
 * A follower that lags by more confirmation rounds than this gets only the regular heartbeats. A
 * nearby quorum can confirm thousands of rounds a second, which would saturate a slow link.
 */
const MAX_ROUNDS_BEHIND = 1024;

// --- leader

/**
 * At the end of a step: sends new entries, and continues after acknowledgements, in as few messages
 * as possible. No message is sent only to announce commitIndex.
 */
export function flushAppends(raft: RaftState): void {
  const peers = raft.peers;
  for (let i = 0; i < peers.length; i += 1) {
    const progress = peers[i]!;
    if (progress.state === 'replicate') feedReplicate(raft, progress);
    else if (progress.state === 'probe') feedProbe(raft, progress);
    else feedSnapshot(raft, progress);
    if (progress.beat !== 'none') sendBeat(raft, progress);
  }
}

/**
 * F2 RS.L.3: if last log index >= nextIndex, send entries from nextIndex on; here without waiting
 * for earlier answers, within the window.
 */
function feedReplicate(raft: RaftState, progress: Progress): void {
  const last = raft.log.lastIndex;
  while (progress.nextIndex <= last) {
    if (progress.nextIndex <= raft.log.baseIndex) {
      feedCompacted(raft, progress);
      return;
    }
    if (isWindowFull(raft, progress)) return;
    progress.nextIndex = sendEntries(raft, progress) + 1;
  }
}

/** One message at a time until the logs are known to agree at nextIndex - 1. */
function feedProbe(raft: RaftState, progress: Progress): void {
  if (progress.paused) {
    if (progress.beat === 'heartbeat' && isAnswerOverdue(raft, progress)) {
      sendStoredEntries(raft, progress);
    }
    return;
  }
  if (progress.nextIndex <= raft.log.baseIndex) {
    feedCompacted(raft, progress);
    return;
  }
  progress.paused = true;
  if (progress.nextIndex <= raft.log.lastIndex) sendEntries(raft, progress);
  else progress.beat = 'heartbeat';
}

/**
 * The follower needs entries that are no longer in memory: they come from the disk or, if they are
 * gone there too, with a snapshot.
 */
function feedCompacted(raft: RaftState, progress: Progress): void {
  if (raft.log.isStored(progress.nextIndex)) sendStoredEntries(raft, progress);
  else startSnapshot(raft, progress);
}

/**
 * One message at a time, as for chunks of a snapshot. Answers to heartbeats do not count: only the
 * entries themselves move the follower on.
 */
function sendStoredEntries(raft: RaftState, progress: Progress): void {
  const { nextIndex } = progress;
  progress.becomeProbe(nextIndex);
  progress.paused = true;
  progress.sentAt = raft.now;
  sendAppendEntries(raft, progress, nextIndex - 1, NO_ENTRIES, true);
}

function isAnswerOverdue(raft: RaftState, progress: Progress): boolean {
  const isDue = raft.now >= progress.sentAt + raft.config.electionTimeoutMax;
  return isDue && raft.log.isStored(progress.nextIndex);
}

function feedSnapshot(raft: RaftState, progress: Progress): void {
  if (!progress.paused) sendSnapshotChunks(raft, progress);
  else if (progress.beat === 'heartbeat') resendStaleChunks(raft, progress);
}

function isWindowFull(raft: RaftState, progress: Progress): boolean {
  return (
    progress.inflightCount >= raft.config.maxInflightMessages ||
    progress.inflightBytes >= windowBytes(raft, progress)
  );
}

/** Returns the last index sent. */
function sendEntries(raft: RaftState, progress: Progress): Index {
  const { config, log } = raft;
  const from = progress.nextIndex;
  const end = log.batchEnd(from, config.maxAppendEntries, batchBytes(raft, progress));
  progress.addInflight(end, log.batchBytes);
  sendAppendEntries(raft, progress, from - 1, log.slice(from, end));
  progress.beat = 'none';
  return end;
}

/**
 * F2 RS.L.1: heartbeats. A heartbeat has its prevLogIndex at nextIndex - 1, so that a refusal
 * reveals lost messages of the pipeline. A bare round (a read checks whether this member still
 * leads) has it where the logs must match, so that reordering causes no refusal. While a snapshot
 * is being sent, a heartbeat checks whether the follower has the compacted entries by now: then it
 * needs no snapshot, or has installed it and its answer was lost.
 */
function sendBeat(raft: RaftState, progress: Progress): void {
  const prev =
    progress.beat === 'heartbeat' ? heartbeatAnchor(raft, progress) : progress.matchIndex;
  progress.beat = 'none';
  sendAppendEntries(raft, progress, anchor(raft, prev), NO_ENTRIES);
}

function heartbeatAnchor(raft: RaftState, progress: Progress): Index {
  return progress.state === 'snapshot' ? raft.log.baseIndex : progress.nextIndex - 1;
}

/**
 * The prevLogIndex of a message without entries. The term of a compacted entry is unknown; index 0
 * matches any log.
 */
function anchor(raft: RaftState, index: Index): Index {
  return index < raft.log.baseIndex ? 0 : index;
}

function sendAppendEntries(
  raft: RaftState,
  progress: Progress,
  prevLogIndex: Index,
  entries: readonly Entry[],
  stored = false,
): void {
  progress.commitSent = Math.min(raft.commitIndex, prevLogIndex + entries.length);
  const message: AppendEntries = {
    type: 'AppendEntries',
    from: raft.id,
    to: progress.id,
    term: raft.currentTerm,
    prevLogIndex,
    prevLogTerm: raft.log.termAt(prevLogIndex) ?? 0,
    entries,
    leaderCommit: raft.commitIndex,
    round: raft.round,
  };
  send(raft, withLoss(progress, stored ? Object.assign(message, { stored }) : message));
}

/**
 * Marks every follower for a heartbeat (or a bare round) at the end of the step. If entries are
 * sent anyway, they take its place.
 */
export function broadcastBeat(raft: RaftState, beat: 'round' | 'heartbeat'): void {
  for (const progress of raft.peers) {
    const isBehind =
      beat === 'round' &&
      progress.ackedRound > 0 &&
      raft.round - progress.ackedRound > MAX_ROUNDS_BEHIND;
    if (progress.beat !== 'heartbeat' && !isBehind) progress.beat = beat;
  }
}

/**
 * F2 RS.L.3a / F2 RS.L.3b: success advances matchIndex and nextIndex; inconsistency decreases
 * nextIndex and retries.
 */
export function handleAppendEntriesReply(
  raft: RaftState,
  progress: Progress,
  rpc: AppendEntriesReply,
): void {
  if (rpc.matchIndex > raft.log.lastIndex || rpc.rejectedIndex > raft.log.lastIndex) return;
  progress.lastIndex = rpc.lastIndex;
  const isLost = noteLoss(raft, progress, rpc);
  if (rpc.success) acceptAcknowledgement(raft, progress, rpc);
  else acceptRefusal(raft, progress, rpc, isLost);
}

/** F2 RS.L.3a. matchIndex only grows, since acknowledgements can be reordered. */
function acceptAcknowledgement(
  raft: RaftState,
  progress: Progress,
  { matchIndex, round }: AppendEntriesReply,
): void {
  const isNews = matchIndex > progress.matchIndex;
  if (isNews) {
    progress.matchIndex = matchIndex;
    progress.matchRound = raft.round;
    noteAcknowledged(raft, progress, progress.freeInflight(matchIndex));
    if (progress.nextIndex <= matchIndex) progress.nextIndex = matchIndex + 1;
    raft.commitCheckDue = true;
  }

  if (progress.state === 'probe') {
    // A late acknowledgement must not end the probe, or each late refusal would begin another.
    if (!isNews && round < progress.refusedRound) return;
    if (!isNews && progress.paused && raft.log.isStored(progress.nextIndex)) return;
    // The reply may be to a heartbeat, with the probe's entries still in transit. On a slow link,
    // avoid sending them again.
    if (progress.link !== null && progress.inflightCount > 0) progress.continueAfterProbe();
    else progress.becomeReplicate(Math.max(progress.nextIndex, progress.matchIndex + 1));
  } else if (progress.state === 'snapshot' && progress.matchIndex >= raft.log.baseIndex) {
    progress.becomeProbe(progress.matchIndex + 1);
  }
}

/**
 * F2 RS.L.3b. Only a refusal of the current request counts; a late one would restart the pipeline
 * without need.
 */
function acceptRefusal(
  raft: RaftState,
  progress: Progress,
  rpc: AppendEntriesReply,
  isLost: boolean,
): void {
  if (progress.state === 'snapshot') {
    // A member that may not acknowledge also refuses entries that it has.
    const holds = rpc.conflictIndex >= Math.max(rpc.rejectedIndex, raft.log.baseIndex);
    if (holds) progress.becomeProbe(Math.min(rpc.conflictIndex, raft.log.lastIndex) + 1);
    return;
  }
  if (rpc.conflictIndex >= rpc.rejectedIndex) {
    feedUnacknowledging(raft, progress, rpc);
    return;
  }

  const isLate =
    rpc.round < progress.refusedRound ||
    rpc.rejectedIndex <= progress.matchIndex ||
    (progress.state === 'probe' && rpc.rejectedIndex !== progress.nextIndex - 1);
  if (isLate && !isLost) return;

  const hint = raft.log.lastIndexWithTermAtMost(
    Math.min(rpc.conflictIndex, rpc.rejectedIndex - 1),
    rpc.conflictTerm,
  );
  progress.becomeProbe(Math.max(hint, progress.matchIndex, 0) + 1);
  progress.refusedRound = raft.round;
}

/**
 * The member appends entries but acknowledges none: continues after them, one message at a time,
 * and does not count them.
 */
function feedUnacknowledging(raft: RaftState, progress: Progress, rpc: AppendEntriesReply): void {
  const { log } = raft;
  const before = progress.nextIndex - 1;
  // The probe may be lost and its prevLogIndex compacted since. Then heartbeats ask at the anchor,
  // and the answer to one lets the leader continue.
  const asked = log.isStored(progress.nextIndex) ? before : anchor(raft, before);
  const isAnswer = rpc.rejectedIndex === before || rpc.rejectedIndex === asked;
  if (progress.state === 'probe' && !isAnswer) return;
  // What it appended came from this leader, so it agrees. Its term may be unknown there, if the
  // member has compacted it.
  const taken = Math.min(rpc.conflictIndex, log.lastIndex);

  if (progress.state === 'replicate') {
    // The member may acknowledge by now, and each late refusal would restart the pipeline.
    if (rpc.round < progress.refusedRound) return;
    progress.refusedRound = raft.round;
    // This may be the refusal of a bare round, which refers to matchIndex. Then lastIndex of the
    // reply is a better guess.
    const guess = Math.min(progress.nextIndex - 1, rpc.lastIndex);
    progress.becomeProbe(Math.max(taken, guess, progress.matchIndex) + 1);
  } else if (taken >= progress.nextIndex) progress.becomeProbe(taken + 1);
  else if (progress.nextIndex <= log.lastIndex && rpc.round >= progress.refusedRound) {
    // Late answers to earlier heartbeats must not send these entries again.
    progress.paused = false;
    progress.refusedRound = raft.round;
  }
}

// --- follower

/**
 * F2 AE.1: a leader of an older term is refused, and learns the current term from the reply. The
 * reply confirms no round: the sender may have restarted and lead the current term by now, with
 * rounds that it counts anew.
 */
export function refuseStaleAppend(raft: RaftState, rpc: AppendEntries): void {
  sendAppendReply(raft, { ...rpc, round: 0 }, false, 0);
}

/** Handles an AppendEntries of this term: F2 AE.2 to F2 AE.5 in the paper's order. */
export function handleAppendEntries(raft: RaftState, rpc: AppendEntries): void {
  if (!isWellFormed(rpc) || !hearLeader(raft, rpc.from)) return;
  if (rpc.repairUntil !== undefined) beginRepair(raft, rpc.from, rpc.repairUntil);
  if (raft.repairUntil !== 0) noteLeaderCommit(raft, rpc.leaderCommit);
  if (!matchesPrevious(raft, rpc)) {
    sendAppendReply(raft, rpc, false, 0);
    return;
  }

  const firstNew = firstDifference(raft, rpc);
  if (!deleteConflicting(raft, rpc, firstNew)) return;
  appendNewEntries(raft, rpc, firstNew);

  const lastNewIndex = rpc.prevLogIndex + rpc.entries.length;
  if (lastNewIndex > raft.matchedIndex) raft.matchedIndex = lastNewIndex;
  adoptLeaderCommit(raft, rpc.leaderCommit, lastNewIndex);
  acknowledge(raft, rpc, lastNewIndex);
}

/**
 * Indexes without gaps, and terms that neither decrease nor exceed the leader's. Otherwise this
 * message does not come from a correct leader.
 */
function isWellFormed(rpc: AppendEntries): boolean {
  let index = rpc.prevLogIndex;
  let term = rpc.prevLogTerm;
  if (index < 0 || term > rpc.term) return false;
  const entries = rpc.entries;
  for (let i = 0; i < entries.length; i += 1) {
    const entry = entries[i]!;
    index += 1;
    if (entry.index !== index || entry.term < term || entry.term > rpc.term) return false;
    term = entry.term;
  }
  return true;
}

/**
 * F2 AE.2: reply false if the log has no entry at prevLogIndex whose term is prevLogTerm. Compacted
 * entries are committed, so they match although their terms are unknown, if the entry at the base
 * agrees. A term beyond the end of the log never matches.
 */
function matchesPrevious(raft: RaftState, rpc: AppendEntries): boolean {
  const { log } = raft;
  if (rpc.prevLogIndex >= log.baseIndex) return log.termAt(rpc.prevLogIndex) === rpc.prevLogTerm;
  const atBase = rpc.entries[log.baseIndex - rpc.prevLogIndex - 1];
  return atBase === undefined || atBase.term === log.baseTerm;
}

/** The position in rpc.entries of the first entry that is not in the log yet. */
function firstDifference(raft: RaftState, rpc: AppendEntries): number {
  const { log } = raft;
  const entries = rpc.entries;
  let position = Math.max(0, log.baseIndex - rpc.prevLogIndex);
  const overlap = Math.min(entries.length, log.lastIndex - rpc.prevLogIndex);
  while (position < overlap) {
    const entry = entries[position]!;
    if (log.termAt(entry.index) !== entry.term) return position;
    position += 1;
  }
  return position;
}

/**
 * F2 AE.3: deletes an entry that conflicts (same index, other term) and all that follow it; never
 * an entry that agrees.
 */
function deleteConflicting(raft: RaftState, rpc: AppendEntries, firstNew: number): boolean {
  if (firstNew >= rpc.entries.length) return true;
  const index = rpc.prevLogIndex + firstNew + 1;
  if (index > raft.log.lastIndex) return index === raft.log.lastIndex + 1;
  // No correct leader contradicts a committed entry, so the message is damaged.
  if (index <= raft.commitIndex) return false;
  truncateLog(raft, index);
  return true;
}

/** F2 AE.4: append what is not yet in the log. */
function appendNewEntries(raft: RaftState, rpc: AppendEntries, firstNew: number): void {
  const entries = rpc.entries;
  for (let i = firstNew; i < entries.length; i += 1) appendEntry(raft, entries[i]!);
  if (firstNew === 0 && entries.length > 0) raft.log.shareSlice(entries);
}

/**
 * F2 AE.5: if leaderCommit > commitIndex, commitIndex = min(leaderCommit, index of the last new
 * entry).
 */
function adoptLeaderCommit(raft: RaftState, leaderCommit: Index, lastNewIndex: Index): void {
  advanceCommitIndex(raft, Math.min(leaderCommit, lastNewIndex));
}

/**
 * F2 RS.F.1: respond, but only acknowledge durable entries. The acknowledgement of others waits for
 * their write; the answer to a new round does not, since it is not about entries.
 */
function acknowledge(raft: RaftState, rpc: AppendEntries, lastNewIndex: Index): void {
  if (raft.repairUntil > 0) {
    sendAppendReply(raft, rpc, false, lastNewIndex);
    return;
  }
  if (isCatchingUp(raft)) {
    sendAppendReply(raft, rpc, false, lastNewIndex);
    return;
  }

  const durable = Math.min(lastNewIndex, raft.durableIndex);
  if (durable === lastNewIndex) {
    sendAppendReply(raft, rpc, true, lastNewIndex);
    return;
  }
  if (rpc.round > raft.echoedRound) sendAppendReply(raft, rpc, true, durable);
  sendAppendReply(raft, rpc, true, lastNewIndex);
}

/**
 * A refusal tells the leader where to continue: at the last index before the refused one whose term
 * here is at most prevLogTerm (committed entries cannot conflict). A member that only may not
 * acknowledge refuses the entries that it appended (up to `index`), so its hint is at or after the
 * refused index.
 */
function conflictHint(raft: RaftState, rpc: AppendEntries, index: Index): Index {
  if (index > 0) return index;
  const before = Math.max(0, rpc.prevLogIndex - 1);
  const hint = raft.log.lastIndexWithTermAtMost(before, rpc.prevLogTerm);
  return Math.min(before, Math.max(hint, raft.commitIndex));
}

/** `index`: the acknowledged index; in a refusal the last index that was appended anyway, or 0. */
function sendAppendReply(
  raft: RaftState,
  rpc: AppendEntries,
  success: boolean,
  index: Index,
): void {
  const { log } = raft;
  const conflictIndex = success ? 0 : conflictHint(raft, rpc, index);
  const message: AppendEntriesReply = {
    type: 'AppendEntriesReply',
    from: raft.id,
    to: rpc.from,
    term: raft.currentTerm,
    success,
    matchIndex: success ? index : 0,
    rejectedIndex: success ? 0 : rpc.prevLogIndex,
    conflictIndex,
    conflictTerm: success ? 0 : (log.termAt(conflictIndex) ?? 0),
    round: rpc.round,
    lastIndex: log.lastIndex,
    promise: promisedTime(raft.config),
  };
  if (rpc.round > raft.echoedRound) raft.echoedRound = rpc.round;
  if (message.matchIndex > raft.durableIndex) hold(raft, message);
  else send(raft, message);
}
