/** Waits for a lock in its queue, through outages, and takes it. */

import { randomUUID } from 'node:crypto';
import { assertOptions, type OptionNames, timerDelay } from '../../basics/src/index.ts';
import type { KvValue } from '../../kv/src/index.ts';
import {
  keepLock,
  type LockClaim,
  releaseLock,
  takeLock,
  tokenOf,
  whileHeld,
} from '../../kv/src/lock.ts';
import { CALL_OPTIONS, type CallOptions, type Driver } from './driver.ts';
import { failure, SeedraftError } from './error.ts';
import { followKey, LOCKS } from './holders.ts';
import { answeredAs, resultsOf, unlessMissing } from './kv-answers.ts';
import { isFresh, Lock, transact } from './lock.ts';
import { QueueEntry, WAITERS } from './lock-queue.ts';

export interface LockOptions extends CallOptions {
  /** Time in ms until the lock expires once its holder is gone. Default 15 000; at least 1000. */
  readonly ttl?: number;
  /** Visible to others, for instance the address of the holder. Default null. */
  readonly value?: KvValue;
  /** Default `locks`; locks in different namespaces are independent. */
  readonly namespace?: string;
}

export const ELECTION_OPTIONS = { ttl: true, namespace: true, ...CALL_OPTIONS } as const;
const LOCK_OPTIONS: OptionNames<LockOptions> = { value: true, ...ELECTION_OPTIONS };

const DEFAULT_TTL = 15_000;
const MIN_TTL = 1000;
/** A shorter timeout, such as 0, still allows one attempt with the timeout of a call. */
const MIN_WAIT = 1000;
/** A failed wait is reported once it has left the queue, or after this many ms. */
const LEAVE_TIMEOUT_MS = 250;
/** Codes with which a write's outcome is unknown, and another attempt may succeed. */
const RETRIED: readonly unknown[] = ['SESSION_EXPIRED', 'CONNECTION_LOST', 'UNKNOWN_OUTCOME'];

const DESCRIBED = unlessMissing('described');
const TAKEN = answeredAs('stored', 'conflict');

/** Waits until the lock is free, and takes it. Throws LOCK_HELD after the timeout. */
export async function acquire(driver: Driver, name: string, options: LockOptions): Promise<Lock> {
  assertOptions(options, LOCK_OPTIONS);
  const { ttl = DEFAULT_TTL } = options;
  if (!(ttl >= MIN_TTL)) throw new TypeError(`ttl must be at least ${MIN_TTL} ms, not ${ttl}`);
  return new Waiter(driver, name, ttl, options).wait();
}

class Waiter {
  readonly #driver: Driver;
  readonly #lock: Omit<LockClaim, 'holder'>;
  readonly #ttl: number;
  readonly #timeout: number;
  readonly #signal: AbortSignal | undefined;
  readonly #entry: QueueEntry;
  readonly #began = performance.now();
  /** True once another process was seen to hold the lock or wait for it. */
  #isContended = false;

  constructor(driver: Driver, name: string, ttl: number, options: LockOptions) {
    const { value = null, namespace = LOCKS } = options;
    this.#driver = driver;
    this.#lock = { namespace, name, value };
    this.#ttl = ttl;
    this.#timeout = Number(options.timeout ?? driver.timeout);
    this.#signal = options.signal;
    this.#entry = new QueueEntry(driver, namespace, name, ttl);
  }

