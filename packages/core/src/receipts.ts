/**
 * Handles slow links. A large message delays the heartbeats and replies behind it, so its arriving
 * bytes count as a sign of life, and the receiver reports them to the sender in a Receipt.
 *
 * Invariant: arriving bytes only postpone the timers that detect silence. They never confirm a
 * heartbeat round, extend a lease or acknowledge an entry.
 */
import type { Arriving, Receipt } from './message.ts';
import { MIN_BANDWIDTH, requestTimeout } from './options.ts';
import { send } from './outbox.ts';
import type { Progress } from './progress.ts';
import { hearLeader } from './role.ts';
import type { RaftState } from './state.ts';
import { findProgress } from './tracker.ts';

export function handleArriving(raft: RaftState, { from, rate, ledTerm }: Arriving): void {
  if (from === raft.id || rate < MIN_BANDWIDTH) return;
  const isFromLeader = from === raft.leader || ledTerm === raft.currentTerm;
  if (raft.role === 'leader') {
    // The follower is alive: its replies are queued behind a large command that it is forwarding.
    const progress = findProgress(raft, from);
    if (progress !== null) progress.lastContact = raft.now;
  } else if (isFromLeader && !isLeaderReportedDown(raft)) {
    hearLeader(raft, from);
    postponeForwarded(raft);
  }
  send(raft, { type: 'Receipt', from: raft.id, to: from, term: raft.currentTerm, rate });
}

/** Bytes can still arrive after the leader's process has died, and are then no sign of life. */
function isLeaderReportedDown(raft: RaftState): boolean {
  return raft.lastLeaderContact === -Infinity;
}

/** Handles a Receipt of this term. */
export function handleReceipt(raft: RaftState, { from, rate }: Receipt): void {
  if (raft.role !== 'leader') {
    if (from === raft.leader) postponeForwarded(raft);
    return;
  }
  const progress = findProgress(raft, from);
  if (progress === null) return;
  progress.lastContact = raft.now;
  progress.sentAt = raft.now;
  progress.link = { rate: Math.max(rate, MIN_BANDWIDTH), acknowledged: 0 };
}

/**
 * Extends the timeout of large forwarded commands while they travel to the leader, or come back as
 * log entries.
 */
function postponeForwarded(raft: RaftState): void {
  const until = raft.now + requestTimeout(raft.config);
  raft.forwardedProposals = raft.forwardedProposals.map((one) =>
    one.limit === undefined ? one : { ...one, expiresAt: Math.min(until, one.limit) },
  );
}

/**
 * The size limit for the entries in one message: what the link carries in one heartbeat interval.
 * So no message delays heartbeats and reads for longer than that interval.
 */
export function batchBytes({ config }: RaftState, { link }: Progress): number {
  if (link === null) return config.maxAppendBytes;
  return Math.min(config.maxAppendBytes, link.rate * config.heartbeatInterval);
}

/**
 * The limit for unacknowledged entry bytes: what the link carries in one election timeout. A round
 * trip is shorter than that, so further bytes would only queue up in the network.
 */
export function windowBytes({ config }: RaftState, { link }: Progress): number {
  if (link === null) return config.maxInflightBytes;
  return Math.min(config.maxInflightBytes, link.rate * config.electionTimeoutMax);
}

/**
 * Raises the estimated rate once a whole window is acknowledged without a new receipt. Only slow
 * transfers cause receipts, so the link may have become faster.
 */
export function noteAcknowledged(raft: RaftState, progress: Progress, bytes: number): void {
  const { link } = progress;
  if (link === null) return;
  const acknowledged = link.acknowledged + bytes;
  progress.link =
    acknowledged < windowBytes(raft, progress)
      ? { rate: link.rate, acknowledged }
      : { rate: Math.min(2 * link.rate, raft.config.maxInflightBytes), acknowledged: 0 };
}
