/** Walks over a range of a snapshot, as the iterators of classic-level's addon do. */
import type { Database, Snapshot } from './database.ts';
import { type Encoded, keyOf } from './values.ts';

export interface Range {
  readonly gt?: Encoded;
  readonly gte?: Encoded;
  readonly lt?: Encoded;
  readonly lte?: Encoded;
  readonly reverse?: boolean;
  readonly limit?: number;
}

type Row = readonly [key: string, value: Uint8Array];

interface Bound {
  readonly key: string;
  readonly isIncluded: boolean;
}

/** An inclusive bound (`gte`, `lte`) takes precedence over an exclusive one (`gt`, `lt`). */
function boundOf(included: Encoded | undefined, excluded: Encoded | undefined): Bound | null {
  const key = included ?? excluded;
  return key === undefined ? null : { key: keyOf(key), isIncluded: included !== undefined };
}

export class Cursor {
  readonly #database: Database;
  readonly #snapshot: Snapshot;
  readonly #lower: Bound | null;
  readonly #upper: Bound | null;
  readonly #isReverse: boolean;
  /** How many more rows the iterator's `limit` allows. Seeking does not reset it. */
  #left: number;
  #from: Bound | null | 'end';

  constructor(database: Database, range: Range, snapshot: Snapshot | undefined) {
    const { gt, gte, lt, lte, reverse = false, limit = -1 } = range;
    this.#database = database;
    // An iterator of LevelDB keeps its rows, also after the snapshot that it was given is released.
    this.#snapshot = database.snapshot(snapshot);
    this.#lower = boundOf(gte, gt);
    this.#upper = boundOf(lte, lt);
    this.#isReverse = reverse;
    this.#left = limit < 0 ? Infinity : limit;
    this.#from = reverse ? this.#upper : this.#lower;
  }

  seek(key: string): void {
    this.#from = this.#isInRange(key) ? { key, isIncluded: true } : 'end';
  }

  /** Returns the next row, or null at the end. */
  next(): Row | null {
    const from = this.#from;
    if (from === 'end' || this.#left === 0) return null;
    for (const key of this.#database.keysFrom(from?.key, this.#isReverse)) {
      if (key === from?.key && !from.isIncluded) continue;
      if (!this.#isInRange(key)) break;
      const value = this.#database.read(key, this.#snapshot);
      if (value === null) continue;
      this.#from = { key, isIncluded: false };
      this.#left -= 1;
      return [key, value];
    }
    return null;
  }

  #isInRange(key: string): boolean {
    const [lower, upper] = [this.#lower, this.#upper];
    return (
      (lower === null || key > lower.key || (lower.isIncluded && key === lower.key)) &&
      (upper === null || key < upper.key || (upper.isIncluded && key === upper.key))
    );
  }

  close(): void {
    this.#database.release(this.#snapshot);
  }
}
