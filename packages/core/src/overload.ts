/**
 * Handles a leader whose links are too slow for its load. Followers start no election while they
 * still receive bytes (receipts.ts), so the leader must act by itself. It limits its queue of
 * uncommitted entries by the time needed to send them, and hands over if the overload lasts.
 *
 * Invariants: nothing here affects a queue that the slowest supported link can send within an
 * election timeout. A single entry is never refused, and never causes a handover.
 */
import { entrySize } from './log.ts';
import type { Index } from './message.ts';
import { MIN_BANDWIDTH } from './options.ts';
import type { RaftState } from './state.ts';
import { quorumOf, UNLIMITED_RATE } from './tracker.ts';

/**
 * Small, medium and large entries each have their own quota in the queue. So large values cannot
 * crowd out session renewals and ticks, which are small, and other writes can still queue behind a
 * large value.
 */
type SizeClass = 'small' | 'medium' | 'large';
const SMALL_BYTES = 512;
const MEDIUM_BYTES = 64 * 1024;

/** How long an overload must last before a handover, as a multiple of `electionTimeoutMax`. */
const OVERLOAD_TIMEOUTS = 1.5;
/**
 * Before a handover, the bytes committed during the overload must reach this multiple of the
 * largest entry's size. So one large entry is not enough, but two of a similar size are.
 */
const OVERLOAD_ENTRIES = 1.75;
/** The initial and the maximum backoff after a handover, as multiples of `electionTimeoutMax`. */
const FIRST_BACKOFF = 60;
const MAX_BACKOFF = 480;

/** A period in which the queue is too long for the links, with the queued bytes per size class. */
export interface Overload extends Readonly<Record<SizeClass, number>> {
  readonly since: number;
  /** The last time at which the queue was more than half full. */
  readonly busyAt: number;
  readonly committedBytes: number;
  /** The value of `committedBytes` at the last refusal, or -1. */
  readonly refusedAfter: number;
  readonly largestEntry: number;
}

/**
 * Measures how long the entries queued at one instant take to commit. Followers also report a
 * link's rate (receipts.ts), but only while they receive a large message.
 */
export interface QueueSample {
  readonly at: number;
  readonly lastIndex: Index;
  readonly bytes: number;
  /** A heartbeat round sent after the entries. Slow links delay it, but slow disks do not. */
  readonly round: number;
  /**
   * How many heartbeat timeouts have fired while `round` was unconfirmed. If the leader's process
   * is paused, the whole pause counts as one timeout.
   */
  readonly heartbeats: number;
  /** The rates of the previous two samples, in bytes per ms. A single sample may be an outlier. */
  readonly rates: readonly [number, number];
}

export interface Backoff {
  readonly until: number;
  readonly length: number;
}

function classOf(size: number): SizeClass {
  if (size <= SMALL_BYTES) return 'small';
  return size <= MEDIUM_BYTES ? 'medium' : 'large';
}

function isQueueShort({ uncommittedBytes, config }: RaftState): boolean {
  return uncommittedBytes <= MIN_BANDWIDTH * config.electionTimeoutMax;
}

/** How many bytes the leader can send to its fastest majority within `electionTimeoutMax`. */
function queueLimit(raft: RaftState): number {
  const sampled = raft.queueSample ? Math.max(...raft.queueSample.rates) : UNLIMITED_RATE;
  // If a majority does not respond, no rate is known. CheckQuorum handles that case.
  const rate = Math.min(sampled, quorumOf(raft, 'linkRate') || UNLIMITED_RATE);
  return Math.max(rate, MIN_BANDWIDTH) * raft.config.electionTimeoutMax;
}

/** Returns the current period of overload, if any. One begins when the queue exceeds its limit. */
function detectOverload(raft: RaftState): Overload | undefined {
  if (raft.overload !== undefined) return raft.overload;
  if (isQueueShort(raft) || raft.uncommittedBytes <= queueLimit(raft)) return undefined;
  const { now, log } = raft;
  raft.overload = {
    since: now,
    busyAt: now,
    refusedAfter: -1,
    committedBytes: 0,
    largestEntry: 0,
    small: 0,
    medium: 0,
    large: 0,
  };
  for (let index = raft.commitIndex + 1; index <= log.lastIndex; index += 1)
    noteQueued(raft, log.bytesBetween(index, index));
  return raft.overload;
}

/**
 * Decides whether the queue has room for an entry. The entry's own size is added to the limit. So a
 * large entry is admitted among smaller ones, and the links do not idle between two large entries.
 */
