/**
 * One waiter's entry in the queue of a lock: a key with a ttl in the namespace `$waiters`. Each
 * waiter watches only its predecessor, so a release wakes one waiter. The queue decides only the
 * order. The lock's own key decides who holds it, so a bug here cannot give it two holders, and
 * clients that ignore the queue are excluded too.
 */
import { createHash, randomUUID } from 'node:crypto';
import type { KvDelete, KvPut } from '../../kv/src/index.ts';
import type { CallOptions, Driver } from './driver.ts';
import { answeredAs } from './kv-answers.ts';

export const WAITERS = '$waiters';
/** A dead waiter blocks the queue for the ttl of its lock, but at most this many ms. */
const MAX_TTL = 15_000;

/** The timeout for leaving the queue, in ms. Closing a client waits for that call. */
const LEAVE_TIMEOUT = 2000;

const SCANNED = answeredAs('scanned');
const STORED = answeredAs('stored');

/** Counts the waiters of each client, which orders those that arrive together. */
const arrivals = new WeakMap<Driver, number>();

export class QueueEntry {
  readonly #driver: Driver;
  readonly #name: string;
  readonly #ttl: number;
  /**
   * The key prefix. It is a hash, since a name may be as long as a key or begin with another name.
   */
  readonly #prefix: string;
  readonly #arrival: number;
  /**
   * The waiter's key, chosen when the queue is first read. It is reused if it expires and is put
   * again.
   */
  #key: string | null = null;
  /** When to put the key again, on the local clock. */
  renewAt = -Infinity;
  /** Whether the key may exist. */
  isQueued = false;

  constructor(driver: Driver, namespace: string, name: string, ttl: number) {
    this.#driver = driver;
    this.#name = name;
    this.#ttl = Math.min(ttl, MAX_TTL);
    const hash = createHash('sha256').update(JSON.stringify([namespace, name]));
    this.#prefix = `${hash.digest('hex').slice(0, 32)}/`;
    this.#arrival = (arrivals.get(driver) ?? 0) + 1;
    arrivals.set(driver, this.#arrival);
  }

  /**
   * Returns the key of the preceding waiter, or null. The index of the first reply serves as the
   * arrival time. Keys sort from the last waiter to the first, since scans only go forward.
   */
  predecessor(options: CallOptions): Promise<string | null> {
    const query = ['scan', WAITERS, this.#prefix, 1, this.#key];
    return this.#driver.ask({ type: 'query', mode: 'linearizable', query }, options, (answer) => {
      const order = `${descending(answer.index)}-${descending(this.#arrival)}`;
      this.#key ??= `${this.#prefix}${order}-${randomUUID()}`;
      return SCANNED(answer).items[0]?.key ?? null;
    });
  }

  /** The command that enters the queue or stays in it. The caller sends it now. */
  enter(): KvPut {
    this.isQueued = true;
    this.renewAt = performance.now() + this.#ttl / 2;
    return ['put', WAITERS, this.#key!, this.#name, { ttl: this.#ttl }];
  }

  get removal(): KvDelete {
    return ['delete', WAITERS, this.#key!];
  }

  /** Makes a renewal due, because the key was removed or may never have been put. */
  forget(): void {
    this.renewAt = -Infinity;
  }

  async renew(options: CallOptions): Promise<void> {
    const command = this.enter();
    await this.#driver.ask({ type: 'command', command, apart: this.#key }, options, STORED);
  }

  /** Leaves the queue. Never rejects, since a key that cannot be deleted expires. */
  async leave(): Promise<void> {
    if (!this.isQueued) return;
    this.isQueued = false;
    const ask = { type: 'command', command: this.removal, apart: this.#key } as const;
    await this.#driver.ask(ask, { timeout: LEAVE_TIMEOUT }, () => {}).catch(() => {});
  }
}

function descending(number: number): string {
  return (Number.MAX_SAFE_INTEGER - number).toString(16).padStart(14, '0');
}
