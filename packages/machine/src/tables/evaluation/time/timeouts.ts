/**
 * Classifies timeouts. If a task has spent its time limit on the CPU, it fails, and its owner's
 * further calls of that handler are held back for a while. Otherwise the host has delayed the task,
 * or the task has called a blocking function such as `execSync`. These two cases cannot be told
 * apart, so the task is retried a bounded number of times.
 *
 * A timer's row, a migration's row and the result of an effect have no such owner. Each of them
 * counts its own timeouts, and waits alone (held-work.ts).
 */
import { Hash64 } from '../../../../../codec/src/index.ts';
import type { Work } from '../../../../../replica/src/index.ts';
import { isRequest } from '../../../protocol.ts';
import { exceeded, SMALLER_STEPS } from '../../transactions/limits.ts';
import { RetriesExhausted } from '../answers.ts';
import type { Task } from '../executor.ts';
import { Postponed } from '../failure.ts';
import type { Attempts, HeldWork } from './held-work.ts';
import { isCaller, ownerOf } from './owner.ts';
import { describeItem, isWork } from './work.ts';

/** This is below 1, since even on an idle host CPU time is slightly less than elapsed time. */
const OWN_FAULT_SHARE = 0.9;
/** `computing` applies once the total CPU time of the attempts has reached the time limit. */
const MAX_ATTEMPTS = { computing: 3, blocked: 8 };
/**
 * The longest hold, as a multiple of the time limit. It is shorter for an operation, since holding
 * an operation back affects other users too.
 */
const MAX_HOLD = { caller: 32, operation: 8 };
/** A backoff is reset after this multiple of the time limit has passed without another timeout. */
const MEMORY = 120;

const DELAYED = 'it was delayed beyond its time limit, by the host or by a blocking function';
const HELD = 'it is held back, since an earlier call has exceeded its time limit';

interface Backoff extends Attempts {
  readonly until: number;
  readonly expiresAt: number;
}

export interface Timeout {
  readonly task: Task;
  readonly operation: unknown;
  /** The time limit, the duration and the CPU time of the task, and the supervisor's clock, in ms. */
  readonly limit: number;
  readonly milliseconds: number;
  readonly cpuTime: number;
  readonly now: number;
}

export class Timeouts {
  /** The backoff of each handler that is held back, under the key from `handlerKeyOf`. */
  readonly #holds = new Map<string, Backoff>();
  /** The backoff of each task that is being retried, under the keys from `retryKeysOf`. */
  readonly #retries = new Map<string, Backoff>();

  readonly #held: HeldWork;

  constructor(held: HeldWork) {
    this.#held = held;
  }

  /** Returns the error with which the task fails. */
  judge(timeout: Timeout): unknown {
    const { task, operation, limit, now } = timeout;
    if (waitsAlone(task)) return this.#judgeWork(task, timeout);
    if (isOwnFault(timeout)) {
      this.#hold(timeout);
      return tooSlow(limit);
    }

    // The first retry is immediate, and later ones back off exponentially.
    const retries = retryKeysOf(task, operation).map((key) =>
      extend(this.#retries, key, timeout, (count) =>
        Math.min(2 ** (count - 1) - 1, MAX_HOLD.operation),
      ),
    );
    const computing = retries.map((one) => isComputing(one, limit));
    // The last key is the most specific. CPU time spent on other inputs can hold the owner back,
    // but does not show that this call computes for too long.
    const isExhausted = computing.at(-1)! || retries.some(isBlocked);
    if (isExhausted || computing.includes(true)) this.#hold(timeout);
    if (!isExhausted)
      return new Postponed(DELAYED, Math.max(...retries.map(({ until }) => until)) - now);
    return exhausted(limit, computing.includes(true));
  }

  #judgeWork(work: Work, timeout: Timeout): unknown {
    const { limit, milliseconds, now } = timeout;
    const before = this.#held.attemptsOf(work);
    const attempts = { count: before.count + 1, cpuTime: before.cpuTime + timeout.cpuTime };
    // Sound work that the host has stalled has used little CPU time, and is retried at once.
    const isSlow = attempts.cpuTime >= limit / 2 || isBlocked(attempts);
    // What lies beyond the hard stop is a stall.
    this.#held.onTimeout(work, attempts, isSlow ? Math.min(milliseconds, 2 * limit) : 0, now);

