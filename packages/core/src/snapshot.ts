/**
 * Snapshots (Raft paper, section 7 and Figure 13; "F13 IS.n" is step n of its InstallSnapshot):
 * sending and receiving chunks, installation, compaction. Transfers can be resumed, since equal ids
 * mean equal bytes. Invariants: only a snapshot newer than what is committed here is installed; the
 * log is kept where it agrees with it; an installed snapshot is acknowledged only once durable;
 * entries that were not delivered are not compacted.
 */
import { capDurable } from './append.ts';
import { advanceCommitIndex } from './commit.ts';
import { assert } from './invariants.ts';
import type {
  Compact,
  Index,
  InstallSnapshot,
  InstallSnapshotReply,
  SnapshotMetadata,
  SnapshotStored,
} from './message.ts';
import { event, hold, send } from './outbox.ts';
import type { Progress } from './progress.ts';
import { beginRepair, withLoss } from './repair.ts';
import { hearLeader } from './role.ts';
import type { RaftState } from './state.ts';
import {
  configurationAt,
  foldConfigurations,
  refreshElectable,
  resetConfigurations,
} from './tracker.ts';

// --- leader

/** The follower needs compacted entries: sends the snapshot, or requests a new one. */
export function startSnapshot(raft: RaftState, progress: Progress): void {
  if (raft.snapshot === null || !hasEntriesAfter(raft, raft.snapshot.lastIncludedIndex)) {
    progress.paused = true;
    requestSnapshot(raft, 'lagging follower');
    return;
  }
  progress.becomeSnapshot(raft.snapshot);
  sendSnapshotChunks(raft, progress);
}

/** Whether a follower that has everything up to `index` can get the entries after it. */
function hasEntriesAfter({ log }: RaftState, index: Index): boolean {
  return index >= log.baseIndex || log.isStored(index + 1);
}

/** Requests a snapshot, unless one is already requested. */
export function requestSnapshot(raft: RaftState, reason: 'bytes' | 'lagging follower'): void {
  if (raft.snapshotRequested) return;
  raft.snapshotRequested = true;
  event(raft, { type: 'SnapshotNeeded', reason });
}

/**
 * A request may come before anything new is applied, as after a restart. The replica can unload
 * entries then, but other drivers can do nothing, so they are asked again once they can.
 */
export function repeatEarlyRequest(raft: RaftState, applied: Index): void {
  if (!raft.snapshotRequested || isLogSmall(raft)) return;
  const covered = raft.snapshot?.lastIncludedIndex ?? 0;
  if (raft.lastApplied <= covered && applied > covered)
    event(raft, { type: 'SnapshotNeeded', reason: 'bytes' });
}

/** Fills the window with chunks, and sends at least one. The replica fills in the bytes. */
export function sendSnapshotChunks(raft: RaftState, progress: Progress): void {
  const { snapshotChunkBytes } = raft.config;
  const snapshot = progress.snapshot!;
  const end = windowEnd(raft, progress);
  progress.paused = true;
  progress.sentAt = raft.now;

  do {
    const offset = progress.snapshotSent;
    const length = Math.min(snapshotChunkBytes, snapshot.size - offset);
    progress.snapshotSent += length;
    const message: InstallSnapshot = {
      type: 'InstallSnapshot',
      from: raft.id,
      to: progress.id,
      term: raft.currentTerm,
      snapshot,
      offset,
      length,
      data: null,
      round: raft.round,
    };
    send(raft, withLoss(progress, message));
  } while (progress.snapshotSent < end);
}

/** The offset up to which chunks may be in flight, by the limits that hold for entries. */
function windowEnd({ config }: RaftState, { snapshot, snapshotOffset }: Progress): number {
  const { snapshotChunkBytes, maxInflightBytes, maxInflightMessages } = config;
  const window = Math.min(maxInflightBytes, maxInflightMessages * snapshotChunkBytes);
  return Math.min(snapshot!.size, snapshotOffset + window);
}

/**
 * Requests a snapshot when half of the memory for the log is used. After a compaction that freed
 * little, the log has to grow again first; otherwise snapshots would never stop.
 */
export function watchLogBytes(raft: RaftState): void {
  if (isLogSmall(raft)) return;
  if ((raft.log.bytes - raft.compactedBytes) * 8 <= raft.config.maxLogBytes) return;
  requestSnapshot(raft, 'bytes');
}

