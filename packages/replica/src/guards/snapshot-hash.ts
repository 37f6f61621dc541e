/**
 * Hashes the snapshot of a class, a few chunks at a time. Equal states may list their items in any
 * order, and cut them into other chunks, so the hash is a sum over the items: the elements of a
 * chunk's lists, and the values of its objects. The order within an item is ignored too.
 *
 * The values of a record must count together, or two records could swap their owners. But a list or
 * an object of scalars may also be a part of a flat list or of a dictionary, which can be cut
 * anywhere. Only the other chunks tell which it is.
 *
 * The hash cannot see into a text or a byte string. Scalars beside a list or an object, such as a
 * tag or a chunk's number, count as a part of each item in it.
 */
import { Hash64, hexOf, isBytes } from '../../../codec/src/index.ts';

/** One step hashes about this many values, which takes a few ms. */
const VALUES_PER_STEP = 20_000;
/** A text or a byte string counts as one more value for each so many of its bytes. */
const BYTES_PER_VALUE = 64;
/** What it costs to get a chunk from the class, in values. */
const VALUES_PER_CHUNK = 10;
/** Chunks that are lists of scalars are records, unless one of them is longer than this. */
const MOST_FIELDS = 16;

const hash = new Hash64();

const isCollection = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !isBytes(value);

const placeOf = (key: string, outer: number): number => hash.reset(outer).text(key).lo;

export class SnapshotHash {
  /** The work so far. */
  values = 0;
  readonly #chunks: Iterator<unknown>;
  #hi = 0;
  #lo = 0;
  /** The sum of the chunks that are lists of scalars, as records. Null once one is too long. */
  #tuples: number | null = 0;
  /** Objects of scalars are records if their keys recur. By keys: the first one until then, or 0. */
  readonly #firstRecords = new Map<number, number>();

  constructor(chunks: Iterator<unknown>) {
    this.#chunks = chunks;
  }

  /** Returns 16 hex digits at the end, and null until then. Throws the errors of the class. */
  step(): string | null {
    for (const end = this.values + VALUES_PER_STEP; this.values < end;) {
      const chunk = this.#chunks.next();
      if (chunk.done) {
        const { hi, lo } = hash.reset(this.#hi, this.#lo).word(this.#tuples ?? 0);
        return hexOf(hi) + hexOf(lo);
      }
      this.values += VALUES_PER_CHUNK;
      this.#addChunk(chunk.value);
    }
    return null;
  }

  /** Ends the snapshot early. Throws the errors of the class. */
  abandon(): void {
    this.#chunks.return?.();
  }

  #addChunk(chunk: unknown): void {
    this.#addItems(chunk, 0);
    if (this.#tuples === null || !Array.isArray(chunk)) return;
    if (chunk.length === 0 || chunk.some(isCollection)) return;
    this.#tuples = chunk.length > MOST_FIELDS ? null : (this.#tuples + this.#hashOf(chunk)) | 0;
  }

  /** `place` is a hash of the keys and tags that lead to the value. */
  #addItems(value: unknown, place: number): void {
    if (!isCollection(value)) {
      this.#add(this.#hashOf(value), place);
      return;
    }
    const parts: unknown[] = Array.isArray(value) ? value : Object.values(value);
    const hasScalars = !parts.every(isCollection);
    if (hasScalars && parts.some(isCollection)) this.#addTagged(value, place);
    else if (Array.isArray(value)) for (const item of value) this.#add(this.#hashOf(item), place);
    else {
      for (const [key, inner] of Object.entries(value)) this.#addItems(inner, placeOf(key, place));
      if (hasScalars && parts.length > 1) this.#addIfRecord(value, place);
    }
  }

  /** In ['accounts', [...]] or { id, tags: [...] }, the scalars say whose the inner items are. */
  #addTagged(value: object, place: number): void {
    const parts = Object.entries(value).map(
      ([key, part]) => [Array.isArray(value) ? '' : key, part as unknown] as const,
    );
    let tag = place;
    for (const [key, part] of parts)
      if (!isCollection(part)) tag = (tag + placeOf(key, this.#hashOf(part))) | 0;

    const before = this.#lo;
    for (const [key, part] of parts)
      if (isCollection(part)) this.#addItems(part, placeOf(key, tag));
    // Without inner items, nothing else would show the scalars.
    if (this.#lo === before) this.#add(tag, place);
  }

  #addIfRecord(value: object, place: number): void {
    const { hi, lo } = hash.reset(place).text(Object.keys(value).sort().join());
    const keys = (hi >>> 11) * 0x1_0000_0000 + (lo >>> 0);
    const own = this.#hashOf(value);
    const first = this.#firstRecords.get(keys);
    this.#firstRecords.set(keys, first === undefined ? own : 0);
    if (first === undefined) return;
    if (first !== 0) this.#add(first, place);
    this.#add(own, place);
  }

  #add(item: number, place: number): void {
    hash.reset(place).word(item);
    this.#hi = (this.#hi + hash.hi) | 0;
    this.#lo = (this.#lo + hash.lo) | 0;
  }

  #hashOf(value: unknown): number {
    this.values += 1;
    if (typeof value === 'number') return hash.reset(1).number(value).lo;
    if (typeof value === 'string' || isBytes(value)) {
      this.values += Math.floor(value.length / BYTES_PER_VALUE);
      return (typeof value === 'string' ? hash.reset(2).text(value) : hash.reset(3).bytes(value))
        .lo;
    }
    if (!isCollection(value)) return hash.reset(4).text(String(value)).lo;

    let sum = 0;
    if (Array.isArray(value)) for (const element of value) sum = (sum + this.#hashOf(element)) | 0;
    else {
      for (const [key, inner] of Object.entries(value)) {
        sum = (sum + placeOf(key, this.#hashOf(inner))) | 0;
      }
    }
    return hash.reset(5).word(sum).lo;
  }
}
