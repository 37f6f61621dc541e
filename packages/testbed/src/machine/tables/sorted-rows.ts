/** Rows in a sorted map that is quick to copy. */
import { firstFrom } from '../../../../basics/src/index.ts';
import { CATALOG, endOfKey, type RowView, type Write } from '../../../../machine/src/index.ts';

export interface ListedRows extends RowView {
  /** The rows whose names begin with `prefix`. */
  list(prefix: string): [string, Uint8Array][];
  /** The names of one row's index entries, in order. `entries` is its table's prefix for them. */
  entriesOf(entries: string, id: string): readonly string[];
}

/** The encoded key of an index entry's row. It follows the table, the index and the indexed key. */
export const idOfEntry = (name: string): string =>
  name.slice(endOfKey(name, endOfKey(name, endOfKey(name, 1))));

/** Finds the index entries of a row by listing all of its table. */
export const scanEntries = (rows: ListedRows, entries: string, id: string): string[] =>
  rows
    .list(entries)
    .map(([name]) => name)
    .filter((name) => name.endsWith(id) && idOfEntry(name) === id);

/** The reads of all copies of the rows together. A search charges them to its budget. */
export interface Reads {
  rows: number;
  bytes: number;
}

export class SortedRows implements ListedRows {
  readonly #reads: Reads;
  readonly #values: Map<string, Uint8Array>;
  readonly #names: string[];

  constructor(reads: Reads, from?: SortedRows) {
    this.#reads = reads;
    this.#values = new Map(from ? from.#values : []);
    this.#names = from ? from.#names.slice() : [];
  }

  get size(): number {
    return this.#names.length;
  }

  get(name: string): Uint8Array | undefined {
    const bytes = this.#values.get(name);
    this.#reads.rows += 1;
    // The catalog's bytes are free, since every transaction reads it but its decoding is cached.
    if (name !== CATALOG) this.#reads.bytes += bytes?.length ?? 0;
    return bytes;
  }

  seek(from: string, before: string, isReverse: boolean): string | undefined {
    const name = this.#names[isReverse ? this.#firstFrom(before) - 1 : this.#firstFrom(from)];
    return name !== undefined && name >= from && name < before ? name : undefined;
  }

  list(prefix: string): [string, Uint8Array][] {
    const found: [string, Uint8Array][] = [];
    for (let at = this.#firstFrom(prefix); this.#names[at]?.startsWith(prefix); at += 1)
      found.push([this.#names[at]!, this.#values.get(this.#names[at]!)!]);
    return found;
  }

  entriesOf(entries: string, id: string): string[] {
    return scanEntries(this, entries, id);
  }

  /** The rows whose names begin with `prefix`, by their position, until the next `put`. */
  range(prefix: string): { readonly size: number; at(position: number): [string, Uint8Array] } {
    const names = this.#names;
    const first = this.#firstFrom(prefix);
    return {
      size: firstFrom(names.length - first, (at) => names[first + at]!.startsWith(prefix)),
      at: (position) => [names[first + position]!, this.#values.get(names[first + position]!)!],
    };
  }

  put([name, bytes]: Write): void {
    if (bytes === null) {
      if (this.#values.delete(name)) this.#names.splice(this.#firstFrom(name), 1);
      return;
    }
    if (!this.#values.has(name)) this.#names.splice(this.#firstFrom(name), 0, name);
    this.#values.set(name, bytes);
  }

  #firstFrom(name: string): number {
    const names = this.#names;
    return firstFrom(names.length, (at) => names[at]! < name);
  }
}