/** Repeats chunks, since they or their answers may be lost. The delay allows for slow storage. */
export function resendStaleChunks(raft: RaftState, progress: Progress): void {
  if (raft.now < progress.sentAt + raft.config.electionTimeoutMax) return;
  progress.snapshotSent = progress.snapshotOffset;
  sendSnapshotChunks(raft, progress);
}

/**
 * The follower reports how much of which snapshot it has: continues from there, or returns to
 * entries.
 */
export function handleInstallSnapshotReply(
  raft: RaftState,
  progress: Progress,
  rpc: InstallSnapshotReply,
): void {
  const snapshot = progress.snapshot;
  if (progress.state !== 'snapshot' || rpc.snapshotId !== snapshot?.id) return;
  if (rpc.installed) {
    // Only sets where to continue, and does not count as an acknowledgement: that comes with the
    // probe that follows (or not, from a member under repair).
    progress.becomeProbe(Math.max(progress.matchIndex, snapshot.lastIncludedIndex) + 1);
    return;
  }
  if (rpc.offset === progress.snapshotOffset || isLate(progress, rpc)) return;
  if (!Number.isSafeInteger(rpc.offset) || rpc.offset < 0 || rpc.offset > snapshot.size) return;

  const isInWindow = rpc.offset > progress.snapshotOffset && rpc.offset <= progress.snapshotSent;
  progress.snapshotOffset = rpc.offset;
  progress.refusedRound = Math.max(progress.refusedRound, rpc.round);
  progress.sentAt = raft.now;
  if (!isInWindow) progress.snapshotSent = rpc.offset;
  // With all bytes received but not yet verified, waits for the result, or for the repeated chunk
  // that asks for it.
  if (progress.snapshotSent < windowEnd(raft, progress)) sendSnapshotChunks(raft, progress);
}

/**
 * Whether a reply is outdated; acting on it would make the leader repeat chunks. Within one round a
 * follower moves on, or begins again at 0. In a later round any offset counts: what the leader
 * knows may come from a late answer itself, which the follower gave before it began again.
 */
function isLate({ snapshotOffset, refusedRound }: Progress, rpc: InstallSnapshotReply): boolean {
  if (rpc.offset >= snapshotOffset || rpc.round > refusedRound) return false;
  return rpc.offset > 0 || rpc.round < refusedRound;
}

/**
 * Either the member's own snapshot cannot be read, and is no longer sent to anyone, or an incoming
 * one failed its checksum, and its sender starts again.
 */
export function handleSnapshotUnavailable(raft: RaftState, snapshotId: string): void {
  if (raft.snapshot?.id === snapshotId) {
    raft.snapshot = null;
    raft.snapshotRequested = false;
    requestSnapshot(raft, 'lagging follower');
  }
  for (const progress of raft.peers) {
    if (progress.snapshot?.id === snapshotId) progress.becomeProbe(progress.nextIndex);
  }
  if (raft.incoming?.snapshot.id === snapshotId) {
    raft.incoming = null;
    if (raft.leader !== 0 && raft.role === 'follower') sendOffset(raft, snapshotId, 0);
  }
}

// --- follower

/**
 * F13 IS.1: a leader of an older term is refused immediately, and learns the current term from the
 * reply.
 */
export function refuseStaleSnapshot(raft: RaftState, rpc: InstallSnapshot): void {
  sendSnapshotReply(raft, rpc.from, rpc.snapshot.id, 0, false, 0, 0);
}

/**
 * InstallSnapshot of this term: F13 IS.2 to IS.5 here, IS.6 to IS.8 when the last byte is stored.
 */
export function handleInstallSnapshot(raft: RaftState, rpc: InstallSnapshot): void {
  if (rpc.data === null || rpc.data.length !== rpc.length || !isWellFormed(rpc)) return;
  if (!hearLeader(raft, rpc.from)) return;
  if (rpc.repairUntil !== undefined) beginRepair(raft, rpc.from, rpc.repairUntil);
  if (rpc.round > raft.echoedRound) raft.echoedRound = rpc.round;
  if (isCovered(raft, rpc.snapshot)) acknowledgeCovered(raft, rpc.snapshot, rpc.round);
  else acceptChunk(raft, rpc);
}

function isWellFormed(rpc: InstallSnapshot): boolean {
  const { snapshot, offset, length } = rpc;
  return (
    snapshot.lastIncludedIndex > 0 &&
    snapshot.lastIncludedTerm > 0 &&
    snapshot.lastIncludedTerm <= rpc.term &&
    snapshot.configurationIndex <= snapshot.lastIncludedIndex &&
    Number.isSafeInteger(offset) &&
    offset >= 0 &&
    offset + length <= snapshot.size
  );
}

