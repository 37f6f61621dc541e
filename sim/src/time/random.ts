/**
 * Random numbers by key: each draw is a hash of (root, stream version, purpose, entity a, entity b,
 * ordinal), and not the next number of one long sequence. So the latency of the 7th AppendEntries
 * on link 2->3 is the same whatever else is drawn, added, or removed by shrinking, and a new
 * purpose does not change old seeds.
 *
 * seedrandom (Alea, unchanged since 2019) expands the text of the seed once to the root, outside of
 * all loops. The hash uses only integers.
 */
import alea from 'seedrandom/lib/alea.js';

/** Four 32-bit words, unsigned. */
export type Root = readonly [number, number, number, number];

/**
 * Part of every key. Raise it when the hash or the keys change, so that recorded runs state which
 * version they need.
 */
export const STREAM_VERSION = 1;

/** Expands the text of a seed, of any length, to the root of all draws. */
export function expandSeed(seed: string): Root {
  const generator = alea(seed);
  const word = (): number => generator.int32() >>> 0;
  return [word(), word(), word(), word()];
}

const purposes = new Map<string, number>();

/** The number of a purpose: FNV-1a of its name, and so independent of other purposes. */
export function purposeOf(name: string): number {
  const known = purposes.get(name);
  if (known !== undefined) return known;
  let hash = 0x811c9dc5;
  for (let i = 0; i < name.length; i += 1) {
    hash = Math.imul(hash ^ name.charCodeAt(i), 0x01000193);
  }
  hash >>>= 0;
  purposes.set(name, hash);
  return hash;
}

/** A bijection of 32 bits in which every input bit affects every output bit. */
function mix(value: number): number {
  let x = value | 0;
  x = Math.imul(x ^ (x >>> 16), 0x21f0aaad);
  x = Math.imul(x ^ (x >>> 15), 0x735a2d97);
  return x ^ (x >>> 15);
}

/** A hash of two integers, with 32 bits. */
export const combine = (one: number, other: number): number => mix(mix(one) + other);

/** The draws for one (purpose, a, b), counted by an ordinal. */
export class Stream {
  readonly #low: number;
  readonly #high: number;
  #ordinal = 0;

  constructor(root: Root, purpose: number, a: number, b: number) {
    let low = mix(root[0] ^ STREAM_VERSION);
    low = mix(low ^ root[1] ^ purpose);
    low = mix((low + a) ^ root[2]);
    let high = mix(root[3] ^ purpose);
    high = mix((high + b) ^ root[1]);
    this.#low = mix(low + Math.imul(b, 0x9e3779b1));
    this.#high = mix(high + Math.imul(a, 0x85ebca77) + root[0]);
  }

  /** The draw with this ordinal, independent of earlier draws: a uint32. */
  at(ordinal: number): number {
    return this.#signedAt(ordinal) >>> 0;
  }

  /** Returns a signed 32-bit value, because V8 allocates unsigned values above 2^31 on the heap. */
  #signedAt(ordinal: number): number {
    let x = (this.#low + Math.imul(ordinal, 0x9e3779b9)) | 0;
    x = Math.imul(x ^ (x >>> 16), 0x21f0aaad);
    x = (x ^ (x >>> 15)) + this.#high;
    x = Math.imul(x ^ (x >>> 15), 0x735a2d97);
    x = Math.imul(x ^ (x >>> 13), 0xc2b2ae35);
    return x ^ (x >>> 16);
  }

