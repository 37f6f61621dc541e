/**
 * Handles a leader whose links are too slow for its load. Followers start no election while they
 * still receive bytes (receipts.ts), so the leader must act by itself. It refuses new entries when
 * its queue of uncommitted entries would take too long to send. If the overload lasts, it hands
 * leadership over to another member.
 *
 * Invariants: nothing here affects a queue that the slowest supported link can send within an
 * election timeout. An entry that is alone in the queue is never refused and never causes a
 * handover.
 */
import { entrySize } from './log.ts';
import type { Index } from './message.ts';
import { MIN_BANDWIDTH } from './options.ts';
import type { RaftState } from './state.ts';
import { quorumOf, UNLIMITED_RATE } from './tracker.ts';

/**
 * Small, medium and large entries each have their own quota in the queue. So large values cannot
 * crowd out small entries, such as session renewals. Other writes can also still queue behind a
 * large value.
 */
type SizeClass = 'small' | 'medium' | 'large';
const SMALL_BYTES = 512;
const MEDIUM_BYTES = 64 * 1024;

/**
 * Shares apply only once the queue is fuller than this. Otherwise clients that write little would
 * reserve room that they never use.
 */
const UNSHARED_PART = 0.75;

/** How long an overload must last before a handover, as a multiple of `electionTimeoutMax`. */
const OVERLOAD_TIMEOUTS = 1.5;
/**
 * An overloaded leader steps down only after it has committed enough bytes during the overload:
 * this factor times the size of the largest entry. So one large entry cannot make it step down, but
 * two of a similar size can. It need not wait for that while its queue grows (see `isGrowing`).
 */
const OVERLOAD_ENTRIES = 1.75;
/**
 * After stepping down because of an overload, a member lets others lead for a while. These are the
 * initial and the maximum length of that period, as multiples of `electionTimeoutMax`.
 */
const FIRST_BACKOFF = 60;
const MAX_BACKOFF = 480;

/**
 * A period in which the leader has more uncommitted entries than its links can send in time. The
 * fields `small`, `medium` and `large` count the uncommitted bytes in each size class.
 */
export interface Overload extends Readonly<Record<SizeClass, number>> {
  readonly since: number;
  /** The last time at which the queue was more than half full. */
  readonly busyAt: number;
  readonly committedBytes: number;
  /** The value of `committedBytes` at the last refusal, or -1. */
  readonly refusedAfter: number;
  readonly largestEntry: number;
  /** The bytes that were queued more than `electionTimeoutMin` after `since`. */
  readonly lateBytes: number;
  /**
   * What `lateBytes` would have become if the first refused write had been queued. It is 0 unless
   * that write came late too. Further refusals do not count, because they may be of retries.
   */
  readonly lateOffered: number;
  /** The refused clients of each size class, in the order of their first refusals. */
  readonly lines?: Readonly<Partial<Record<SizeClass, readonly Turn[]>>>;
  /** The newest entries of each size class that were admitted during the overload. */
  readonly admitted?: Readonly<Partial<Record<SizeClass, readonly Admission[]>>>;
}

interface Admission {
  readonly client: number;
  readonly size: number;
  readonly index: Index;
  /** Whether its client had been refused lately. Such a client may have more writes that wait. */
  readonly hasWaited: boolean;
  /**
   * If the entry is a retry, its client's next writes count as retries until this time. The client
   * sends those only once this entry is committed, and it is out of the line by then.
   */
  readonly retriesUntil: number;
}

/** A refused client's place in line. It lapses unless the client keeps retrying. */
interface Turn {
  readonly client: number;
  readonly size: number;
  readonly until: number;
  /**
   * Whether a later client got in first. If the queue holds only two entries that can happen every
   * time, so this client may then add a third.
   */
  readonly wasOvertaken: boolean;
}

/**
 * Bounds the work for one proposal. Only this many waiting clients keep their order, and only this
 * many of the newest entries count towards shares.
 */
const MAX_TURNS = 256;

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

function shortQueue({ config }: RaftState): number {
  return MIN_BANDWIDTH * config.electionTimeoutMax;
}

function isQueueShort(raft: RaftState): boolean {
  return raft.uncommittedBytes <= shortQueue(raft);
}

/** How many bytes the leader can send to its fastest majority within `electionTimeoutMax`. */
function queueLimit(raft: RaftState): number {
  const sampled = raft.queueSample ? Math.max(...raft.queueSample.rates) : UNLIMITED_RATE;
  // If a majority does not respond, no rate is known. CheckQuorum handles that case.
  const rate = Math.min(sampled, quorumOf(raft, 'linkRate') || UNLIMITED_RATE);
  return Math.max(rate, MIN_BANDWIDTH) * raft.config.electionTimeoutMax;
}

