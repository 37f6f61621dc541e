/**
 * An engine in memory, for tests and as the reference for other engines. Writes take effect in
 * order, and `crash` undoes those that are not settled. Completions wait for `settle`, so that a
 * test controls what happens between a write and its end.
 */
import type { Batch, Engine, FoundRecord, Scan, WriteFailure } from '../format/engine.ts';
import type { Slot } from '../format/tail-marker.ts';
import type { FreshDirectory } from './fresh.ts';
import type { MemberStore } from './member-store.ts';

export class MemoryEngine implements Engine {
  #store: MemberStore | null = null;
  #values = new Map<string, Uint8Array>();
  #tailMarker: [Uint8Array, Uint8Array] | null = null;
  #waiting: ((store: MemberStore) => void)[] = [];
  /** If set, the next write fails with this code. */
  failNext: WriteFailure | null = null;

  /** Sets the store that receives completions. */
  attach(store: MemberStore): void {
    this.#store = store;
  }

  /** Replaces everything with the contents of a new directory. */
  format(fresh: FreshDirectory): void {
    this.#values = new Map(fresh.puts.map(({ key, value }) => [key, value]));
    this.#tailMarker = [fresh.witness, fresh.witness];
  }

  write(token: number, batch: Batch): void {
    this.#waiting.push((store) => {
      const failure = this.failNext;
      this.failNext = null;
      if (failure !== null) {
        store.writeFailed(token, failure);
        return;
      }
      for (const key of batch.deletes) this.#values.delete(key);
      for (const { key, value } of batch.puts) this.#values.set(key, value);
      store.written(token);
    });
  }

  writeWitness(token: number, slot: Slot, bytes: Uint8Array, _sync: boolean): void {
    this.#waiting.push((store) => {
      this.#tailMarker![slot] = bytes;
      store.tailMarkerWritten(token);
    });
  }

  read(token: number, key: string): void {
    this.#waiting.push((store) => store.valueRead(token, this.#values.get(key) ?? null));
  }

  /** Executes the oldest pending call; false if there is none. */
  settleOne(): boolean {
    const next = this.#waiting.shift();
    if (next === undefined || this.#store === null) return false;
    next(this.#store);
    return true;
  }

  settle(): void {
    while (this.settleOne());
  }

  /** Discards all calls that were not settled. */
  crash(): void {
    this.#waiting = [];
    this.#store = null;
  }

  scan(): Scan {
    const keys = [...this.#values.keys()].sort();
    const records = keys.map(
      (key): FoundRecord => ({ key, value: this.#values.get(key)!, file: 'memory', offset: 0 }),
    );
    const empty = this.#tailMarker === null && records.length === 0;
    const slots = this.#tailMarker;
    const tailMarker = slots === null ? null : ([[slots[0]], [slots[1]]] as const);
    return { records, defects: [], witness: tailMarker, empty, rewrite: false, cut: null };
  }

  /** Returns the stored array itself, not a copy, so that tests can damage it. */
  valueOf(key: string): Uint8Array | undefined {
    return this.#values.get(key);
  }
}
