/**
 * Finds the entry that expires next. Deletion is lazy: the deadline of a replaced entry stays in
 * the heap until it reaches the top or until stale deadlines outnumber live ones, so a put or
 * delete never searches the heap. The values themselves are released at once. Entries with equal
 * times may leave in any order.
 */
import { Heap } from '#codec';
import { type Deadline, isLive, type MemoryEntry } from './memory-entry.ts';

export class ExpiryQueue {
  readonly #heap = new Heap<Deadline>((a, b) => a.expires < b.expires);
  /**
   * Heap size at which stale deadlines are dropped: twice the size after the last cleanup, at least
   * 64.
   */
  #limit = 64;

  add(entry: MemoryEntry): void {
    if (this.#heap.length >= this.#limit) this.#dropStale();
    entry.deadline = { expires: entry.expires, entry };
    this.#heap.add(entry.deadline);
  }

  /** The live entry that expires first, or null. */
  first(): MemoryEntry | null {
    if (this.#limit === 0) this.#dropStale();
    while (this.#heap.first !== undefined && !isCurrent(this.#heap.first)) this.#heap.removeFirst();
    return this.#heap.first?.entry ?? null;
  }

  /** Whether the queue holds exactly these live entries, and none before its first deadline. */
  holds(entries: readonly MemoryEntry[]): boolean {
    const queued = new Set(this.#heap.items.filter(isCurrent).map(({ entry }) => entry));
    const isQueued = (entry: MemoryEntry): boolean =>
      queued.has(entry) && entry.expires >= this.#heap.first!.expires;
    return queued.size === entries.length && entries.every(isQueued);
  }

  /**
   * Makes the next use drop stale deadlines. Call it after dropping a namespace, since one deadline
   * of its keys would keep all of them in memory.
   */
  scheduleCleanup(): void {
    this.#limit = 0;
  }

  #dropStale(): void {
    this.#heap.keep(isCurrent);
    this.#limit = Math.max(64, 2 * this.#heap.length);
  }
}

function isCurrent({ entry }: Deadline): boolean {
  return entry !== null && isLive(entry);
}
