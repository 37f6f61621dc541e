/**
 * The deadlines of keys on disk: one row for each, in order. The first ones are in memory too, so
 * that the next one is known at once and keys expire without reading from disk; a page of further
 * ones is read when these are used up.
 */
import { firstFrom } from 'seedraft/codec';
import type { RowRange, Rows } from 'seedraft/replica';
import { endOfNumber, numberAt, numberPart, textAt, textPart } from './row-keys.ts';
import { NEVER } from './table.ts';

/** Comes after all rows of deadlines. */
const END = 'e';
const NOTHING = new Uint8Array(0);

export interface Deadline {
  readonly expires: number;
  /** The namespace's number, as it stands in row keys. */
  readonly namespace: string;
  readonly key: string;
}

export class Deadlines {
  readonly #rows: Rows;
  /** Number of deadlines that are read at a time. At most three times as many are in memory. */
  readonly #page: number;
  /** All rows before `#horizon`, in order. */
  readonly #near: string[] = [];
  #horizon: string;

  /** `first`: as an earlier object gave it; undefined: there are no rows. */
  constructor(rows: Rows, page: number, first = END) {
    this.#rows = rows;
    this.#page = page;
    this.#horizon = first;
  }

  /** No row comes before this one. */
  get first(): string {
    return this.#near[0] ?? this.#horizon;
  }

  /** No key expires earlier. */
  get next(): number {
    return timeOf(this.first);
  }

  add(deadline: Deadline): void {
    const row = rowOf(deadline);
    this.#rows.put(row, NOTHING);
    if (row >= this.#horizon) return;
    this.#near.splice(this.#placeOf(row), 0, row);
    if (this.#near.length <= 3 * this.#page) return;
    this.#horizon = this.#near[this.#page]!;
    this.#near.length = this.#page;
  }

  delete(deadline: Deadline): void {
    const row = rowOf(deadline);
    this.#rows.delete(row);
    if (row < this.#horizon) this.#near.splice(this.#placeOf(row), 1);
  }

  /** What `load(time)` reads. */
  ranges(time: number): readonly RowRange[] {
    if (timeOf(this.#horizon) > time) return [];
    return [{ from: this.#horizon, before: END, limit: this.#page }];
  }

  /** Must come before `due`, once for each time. */
  load(time: number): void {
    for (const range of this.ranges(time)) {
      const rows = this.#rows.range(range);
      for (const { key } of rows) this.#near.push(key);
      this.#horizon = rows.length < this.#page ? END : `${rows.at(-1)!.key}\0`;
    }
  }

  /** The first deadline, if it is at or before `time` and was loaded. */
  due(time: number): Deadline | null {
    const row = this.#near[0];
    if (row === undefined || timeOf(row) > time) return null;
    const namespace = endOfNumber(row, 1);
    const key = endOfNumber(row, namespace);
    return { expires: timeOf(row), namespace: row.slice(namespace, key), key: textAt(row, key) };
  }

  #placeOf(row: string): number {
    return firstFrom(this.#near.length, (at) => this.#near[at]! < row);
  }
}

function rowOf({ expires, namespace, key }: Deadline): string {
  return `d${numberPart(expires)}${namespace}${textPart(key)}`;
}

function timeOf(row: string): number {
  return row === END ? NEVER : numberAt(row, 1);
}
