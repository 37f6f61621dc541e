/**
 * Turns the rows of a state on disk (disk-table.ts) into the chunks of a snapshot. Corrupt rows
 * must give a snapshot too, so it leaves out those that belong to no namespace or sketch.
 */
import { decodeOrThrow } from '#codec';
import type { Row } from '#replica';
import { decodeEntry } from './disk-entry.ts';
import { AFTER_TEXT, DELETIONS_ROW, endOfNumber, numberAt, textAt } from './row-keys.ts';
import { DELETIONS, FIRST_CHUNK, rowOf } from './snapshot.ts';

export class DiskEncoder {
  #hasStarted = false;
  /** Name of the namespace whose rows follow. */
  #namespace = '';
  /** The key of that namespace's first row, with which the others begin. */
  #prefix: string | null = null;
  /** The sketch whose pages follow, and how many of them are in the snapshot already. */
  #sketch: { readonly prefix: string; readonly count: number; done: number } | null = null;

  /** Returns the first chunk, and one for each page of rows. */
  encode(page: readonly Row[]): unknown[] {
    const chunks: unknown[] = this.#hasStarted ? [] : [FIRST_CHUNK];
    this.#hasStarted = true;
    const rows: unknown[] = [];
    for (const row of page) this.#take(row, rows);
    if (rows.length > 0) chunks.push(rows);
    return chunks;
  }

  #take({ key: row, value, content }: Row, rows: unknown[]): void {
    if (this.#sketch !== null) {
      const { prefix, count, done } = this.#sketch;
      if (row.startsWith(prefix)) {
        const pageIndex = numberAt(row, prefix.length);
        if (pageIndex >= count) return;
        rows.push([[...zeros(pageIndex - done), value]]);
        this.#sketch.done = pageIndex + 1;
        return;
      }
      if (done < count) rows.push([zeros(count - done)]);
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

/** Pages that have no rows. */
function zeros(count: number): null[] {
  return new Array<null>(count).fill(null);
}