/**
 * F13 IS.6: whether everything in the snapshot is here already, either committed or because the log
 * has its last entry (same index and term). Then the log and all that follows in it is kept, and no
 * older state may replace newer state.
 */
function isCovered(raft: RaftState, snapshot: SnapshotMetadata): boolean {
  const { lastIncludedIndex, lastIncludedTerm } = snapshot;
  if (lastIncludedIndex <= raft.commitIndex) return true;
  return raft.log.termAt(lastIncludedIndex) === lastIncludedTerm;
}

function acknowledgeCovered(raft: RaftState, snapshot: SnapshotMetadata, round: number): void {
  const index = snapshot.lastIncludedIndex;
  // Log Matching: an equal entry means an equal prefix, and the contents of a snapshot are
  // committed.
  advanceCommitIndex(raft, index);
  if (raft.incoming !== null && isCovered(raft, raft.incoming.snapshot)) raft.incoming = null;
  sendSnapshotReply(raft, raft.leader, snapshot.id, snapshot.size, true, index, round);
}

/**
 * F13 IS.2 to F13 IS.5: offset 0 starts from the beginning, bytes are stored in order, the rest is
 * awaited, an older partial snapshot is dropped.
 */
function acceptChunk(raft: RaftState, rpc: InstallSnapshot): void {
  const { snapshot, offset, data } = rpc;
  const known = raft.incoming;
  if (known === null || known.snapshot.id !== snapshot.id) {
    if (offset !== 0) {
      sendOffset(raft, snapshot.id, 0);
      return;
    }
    raft.incoming = { snapshot, handedOut: 0, stored: 0, receivedAt: raft.now };
  }

  const incoming = raft.incoming!;
  const restarts = offset === 0 && incoming.handedOut === 0;
  if (offset === incoming.handedOut && (restarts || offset < snapshot.size)) {
    const handedOut = offset + rpc.length;
    raft.incoming = { snapshot, handedOut, stored: incoming.stored, receivedAt: raft.now };
    raft.outChunk = { snapshot, offset, data: data! };
    return;
  }
  // A chunk that is repeated while the store is busy is answered by SnapshotStored. Otherwise the
  // reply tells the leader where to continue.
  if (incoming.stored === incoming.handedOut) sendOffset(raft, snapshot.id, incoming.stored);
}

/** The store has the bytes. Once all are there and verified, the snapshot replaces the log. */
export function handleSnapshotStored(raft: RaftState, stored: SnapshotStored): void {
  const incoming = raft.incoming;
  if (incoming === null || incoming.snapshot.id !== stored.snapshotId) return;
  if (stored.complete) {
    raft.incoming = null;
    completeSnapshot(raft, incoming.snapshot, stored.stored);
    return;
  }
  raft.incoming = { ...incoming, stored: Math.max(incoming.stored, stored.offset) };
  if (raft.role === 'follower' && raft.leader !== 0) {
    sendOffset(raft, stored.snapshotId, raft.incoming.stored);
  }
}

function completeSnapshot(raft: RaftState, snapshot: SnapshotMetadata, stored = snapshot): void {
  // While the chunks arrived, entries may have come in another way, or this member may have become
  // a leader: newer state is kept.
  if (!isCovered(raft, snapshot)) {
    if (raft.role !== 'follower') return;
    installSnapshot(raft, stored);
  }
  if (raft.leader === 0 || raft.role !== 'follower') return;
  acknowledgeCovered(raft, snapshot, raft.echoedRound);
}

/**
 * F13 IS.7 and F13 IS.8: discard the entire log, take state and configuration from the snapshot;
 * the persist effect contains it.
 */
export function installSnapshot(raft: RaftState, snapshot: SnapshotMetadata): void {
  const { lastIncludedIndex, lastIncludedTerm } = snapshot;
  assert(lastIncludedIndex > raft.commitIndex, 'S9', 'a snapshot would replace newer state');
  capDurable(raft, raft.commitIndex);
  raft.log.reset(lastIncludedIndex, lastIncludedTerm);
  raft.compactedBytes = 0;
  raft.commitIndex = lastIncludedIndex;
  raft.deliveredIndex = lastIncludedIndex;
  raft.matchedIndex = Math.max(raft.matchedIndex, lastIncludedIndex);
  resetConfigurations(raft, snapshot.configurationIndex, snapshot.configuration);
  raft.snapshot = snapshot;
  raft.snapshotRequested = false;
  raft.installing = snapshot;
  event(raft, { type: 'SnapshotInstalled', snapshot });
}

