/**
 * A leaf of the tree. It is searched and changed in encoded form, which keeps its rows off the
 * heap.
 *
 * Each row is one cell. A cell holds the length of the prefix that the row's name shares with `low`
 * (1 byte), the lengths of the name's suffix and of the value (2 bytes each), the suffix, and the
 * value.
 */

import { asciiDecode, copyBytes, copyInto, unitAt } from '../../../../codec/src/index.ts';
import { type Counted, EMPTY } from './layout.ts';
import type { Tuning } from './tuning.ts';

/** The hash of a row's name and value, and their length. */
export type Summary = readonly [hi: number, lo: number, bytes: number];
/** A leaf holds the value of a small row, and the summary of a large one. */
export type Held = Uint8Array | Summary;

/** The size of a leaf's buffer, which has room for the extra row that causes a split. */
export const LEAF_CAPACITY = 1152;
const LEAVES_PER_BLOCK = 32;

const HEAD = 5;
const MAX_SHARED = 255;
const SUMMARY_BYTES = 12;
/** This bit is set in a cell's value length if the cell holds a summary. */
const IS_SUMMARY = 0x8000;

export class Leaf {
  /** The lowest name that the leaf may hold, which is also the name of the leaf. */
  readonly low: string;
  length: number;
  isChanged = false;
  /** See `Tree.#generation`. */
  generation = 0;
  #bytes: Uint8Array;
  /** The offset that `#find` last returned, where a scan resumes, and whether the name matched. */
  #lastFound = 0;
  #isFound = false;
  /**
   * The name at `#lastFound`, if `first` or `last` has just returned it. A scan then reads that row
   * and seeks the next one, and needs no search for either.
   */
  #visited: string | null = null;
  #wasAppended = false;

  constructor(low: string, bytes: Uint8Array = EMPTY) {
    this.low = low;
    this.#bytes = roomFor(bytes.length);
    this.#bytes.set(bytes);
    this.length = bytes.length;
  }