  async wait(): Promise<Lock> {
    const stopListening = this.#driver.beforeClose(() => void this.#entry.leave());
    try {
      for (;;) {
        const lock = await this.#step().catch((error: unknown) => this.#retry(error));
        if (lock !== null) return lock;
        if (this.#remaining <= 0) throw this.#timeoutError();
      }
    } catch (error) {
      await within(LEAVE_TIMEOUT_MS, this.#entry.leave());
      if (!this.#isContended) throw error;
      this.#signal?.throwIfAborted();
      throw error instanceof SeedraftError && error.code === 'TIMEOUT'
        ? this.#timeoutError()
        : error;
    } finally {
      stopListening();
    }
  }

  /** The time left, in ms. */
  get #remaining(): number {
    const isOnlyAttempt = this.#timeout < MIN_WAIT && !this.#isContended;
    const limit = isOnlyAttempt ? Math.max(this.#timeout, this.#driver.timeout) : this.#timeout;
    return this.#began + limit - performance.now();
  }

  get #options(): CallOptions {
    const signal = this.#signal;
    return { timeout: Math.max(0, this.#remaining), ...(signal && { signal }) };
  }

  /** Takes the lock if it is this waiter's turn; otherwise waits for a change, and returns null. */
  async #step(): Promise<Lock | null> {
    const { namespace, name } = this.#lock;
    const entry = this.#entry;
    const query = ['describe', namespace, name];
    const [predecessor, held] = await Promise.all([
      entry.predecessor(this.#options),
      this.#driver.ask({ type: 'query', mode: 'linearizable', query }, this.#options, DESCRIBED),
    ]);
    if (predecessor === null && held === null) return this.#take();

    this.#isContended = true;
    if (this.#remaining <= 0) return null;
    if (performance.now() >= entry.renewAt) await entry.renew(this.#options);
    // The next step reads the queue again, since an earlier waiter may have returned to it.
    await (predecessor === null
      ? this.#untilGone(namespace, name)
      : this.#untilGone(WAITERS, predecessor));
    return null;
  }

  /** Waits until the key is deleted, or until it is time to renew the queue entry or to give up. */
  async #untilGone(namespace: string, key: string): Promise<void> {
    const stop = new AbortController();
    const abort = (): void => stop.abort();
    const delay = Math.min(this.#entry.renewAt - performance.now(), this.#remaining);
    const timer = setTimeout(abort, timerDelay(Math.ceil(delay)));
    this.#signal?.addEventListener('abort', abort);
    if (this.#signal?.aborted) abort();
    try {
      for await (const item of followKey(this.#driver, namespace, key, stop.signal)) {
        if (item === null) return;
      }
    } finally {
      clearTimeout(timer);
      this.#signal?.removeEventListener('abort', abort);
    }
  }

  /**
   * Tries to take the lock. One log entry either takes it and leaves the queue, or enters the
   * queue. Each attempt has a new holder id, so that a late copy of an earlier one cannot be
   * mistaken for it.
   */
  async #take(): Promise<Lock | null> {
    const entry = this.#entry;
    const claim: LockClaim = { ...this.#lock, holder: randomUUID() };
    const commands = [entry.enter(), takeLock(claim, this.#ttl), whileHeld(claim, [entry.removal])];
    const askedAt = performance.now();

    try {
      const token = await this.#driver.ask({ type: 'batch', commands }, this.#options, (answer) =>
        tokenOf(claim, TAKEN({ ...answer, value: resultsOf(answer)[1] })),
      );
      if (token === null) {
        this.#isContended = true;
        return null;
      }

      entry.isQueued = false;
      entry.forget();
      return await this.#confirmed(claim, token, askedAt);
    } catch (error) {
      // The lock may have been taken anyway. Release it, so that nobody waits for it to expire.
      transact(this.#driver, releaseLock(claim)).catch(() => {});
      throw error;
    }
  }

  /**
   * Renews the lock until a reply is recent enough to rely on. Returns null if the lock has
   * expired.
   */
  async #confirmed(claim: LockClaim, token: number, takenAt: number): Promise<Lock | null> {
    let askedAt = takenAt;
    while (!isFresh(askedAt, this.#ttl)) {
      askedAt = performance.now();
      const { status } = await transact(this.#driver, keepLock(claim, this.#ttl), this.#options);
      if (status === 'unmet') return null;
    }
    return new Lock(this.#driver, claim, token, this.#ttl, askedAt);
  }

  #retry(error: unknown): null {
    if (!(error instanceof SeedraftError && RETRIED.includes(error.code))) throw error;
    this.#entry.forget();
    return null;
  }

  #timeoutError(): SeedraftError {
    const { name } = this.#lock;
    if (this.#isContended) {
      const why = `for ${this.#timeout} ms, other clients have held the lock ${name} or were ahead in its queue`;
      return failure('LOCK_HELD', `${why}; raise the timeout, or check who holds the lock`);
    }
    return failure(
      'TIMEOUT',
      `the lock ${name} was not acquired, because the cluster did not confirm it within its ttl; raise the timeout or the ttl`,
    );
  }
}

async function within(ms: number, work: Promise<void>): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  await Promise.race([
    work,
    new Promise((resolve) => {
      timer = setTimeout(resolve, ms);
    }),
  ]);
  clearTimeout(timer);
}
