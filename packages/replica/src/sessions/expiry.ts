/**
 * A priority queue for items whose deadlines only move later. Each command extends its session's
 * deadline, which costs nothing here: an item keeps its position until it reaches the top.
 */
import { Heap } from '../../../basics/src/index.ts';

export interface Expiring {
  readonly id: number;
  /** May grow while the item is in the queue, but never shrink. */
  deadline: number;
  /** Closed items are dropped when they reach the top. */
  closed: boolean;
  /**
   * The deadline by which the queue placed the item; never later than `deadline`. Written only by
   * the queue.
   */
  placed: number;
}

export class ExpiryQueue<T extends Expiring> {
  readonly #heap = new Heap<T>(isBefore);

  /** Number of items, including closed ones. */
  get length(): number {
    return this.#heap.length;
  }

  add(item: T): void {
    item.placed = item.deadline;
    this.#heap.add(item);
  }

  /**
   * The open item with the earliest deadline, the smaller id among equals; undefined if there is
   * none.
   */
  first(): T | undefined {
    for (;;) {
      const top = this.#heap.first;
      if (top?.closed) {
        this.#heap.removeFirst();
      } else if (top !== undefined && top.placed < top.deadline) {
        top.placed = top.deadline;
        this.#heap.settleFirst();
      } else {
        return top;
      }
    }
  }

  /**
   * Removes closed items, which would otherwise stay until their deadline. Memory stays
   * proportional to `open`, the number of open items.
   */
  trim(open: number): void {
    if (this.#heap.length > 2 * open + 64) this.#heap.keep((item) => !item.closed);
  }
}

/**
 * Equal deadlines are ordered by id, since tracers see the order, and it must not depend on the
 * history of the heap.
 */
function isBefore(a: Expiring, b: Expiring): boolean {
  return a.placed < b.placed || (a.placed === b.placed && a.id < b.id);
}
