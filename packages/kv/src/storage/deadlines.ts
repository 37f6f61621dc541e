/**
 * The deadlines of keys on disk: one row for each, in order. The first ones are in memory too, so
 * that the next one is known at once and keys expire without reading from disk; a page of further
 * ones is read when these are used up.
 */
import { firstFrom } from '../../../basics/src/index.ts';
import type { RowRange, Rows } from '../../../replica/src/index.ts';
import { endOfNumber, numberAt, numberPart, textAt, textPart } from './row-keys.ts';
import { NEVER } from './table.ts';

/** Comes after all rows of deadlines. */
const END = 'e';
const NOTHING = new Uint8Array(0);

export interface Deadline {
  readonly expires: number;
  /** The namespace's number, encoded as in row keys. */
  readonly namespace: string;
  readonly key: string;
}

export class Deadlines {
  readonly #rows: Rows;
  /** Number of deadlines that are read at a time. At most three times as many are in memory. */
  readonly #page: number;
  /** All rows before `#horizon`, in order. */
  readonly #loaded: string[] = [];
  #horizon: string;

  /** `first` is the saved value of the getter of that name; omit it if there are no rows. */
  constructor(rows: Rows, page: number, first = END) {
    this.#rows = rows;
    this.#page = page;
    this.#horizon = first;
  }

  /** A lower bound for the keys of all deadline rows. */
  get first(): string {
    return this.#loaded[0] ?? this.#horizon;
  }

  /** A lower bound for the next expiry. */
  get next(): number {
    return timeOf(this.first);
  }

  add(deadline: Deadline): void {
    const row = rowOf(deadline);
    this.#rows.put(row, NOTHING);
    if (row >= this.#horizon) return;
    this.#loaded.splice(this.#indexOf(row), 0, row);
    if (this.#loaded.length <= 3 * this.#page) return;
    this.#horizon = this.#loaded[this.#page]!;
    this.#loaded.length = this.#page;
  }

  delete(deadline: Deadline): void {
    const row = rowOf(deadline);
    this.#rows.delete(row);
    if (row < this.#horizon) this.#loaded.splice(this.#indexOf(row), 1);
  }

  /** What `load(time)` reads. */
  ranges(time: number): readonly RowRange[] {
    if (timeOf(this.#horizon) > time) return [];
    return [{ from: this.#horizon, before: END, limit: this.#page }];
  }

  /** Loads the next page if it is due. Call it once for each time, before `due`. */
  load(time: number): void {
    for (const range of this.ranges(time)) {
      const rows = this.#rows.range(range);
      for (const { key } of rows) this.#loaded.push(key);
      this.#horizon = rows.length < this.#page ? END : `${rows.at(-1)!.key}\0`;
    }
  }

  /** The first deadline, if it is at or before `time` and was loaded. */
  due(time: number): Deadline | null {
    const row = this.#loaded[0];
    if (row === undefined || timeOf(row) > time) return null;
    const namespace = endOfNumber(row, 1);
    const key = endOfNumber(row, namespace);
    return { expires: timeOf(row), namespace: row.slice(namespace, key), key: textAt(row, key) };
  }

  /** Whether rows and memory hold exactly `expected`, besides those of dropped namespaces. */
  holds(expected: readonly Deadline[], rows: ReadonlyMap<string, unknown>): boolean {
    const stored = [...rows.keys()].filter((row) => row.startsWith('d')).sort();
    const live = stored.filter((row) => {
      const namespace = endOfNumber(row, 1);
      return rows.has(`s${row.slice(namespace, endOfNumber(row, namespace))}`);
    });
    const early = stored.filter((row) => row < this.#horizon);
    return `${live}` === `${expected.map(rowOf).sort()}` && `${early}` === `${this.#loaded}`;
  }

  #indexOf(row: string): number {
    return firstFrom(this.#loaded.length, (at) => this.#loaded[at]! < row);
  }
}

function rowOf({ expires, namespace, key }: Deadline): string {
  return `d${numberPart(expires)}${namespace}${textPart(key)}`;
}

function timeOf(row: string): number {
  return row === END ? NEVER : numberAt(row, 1);
}
