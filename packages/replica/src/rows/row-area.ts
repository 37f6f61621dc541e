/**
 * A range of rows that was loaded for one call of the state machine, kept up to date with later
 * writes.
 */
import { firstFrom } from '../../../basics/src/index.ts';
import type { Row, RowRange } from '../contract/rows.ts';

/** Counts rows against the limits of a range. */
export class RowCount {
  #left: number;
  #bytesLeft: number;

  constructor({ limit, bytes = Infinity }: RowRange) {
    this.#left = limit;
    this.#bytesLeft = bytes;
  }

  /** Whether the range has reached one of its limits. */
  get isFull(): boolean {
    return this.#left <= 0 || this.#bytesLeft <= 0;
  }

  add({ value, content }: Row): void {
    this.#left -= 1;
    this.#bytesLeft -= value.length + (content?.length ?? 0);
  }
}

export class RowArea {
  readonly from: string;
  /** The rows before this key are known. */
  reached: string;
  readonly #rows: Row[] = [];
  readonly #count: RowCount;

  constructor(range: RowRange) {
    this.from = range.from;
    this.reached = range.before;
    this.#count = new RowCount(range);
  }

  get isFull(): boolean {
    return this.#count.isFull;
  }

  /** Adds the next row while the area is being read. */
  add(row: Row): void {
    this.#rows.push(row);
    this.#count.add(row);
    // The smallest key after this one.
    if (this.isFull) this.reached = `${row.key}\0`;
  }

  /** Applies a later write. `row` is undefined for a deletion. */
  write(key: string, row: Row | undefined): void {
    if (key < this.from || key >= this.reached) return;
    const at = this.#positionOf(key);
    const isThere = this.#rows[at]?.key === key;
    if (row === undefined) this.#rows.splice(at, isThere ? 1 : 0);
    else this.#rows.splice(at, isThere ? 1 : 0, row);
  }

  /** Returns the rows of `range`, or null if it extends beyond this area. */
  range(range: RowRange): readonly Row[] | null {
    const found: Row[] = [];
    const count = new RowCount(range);
    for (let at = this.#positionOf(range.from); !count.isFull; at += 1) {
      const row = this.#rows[at];
      if (row === undefined || row.key >= range.before) {
        return range.before <= this.reached ? found : null;
      }
      found.push(row);
      count.add(row);
    }
    return found;
  }

  /** Position of the first row with this key or a later one. */
  #positionOf(key: string): number {
    return firstFrom(this.#rows.length, (at) => this.#rows[at]!.key < key);
  }
}
