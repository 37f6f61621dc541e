/**
 * Writes a version of the table as chunks, and reads it back. The first chunk is ['seedraft-kv',
 * format]. Each other one is a list of rows [namespace, key, bytes, revision, expires or 0, type?,
 * length?, pages?]: the last three only if the key does not hold a plain value, the last two only
 * if it has pages (null: zeros). Pages that do not fit into the chunk of their row follow as rows
 * [pages]. From feature level 6 on, one row may be ['deletions', slots] (deletions.ts). Format 1 had
 * only plain values, and is a subset of format 2.
 *
 * Checksums around the chunks detect damage before they reach this code. A chunk that is malformed
 * nevertheless is a broken invariant: it throws, so that the member does not continue with part of
 * the state.
 */
import type { Digester } from '../../../replica/src/index.ts';
import type { KvType } from '../contract/command.ts';
import { type DeletionSlot, Deletions } from './deletions.ts';
import type { StoredEntry } from './disk-entry.ts';
import { heapBytesOfItem, heapBytesOfPages } from './memory-entry.ts';
import { Pages } from './pages.ts';
import { type Entry, hashOfEntry, NEVER, seedOf, type Table, TYPES } from './table.ts';

const FORMAT = 2;
export const FIRST_CHUNK: readonly unknown[] = ['seedraft-kv', FORMAT];
export const DELETIONS = 'deletions';
/**
 * Bytes of keys and values, or number of rows, at which a chunk is closed: well under a millisecond
 * of work.
 */
export const CHUNK_BYTES = 64 * 1024;
const CHUNK_ROWS = 512;

/**
 * Yields the chunks of a snapshot. It is a class because a generator that was never started cannot
 * be ended, and changes would be recorded for it forever.
 */
export class ChunkIterator implements Iterator<unknown> {
  readonly #version: Iterator<Entry>;
  readonly #chunkBytes: number;
  /** The slots that the next chunk is to hold. */
  #deletions: readonly DeletionSlot[];
  #hasStarted = false;
  /** Pages that did not fit into the previous chunk. */
  #pages: Pages | null = null;
  #nextPage = 0;

  constructor(version: Iterator<Entry>, deletions: readonly DeletionSlot[], chunkBytes: number) {
    this.#deletions = deletions;
    this.#version = version;
    this.#chunkBytes = chunkBytes;
  }

  next(): IteratorResult<unknown, undefined> {
    if (!this.#hasStarted) {
      this.#hasStarted = true;
      return { done: false, value: FIRST_CHUNK };
    }

    const rows: unknown[] = this.#deletions.length > 0 ? [[DELETIONS, this.#deletions]] : [];
    this.#deletions = [];
    let bytes = 0;
    while (rows.length < CHUNK_ROWS && bytes < this.#chunkBytes) {
      if (this.#pages !== null) {
        const pages = this.#takePages(this.#pages, this.#chunkBytes - bytes);
        rows.push([pages]);
        bytes += pages.reduce(addBytesOfPage, 0);
        continue;
      }
      const { done, value } = this.#version.next();
      if (done) break;
      const { namespace, key, pages } = value;
      rows.push(rowOf(namespace.name, key, value));
      bytes += key.length + value.bytes.length;
      if (pages === null || pages.count === 0) continue;
      this.#pages = pages;
      this.#nextPage = 0;
    }
    return rows.length > 0 ? { done: false, value: rows } : { done: true, value: undefined };
  }

  return(): IteratorResult<unknown, undefined> {
    this.#version.return?.();
    return { done: true, value: undefined };
  }

