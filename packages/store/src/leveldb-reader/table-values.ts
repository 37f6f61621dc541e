/**
 * Reads values of tables when they are used, because a directory may hold far more than fits into
 * memory (snapshots, and deleted values that are not compacted yet), and recovery needs each value
 * once. The last files are cached, so that a small directory is read only once.
 *
 * The second read of a value may differ from the one whose block was verified. Each record has its
 * own checksum, which detects this.
 */
import type { FoundRecord } from '../format/engine.ts';
import { type Directory, type FileContents, readExtent, readWhole } from './directory.ts';

/** Total size of cached files. */
const MAX_CACHED_BYTES = 32 << 20;
/** Values of at least this size are read separately, without the file around them. */
const LARGE_BYTES = 64 << 10;

export class TableValues {
  readonly #directory: Directory;
  /** Least recently used first. */
  readonly #cache = new Map<string, Uint8Array>();
  #cachedBytes = 0;

  constructor(directory: Directory) {
    this.#directory = directory;
  }

  /** Reads a whole file, to verify it. */
  load(file: string): FileContents {
    const contents = readWhole(this.#directory, file);
    this.#addToCache(file, contents.bytes);
    return contents;
  }

  /** Unreadable bytes are zeros. */
  read(file: string, offset: number, length: number): Uint8Array {
    const cached = this.#cache.get(file);
    if (cached === undefined && length >= LARGE_BYTES) {
      return readExtent(this.#directory, file, offset, length).bytes;
    }
    if (cached !== undefined) {
      this.#cache.delete(file);
      this.#cache.set(file, cached);
    }
    const bytes = cached ?? this.load(file).bytes;
    return bytes.subarray(offset, offset + length);
  }

  #addToCache(file: string, bytes: Uint8Array): void {
    this.#cache.set(file, bytes);
    this.#cachedBytes += bytes.length;
    for (const [oldest, { length }] of this.#cache) {
      if (this.#cachedBytes <= MAX_CACHED_BYTES) return;
      this.#cache.delete(oldest);
      this.#cachedBytes -= length;
    }
  }
}

/** A record whose value is in a table. */
export class TableRecord implements FoundRecord {
  readonly key: string;
  readonly file: string;
  readonly offset: number;
  readonly #length: number;
  readonly #values: TableValues;

  constructor(key: string, file: string, offset: number, length: number, values: TableValues) {
    this.key = key;
    this.file = file;
    this.offset = offset;
    this.#length = length;
    this.#values = values;
  }

  get value(): Uint8Array {
    return this.#values.read(this.file, this.offset, this.#length);
  }
}
