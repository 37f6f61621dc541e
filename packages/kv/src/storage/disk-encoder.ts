/**
 * Turns the rows of a state on disk (disk-table.ts) into the chunks of a snapshot. Corrupt rows
 * must give a snapshot too, so it leaves out those that belong to no namespace or sketch.
 */
import { decodeOrThrow } from '../../../codec/src/index.ts';
import type { Row } from '../../../replica/src/index.ts';
import { decodeEntry } from './disk-entry.ts';
import { AFTER_TEXT, DELETIONS_ROW, endOfNumber, numberAt, textAt } from './row-keys.ts';
import { CHUNK_BYTES, DELETIONS, FIRST_CHUNK, rowOf } from './snapshot.ts';

const ZEROS: readonly null[] = new Array<null>(512).fill(null);

export class DiskEncoder {
  #hasStarted = false;
  /** Name of the namespace whose rows follow. */
  #namespace = '';
  /** The key of that namespace's first row, with which the others begin. */
  #prefix: string | null = null;
  /** The sketch whose pages follow, and how many of them are in the snapshot already. */
  #sketch: { readonly prefix: string; readonly count: number; done: number } | null = null;

  /** The number of pages of zeros in the chunk that is being filled. */
  #zeros = 0;

  /** Returns the first chunk, and one for each page of rows, or more for many pages of zeros. */
  encode(page: readonly Row[]): unknown[] {
    const chunks: unknown[] = this.#hasStarted ? [] : [FIRST_CHUNK];
    this.#hasStarted = true;
    let rows: unknown[] = [];
    this.#zeros = 0;
    for (const row of page) {
      this.#take(row, rows);
      if (this.#zeros < CHUNK_BYTES) continue;
      chunks.push(rows);
      rows = [];
      this.#zeros = 0;
    }
    if (rows.length > 0) chunks.push(rows);
    return chunks;
  }

  #take({ key: row, value, content }: Row, rows: unknown[]): void {
    if (this.#sketch !== null) {
      const { prefix, count, done } = this.#sketch;
      if (row.startsWith(prefix)) {
        const pageIndex = numberAt(row, prefix.length);
        if (pageIndex >= count) return;
        rows.push([[...this.#addZeros(rows, pageIndex - done), value]]);
        this.#sketch.done = pageIndex + 1;
        return;
      }
      const rest = this.#addZeros(rows, count - done);
      if (rest.length > 0) rows.push([rest]);
      this.#sketch = null;
    }

    if (row === DELETIONS_ROW) rows.push([DELETIONS, decodeOrThrow(value)]);
    if (!row.startsWith('s')) return;
    const at = endOfNumber(row, 1);
    if (at === row.length) {
      this.#namespace = decodeOrThrow(value) as string;
      this.#prefix = row;
    } else if (row[at] === 'k' || (row[at] === 'p' && !row.includes(AFTER_TEXT, at))) {
      if (this.#prefix === null || !row.startsWith(this.#prefix)) return;
      const entry = decodeEntry(value, content);
      const isSketch = row[at] === 'p';
      // A sketch has two rows; the pages follow the second.
      if (isSketch === (entry.pages === null)) return;
      rows.push(rowOf(this.#namespace, textAt(row, at + 1), entry));
      if (isSketch) {
        this.#sketch = { prefix: row + AFTER_TEXT, count: entry.pages!.count, done: 0 };
      }
    }
  }

  /**
   * Adds pages that have no rows, and returns those that are left over. Long runs share one list, or
   * they would fill the heap.
   */
  #addZeros(rows: unknown[], count: number): null[] {
    for (let left = count; left >= ZEROS.length; left -= ZEROS.length) rows.push([ZEROS]);
    this.#zeros += count;
    return ZEROS.slice(0, count % ZEROS.length);
  }
}

/**
 * The smallest key after `row` that a snapshot needs. It skips the rows between a namespace's name
 * and its entries.
 */
export function encodedAfter(row: string): string {
  if (row < 's') return 's';
  const at = row.startsWith('s') ? endOfNumber(row, 1) : row.length;
  return at < row.length && row[at]! < 'k' ? `${row.slice(0, at)}k` : `${row}\0`;
}
