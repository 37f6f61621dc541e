/**
 * Finds the entry that expires next. Replaced entries keep their place in the heap until it reaches
 * the top or until such places outnumber the live ones, so a put or delete never searches the heap;
 * the values themselves are released at once. Entries with equal times may leave in any order,
 * because the order of removals does not matter.
 */
import { Heap } from 'seedraft/codec';
import { type Deadline, isLive, type MemoryEntry } from './memory-entry.ts';

export class ExpiryQueue {
  readonly #heap = new Heap<Deadline>((a, b) => a.expires < b.expires);
  /** Size at which dead places are dropped: twice the live entries at the last time, or 64. */
  #limit = 64;

  add(entry: MemoryEntry): void {
    if (this.#heap.length >= this.#limit) {
      this.#heap.keep(isDue);
      this.#limit = Math.max(64, 2 * this.#heap.length);
    }
    entry.deadline = { expires: entry.expires, entry };
    this.#heap.add(entry.deadline);
  }

  /** The live entry that expires first, or null. */
  first(): MemoryEntry | null {
    while (this.#heap.first !== undefined && !isDue(this.#heap.first)) this.#heap.removeFirst();
    return this.#heap.first?.entry ?? null;
  }

  /** Many entries were removed at once: drops their places soon. */
  shed(): void {
    this.#limit = 0;
  }
}

function isDue({ entry }: Deadline): boolean {
  return entry !== null && isLive(entry);
}