/** Returns the current period of overload, if any. One begins when the queue exceeds its limit. */
function detectOverload(raft: RaftState): Overload | null {
  if (raft.overload !== null) return raft.overload;
  if (isQueueShort(raft) || raft.uncommittedBytes <= queueLimit(raft)) return null;
  const { now, log } = raft;
  raft.overload = {
    since: now,
    busyAt: now,
    refusedAfter: -1,
    committedBytes: 0,
    largestEntry: 0,
    lateBytes: 0,
    lateOffered: 0,
    small: 0,
    medium: 0,
    large: 0,
  };
  for (let index = raft.commitIndex + 1; index <= log.lastIndex; index += 1)
    noteQueued(raft, log.bytesBetween(index, index));
  return raft.overload;
}

/**
 * Decides whether the queue has room for an entry. The bytes already queued in the entry's size
 * class may exceed the limit by up to `size`. This margin keeps smaller entries from starving a
 * larger one. It also lets a second large entry queue behind the first, so that the links do not go
 * idle.
 *
 * Room is kept for the clients that were refused earlier. Otherwise it would always go to the one
 * whose write has just been committed, since that client learns of it first. For
 * the same reason a client would keep whatever part of the queue it has once got, so each gets an
 * equal share.
 */
export function admit(raft: RaftState, size: number, client: number): boolean {
  const overload = detectOverload(raft);
  if (overload === null) return true;
  const { now, config } = raft;
  const sizeClass = classOf(size);
  const queued = overload[sizeClass];
  const line = (overload.lines?.[sizeClass] ?? []).filter(({ until }) => now < until);
  const own = line.find((one) => one.client === client);
  const ahead = own === undefined ? line : line.slice(0, line.indexOf(own));
  const kept = ahead.reduce((sum, one) => sum + one.size, 0);
  const margin = own?.wasOvertaken ? 2 * size : size;
  const hasTurn = queued + kept <= queueLimit(raft) + margin;
  const recent = (overload.admitted?.[sizeClass] ?? []).filter(
    ({ index, retriesUntil }) => index > raft.commitIndex || now < retriesUntil,
  );
  const admitted = recent.filter(({ index }) => index > raft.commitIndex);
  const bytesOf = new Map<number, number>();
  for (const one of admitted) bytesOf.set(one.client, (bytesOf.get(one.client) ?? 0) + one.size);
  const held = bytesOf.get(client) ?? 0;
  const clients = new Set([...line, ...admitted].map((one) => one.client)).add(client).size;
  // A needless refusal could cause a handover. So shares apply only while a client with fewer
  // queued bytes waits. One whose retry, or a write soon after it, has got in counts too.
  const waiting = [...line, ...admitted.filter(({ hasWaited }) => hasWaited)];
  const isWithinShare =
    !waiting.some((one) => (bytesOf.get(one.client) ?? 0) < held) ||
    queued <= UNSHARED_PART * queueLimit(raft) ||
    clients * (held + size) <= queueLimit(raft) + size + margin;
  // The links do not go idle for a client that may never return.
  const isAdmitted = (hasTurn && isWithinShare) || queued <= shortQueue(raft) + size;

  // A client may write again only once its earlier entry is committed, which waits for the entries
  // of all size classes.
  const timeouts = 1 + raft.uncommittedBytes / queueLimit(raft);
  const until = now + Math.ceil(config.electionTimeoutMax * timeouts);
  let next = line.filter((one) => one !== own);
  if (!isAdmitted) {
    const turn = { client, size, until, wasOvertaken: own?.wasOvertaken ?? false };
    next = [...ahead, turn, ...next.slice(ahead.length)].slice(0, MAX_TURNS);
  } else if (!hasTurn) next[0] = { ...next[0]!, wasOvertaken: true };
  if (isAdmitted) {
    const retriesUntil = own === undefined ? -Infinity : until;
    const hasWaited =
      own !== undefined || recent.some((one) => one.client === client && now < one.retriesUntil);
    recent.push({ client, size, index: raft.log.lastIndex + 1, hasWaited, retriesUntil });
  }
  const isCounted = !isAdmitted && overload.refusedAfter < 0 && isLate(raft, overload);
  raft.overload = {
    ...overload,
    lateOffered: isCounted ? overload.lateBytes + size : overload.lateOffered,
    refusedAfter: isAdmitted ? overload.refusedAfter : overload.committedBytes,
    lines: { ...overload.lines, [sizeClass]: next },
    admitted: { ...overload.admitted, [sizeClass]: recent.slice(-MAX_TURNS) },
  };
  return isAdmitted;
}