    if (isOwnFault(timeout)) return tooSlow(limit);
    const computes = isComputing(attempts, limit);
    return computes || isBlocked(attempts) ? exhausted(limit, computes) : new Postponed(DELAYED);
  }

  #hold(timeout: Timeout): void {
    const owner = ownerOf(timeout.operation);
    const longest = isCaller(owner) ? MAX_HOLD.caller : MAX_HOLD.operation;
    const key = handlerKeyOf(timeout.task, timeout.operation);
    if (owner !== '') extend(this.#holds, key, timeout, (count) => Math.min(2 ** count, longest));
  }

  /** Returns null if the task may run now. */
  whyHeld(task: Task, operation: unknown, now: number): Postponed | null {
    // A result would keep its slot if it waited here, so it waits in effects/set-aside.ts.
    if (isWork(task) && task.kind !== 'command') {
      const held = this.#held.whyHeld(task, now, describeItem);
      if (held !== null) return held;
    }
    if (waitsAlone(task)) return null;
    if (this.#holds.size + this.#retries.size === 0 || operation === undefined) return null;
    const hold = (this.#holds.get(handlerKeyOf(task, operation))?.until ?? now) - now;
    if (hold > 0) return new Postponed(HELD, hold);
    for (const key of this.#retries.size === 0 ? [] : retryKeysOf(task, operation)) {
      const wait = (this.#retries.get(key)?.until ?? now) - now;
      if (wait > 0) return new Postponed(DELAYED, wait);
    }
    return null;
  }

  onReturned(task: Task, operation: unknown): void {
    if (isWork(task)) this.#held.onReturned(task);
    if (this.#retries.size === 0) return;
    for (const key of retryKeysOf(task, operation)) this.#retries.delete(key);
  }

  forgetOld(now: number): void {
    this.#held.forgetOld(now);
    for (const backoffs of [this.#holds, this.#retries]) {
      for (const [key, { expiresAt }] of backoffs) if (expiresAt <= now) backoffs.delete(key);
    }
  }
}

/** A slow live query is charged to its owner, and a slow dry run fails as a whole. */
const waitsAlone = (task: Task): task is Task & Work =>
  isWork(task) && task.kind !== 'query' && task.kind !== 'dry run';

const isOwnFault = ({ cpuTime, limit }: Timeout): boolean => cpuTime >= OWN_FAULT_SHARE * limit;

const isComputing = ({ count, cpuTime }: Attempts, limit: number): boolean =>
  count >= MAX_ATTEMPTS.computing && cpuTime >= limit;

const isBlocked = ({ count }: Pick<Attempts, 'count'>): boolean => count >= MAX_ATTEMPTS.blocked;

const tooSlow = (limit: number): unknown =>
  exceeded(`it has not returned within ${limit} ms. ${SMALLER_STEPS}`);

function exhausted(limit: number, computes: boolean): RetriesExhausted {
  const remedy = computes
    ? SMALLER_STEPS
    : 'Replace blocking functions by asynchronous ones in an effect';
  return new RetriesExhausted(
    `it has not returned within ${limit} ms in several attempts. ${remedy}, or give the member more CPU time`,
  );
}

/** Adds a timeout to a backoff. `lengthOf` returns the delay as a multiple of the time limit. */
function extend(
  backoffs: Map<string, Backoff>,
  key: string,
  { limit, cpuTime, now }: Timeout,
  lengthOf: (count: number) => number,
): Backoff {
  const before = backoffs.get(key) ?? { count: 0, cpuTime: 0 };
  const backoff = {
    count: before.count + 1,
    cpuTime: before.cpuTime + cpuTime,
    until: now + limit * lengthOf(before.count + 1),
    expiresAt: now + limit * MEMORY,
  };
  backoffs.set(key, backoff);
  return backoff;
}

/** Each handler has its own backoff, so a slow query does not delay its owner's other calls. */
const handlerKeyOf = ({ kind, name }: Task, operation: unknown): string =>
  `${kind} ${name} ${ownerOf(operation)}`;

/** Retries are counted per handler and per input, since a handler may block for only one input. */
function retryKeysOf(task: Task, operation: unknown): string[] {
  const handler = handlerKeyOf(task, operation);
  const input = isRequest(task.subject) ? task.subject[1] : undefined;
  return input === undefined ? [handler] : [handler, `${new Hash64().bytes(input).lo} ${handler}`];
}
