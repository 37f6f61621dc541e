/**
 * A hash map from strings to short byte arrays, packed into one array. It takes a quarter of the
 * memory of a Map and gives the garbage collector no work. Names with characters above U+00FF are
 * not stored. The space of deleted or outgrown values is reclaimed only by `clear`.
 */
import type { BoundedMap } from './two-generation-cache.ts';

/**
 * Length of an item's header, in words: the next item in its bucket (or 0), the hash, the lengths
 * of name and value, and the space reserved for both.
 */
const HEADER = 4;
const MAX_BYTES = 0xffff;
/** Typical size of an item in words, which sets the number of buckets. */
const TYPICAL_WORDS = 16;

export class PackedMap implements BoundedMap<Uint8Array> {
  readonly #words: Int32Array;
  readonly #bytes: Uint8Array;
  /** The first item of each bucket. */
  readonly #buckets: Int32Array;
  /** The first free word. Word 0 is unused, so that 0 can mean "no item". */
  #end = 1;
  /** Hash of the name last passed to `#find`. */
  #hash = 0;

  constructor(bytes: number) {
    this.#words = new Int32Array(bytes >>> 2);
    this.#bytes = new Uint8Array(this.#words.buffer);
    this.#buckets = new Int32Array(1 << (32 - Math.clz32(this.#words.length / TYPICAL_WORDS)));
  }

  get(name: string): Uint8Array | undefined {
    const item = this.#find(name);
    if (item === 0) return undefined;
    const start = this.#startOfValue(item);
    return this.#bytes.slice(start, start + (this.#words[item + 2]! & MAX_BYTES));
  }

  has(name: string): boolean {
    return this.#find(name) !== 0;
  }

  /** @internal */
  keys(): string[] {
    const names: string[] = [];
    for (const first of this.#buckets) {
      for (let item = first; item !== 0; item = this.#words[item]!) {
        const name = this.#bytes.subarray((item + HEADER) * 4, this.#startOfValue(item));
        names.push(name.reduce((text, unit) => text + String.fromCharCode(unit), ''));
      }
    }
    return names;
  }

  set(name: string, value: Uint8Array): boolean {
    const words = this.#words;
    let item = this.#find(name);
    const isStorable = this.#hash !== NOT_BYTES && Math.max(name.length, value.length) <= MAX_BYTES;
    const space = name.length + value.length;
    if (item !== 0 && (!isStorable || words[item + 3]! < space)) {
      this.#unlink(item);
      item = 0;
    }
    if (!isStorable) return true;

    if (item === 0) {
      item = this.#end;
      const end = item + HEADER + ((space + 3) >>> 2);
      if (end > words.length) return false;
      this.#end = end;
      const bucket = this.#hash & (this.#buckets.length - 1);
      words[item] = this.#buckets[bucket]!;
      words[item + 1] = this.#hash;
      words[item + 3] = (end - item - HEADER) * 4;
      this.#buckets[bucket] = item;
      const start = (item + HEADER) * 4;
      for (let at = 0; at < name.length; at += 1) this.#bytes[start + at] = name.charCodeAt(at);
    }

    words[item + 2] = (name.length << 16) | value.length;
    this.#bytes.set(value, this.#startOfValue(item));
    return true;
  }

  delete(name: string): void {
    const item = this.#find(name);
    if (item !== 0) this.#unlink(item);
  }

  clear(): void {
    this.#buckets.fill(0);
    this.#end = 1;
  }

  #startOfValue(item: number): number {
    return (item + HEADER) * 4 + (this.#words[item + 2]! >>> 16);
  }

  /** Returns the position of the item, or 0 if there is none. */
  #find(name: string): number {
    this.#hash = hashOf(name);
    const words = this.#words;
    let item = this.#buckets[this.#hash & (this.#buckets.length - 1)]!;
    while (item !== 0 && !(words[item + 1] === this.#hash && this.#isNamed(item, name))) {
      item = words[item]!;
    }
    return item;
  }

  #isNamed(item: number, name: string): boolean {
    if (this.#words[item + 2]! >>> 16 !== name.length) return false;
    const start = (item + HEADER) * 4;
    for (let at = name.length - 1; at >= 0; at -= 1) {
      if (this.#bytes[start + at] !== name.charCodeAt(at)) return false;
    }
    return true;
  }

  #unlink(item: number): void {
    const words = this.#words;
    const bucket = words[item + 1]! & (this.#buckets.length - 1);
    let before = this.#buckets[bucket]!;
    if (before === item) {
      this.#buckets[bucket] = words[item]!;
      return;
    }
    while (words[before] !== item) before = words[before]!;
    words[before] = words[item]!;
  }
}

/** The hash of every name that has a character above U+00FF. */
const NOT_BYTES = 0;

function hashOf(name: string): number {
  let hash = 0x811c9dc5;
  let units = 0;
  for (let at = 0; at < name.length; at += 1) {
    const unit = name.charCodeAt(at);
    units |= unit;
    hash = Math.imul(hash ^ unit, 0x01000193);
  }
  // The lower bits choose a bucket.
  hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
  hash ^= hash >>> 13;
  return units > 0xff ? NOT_BYTES : hash || 1;
}