export function admit(raft: RaftState, size: number): boolean {
  const overload = detectOverload(raft);
  if (overload === undefined || overload[classOf(size)] <= queueLimit(raft) + size) return true;
  raft.overload = { ...overload, refusedAfter: overload.committedBytes };
  return false;
}

export function noteQueued(raft: RaftState, size: number): void {
  if (raft.overload === undefined) return;
  const overload = { ...raft.overload };
  overload[classOf(size)] += size;
  overload.largestEntry = Math.max(overload.largestEntry, size);
  raft.overload = overload;
}

/** Call this before commitIndex moves to `index`, with `uncommittedBytes` already reduced. */
export function noteCommitted(raft: RaftState, index: Index): void {
  if (raft.overload === undefined) return;
  const overload = { ...raft.overload };
  for (const entry of raft.log.slice(raft.commitIndex + 1, index)) {
    const size = entrySize(entry);
    overload[classOf(size)] -= size;
    overload.committedBytes += size;
  }
  // After a refusal, a short queue may only mean that the clients are about to retry.
  raft.overload = isBusy(raft) || overload.refusedAfter >= 0 ? overload : undefined;
}

function isBusy(raft: RaftState): boolean {
  return 2 * raft.uncommittedBytes > queueLimit(raft);
}

/** Runs before each heartbeat, and returns whether an overload has lasted too long. */
export function checkOverload(raft: RaftState): boolean {
  sampleQueue(raft);
  const overload = detectOverload(raft);
  if (overload === undefined) return false;
  const { now, config } = raft;
  if (!isBusy(raft)) {
    if (now - overload.busyAt >= config.electionTimeoutMax) raft.overload = undefined;
    return false;
  }
  raft.overload = { ...overload, busyAt: now };
  return (
    now - overload.since >= OVERLOAD_TIMEOUTS * config.electionTimeoutMax &&
    overload.committedBytes >= OVERLOAD_ENTRIES * overload.largestEntry &&
    !isEnding(raft, overload)
  );
}

/**
 * Whether the leader is just draining a burst of writes, which an election would discard. That is
 * assumed if it refused nothing in the last quarter of the overload, and has already committed
 * about as many bytes as remain.
 */
function isEnding(raft: RaftState, { committedBytes, refusedAfter }: Overload): boolean {
  const isRefusing = 4 * refusedAfter >= 3 * committedBytes;
  return !isRefusing && raft.uncommittedBytes <= committedBytes + queueLimit(raft);
}

function sampleQueue(raft: RaftState): void {
  const { queueSample: sample, now, config } = raft;
  if (sample !== undefined && raft.commitIndex < sample.lastIndex) {
    if (raft.confirmedRound < sample.round)
      raft.queueSample = { ...sample, heartbeats: sample.heartbeats + 1 };
    return;
  }
  if (isQueueShort(raft)) {
    if (sample !== undefined) raft.queueSample = undefined;
    return;
  }

  const wasDelayed =
    sample !== undefined &&
    sample.heartbeats * config.heartbeatInterval >= config.electionTimeoutMin;
  const rate = wasDelayed ? Math.floor(sample.bytes / (now - sample.at)) : UNLIMITED_RATE;
  raft.queueSample = {
    at: now,
    lastIndex: raft.log.lastIndex,
    bytes: raft.uncommittedBytes,
    round: raft.round + 1,
    heartbeats: 0,
    rates: [rate, sample?.rates[0] ?? UNLIMITED_RATE],
  };
}

export function forgetQueue(raft: RaftState): void {
  if (raft.overload !== undefined) raft.overload = undefined;
  if (raft.queueSample !== undefined) raft.queueSample = undefined;
}

/**
 * Whether this member recently handed over because its links were overloaded. It then lets others
 * lead. If it is elected anyway, it stays leader, because all members may be equally overloaded.
 */
export function isBackingOff({ backoff, now }: RaftState): boolean {
  return backoff !== undefined && now < backoff.until;
}

/** Starts a backoff. Its length doubles if the previous backoff ended only recently. */
export function beginBackoff(raft: RaftState): void {
  const { backoff: last, now, config } = raft;
  const length =
    last !== undefined && now < last.until + last.length
      ? Math.min(2 * last.length, MAX_BACKOFF * config.electionTimeoutMax)
      : FIRST_BACKOFF * config.electionTimeoutMax;
  raft.backoff = { until: now + length, length };
}
