/** The hash of the results of any range of recent entries that this process has applied. */
import type { Index } from '../../../core/src/index.ts';

/** Members compare at most this many entries, which is more than they apply between two rounds. */
export const COMPARED_ENTRIES = 1 << 17;
/** A peer's report may arrive when this member is far ahead. */
const KEPT_ENTRIES = 2 * COMPARED_ENTRIES;

export class ResultHistory {
  /** The history has the entries after this one. */
  since: Index = 0;
  #last: Index = 0;
  #sum = 0;
  /** The running sums from `since` on. The list grows to KEPT_ENTRIES, and is then a ring. */
  #sums = new Int32Array(64);

  /** Forgets all entries, when the state has got to `index` without applying them. */
  restart(index: Index): void {
    this.since = index;
    this.#last = index;
    this.#sum = 0;
    this.#sums[0] = 0;
  }

  /** Restarts unless `index` is the last entry, which it is not after a jump. */
  moveTo(index: Index): void {
    if (index !== this.#last) this.restart(index);
  }

  add(index: Index, hash: number): void {
    this.moveTo(index - 1);
    this.#last = index;
    // The odd factor makes the position of a result count.
    this.#sum = (this.#sum + Math.imul(hash, (index << 1) | 1)) | 0;
    const at = (index - this.since) % KEPT_ENTRIES;
    if (at === this.#sums.length) {
      const sums = new Int32Array(2 * at);
      sums.set(this.#sums);
      this.#sums = sums;
    }
    this.#sums[at] = this.#sum;
  }

  /** 32 bits for the entries after `from` and up to `to`, or null if some are unknown. */
  hashOf(from: Index, to: Index): number | null {
    const isKept = from >= this.since && this.#last - from < KEPT_ENTRIES;
    if (!isKept || to < from || to > this.#last) return null;
    const sumAt = (index: Index): number => this.#sums[(index - this.since) % KEPT_ENTRIES]!;
    return (sumAt(to) - sumAt(from)) >>> 0;
  }
}
