/**
 * Classifies timeouts. If a task has spent its time limit on the CPU, it fails, and its owner's
 * further calls of that handler are held back for a while. Otherwise the host has delayed the task,
 * or the task has called a blocking function such as `execSync`. These two cases cannot be told
 * apart, so the task is retried a bounded number of times.
 */
import { Hash64 } from '../../../../../codec/src/index.ts';
import { isRequest } from '../../../protocol.ts';
import { exceeded, SMALLER_STEPS } from '../../transactions/limits.ts';
import { RetriesExhausted } from '../answers.ts';
import type { Task } from '../executor.ts';
import { Postponed } from '../failure.ts';
import { isCaller, ownerOf } from './owner.ts';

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

interface Backoff {
  readonly count: number;
  readonly cpuTime: number;
  readonly until: number;
  readonly expiresAt: number;
}

export interface Timeout {
  readonly task: Task;
  readonly operation: unknown;
  /** The time limit, the CPU time of the task, and the supervisor's clock, in ms. */
  readonly limit: number;
  readonly cpuTime: number;
  readonly now: number;
}

export class Timeouts {
  /** The backoff of each handler that is held back, under the key from `handlerKeyOf`. */
  readonly #holds = new Map<string, Backoff>();
  /** The backoff of each task that is being retried, under the keys from `retryKeysOf`. */
  readonly #retries = new Map<string, Backoff>();

  /** Returns the error with which the task fails. */
  judge(timeout: Timeout): unknown {
    const { task, operation, limit, cpuTime, now } = timeout;
    const message = `it has not returned within ${limit} ms`;
    if (cpuTime >= OWN_FAULT_SHARE * limit) {
      this.#hold(timeout);
      return exceeded(`${message}. ${SMALLER_STEPS}`);
    }

    // The first retry is immediate, and later ones back off exponentially.
    const retries = retryKeysOf(task, operation).map((key) =>
      extend(this.#retries, key, timeout, (count) =>
        Math.min(2 ** (count - 1) - 1, MAX_HOLD.operation),
      ),
    );
    const computing = retries.map(
      (one) => one.count >= MAX_ATTEMPTS.computing && one.cpuTime >= limit,
    );
    // The last key is the most specific. CPU time spent on other inputs can hold the owner back,
    // but does not show that this call computes for too long.
    const isComputing = computing.at(-1)!;
    const isExhausted = isComputing || retries.some(({ count }) => count >= MAX_ATTEMPTS.blocked);
    if (isExhausted || computing.includes(true)) this.#hold(timeout);
    if (!isExhausted)
      return new Postponed(DELAYED, Math.max(...retries.map(({ until }) => until)) - now);

    const remedy = computing.includes(true)
      ? SMALLER_STEPS
      : 'Replace blocking functions by asynchronous ones in an effect';
    return new RetriesExhausted(
      `${message} in several attempts. ${remedy}, or give the member more CPU time`,
    );
  }

  #hold(timeout: Timeout): void {
    const owner = ownerOf(timeout.operation);
    const longest = isCaller(owner) ? MAX_HOLD.caller : MAX_HOLD.operation;
    const key = handlerKeyOf(timeout.task, timeout.operation);
    if (owner !== '') extend(this.#holds, key, timeout, (count) => Math.min(2 ** count, longest));
  }

  /** Returns null if the task may run now. */
  whyHeld(task: Task, operation: unknown, now: number): Postponed | null {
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
    if (this.#retries.size === 0) return;
    for (const key of retryKeysOf(task, operation)) this.#retries.delete(key);
  }

  forgetOld(now: number): void {
    for (const backoffs of [this.#holds, this.#retries]) {
      for (const [key, { expiresAt }] of backoffs) if (expiresAt <= now) backoffs.delete(key);
    }
  }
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
