/**
 * Advisory locks between members, for keys that transactions on several members change at once. The
 * leader always sees new values first, so without them a follower could lose every conflict. A lock
 * is a separate key in the replicated state. Locks only ensure progress: guards keep transactions
 * correct, and a lock that is not released expires.
 *
 * A script that lists keys conflicts with plain writes too, and cannot name their keys. It takes the
 * lock `ALL_KEYS`, for which every other write of the Redis ports waits, as it would in Redis.
 */
import { createHash, randomUUID } from 'node:crypto';
import {
  type KvChange,
  type KvResult,
  type KvTransact,
  put,
  removeMany,
  transact,
} from '../../../../kv/src/index.ts';
import type { Gateway } from '../../gateway.ts';
import { DIRECTORY_NAMESPACE } from '../../namespace.ts';

const PREFIX = 'turn/';
const TTL_MS = 2000;
/** No key has this id, since ids begin with a namespace and a slash. */
export const ALL_KEYS = 'all keys';
const LOCK_OF_ALL = lockName(ALL_KEYS);

export class ClusterLocks {
  readonly #gateway: Gateway;
  readonly #ownerId = randomUUID();
  /** Locks that other members hold, and `LOCK_OF_ALL` whoever holds it. */
  readonly #taken = new Set<string>();
  readonly #waiting = new Set<() => void>();
  #isWatching = false;

  constructor(gateway: Gateway) {
    this.#gateway = gateway;
  }

  /** Whether no other member holds a lock on these keys. */
  areFree(keys: readonly string[]): boolean {
    this.#watch();
    if (this.#taken.size === 0) return true;
    return !this.#taken.has(LOCK_OF_ALL) && !keys.some((key) => this.#taken.has(lockName(key)));
  }

  /**
   * Waits until no other member holds a lock on these keys, or until the time `until`. Returns
   * whether it had to wait.
   */
  async waitUntilFree(keys: readonly string[], until: number): Promise<boolean> {
    if (this.areFree(keys)) return false;
    const locks = [LOCK_OF_ALL, ...keys.map(lockName)];
    let hasWaited = false;
    while (locks.some((lock) => this.#taken.has(lock)) && performance.now() < until) {
      hasWaited = true;
      await this.#change(until);
    }
    return hasWaited;
  }

  /** Returns a promise if a write must wait, because a script has locked all keys. */
  whileAllLocked(): Promise<unknown> | null {
    this.#watch();
    return this.#taken.has(LOCK_OF_ALL) ? this.waitUntilFree([], performance.now() + TTL_MS) : null;
  }

  /**
   * Locks the keys. Returns the command that unlocks them, or null if they were not free in time.
   */
  async acquire(keys: readonly string[], until: number): Promise<KvTransact | null> {
    const locks = keys.map(lockName);
    const guards = locks.map((lock) => [DIRECTORY_NAMESPACE, lock, ['absent']] as const);
    const steps = locks.map((lock) =>
      put(DIRECTORY_NAMESPACE, lock, this.#ownerId, { ttl: TTL_MS }),
    );
    while (performance.now() < until) {
      const reply = await this.#gateway.ask({ type: 'Command', command: transact(guards, steps) });
      if (reply.type !== 'Ok') return null;
      if ((reply.value as KvResult).status === 'done') {
        // Locks that have expired may belong to somebody else by now.
        const stillHeld = locks.map(
          (lock) => [DIRECTORY_NAMESPACE, lock, ['revision', reply.index]] as const,
        );
        return transact(stillHeld, [removeMany(DIRECTORY_NAMESPACE, locks)]);
      }
      await this.waitUntilFree(keys, until);
    }
    return null;
  }

  #change(until: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        this.#waiting.delete(wake);
        resolve();
      };
      const timer = setTimeout(wake, Math.max(0, until - performance.now()));
      this.#waiting.add(wake);
    });
  }

  #watch(): void {
    if (this.#isWatching) return;
    const onLost = (): void => {
      this.#isWatching = false;
      this.#taken.clear();
      this.#wake();
    };
    const watch = ['watch', DIRECTORY_NAMESPACE, PREFIX] as const;
    const notify = (_: number, change: unknown): void => this.#onChange(change as KvChange);
    this.#isWatching = this.#gateway.watch(watch, notify, onLost) !== null;
  }

  #onChange({ key, item }: KvChange): void {
    if (item !== null && (item.value !== this.#ownerId || key === LOCK_OF_ALL))
      this.#taken.add(key);
    else this.#taken.delete(key);
    if (item === null) this.#wake();
  }

  #wake(): void {
    for (const wake of [...this.#waiting]) wake();
  }
}

/** The name of a key's lock. It is a hash, since the name must fit into a key too. */
function lockName(key: string): string {
  return `${PREFIX}${createHash('sha1').update(key).digest('base64')}`;
}
