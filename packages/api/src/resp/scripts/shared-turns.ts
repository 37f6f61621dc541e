/**
 * Advisory locks between members, for keys that transactions on several members change at once. The
 * leader always sees new values first, so without them a follower could lose every conflict. A lock
 * is a separate key in the replicated state. Locks only ensure progress: guards keep transactions
 * correct, and a lock that is not released expires.
 */
import { createHash, randomUUID } from 'node:crypto';
import { type KvChange, type KvResult, put, removeMany, transact } from 'seedraft/kv';
import type { Gateway } from '../../gateway.ts';
import { DIRECTORY_NAMESPACE } from '../../namespace.ts';
import type { Step } from '../plan.ts';

const PREFIX = 'turn/';
const LASTS_MS = 2000;

export class SharedTurns {
  readonly #gateway: Gateway;
  readonly #own = randomUUID();
  /** Locks that other members hold. */
  readonly #taken = new Set<string>();
  readonly #waiting = new Set<() => void>();
  #isWatching = false;

  constructor(gateway: Gateway) {
    this.#gateway = gateway;
  }

  /**
   * Waits until no other member holds a lock on these keys, or until the time `until`. Returns
   * whether it had to wait.
   */
  async waited(keys: readonly string[], until: number): Promise<boolean> {
    this.#watch();
    if (this.#taken.size === 0) return false;
    const turns = keys.map(turnOf);
    let hasWaited = false;
    while (turns.some((turn) => this.#taken.has(turn)) && performance.now() < until) {
      hasWaited = true;
      await this.#change(until);
    }
    return hasWaited;
  }

  /** Locks the keys. Returns the command that unlocks them, or null if they were not free in time. */
  async take(keys: readonly string[], until: number): Promise<Step | null> {
    const turns = keys.map(turnOf);
    const guards = turns.map((turn) => [DIRECTORY_NAMESPACE, turn, ['absent']] as const);
    const steps = turns.map((turn) => put(DIRECTORY_NAMESPACE, turn, this.#own, { ttl: LASTS_MS }));
    while (performance.now() < until) {
      const reply = await this.#gateway.ask({ type: 'Command', command: transact(guards, steps) });
      if (reply.type !== 'Ok') return null;
      if ((reply.value as KvResult).status === 'done') {
        return removeMany(DIRECTORY_NAMESPACE, turns);
      }
      await this.waited(keys, until);
    }
    return null;
  }

  #change(until: number): Promise<void> {
    return new Promise((resolve) => {
      const go = (): void => {
        clearTimeout(timer);
        this.#waiting.delete(go);
        resolve();
      };
      const timer = setTimeout(go, Math.max(0, until - performance.now()));
      this.#waiting.add(go);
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
    if (item !== null && item.value !== this.#own) this.#taken.add(key);
    else this.#taken.delete(key);
    if (item === null) this.#wake();
  }

  #wake(): void {
    for (const go of [...this.#waiting]) go();
  }
}

/** The name of a key's lock. It is a hash, since the name must fit into a key too. */
function turnOf(key: string): string {
  return `${PREFIX}${createHash('sha1').update(key).digest('base64')}`;
}
