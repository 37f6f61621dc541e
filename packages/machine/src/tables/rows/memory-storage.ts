/** Rows in memory, with frozen views for snapshots. */

import type { Storage } from './tree.ts';
import { TUNING } from './tuning.ts';

/** Rows are sharded, since a Map holds at most 2^24 entries and pauses longer at each doubling. */
const SHARDS = 64;

type Replaced = Map<string, Uint8Array | undefined>;

export interface FrozenStorage extends Storage {
  release(): void;
}

export class MemoryStorage implements Storage {
  readonly cacheBytes: number;
  readonly #shards: (Map<string, Uint8Array> | undefined)[] = [];
  /**
   * For each frozen view, the original values of the rows that have changed since it was frozen.
   */
  readonly #views = new Set<Replaced>();

  constructor(cacheBytes = TUNING.cacheBytes) {
    this.cacheBytes = cacheBytes;
  }

  all(): Map<string, Uint8Array> {
    return new Map(this.#shards.flatMap((shard) => [...shard!]));
  }

  get(name: string): Uint8Array | undefined {
    return this.#shards[shardOf(name)]?.get(name);
  }

  put(name: string, value: Uint8Array): void {
    // The value is copied, since a pooled array would keep its whole block alive.
    this.#change(name).set(name, value.slice());
  }

  delete(name: string): void {
    this.#change(name).delete(name);
  }

  #change(name: string): Map<string, Uint8Array> {
    for (const replaced of this.#views) if (!replaced.has(name)) replaced.set(name, this.get(name));
    const at = shardOf(name);
    this.#shards[at] ??= new Map();
    return this.#shards[at];
  }

  freeze(): FrozenStorage {
    const replaced: Replaced = new Map();
    this.#views.add(replaced);
    const refuse = (): never => {
      throw new Error('a frozen view cannot be changed');
    };
    return {
      // A small cache suffices, since a snapshot reads each page only once.
      cacheBytes: Math.min(this.cacheBytes, 1 << 20),
      get: (name) => (replaced.has(name) ? replaced.get(name) : this.get(name)),
      put: refuse,
      delete: refuse,
      release: () => void this.#views.delete(replaced),
    };
  }
}

function shardOf(name: string): number {
  let sum = 0;
  for (let at = Math.max(0, name.length - 12); at < name.length; at += 1) {
    sum = (31 * sum + name.charCodeAt(at)) | 0;
  }
  return sum & (SHARDS - 1);
}
