/**
 * Rows that are read on another thread before they are needed, not yet verified. Nothing waits for
 * a prefetch, so results cannot depend on it. Invariant: no write of a row that is here has ended
 * since its read began. Its content may have moved, so only its value may be used.
 */
import type { RowEngine } from './rows.ts';

/** Beyond this many rows, most were never used, and all are dropped. */
const MAX_ROWS = 8192;
/** Larger rows are not kept, but reading them still warms the system's cache. */
const MAX_BYTES = 1024;
/** Node has four threads for disks, and the log must not wait for one. */
const MAX_READS = 2;

interface Slot {
  /** The row: undefined while it is being read, null if it does not exist. */
  stored: Uint8Array | null | undefined;
}

export class PrefetchedRows {
  readonly #engine: Pick<RowEngine, 'get' | 'getMany'>;
  readonly #slots = new Map<string, Slot>();
  #reads = 0;

  constructor(engine: Pick<RowEngine, 'get' | 'getMany'>) {
    this.#engine = engine;
  }

  read(names: readonly string[]): void {
    if (this.#reads >= MAX_READS) return;
    if (this.#slots.size + names.length > MAX_ROWS) this.clear();
    const slots = names.map((name) => {
      const slot: Slot = { stored: undefined };
      this.#slots.set(name, slot);
      return slot;
    });
    this.#reads += 1;
    this.#engine.getMany(names, (found) => {
      this.#reads -= 1;
      for (const [at, stored] of found.entries()) {
        if (stored === null || stored.length <= MAX_BYTES) slots[at]!.stored = stored;
      }
    });
  }

  /** Takes a prefetched row, or reads it synchronously if it has not arrived. */
  take(name: string): Uint8Array | null {
    const row = this.peek(name);
    this.forget(name);
    return row;
  }

  peek(name: string): Uint8Array | null {
    const stored = this.#slots.get(name)?.stored;
    return stored === undefined ? this.#engine.get(name) : stored;
  }

  forget(name: string): void {
    this.#slots.delete(name);
  }

  clear(): void {
    this.#slots.clear();
  }
}
