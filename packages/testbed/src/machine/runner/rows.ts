/** The rows of a runner, in a sorted map that is quick to copy. */
import { firstFrom } from '../../../../basics/src/index.ts';
import { CATALOG, type RowView, type Write } from '../../../../machine/src/index.ts';
import type { ListedRows } from '../tables/rows.ts';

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

/** Gets a name that is read or the start of a range, and the name that was found there, if any. */
export type OnRead = (name: string, found: string | undefined) => void;

export class WatchedRows implements RowView {
  readonly #rows: RowView;
  readonly #onRead: OnRead;

  constructor(rows: RowView, onRead: OnRead) {
    this.#rows = rows;
    this.#onRead = onRead;
  }

  get(name: string): Uint8Array | undefined {
    const bytes = this.#rows.get(name);
    this.#onRead(name, bytes && name);
    return bytes;
  }

  seek(from: string, before: string, isReverse: boolean): string | undefined {
    const found = this.#rows.seek(from, before, isReverse);
    this.#onRead(from, found);
    return found;
  }
}
