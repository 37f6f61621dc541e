/**
 * Turns between members for keys that scripts change on several of them at once. The leader always
 * knows the newest values first, so a script on another member could find them changed for ever. A
 * turn is a separate key that the log gives to one member, while the others wait. Turns only ensure
 * progress: guards keep scripts correct, and a turn that is not returned expires.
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
  /** Turns that other members hold. */
  readonly #taken = new Set<string>();
  readonly #waiting = new Set<() => void>();
  #isWatching = false;

  constructor(gateway: Gateway) {
    this.#gateway = gateway;
  }

  /**
   * False: no other member holds a turn for these keys. Otherwise resolves with true when they are
   * free, or at the time `until`.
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

  /** Returns the command that releases the turns; null: they were not free in time. */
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

/** Shortens long keys, since a turn's own name is limited like any key. */
function turnOf(key: string): string {
  return `${PREFIX}${createHash('sha1').update(key).digest('base64')}`;
}