export function noteQueued(raft: RaftState, size: number): void {
  if (raft.overload === null) return;
  const overload = { ...raft.overload };
  overload[classOf(size)] += size;
  overload.largestEntry = Math.max(overload.largestEntry, size);
  if (isLate(raft, overload)) overload.lateBytes += size;
  raft.overload = overload;
}

function isLate({ now, config }: RaftState, { since }: Overload): boolean {
  return now - since > config.electionTimeoutMin;
}

/** Call this before commitIndex moves to `index`, with `uncommittedBytes` already reduced. */
export function noteCommitted(raft: RaftState, index: Index): void {
  if (raft.overload === null) return;
  const overload = { ...raft.overload };
  for (const entry of raft.log.slice(raft.commitIndex + 1, index)) {
    const size = entrySize(entry);
    overload[classOf(size)] -= size;
    overload.committedBytes += size;
  }
  // If the leader has refused a write, a short queue does not end the overload yet, because the
  // clients may be about to retry.
  raft.overload = isBusy(raft) || overload.refusedAfter >= 0 ? overload : null;
}

function isBusy(raft: RaftState): boolean {
  return 2 * raft.uncommittedBytes > queueLimit(raft);
}

/** Runs before each heartbeat, and returns whether an overload has lasted too long. */
export function checkOverload(raft: RaftState): boolean {
  sampleQueue(raft);
  const overload = detectOverload(raft);
  if (overload === null) return false;
  const { now, config } = raft;
  if (!isBusy(raft)) {
    if (now - overload.busyAt >= config.electionTimeoutMax) raft.overload = null;
    return false;
  }
  raft.overload = { ...overload, busyAt: now };
  if (now - overload.since < OVERLOAD_TIMEOUTS * config.electionTimeoutMax) return false;
  if (isGrowing(raft, overload)) return true;
  return (
    overload.committedBytes >= OVERLOAD_ENTRIES * overload.largestEntry && !isEnding(raft, overload)
  );
}

/**
 * Whether writes keep arriving faster than the links carry them. Small writes would time out if the
 * leader then waited for two large entries to commit. A burst within one election timeout does
 * not count, nor do writes that only replace committed ones, nor a single large entry.
 */
function isGrowing(raft: RaftState, overload: Overload): boolean {
  const { since, lateBytes, lateOffered, committedBytes, largestEntry } = overload;
  const limit = queueLimit(raft);
  const carried = (limit * (raft.now - since)) / raft.config.electionTimeoutMax;
  return (
    Math.max(lateBytes, lateOffered) > Math.max(carried, committedBytes + limit) &&
    raft.uncommittedBytes - largestEntry > limit
  );
}

/**
 * Whether the overload looks like a burst of writes that is nearly over. The leader should then
 * stay, because an election would discard the queued writes. Two conditions must hold:
 * - The leader refused no write while it committed the last quarter of `committedBytes`.
 * - The bytes still queued are at most `committedBytes` plus the queue's limit.
 */
function isEnding(raft: RaftState, { committedBytes, refusedAfter }: Overload): boolean {
  const isRefusing = 4 * refusedAfter >= 3 * committedBytes;
  return !isRefusing && raft.uncommittedBytes <= committedBytes + queueLimit(raft);
}

function sampleQueue(raft: RaftState): void {
  const { queueSample: sample, now, config } = raft;
  if (sample !== null && raft.commitIndex < sample.lastIndex) {
    if (raft.confirmedRound < sample.round)
      raft.queueSample = { ...sample, heartbeats: sample.heartbeats + 1 };
    return;
  }
  if (isQueueShort(raft)) {
    raft.queueSample = null;
    return;
  }

  const wasDelayed =
    sample !== null && sample.heartbeats * config.heartbeatInterval >= config.electionTimeoutMin;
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
  raft.overload = null;
  raft.queueSample = null;
}

/**
 * Whether this member recently handed over because its links were overloaded. It then lets others
 * lead. If it is elected anyway, it stays leader, because all members may be equally overloaded.
 */
export function isBackingOff({ backoff, now }: RaftState): boolean {
  return backoff !== null && now < backoff.until;
}

/**
 * Starts a backoff. During a backoff, this member lets others lead (see `isBackingOff`). If the
 * previous backoff ended only recently, the new one lasts twice as long, up to MAX_BACKOFF.
 */
export function beginBackoff(raft: RaftState): void {
  const { backoff: last, now, config } = raft;
  const length =
    last !== null && now < last.until + last.length
      ? Math.min(2 * last.length, MAX_BACKOFF * config.electionTimeoutMax)
      : FIRST_BACKOFF * config.electionTimeoutMax;
  raft.backoff = { until: now + length, length };
}