function sendOffset(raft: RaftState, snapshotId: string, offset: number): void {
  sendSnapshotReply(raft, raft.leader, snapshotId, offset, false, 0, raft.echoedRound);
}

function sendSnapshotReply(
  raft: RaftState,
  to: number,
  snapshotId: string,
  offset: number,
  installed: boolean,
  matchIndex: Index,
  round: number,
): void {
  const message: InstallSnapshotReply = {
    type: 'InstallSnapshotReply',
    from: raft.id,
    to,
    term: raft.currentTerm,
    snapshotId,
    offset,
    installed,
    matchIndex: raft.repairUntil > 0 ? 0 : matchIndex,
    round,
  };
  if (installed && matchIndex > raft.durableIndex) hold(raft, message);
  else send(raft, message);
}

// --- compaction

/** Its id names the member and the start, since only those make the same bytes again. */
export function metadataOfApplied(raft: RaftState, size: number): SnapshotMetadata {
  const { id, seed, lastApplied } = raft;
  const term = raft.log.termAt(lastApplied) ?? 0;
  assert(
    term > 0,
    'local',
    'a snapshot needs applied entries: step Applied first. Ignore the event SnapshotNeeded unless raft.lastApplied > (raft.snapshot?.lastIncludedIndex ?? 0); the core will emit the event again',
  );

  const { index, configuration } = configurationAt(raft, lastApplied);
  return {
    id: `${lastApplied}-n${id}-${seed[0] >>> 0}`,
    lastIncludedIndex: lastApplied,
    lastIncludedTerm: term,
    configuration,
    configurationIndex: index,
    size,
    checksum: 0,
  };
}

/**
 * Section 7: a durable snapshot of applied state allows dropping the log before it, except for
 * entries that slightly slower followers still need.
 */
export function handleCompact(raft: RaftState, compact: Compact): void {
  const { snapshot, keep, storedFrom = 0, unloadTo = 0 } = compact;
  const known = raft.snapshot;
  if (known !== null && snapshot.lastIncludedIndex < known.lastIncludedIndex) return;
  // A received snapshot is known before it is applied.
  const isOurs = snapshot.id === known?.id || snapshot.lastIncludedIndex <= raft.lastApplied;
  assert(isOurs, 'local', 'more would be compacted than was applied');
  assert(unloadTo <= raft.deliveredIndex, 'local', 'more would be unloaded than was delivered');

  const index = Math.max(snapshot.lastIncludedIndex, unloadTo);
  raft.snapshot = snapshot;
  raft.snapshotRequested = false;
  raft.log.storedFrom = storedFrom;

  const compactTo = isLogSmall(raft)
    ? Math.min(index - keep, slowestMatchIndex(raft, index))
    : index;
  if (compactTo > raft.log.baseIndex) {
    foldConfigurations(raft, compactTo);
    raft.log.compactTo(compactTo);
    refreshElectable(raft);
  }
  raft.compactedBytes = raft.log.bytes;
}

/**
 * Whether the log is at most half full. Only then are entries kept for slow followers, since
 * keeping more would lead to LOG_LIMIT.
 */
export function isLogSmall(raft: RaftState): boolean {
  return raft.log.bytes * 2 <= raft.config.maxLogBytes;
}

/**
 * The index after which followers that have answered since `since` lack entries, or will once they
 * have the snapshot that is on its way.
 */
export function neededAfter(raft: RaftState, since: number): Index {
  let need = raft.log.lastIndex;
  for (const { lastContact, state, snapshot, nextIndex, matchIndex } of raft.peers) {
    if (lastContact < since) continue;
    if (state === 'snapshot') need = Math.min(need, snapshot!.lastIncludedIndex);
    else need = Math.min(need, state === 'probe' ? nextIndex - 1 : matchIndex);
  }
  return need;
}

/**
 * The last index that all responsive followers have: sending them entries is cheaper than sending a
 * snapshot.
 */
function slowestMatchIndex(raft: RaftState, index: Index): Index {
  let need = index;
  for (const progress of raft.peers) {
    const live = raft.now < progress.lastContact + raft.config.electionTimeoutMax;
    if (live && progress.state === 'replicate') need = Math.min(need, progress.matchIndex);
  }
  return need;
}
