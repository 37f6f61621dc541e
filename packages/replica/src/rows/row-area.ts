/**
 * The rows of a range that was read from the disk for one call of the state machine, with all later
 * writes.
 */
import { firstFrom } from 'seedraft/codec';
import type { Row, RowRange } from '../contract/rows.ts';

/** Which rows of a range are within its limits. */
export class RowCount {
  #left: number;
  #bytesLeft: number;

  constructor({ limit, bytes = Infinity }: RowRange) {
    this.#left = limit;
    this.#bytesLeft = bytes;
  }

  /** True: no further row belongs to the range. */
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
    // The least key after this one.
    if (this.isFull) this.reached = `${row.key}\0`;
  }

  /** Takes over a later write; undefined: the row was deleted. */
  write(key: string, row: Row | undefined): void {
    if (key < this.from || key >= this.reached) return;
    const at = this.#placeOf(key);
    const isThere = this.#rows[at]?.key === key;
    if (row === undefined) this.#rows.splice(at, isThere ? 1 : 0);
    else this.#rows.splice(at, isThere ? 1 : 0, row);
  }

  /** Null: the range goes on where this area ends. */
  range(range: RowRange): readonly Row[] | null {
    const found: Row[] = [];
    const count = new RowCount(range);
    for (let at = this.#placeOf(range.from); !count.isFull; at += 1) {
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
  #placeOf(key: string): number {
    return firstFrom(this.#rows.length, (at) => this.#rows[at]!.key < key);
  }
}
