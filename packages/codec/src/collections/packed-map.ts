/**
 * A map from names to short arrays of bytes, in one array: it takes a quarter of the memory of a
 * Map, and the garbage collector has no work with it. The units of names are bytes; other names are
 * not kept. Space of what is deleted, or replaced by something longer, is free again after `clear`.
 */
import type { Half } from './two-generation-cache.ts';

/**
 * Words before the name: the next item with the same slot (0: none), the hash, the lengths of name
 * and value, and the space for both.
 */
const HEADER = 4;
const MAX_BYTES = 0xffff;
/** Words of an item, roughly. */
const USUAL = 16;

export class PackedMap implements Half<Uint8Array> {
  readonly #words: Int32Array;
  readonly #bytes: Uint8Array;
  /** The first item of each slot. */
  readonly #slots: Int32Array;
  /** Word 0 is no item. */
  #end = 1;
  /** Of the name that was looked for last. */
  #hash = 0;

  constructor(bytes: number) {
    this.#words = new Int32Array(bytes >>> 2);
    this.#bytes = new Uint8Array(this.#words.buffer);
    this.#slots = new Int32Array(1 << (32 - Math.clz32(this.#words.length / USUAL)));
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

  set(name: string, value: Uint8Array): boolean {
    const words = this.#words;
    let item = this.#find(name);
    const isKept = this.#hash !== NOT_BYTES && Math.max(name.length, value.length) <= MAX_BYTES;
    const space = name.length + value.length;
    if (item !== 0 && (!isKept || words[item + 3]! < space)) {
      this.#unlink(item);
      item = 0;
    }
    if (!isKept) return true;
    if (item === 0) {
      item = this.#end;
      const end = item + HEADER + ((space + 3) >>> 2);
      if (end > words.length) return false;
      this.#end = end;
      const slot = this.#hash & (this.#slots.length - 1);
      words[item] = this.#slots[slot]!;
      words[item + 1] = this.#hash;
      words[item + 3] = (end - item - HEADER) * 4;
      this.#slots[slot] = item;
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
    this.#slots.fill(0);
    this.#end = 1;
  }

  #startOfValue(item: number): number {
    return (item + HEADER) * 4 + (this.#words[item + 2]! >>> 16);
  }

  /** 0: it is not here. */
  #find(name: string): number {
    this.#hash = hashOf(name);
    const words = this.#words;
    let item = this.#slots[this.#hash & (this.#slots.length - 1)]!;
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
    const slot = words[item + 1]! & (this.#slots.length - 1);
    let before = this.#slots[slot]!;
    if (before === item) {
      this.#slots[slot] = words[item]!;
      return;
    }
    while (words[before] !== item) before = words[before]!;
    words[before] = words[item]!;
  }
}

/** The hash of names with other units than bytes. */
const NOT_BYTES = 0;

function hashOf(name: string): number {
  let hash = 0x811c9dc5;
  let units = 0;
  for (let at = 0; at < name.length; at += 1) {
    const unit = name.charCodeAt(at);
    units |= unit;
    hash = Math.imul(hash ^ unit, 0x01000193);
  }
  // The lower bits choose a slot.
  hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
  hash ^= hash >>> 13;
  return units > 0xff ? NOT_BYTES : hash || 1;
}
