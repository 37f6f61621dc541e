/**
 * A held lock, built on the key-value store (kv's lock.ts). The holder renews it by writes; when it
 * dies or is disconnected, the lock expires and another process can take it. A holder that was
 * paused may not know that yet: `signal` and `isHeld` depend on its own clock, and the systems that
 * it writes to can refuse the lower `token`.
 */

import { assertOptions, timerDelay } from '../../basics/src/index.ts';
import type { KvResult } from '../../kv/src/index.ts';
import { heldGuard, keepLock, type LockClaim, releaseLock } from '../../kv/src/lock.ts';
import { CALL_OPTIONS, type CallOptions, type Driver } from './driver.ts';
import { failure, type SeedraftError } from './error.ts';
import type { KvDone, KvStep, KvUnmet } from './kv-answers.ts';
import { doneOrUnmet, transactionOf } from './transaction.ts';

/**
 * The holder gives up this fraction of the ttl, since its clock may be slower than the cluster's.
 */
const CLOCK_MARGIN = 0.05;
/** Fractions of the ttl: the time until a renewal, and between attempts until one is confirmed. */
const RENEW_AFTER = 1 / 3;
const RETRY_AFTER = 1 / 10;

/** A lock that this process holds, or held. */
export class Lock {
  readonly name: string;
  /** The fencing token: higher than that of every earlier holder of this lock. */
  readonly token: number;
  /** Aborted when the lock is lost or released; its reason tells which. */
  readonly signal: AbortSignal;
  readonly #driver: Driver;
  readonly #claim: LockClaim;
  readonly #ttl: number;
  readonly #ended = new AbortController();
  /** Times on the holder's own clock: the expiry, and the next attempt to renew. */
  #heldUntil = -Infinity;
  #renewAt = -Infinity;
  /** The expiry in wall-clock time, since the monotonic clock stops while the host is suspended. */
  #heldUntilDate = -Infinity;
  #timer: NodeJS.Timeout | undefined;

  /** Created by `client.lock`. `takenAt` is when the request was sent. */
  constructor(driver: Driver, claim: LockClaim, token: number, ttl: number, takenAt: number) {
    this.name = claim.name;
    this.token = token;
    this.signal = this.#ended.signal;
    this.#driver = driver;
    this.#claim = claim;
    this.#ttl = ttl;
    this.#confirm(takenAt, Date.now() - (performance.now() - takenAt));
  }

  /** Whether the lock is held, as far as this process can tell. */
  get isHeld(): boolean {
    const isInTime = performance.now() < this.#heldUntil && Date.now() < this.#heldUntilDate;
    return isInTime && !this.signal.aborted;
  }

  /**
   * Writes to keys of the built-in store in one entry, and only if the lock is held at that moment;
   * otherwise throws LOCK_LOST. Returns a result for each step. If a step is refused or conflicts,
   * no step is applied, and the call throws.
   */
  async write(
    steps: readonly KvStep[],
    options: CallOptions & { readonly namespace?: string } = {},
  ): Promise<readonly KvResult[]> {
    assertOptions(options, { namespace: true, ...CALL_OPTIONS });
    const { namespace = 'default', ...limits } = options;
    const command = transactionOf([heldGuard(this.#claim)], namespace, steps);
    const answer = await transact(this.#driver, command, limits);
    if (answer.status === 'done') return answer.results;
    throw this.#lose();
  }

  /** Releases the lock for the next process. Has no effect if it was lost. */
  async release(options?: CallOptions): Promise<void> {
    assertOptions(options, CALL_OPTIONS);
    if (this.signal.aborted) return;
    this.#end(failure('LOCK_RELEASED', 'the lock was released'));
    await transact(this.#driver, releaseLock(this.#claim), options);
  }

  /**
   * Releases the lock at the end of an `await using` block. If the cluster does not confirm that,
   * the lock expires. That is no error here, since it would hide the block's own result or error.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.release().catch(() => {});
  }

  /** Extends the lock, after the cluster has confirmed a request that was sent at `askedAt`. */
  #confirm(askedAt: number, date: number): void {
    const heldUntil = askedAt + this.#ttl * (1 - CLOCK_MARGIN);
    if (this.signal.aborted || heldUntil <= this.#heldUntil) return;
    this.#heldUntil = heldUntil;
    this.#heldUntilDate = date + heldUntil - askedAt;
    this.#renewAt = askedAt + this.#ttl * RENEW_AFTER;
    this.#schedule();
  }

  #schedule(): void {
    clearTimeout(this.#timer);
    const delay = Math.min(this.#renewAt, this.#heldUntil) - performance.now();
    this.#timer = setTimeout(() => this.#onTimer(), timerDelay(Math.ceil(delay)));
    this.#timer.unref();
  }

  #onTimer(): void {
    const now = performance.now();
    if (now >= this.#heldUntil) {
      this.#lose();
      return;
    }
    if (now >= this.#renewAt) {
      this.#renewAt = now + this.#ttl * RETRY_AFTER;
      void this.#renew(now);
    }
    this.#schedule();
  }

  /**
   * Renews the lock. Earlier attempts stay open: each may be waiting at another member, and any
   * reply helps.
   */
  async #renew(askedAt: number): Promise<void> {
    const command = keepLock(this.#claim, this.#ttl);
    const date = Date.now();
    try {
      const { status } = await this.#driver.ask(
        { type: 'command', command, apart: null, isUrgent: true },
        {
          timeout: this.#heldUntil - askedAt,
        },
        doneOrUnmet,
      );
      if (status === 'done') this.#confirm(askedAt, date);
      else this.#lose();
    } catch (error) {
      // Another cluster, or an older log, may give the lock to somebody else at any time. After
      // other errors the previous expiry still applies, and the next attempt is scheduled.
      if ((error as SeedraftError).code === 'WRONG_CLUSTER') this.#lose();
    }
  }

  #lose(): SeedraftError {
    const why = `the lock ${this.name} has expired, was released or was taken by another client; stop the work that it protects`;
    const error = failure('LOCK_LOST', why);
    this.#end(error);
    return error;
  }

  #end(reason: SeedraftError): void {
    clearTimeout(this.#timer);
    this.#ended.abort(reason);
  }
}

/** Whether a lock that was asked for at `askedAt` leaves its holder time to renew it. */
export function isFresh(askedAt: number, ttl: number): boolean {
  return performance.now() < askedAt + ttl * (1 - CLOCK_MARGIN - RENEW_AFTER);
}

export function transact(
  driver: Driver,
  command: readonly unknown[],
  options?: CallOptions,
): Promise<KvDone | KvUnmet> {
  return driver.ask({ type: 'command', command, apart: null }, options, doneOrUnmet);
}
