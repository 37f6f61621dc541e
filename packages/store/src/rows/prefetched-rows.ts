/**
 * Rows that are read before they are needed, still sealed. Invariant: no write of a row that is
 * here has ended since its read began. Its content may have moved, so only its value may be used.
 */
import type { RowEngine } from './rows.ts';

/** With more, many were never asked for, and all are given up. */
const MAX_ROWS = 8192;
/** Larger rows are not kept, but the system has them in its cache then. */
const MAX_BYTES = 1024;
/** Node has four threads for disks, and the log must not wait for one. */
const MAX_READS = 2;

interface Slot {
  /** Undefined: it is being read; null: there is no such row. */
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

  /** Reads the row at once unless it has arrived. */
  take(name: string): Uint8Array | null {
    const stored = this.#slots.get(name)?.stored;
    this.forget(name);
    return stored === undefined ? this.#engine.get(name) : stored;
  }

  forget(name: string): void {
    this.#slots.delete(name);
  }

  clear(): void {
    this.#slots.clear();
  }
}
