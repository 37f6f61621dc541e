/**
 * Decides what a timeout means. A task that has used up its time on the CPU has failed, and its
 * owner is held back. Any other task was delayed by the host, or it blocks as `execSync` does.
 * These two look the same, so such a task is retried a bounded number of times.
 */
import { Hash64 } from 'seedraft/codec';
import { isRequest } from '../../../protocol.ts';
import { exceeded, SMALLER_STEPS } from '../../transactions/limits.ts';
import { Postponed, RetriesExhausted } from '../answers.ts';
import type { Task } from '../executor.ts';
import { isCaller, ownerOf } from './owner.ts';

/** Even an idle host gives a thread a little less CPU time than passes. */
const OWN_FAULT_SHARE = 0.9;
/** The smaller number applies once the attempts together have had the CPU time of the limit. */
const MAX_ATTEMPTS = { computing: 3, blocked: 8 };
/** In time limits. The hold on an operation is shorter, since it affects other users too. */
const MAX_HOLD = { caller: 32, operation: 8 };
/** A timeout is forgotten after this many time limits without another one. */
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
  /** By owner. */
  readonly #holds = new Map<string, Backoff>();
  /** By the keys of `retryKeysOf`. */
  readonly #retries = new Map<string, Backoff>();

  /** Returns what the task fails with. */
  judge(timeout: Timeout): unknown {
    const { task, operation, limit, cpuTime, now } = timeout;
    const message = `it has not returned within ${limit} ms`;
    if (cpuTime >= OWN_FAULT_SHARE * limit) {
      this.#hold(timeout);
      return exceeded(`${message}. ${SMALLER_STEPS}`);
    }

    // One delay costs nobody a wait.
    const retries = retryKeysOf(task, operation).map((key) =>
      extend(this.#retries, key, timeout, (count) =>
        Math.min(2 ** (count - 1) - 1, MAX_HOLD.operation),
      ),
    );
    const computing = retries.map(
      (one) => one.count >= MAX_ATTEMPTS.computing && one.cpuTime >= limit,
    );
    // The attempts of other inputs are a reason for a hold, but say nothing about this call.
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
    if (owner !== '') extend(this.#holds, owner, timeout, (count) => Math.min(2 ** count, longest));
  }

  /** Returns null if the task may run now. */
  whyHeld(task: Task, operation: unknown, now: number): Postponed | null {
    if (this.#holds.size + this.#retries.size === 0 || operation === undefined) return null;
    const hold = (this.#holds.get(ownerOf(operation))?.until ?? now) - now;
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

/** `lengthOf` returns the length of the backoff in time limits. */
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

/** A handler may block for all inputs, or for one while the others succeed, so both are counted. */
function retryKeysOf({ kind, name, subject }: Task, operation: unknown): string[] {
  const handler = `${kind} ${name} ${ownerOf(operation)}`;
  const input = isRequest(subject) ? subject[1] : undefined;
  return input === undefined ? [handler] : [handler, `${new Hash64().bytes(input).lo} ${handler}`];
}
