/**
 * The digests of a value. They cover what a handler can observe, but not which objects are shared.
 */
import { type Digest, Hash64, isBytes, isDate, isMap, isSet } from '../../../codec/src/index.ts';
import { MAX_DEPTH } from './kinds.ts';
import { assertStorable } from './storable.ts';

/** `add` visits an object once for each reference. This bounds what that may cost. */
const MAX_EXPANSION = 8;
const CHEAP_LENGTH = 10_000_000;

/** Includes the order of keys and entries. Throws UnstorableError. */
export function digestOfState(state: unknown): Digest {
  const { length, expandedLength } = assertStorable(state, 'state');
  if (expandedLength > Math.max(CHEAP_LENGTH, MAX_EXPANSION * length)) {
    return new TreeHash(true).of(state)!;
  }
  const hash = new Hash64();
  add(hash, state);
  return hash.digest();
}

function add(hash: Hash64, value: unknown): void {
  if (typeof value === 'string') hash.word(1).text(value);
  // NaN has many bit patterns, and engines differ in which they make.
  else if (typeof value === 'number' && !Number.isNaN(value)) hash.word(2).number(value);
  else if (typeof value !== 'object' || value === null) hash.word(3).text(String(value));
  else if (isDate(value)) hash.word(4).number(value.getTime());
  else if (isBytes(value)) hash.word(5).bytes(value);
  else if (Array.isArray(value)) addAll(hash.word(6), value);
  else if (isSet(value)) addAll(hash.word(7), value);
  else if (isMap(value)) addEntries(hash.word(8), value);
  else if (ArrayBuffer.isView(value)) {
    addAll(hash.word(9).text(value.constructor.name), value as Int8Array);
  } else addEntries(hash.word(10), Object.entries(value));
}

function addAll(hash: Hash64, values: Iterable<unknown>): void {
  for (const value of values) add(hash, value);
  hash.word(0);
}

function addEntries(hash: Hash64, entries: Iterable<readonly [unknown, unknown]>): void {
  for (const [key, value] of entries) {
    add(hash, key);
    add(hash, value);
  }
  hash.word(0);
}

/**
 * Leaves out the order of keys and of the entries of maps and sets, which `migrate` seldom keeps.
 * Takes any value, and returns null for one that is nested too deeply or contains itself.
 */
export function unorderedDigest(value: unknown): Digest | null {
  return new TreeHash(false).of(value);
}

/** The hash of an object is remembered if it took more steps than this. */
const CHEAP_STEPS = 32;
/** One for each level. */
const hashes = Array.from({ length: MAX_DEPTH + 2 }, () => new Hash64());

/** Makes the hash of an object from those of its parts, so that a shared one is hashed once. */
class TreeHash {
  readonly #isOrdered: boolean;
  #known: Map<object, Digest> | null = null;
  #steps = 0;
  #isTooDeep = false;
  /** The hash of the object or entry that was visited last. */
  #hi = 0;
  #lo = 0;

  constructor(isOrdered: boolean) {
    this.#isOrdered = isOrdered;
  }

  of(value: unknown): Digest | null {
    const hash = hashes[0]!.reset();
    this.#add(hash, value, 1);
    return this.#isTooDeep ? null : hash.digest();
  }

  #add(hash: Hash64, value: unknown, depth: number): void {
    this.#steps += typeof value === 'string' ? 1 + (value.length >> 4) : 1;
    if (typeof value === 'bigint') hash.word(11).text(String(value));
    // The text of a function depends on how it was compiled.
    else if (typeof value === 'function') hash.word(12);
    else if (typeof value !== 'object' || value === null) add(hash, value);
    else if (depth > MAX_DEPTH || this.#isTooDeep) this.#isTooDeep = true;
    else {
      this.#visit(value, depth);
      hash.word(13).word(this.#hi).word(this.#lo);
    }
  }

  #visit(object: object, depth: number): void {
    const known = this.#known?.get(object);
    if (known !== undefined) {
      this.#hi = known.hi | 0;
      this.#lo = known.lo | 0;
      return;
    }

    const steps = this.#steps;
    const hash = hashes[depth]!.reset();
    if (Array.isArray(object)) {
      for (const element of object) this.#add(hash, element, depth + 1);
      hash.word(6);
    } else if (ArrayBuffer.isView(object) || isDate(object)) {
      this.#steps += ArrayBuffer.isView(object) ? object.byteLength >> 4 : 0;
      add(hash, object instanceof DataView ? null : object);
    } else this.#addEntries(hash, object, depth + 1);

    this.#hi = hash.hi | 0;
    this.#lo = hash.lo | 0;
    if (this.#steps - steps <= CHEAP_STEPS) return;
    this.#known ??= new Map();
    this.#known.set(object, hash.digest());
  }

  /** Sums the hashes of the entries, which makes their order irrelevant. */
  #addEntries(hash: Hash64, object: object, depth: number): void {
    const kind = isSet(object) ? 7 : isMap(object) ? 8 : 10;
    let hi = 0;
    let lo = 0;
    let count = 0;
    const addEntry = (value: unknown, key: unknown): void => {
      hash.reset(this.#isOrdered ? count : 0);
      this.#add(hash, key, depth);
      if (kind !== 7) this.#add(hash, value, depth);
      hi = (hi + hash.hi) | 0;
      lo = (lo + hash.lo) | 0;
      count += 1;
    };

    if (kind !== 10) (object as Map<unknown, unknown>).forEach(addEntry);
    else for (const key of Object.keys(object)) addEntry(object[key as never], key);
    hash.reset(hi, lo).word(kind).word(count);
  }
}
