/**
 * Slow links. A large message holds up the heartbeats and answers behind it, so its bytes count as
 * a sign of life: the receiver notes them, and tells the sender by a Receipt. Invariant: bytes only
 * postpone timers that detect silence. They confirm no round, make no promise for a lease, and
 * acknowledge no entry.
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
    // The answers of this follower wait behind a command that it forwards.
    const progress = findProgress(raft, from);
    if (progress !== null) progress.lastContact = raft.now;
  } else if (isFromLeader && !isLeaderReportedDown(raft)) {
    hearLeader(raft, from);
    postponeForwarded(raft);
  }
  send(raft, { type: 'Receipt', from: raft.id, to: from, term: raft.currentTerm, rate });
}

/** The network still delivers what a leader has sent before its process ended. */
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
 * A large forwarded command is not given up while it travels to the leader, or back as an entry.
 */
function postponeForwarded(raft: RaftState): void {
  const until = raft.now + requestTimeout(raft.config);
  raft.forwardedProposals = raft.forwardedProposals.map((one) =>
    one.limit === undefined ? one : { ...one, expiresAt: Math.min(until, one.limit) },
  );
}

/**
 * The most bytes of entries in one message: what the link carries in a heartbeat interval, so that
 * heartbeats and reads wait no longer than that for each.
 */
export function batchBytes({ config }: RaftState, { link }: Progress): number {
  if (link === undefined) return config.maxAppendBytes;
  return Math.min(config.maxAppendBytes, link.rate * config.heartbeatInterval);
}

/**
 * The most bytes of entries in flight. A round trip is shorter than an election timeout, so more
 * would only wait in the buffers of the network.
 */
export function windowBytes({ config }: RaftState, { link }: Progress): number {
  if (link === undefined) return config.maxInflightBytes;
  return Math.min(config.maxInflightBytes, link.rate * config.electionTimeoutMax);
}

/** A link that has carried a whole window without a receipt may have become faster. */
export function noteAcknowledged(raft: RaftState, progress: Progress, bytes: number): void {
  const { link } = progress;
  if (link === undefined) return;
  const acknowledged = link.acknowledged + bytes;
  progress.link =
    acknowledged < windowBytes(raft, progress)
      ? { rate: link.rate, acknowledged }
      : { rate: Math.min(2 * link.rate, raft.config.maxInflightBytes), acknowledged: 0 };
}
