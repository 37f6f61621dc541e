/**
 * Finds the entry that expires next. Each namespace has a binary heap of its expiring entries, and
 * the queue has a heap of those namespaces, so a namespace leaves with all its deadlines at once.
 * Every item knows its place in its heap, so no step searches one. Entries with equal
 * times may leave in any order.
 */
import type { Expiring, MemoryEntry, Namespace } from './memory-entry.ts';
import { NEVER } from './table.ts';

/** The `heapIndex` of an entry that `sweep` has taken out. */
const SWEPT = -1;

export class ExpiryQueue {
  readonly #namespaces: Namespace[] = [];

  /** The entry that expires first, or null. */
  first(): MemoryEntry | null {
    return this.#namespaces[0]?.expiring?.[0] ?? null;
  }

  add(entry: MemoryEntry): void {
    const { namespace } = entry;
    if (namespace.expiring === null) {
      namespace.expiring = [entry];
      entry.heapIndex = 0;
      namespace.expires = entry.expires;
      place(this.#namespaces, namespace, this.#namespaces.length);
    } else {
      place(namespace.expiring, entry, namespace.expiring.length);
      this.#update(namespace);
    }
  }

  remove(entry: MemoryEntry): void {
    if (entry.heapIndex === SWEPT) return;
    const { namespace } = entry;
    takeOut(namespace.expiring!, entry);
    if (namespace.expiring!.length === 0) this.drop(namespace);
    else this.#update(namespace);
  }

  /** Removes all entries of a namespace. */
  drop(namespace: Namespace): void {
    if (namespace.expiring !== null) takeOut(this.#namespaces, namespace);
    namespace.expiring = null;
  }

  /** Takes out and returns the entries of a namespace that are due, whatever their order in time. */
  sweep(namespace: Namespace, time: number): MemoryEntry[] {
    this.drop(namespace);
    const due: MemoryEntry[] = [];
    for (const entry of namespace.entries.values()) {
      if (entry.expires === NEVER) continue;
      if (entry.expires > time) this.add(entry);
      else {
        entry.heapIndex = SWEPT;
        due.push(entry);
      }
    }
    // A Map finds its newest keys fastest.
    return due.reverse();
  }

  /** Whether the queue holds exactly these entries, each in its place, and none before its first deadline. */
  holds(entries: readonly MemoryEntry[]): boolean {
    const queued = new Set(this.#namespaces.flatMap(({ expiring }) => expiring!));
    const first = this.first()?.expires ?? NEVER;
    const isQueued = (entry: MemoryEntry): boolean =>
      queued.has(entry) &&
      entry.namespace.expiring![entry.heapIndex] === entry &&
      entry.expires >= first;
    return queued.size === entries.length && entries.every(isQueued);
  }

  #update(namespace: Namespace): void {
    const { expires } = namespace.expiring![0]!;
    if (expires === namespace.expires) return;
    namespace.expires = expires;
    place(this.#namespaces, namespace, namespace.heapIndex);
  }
}

function takeOut<Item extends Expiring>(heap: Item[], item: Item): void {
  const last = heap.pop()!;
  if (last !== item) place(heap, last, item.heapIndex);
}

/** Puts an item into a heap, starting at a free place and moving up or down as needed. */
function place<Item extends Expiring>(heap: Item[], item: Item, free: number): void {
  let at = free;
  for (;;) {
    let next = (at - 1) >> 1;
    if (at === 0 || heap[next]!.expires <= item.expires) {
      next = 2 * at + 1;
      if (next + 1 < heap.length && heap[next + 1]!.expires < heap[next]!.expires) next += 1;
      if (next >= heap.length || heap[next]!.expires >= item.expires) break;
    }
    heap[at] = heap[next]!;
    heap[at]!.heapIndex = at;
    at = next;
  }
  heap[at] = item;
  item.heapIndex = at;
}
