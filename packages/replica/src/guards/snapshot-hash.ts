/**
 * Hashes the snapshot of a class, a few chunks at a time. Equal states may list their items in any
 * order, and cut them into other chunks, so the hash is a sum over the items: the elements of a
 * chunk's lists, and the values of its objects. The order within an item is ignored too.
 */
import { Hash64, hexOf, isBytes } from '../../../codec/src/index.ts';

/** One step hashes about this many values, which takes a few ms. */
const VALUES_PER_STEP = 20_000;
/** A text or a byte string counts as one more value for each so many of its bytes. */
const BYTES_PER_VALUE = 64;
/** What it costs to get a chunk from the class, in values. */
const VALUES_PER_CHUNK = 10;

const hash = new Hash64();

const isCollection = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !isBytes(value);

export class SnapshotHash {
  /** The work so far. */
  values = 0;
  readonly #chunks: Iterator<unknown>;
  #hi = 0;
  #lo = 0;

  constructor(chunks: Iterator<unknown>) {
    this.#chunks = chunks;
  }

  /** Returns 16 hex digits at the end, and null until then. Throws the errors of the class. */
  step(): string | null {
    for (const end = this.values + VALUES_PER_STEP; this.values < end;) {
      const chunk = this.#chunks.next();
      if (chunk.done) {
        const { hi, lo } = hash.reset(this.#hi, this.#lo);
        return hexOf(hi) + hexOf(lo);
      }
      this.values += VALUES_PER_CHUNK;
      this.#addItems(chunk.value, 0);
    }
    return null;
  }

  /** Ends the snapshot early. Throws the errors of the class. */
  abandon(): void {
    this.#chunks.return?.();
  }

  /** `place` is a hash of the keys that lead to the value. */
  #addItems(value: unknown, place: number): void {
    if (!isCollection(value)) this.#addItem(value, place);
    else if (Array.isArray(value)) {
      // In a chunk such as ['accounts', [...]], the inner list has the items.
      const isTagged = !value.every(isCollection);
      for (const element of value) {
        if (isTagged) this.#addItems(element, place);
        else this.#addItem(element, place);
      }
    } else {
      for (const [key, inner] of Object.entries(value))
        this.#addItems(inner, hash.reset(place).text(key).lo);
    }
  }

  #addItem(item: unknown, place: number): void {
    const own = this.#hashOf(item);
    hash.reset(place).word(own);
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
        const own = this.#hashOf(inner);
        sum = (sum + hash.reset(own).text(key).lo) | 0;
      }
    }
    return hash.reset(5).word(sum).lo;
  }
}