  #takePages(pages: Pages, maxBytes: number): (Uint8Array | null)[] {
    const taken: (Uint8Array | null)[] = [];
    let bytes = 0;
    do {
      const page = pages.page(this.#nextPage);
      taken.push(page);
      bytes = addBytesOfPage(bytes, page);
      this.#nextPage += 1;
    } while (bytes < maxBytes && this.#nextPage < pages.count);
    if (this.#nextPage === pages.count) this.#pages = null;
    return taken;
  }
}

/** A page of zeros takes one byte of a chunk. */
const addBytesOfPage = (sum: number, page: Uint8Array | null): number => sum + (page?.length ?? 1);

/** The row of an entry; its pages follow in rows of their own. */
export function rowOf(
  namespace: string,
  key: string,
  entry: Pick<StoredEntry, 'bytes' | 'revision' | 'expires' | 'type' | 'pages'>,
): unknown[] {
  const { bytes, revision, type, pages } = entry;
  const expires = entry.expires === NEVER ? 0 : entry.expires;
  const plain = [namespace, key, bytes, revision, expires];
  if (type === 'value') return plain;
  return pages === null ? [...plain, type] : [...plain, type, pages.length, []];
}

/** What the rows of a chunk take on the heap once they are restored. `chunk` may be anything. */
export function heapBytesOfChunk(chunk: unknown): number {
  let sum = 0;
  for (const row of Array.isArray(chunk) ? chunk : []) {
    if (!Array.isArray(row)) continue;
    const [, key, bytes] = row as unknown[];
    if (typeof key === 'string' && bytes instanceof Uint8Array) sum += heapBytesOfItem(key, bytes);
    const pages: unknown = row.at(-1);
    for (const page of Array.isArray(pages) ? pages : []) {
      if (page instanceof Uint8Array) sum += heapBytesOfPages(page.length);
    }
  }
  return sum;
}

/** Parses the key rows of a snapshot chunk other than the first, and skips the other rows. */
export function keysInChunk(chunk: unknown): ParsedRow[] {
  return (chunk as unknown[][]).filter((row) => row.length > 2).map(parseRow);
}

export const isFirstChunk = (chunk: unknown): boolean =>
  Array.isArray(chunk) && chunk[0] === FIRST_CHUNK[0];

function assertHeader([name, format]: readonly unknown[]): void {
  if (name !== 'seedraft-kv') throw new Error('this is not a kv snapshot');
  if (format !== 1 && format !== FORMAT) {
    throw new Error(`kv snapshot of format ${format}; this version reads up to ${FORMAT}`);
  }
}

interface ParsedRow {
  readonly namespace: string;
  readonly key: string;
  readonly bytes: Uint8Array;
  readonly revision: number;
  readonly expires: number;
  readonly type: KvType;
  /** Length of its pages in bytes, or null if it has none. */
  readonly length: number | null;
}

/** The part of a table that a restore needs. */
interface Target extends Pick<Table, 'get' | 'deletions'> {
  put(...entry: Parameters<Table['put']>): unknown;
}

/** Computes the digest that a table would have after restoring the chunks. */
export function digester(): Digester {
  let [hi, lo] = [0, 0];
  let [name, seed] = ['', seedOf('')];
  const deletions = new Deletions();
  const restorer = new Restorer({
    deletions,
    get: () => undefined,
    put(namespace, key, content, revision, expires) {
      if (namespace !== name) [name, seed] = [namespace, seedOf(namespace)];
      const hash = hashOfEntry(seed, key, content, revision, expires);
      hi = (hi + hash.hi) >>> 0;
      lo = (lo + hash.lo) >>> 0;
    },
  });
  return {
    take: (chunk) => restorer.take(chunk),
    end() {
      restorer.end();
      return { digest: deletions.digestWith(hi, lo) };
    },
  };
}

/** Fills an empty table with the chunks of a snapshot. Throws if they are malformed. */
export class Restorer {
  readonly #table: Target;
  #hasStarted = false;
  /** The row whose pages are not complete yet. */
  #open: ParsedRow | null = null;
  #pages: unknown[] = [];

  constructor(table: Target) {
    this.#table = table;
  }

  take(chunk: unknown): void {
    if (!Array.isArray(chunk)) throw new Error('a kv snapshot has a chunk that is not a list');
    if (this.#hasStarted) for (const row of chunk) this.#takeRow(row);
    else assertHeader(chunk);
    this.#hasStarted = true;
  }

  end(): void {
    if (!this.#hasStarted) throw new Error('a kv snapshot without a first chunk');
    this.#close();
  }

  #takeRow(row: unknown): void {
    if (!Array.isArray(row)) throw malformed();
    if (row.length === 1 && this.#open !== null) this.#takePages(row[0]);
    else if (row.length === 2) this.#table.deletions.restore(parseDeletions(row));
    else {
      this.#close();
      this.#open = parseRow(row);
      if (row.length === 8) this.#takePages(row[7]);
    }
  }

  #takePages(pages: unknown): void {
    if (!Array.isArray(pages) || this.#open?.length === null) throw malformed();
    for (const page of pages) this.#pages.push(page);
  }

  #close(): void {
    if (this.#open === null) return;
    const { namespace, key, bytes, revision, expires, type, length } = this.#open;
    // A snapshot of corrupt rows can have a deleted entry beside a later one of the same key.
    const known = this.#table.get(namespace, key)?.revision ?? -1;
    if (known === revision) throw new Error(`a kv snapshot has ${key} twice`);
    const pages = length === null ? null : pagesOf(length, this.#pages);
    const until = expires === 0 ? NEVER : expires;
    if (known < revision) this.#table.put(namespace, key, { type, bytes, pages }, revision, until);
    this.#open = null;
    this.#pages = [];
  }
}

function parseRow(row: readonly unknown[]): ParsedRow {
  const [namespace, key, bytes, revision, expires, type = 'value', length = null] = row;
  if (
    typeof namespace !== 'string' ||
    typeof key !== 'string' ||
    !(bytes instanceof Uint8Array) ||
    !isNatural(revision) ||
    !isNatural(expires) ||
    !TYPES.includes(type as KvType) ||
    !(length === null || isNatural(length)) ||
    (row.length > 6 && row.length !== 8)
  ) {
    throw malformed();
  }
  return { namespace, key, bytes, revision, expires, type: type as KvType, length };
}

function parseDeletions([name, slots]: readonly unknown[]): DeletionSlot[] {
  const isSlot = (slot: unknown): boolean =>
    Array.isArray(slot) && slot.length === 3 && slot.every(isNatural);
  if (name !== DELETIONS || !Array.isArray(slots) || !slots.every(isSlot)) throw malformed();
  return slots;
}

function isNatural(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

function pagesOf(length: number, pages: readonly unknown[]): Pages {
  try {
    return Pages.from(length, pages);
  } catch {
    throw malformed();
  }
}

function malformed(): Error {
  return new Error('a kv snapshot has a malformed row');
}
