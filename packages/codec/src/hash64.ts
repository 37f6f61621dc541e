/**
 * A fast 64-bit hash in two 32-bit lanes, for digests and hash chains. It is not cryptographic: it
 * detects differences, not attackers. It uses no BigInt and no platform functions, only Math.imul,
 * rotations and XOR, so the result is the same on every engine. Known-answer tests fix the values,
 * since recorded runs are compared across versions.
 *
 * Each 32-bit word is scrambled twice with different odd constants and folded into both lanes. Each
 * fold is a bijection, so a change of one word changes both lanes. The length of each part is
 * folded in at its end, so that the boundaries between parts matter.
 */
import { lengthOf } from './bytes.ts';
import { unitAt } from './text.ts';
import { MIN_WASM_BYTES, wasm } from './wasm.ts';

export interface Digest {
  readonly hi: number;
  readonly lo: number;
}

const floatBits = new DataView(new ArrayBuffer(8));

/** Hashes parts one after the other. `digest()` may be called at any time, and changes nothing. */
export class Hash64 {
  #hi = 0;
  #lo = 0;

  constructor(hi = 0, lo = 0) {
    this.reset(hi, lo);
  }

  /** Starts again from a seed; a chain passes its last digest. */
  reset(hi = 0, lo = 0): this {
    this.#hi = (hi ^ 0x3c6ef372) | 0;
    this.#lo = (lo ^ 0x1b873593) | 0;
    return this;
  }

  /** Adds one 32-bit word; higher bits are ignored. */
  word(word: number): this {
    let k = Math.imul(word, 0xcc9e2d51 | 0);
    k = Math.imul((k << 15) | (k >>> 17), 0x2545f491);
    let hi = this.#hi ^ k;
    hi = (Math.imul((hi << 13) | (hi >>> 19), 5) + 0x6ab9d291) | 0;

    let j = Math.imul(word, 0x9e3779b1 | 0);
    j = Math.imul((j << 16) | (j >>> 16), 0x85ebca77 | 0);
    let lo = this.#lo ^ j;
    lo = (Math.imul((lo << 17) | (lo >>> 15), 9) + 0x38b34ae5) | 0;

    this.#hi = hi;
    this.#lo = lo;
    return this;
  }

  /**
   * Adds a number of any size: a small integer as itself, any other number by the bits of its
   * double. 0 and -0 are equal.
   */
  number(value: number): this {
    if (value >>> 0 === value) return this.word(value).word(1);
    if (Number.isSafeInteger(value)) {
      return this.word(value)
        .word(Math.floor(value / 0x1_0000_0000))
        .word(2);
    }
    floatBits.setFloat64(0, value);
    return this.word(floatBits.getUint32(0)).word(floatBits.getUint32(4)).word(3);
  }

  /** Adds a text: two UTF-16 units per word, then the length. */
  text(text: string): this {
    const length = text.length;
    let i = 0;
    for (; i + 1 < length; i += 2) this.word(unitAt(text, i) | (unitAt(text, i + 1) << 16));
    if (i < length) this.word(unitAt(text, i));
    return this.word(length);
  }

  /** Adds bytes: four per word, little-endian, then the length. */
  bytes(bytes: Uint8Array): this {
    const length = lengthOf(bytes);
    // Same as `word`, with the lanes in local variables, because inputs here are hundreds of bytes
    // long.
    let hi = this.#hi;
    let lo = this.#lo;
    let i = 0;

    if (length >= MIN_WASM_BYTES && wasm !== null) {
      i = length - (length % 4);
      hi = wasm.fold(bytes, 0, i, hi, lo);
      lo = wasm.lower;
    }
    for (; i + 3 < length; i += 4) {
      const word = bytes[i]! | (bytes[i + 1]! << 8) | (bytes[i + 2]! << 16) | (bytes[i + 3]! << 24);
      let k = Math.imul(word, 0xcc9e2d51 | 0);
      k = Math.imul((k << 15) | (k >>> 17), 0x2545f491);
      hi ^= k;
      hi = (Math.imul((hi << 13) | (hi >>> 19), 5) + 0x6ab9d291) | 0;
      let j = Math.imul(word, 0x9e3779b1 | 0);
      j = Math.imul((j << 16) | (j >>> 16), 0x85ebca77 | 0);
      lo ^= j;
      lo = (Math.imul((lo << 17) | (lo >>> 15), 9) + 0x38b34ae5) | 0;
    }
    this.#hi = hi;
    this.#lo = lo;

    let tail = 0;
    for (let shift = 0; i < length; i++, shift += 8) tail |= bytes[i]! << shift;
    if ((length & 3) !== 0) this.word(tail);
    return this.word(length);
  }

  /** The upper lane of `digest()`, unsigned. In hot loops, `hi` and `lo` avoid an object. */
  get hi(): number {
    return avalanche((this.#hi + this.#lo) | 0);
  }

  /**
   * The lower lane. The two lanes together are a bijection of the state, so finishing adds no
   * collisions.
   */
  get lo(): number {
    return avalanche(this.#lo ^ this.hi);
  }

  digest(): Digest {
    return { hi: this.hi, lo: this.lo };
  }
}

/** A bijection in which every bit of the result depends on every bit of the word. */
function avalanche(word: number): number {
  let h = word ^ (word >>> 16);
  h = Math.imul(h, 0x21f0aaad);
  h ^= h >>> 15;
  h = Math.imul(h, 0xd35a2d97 | 0);
  return (h ^ (h >>> 15)) >>> 0;
}

/** Eight hexadecimal digits of a 32-bit word. */
export function hexOf(word: number): string {
  return (word >>> 0).toString(16).padStart(8, '0');
}

const shared = new Hash64();

/**
 * Hashes bytes or a text. A text is hashed by its UTF-16 units, so its hash differs from that of
 * its UTF-8 bytes. `seed` continues a chain.
 */
export function hash64(input: Uint8Array | string, seed?: Digest): Digest {
  shared.reset(seed?.hi, seed?.lo);
  if (typeof input === 'string') shared.text(input);
  else shared.bytes(input);
  return shared.digest();
}