  get rowCount(): number {
    let count = 0;
    for (let at = 0; at < this.length; at = this.#next(at)) count += 1;
    return count;
  }

  isOverfull({ leafBytes }: Tuning): boolean {
    return this.length > leafBytes && this.#next(0) < this.length;
  }

  isSparse({ leafBytes }: Tuning): boolean {
    return this.length < leafBytes / 4;
  }

  get(name: string): Held | undefined {
    if (name === this.#visited) return this.#heldAt(this.#lastFound);
    const at = this.#find(name, this.#sharedBy(name));
    return this.#isFound ? this.#heldAt(at) : undefined;
  }

  /** The first name that is not less than `from`. */
  first(from: string): string | undefined {
    if (this.#visited !== null && from === `${this.#visited}\0`)
      return this.#visit(this.#next(this.#lastFound));
    return this.#visit(from <= this.low ? 0 : this.#find(from, this.#sharedBy(from)));
  }

  /** The last name that is less than `before`. */
  last(before: string): string | undefined {
    if (before <= this.low) return undefined;
    const end =
      before === this.#visited ? this.#lastFound : this.#find(before, this.#sharedBy(before));
    let at = 0;
    while (at < end && this.#next(at) < end) at = this.#next(at);
    return end === 0 ? undefined : this.#visit(at);
  }

  /** Returns the name of the cell at this offset, or undefined at the end of the leaf. */
  #visit(at: number): string | undefined {
    if (at >= this.length) return undefined;
    this.#moveTo(at);
    this.#visited = this.#nameAt(at);
    return this.#visited;
  }

  /** A hard stop may strike between any two statements, so the name is forgotten first. */
  #moveTo(at: number): void {
    this.#visited = null;
    this.#lastFound = at;
  }

  /** Counts the rows in a range, up to `wanted`. `before` must be greater than `this.low`. */
  count(from: string, before: string, wanted: number): Counted {
    const offsets = this.offsetsIn(from, before);
    if (offsets.length < wanted) return { count: offsets.length, next: before };
    return { count: wanted, next: `${this.#nameAt(offsets[wanted - 1]!)}\0` };
  }

  /** The offsets of the rows in a range. `before` must be greater than `this.low`. */
  offsetsIn(from: string, before: string): number[] {
    let at = from <= this.low ? 0 : this.#find(from, this.#sharedBy(from));
    const end = this.#find(before, this.#sharedBy(before));
    const offsets: number[] = [];
    for (; at < end; at = this.#next(at)) offsets.push(at);
    return offsets;
  }

  offsetOf(name: string): number | undefined {
    const at = this.#find(name, this.#sharedBy(name));
    return this.#isFound ? at : undefined;
  }

  rowAt(offset: number): readonly [name: string, held: Held] {
    return [this.#nameAt(offset), this.#heldAt(offset)];
  }

  rows(): (readonly [name: string, held: Held])[] {
    const rows: (readonly [string, Held])[] = [];
    for (let at = 0; at < this.length; at = this.#next(at)) rows.push(this.rowAt(at));
    return rows;
  }

  /** Sets a row, or removes it if `held` is null. Returns the previous value or summary. */
  put(name: string, held: Held | null): Held | undefined {
    const shared = this.#sharedBy(name);
    const at = this.#find(name, shared);
    const previous = this.#isFound ? this.#heldAt(at) : undefined;
    const end = this.#isFound ? this.#next(at) : at;
    this.#wasAppended = at === this.length;
    if (held === null) this.#resize(at, end, 0);
    else this.#write(at, end, name, shared, held);
    return previous;
  }

  /**
   * Splits off and returns the upper part. If rows arrive in order, as in a restore, this leaf
   * stays nearly full.
   */
  split({ leafBytes }: Tuning): Leaf {
    const kept = this.#wasAppended ? leafBytes - leafBytes / 8 : this.length / 2;
    let at = this.#next(0);
    while (at < kept && this.#next(at) < this.length) at = this.#next(at);
    const right = this.#copyFrom(at);
    this.length = at;
    this.#moveTo(0);
    return right;
  }

  /**
   * Copies the cells from offset `first` into a new leaf. Only cells with the same prefix length as
   * the first can share a longer prefix with the new leaf's name, so the rest are copied unchanged.
   */
  #copyFrom(first: number): Leaf {
    const bytes = this.#bytes;
    const right = new Leaf(this.#nameAt(first));
    right.#resize(0, 0, this.length - first);
    const [copy, { low }] = [right.#bytes, right];
    let [at, to] = [first, 0];
    for (; at < this.length && bytes[at] === bytes[first]; at = this.#next(at)) {
      const rest = uint16At(bytes, at + 1);
      const shared = bytes[at]!;
      const most = Math.min(rest, low.length - shared, MAX_SHARED - shared);
      let more = 0;
      while (more < most && bytes[at + HEAD + more] === bytes[first + HEAD + more]) more += 1;
      copy[to] = shared + more;
      setUint16(copy, to + 1, rest - more);
      setUint16(copy, to + 3, uint16At(bytes, at + 3));
      copyInto(copy, to + HEAD, bytes, at + HEAD + more, this.#next(at));
      to += this.#next(at) - at - more;
    }
    copyInto(copy, to, bytes, at, this.length);
    right.length = to + this.length - at;
    return right;
  }

  /** Copies the rows of a leaf with higher names. */
  append(other: Leaf): void {
    for (const [name, held] of other.rows())
      this.#write(this.length, this.length, name, this.#sharedBy(name), held);
    this.#wasAppended = false;
  }

  encode(): Uint8Array {
    return copyBytes(this.#bytes, 0, this.length);
  }

  #sharedBy(name: string): number {
    const { low } = this;
    const most = Math.min(name.length, low.length, MAX_SHARED);
    let shared = 0;
    while (shared < most && unitAt(name, shared) === unitAt(low, shared)) shared += 1;
    return shared;
  }

  /** The first cell whose name is not less than this one. */
  #find(name: string, shared: number): number {
    let at = this.#lastFound;
    if (at >= this.length || this.#compare(at, name, shared) > 0) at = 0;
    let order = 1;
    for (; at < this.length; at = this.#next(at)) {
      order = this.#compare(at, name, shared);
      if (order >= 0) break;
    }
    this.#isFound = order === 0;
    this.#moveTo(at);
    return at;
  }

  /** The result is negative if the cell sorts first. Higher names share less of `low`. */
  #compare(at: number, name: string, shared: number): number {
    const bytes = this.#bytes;
    let order = shared - bytes[at]!;
    if (order !== 0) return order;
    const length = uint16At(bytes, at + 1);
    const rest = name.length - shared;
    for (let n = 0; n < length && n < rest && order === 0; n += 1)
      order = bytes[at + HEAD + n]! - unitAt(name, shared + n);
    return order === 0 ? length - rest : order;
  }

  #next(at: number): number {
    const bytes = this.#bytes;
    return at + HEAD + uint16At(bytes, at + 1) + (uint16At(bytes, at + 3) & ~IS_SUMMARY);
  }

  #nameAt(at: number): string {
    const bytes = this.#bytes;
    const rest = asciiDecode(bytes, at + HEAD, at + HEAD + uint16At(bytes, at + 1));
    return this.low.slice(0, bytes[at]) + rest;
  }

  #heldAt(at: number): Held {
    const bytes = this.#bytes;
    const from = at + HEAD + uint16At(bytes, at + 1);
    const length = uint16At(bytes, at + 3);
    if (length === 0) return EMPTY;
    if (length < IS_SUMMARY) return copyBytes(bytes, from, from + length);
    return [int32At(bytes, from), int32At(bytes, from + 4), int32At(bytes, from + 8)];
  }

  /** Replaces the bytes from `at` to `end` by a cell. */
  #write(at: number, end: number, name: string, shared: number, held: Held): void {
    const isValue = held instanceof Uint8Array;
    const rest = name.length - shared;
    this.#resize(at, end, HEAD + rest + (isValue ? held.length : SUMMARY_BYTES));

    const bytes = this.#bytes;
    bytes[at] = shared;
    setUint16(bytes, at + 1, rest);
    setUint16(bytes, at + 3, isValue ? held.length : IS_SUMMARY | SUMMARY_BYTES);
    for (let n = 0; n < rest; n += 1) bytes[at + HEAD + n] = unitAt(name, shared + n);
    const from = at + HEAD + rest;
    if (isValue) copyInto(bytes, from, held, 0, held.length);
    else
      for (let n = 0; n < SUMMARY_BYTES; n += 1) bytes[from + n] = held[n >> 2]! >> (8 * (n & 3));
  }

  /** Gives the range from `at` to `end` another size. */
  #resize(at: number, end: number, size: number): void {
    const before = this.#bytes;
    const length = this.length + size - (end - at);
    if (length > before.length) {
      this.#bytes = new Uint8Array(length + LEAF_CAPACITY / 2);
      this.#bytes.set(before);
    }
    if (length !== this.length && end < this.length)
      this.#bytes.copyWithin(at + size, end, this.length);
    this.length = length;
  }
}

let block = new ArrayBuffer(0);
let used = 0;

/**
 * Leaves share blocks, since allocating a buffer would cost more than reading the leaf. They are
 * evicted oldest first, so the leaves of one block are freed at about the same time.
 */
function roomFor(length: number): Uint8Array {
  if (length > LEAF_CAPACITY) return new Uint8Array(length);
  if (used + LEAF_CAPACITY > block.byteLength) {
    block = new ArrayBuffer(LEAVES_PER_BLOCK * LEAF_CAPACITY);
    used = 0;
  }
  const from = used;
  used += LEAF_CAPACITY;
  return new Uint8Array(block, from, LEAF_CAPACITY);
}

const uint16At = (bytes: Uint8Array, at: number): number => bytes[at]! | (bytes[at + 1]! << 8);

const int32At = (bytes: Uint8Array, at: number): number =>
  uint16At(bytes, at) | (uint16At(bytes, at + 2) << 16);

function setUint16(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >> 8;
}