  /** @internal Like `below`, for the draw with this ordinal. */
  belowAt(ordinal: number, n: number): number {
    return scale(this.#signedAt(ordinal), n);
  }

  uint32(): number {
    return this.at(this.#ordinal++);
  }

  /** Uniform in [0, n), 0 < n <= 2^32. */
  below(n: number): number {
    return scale(this.#signedAt(this.#ordinal++), n);
  }

  between(low: number, high: number): number {
    return low + this.below(high - low + 1);
  }

  /** True with a probability of ppm / 1e6. */
  chance(ppm: number): boolean {
    return this.below(1_000_000) < ppm;
  }
}

/**
 * Scales 32 bits to [0, n) by computing floor(bits * n / 2^32). The product may need 64 bits, and a
 * double holds 53, so it is computed in two parts.
 */
export function scale(bits: number, n: number): number {
  const word = bits >>> 0;
  if (n <= 0x200000) return Math.floor((word * n) / 0x1_0000_0000);
  const top = Math.floor(n / 0x10000);
  const bottom = n - top * 0x10000;
  const lower = Math.floor((word * bottom) / 0x10000);
  return Math.floor((word * top + lower) / 0x10000);
}

/**
 * All streams of a run. The same key always gives the same stream, so that its ordinals are counted
 * once.
 */
export class Randomness {
  readonly root: Root;
  readonly #streams = new Map<string, Stream>();

  constructor(root: Root) {
    this.root = root;
  }

  stream(purpose: string, a = 0, b = 0): Stream {
    const key = `${purpose} ${a} ${b}`;
    const known = this.#streams.get(key);
    if (known !== undefined) return known;
    const stream = new Stream(this.root, purposeOf(purpose), a, b);
    this.#streams.set(key, stream);
    return stream;
  }

  /**
   * Like `stream`, for a key that is used only once, and so need not be stored: a link has eleven
   * of these.
   */
  own(purpose: string, a: number, b: number): Stream {
    return new Stream(this.root, purposeOf(purpose), a, b);
  }

  /** Four words for the seed of a member's boot. They share no ordinal with other draws. */
  words(purpose: string, a = 0, b = 0): Root {
    const stream = new Stream(this.root, purposeOf(purpose), a, b);
    return [stream.at(0), stream.at(1), stream.at(2), stream.at(3)];
  }

  /** The draws for one planned fault, or for any other named scope. */
  draw(scope: string, id: number): Draw {
    return new KeyedDraw(this, scope, id);
  }
}

class KeyedDraw implements Draw {
  readonly #randomness: Randomness;
  readonly #scope: string;
  readonly #id: number;
  /** Caches the streams, since deriving one from its key costs far more than drawing a number. */
  readonly #streams = new Map<string, Stream>();

  constructor(randomness: Randomness, scope: string, id: number) {
    this.#randomness = randomness;
    this.#scope = scope;
    this.#id = id;
  }

  #stream(purpose: string): Stream {
    let stream = this.#streams.get(purpose);
    if (stream === undefined) {
      stream = this.#randomness.stream(`${this.#scope}.${purpose}`, this.#id);
      this.#streams.set(purpose, stream);
    }
    return stream;
  }

  uint32(purpose: string): number {
    return this.#stream(purpose).uint32();
  }

  between(purpose: string, low: number, high: number): number {
    return this.#stream(purpose).between(low, high);
  }

  chance(purpose: string, ppm: number): boolean {
    return this.#stream(purpose).chance(ppm);
  }

  pick<T>(purpose: string, from: readonly T[]): T {
    if (from.length === 0) throw new Error(`nothing to pick for ${purpose}`);
    return from[this.#stream(purpose).below(from.length)] as T;
  }

  shuffle<T>(purpose: string, from: readonly T[]): T[] {
    const shuffled = from.slice();
    for (let last = shuffled.length - 1; last > 0; last -= 1) {
      const other = this.#stream(purpose).below(last + 1);
      const held = shuffled[last] as T;
      shuffled[last] = shuffled[other] as T;
      shuffled[other] = held;
    }
    return shuffled;
  }
}

/** Draws by purpose for one planned fault, independent of all other draws in the run. */
export interface Draw {
  uint32(purpose: string): number;
  between(purpose: string, low: number, high: number): number;
  /** True with a probability of ppm / 1e6. */
  chance(purpose: string, ppm: number): boolean;
  pick<T>(purpose: string, from: readonly T[]): T;
  shuffle<T>(purpose: string, from: readonly T[]): T[];
}
