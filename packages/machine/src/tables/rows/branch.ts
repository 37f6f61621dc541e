/**
 * An inner page of the tree. It is encoded as the number of children, their checksums, the common
 * prefix of their names, and the suffix of each name.
 */

import { allocateOffHeap } from '../../../../codec/src/index.ts';
import { assertInvariant } from './invariant.ts';
import { AFTER } from './keys.ts';
import type { Leaf } from './leaf.ts';
import type { Tuning } from './tuning.ts';

export type Page = Leaf | Branch;

export class Branch {
  /** The height is 1 if the children are leaves. */
  readonly height: number;
  /** The lowest name that each child may hold. */
  readonly lows: string[];
  /** The checksum of a changed child is stale until the tree is saved. */
  readonly checksums: number[];
  /** A child that is not loaded is null. */
  readonly children: (Page | null)[];
  isChanged = false;
  /** Caches the encoded `lows` until they change. */
  #names: string | null = null;
  #wasAppended = false;
  /** The last position found is tried first, since a scan mostly stays within one child. */
  #lastPosition = 0;

  constructor(height: number, lows: string[], checksums: number[], children: (Page | null)[]) {
    this.height = height;
    this.lows = lows;
    this.checksums = checksums;
    this.children = children;
  }

  static decode(height: number, { buffer, byteOffset, length }: Uint8Array): Branch {
    const bytes = Buffer.from(buffer, byteOffset, length);
    const branch = new Branch(height, [], [], []);
    const count = bytes.readUint16LE(0);
    branch.#names = bytes.toString('latin1', 2 + 4 * count);
    const [prefix, ...rests] = branch.#names.split(AFTER);
    for (const [n, rest] of rests.entries()) {
      // `join` creates one flat string. `+` would keep a rope of several objects for each child.
      branch.lows.push([prefix, rest].join(''));
      branch.checksums.push(bytes.readInt32LE(2 + 4 * n));
      branch.children.push(null);
    }
    return branch;
  }

  encode(): Uint8Array {
    const { length } = this;
    this.#names ??= encodeNames(this.lows);
    const encoded = allocateOffHeap(2 + 4 * length + this.#names.length);
    const bytes = Buffer.from(encoded.buffer, encoded.byteOffset, encoded.length);
    bytes.writeUint16LE(length, 0);
    for (let n = 0; n < length; n += 1) bytes.writeInt32LE(this.checksums[n]!, 2 + 4 * n);
    bytes.write(this.#names, 2 + 4 * length, 'latin1');
    return encoded;
  }

  get hasStaleNames(): boolean {
    return this.#names !== null && this.#names !== encodeNames(this.lows);
  }

  get low(): string {
    return this.lows[0]!;
  }

  get length(): number {
    return this.lows.length;
  }

  isOverfull({ branchChildren }: Tuning): boolean {
    return this.length > branchChildren;
  }

  isSparse({ branchChildren }: Tuning): boolean {
    return this.length < branchChildren / 4;
  }

  /** The position of the child that would hold this name. */
  positionOf(name: string): number {
    const { lows } = this;
    const last = this.#lastPosition;
    let low = 1;
    let high = lows.length;
    if (last < high && name >= lows[last]!) {
      if (last + 1 === high || name < lows[last + 1]!) return last;
      low = last + 2;
    } else high = Math.min(high, last);
    while (low < high) {
      const middle = (low + high) >> 1;
      if (name < lows[middle]!) high = middle;
      else low = middle + 1;
    }
    this.#lastPosition = low - 1;
    return low - 1;
  }

  insert(at: number, child: Page): void {
    const isInOrder = this.lows[at - 1]! < child.low && child.low < (this.lows[at] ?? AFTER);
    assertInvariant(isInOrder, 'a new page lies between its neighbours');
    this.#wasAppended = at === this.length;
    this.#names = null;
    this.lows.splice(at, 0, child.low);
    this.checksums.splice(at, 0, 0);
    this.children.splice(at, 0, child);
  }

  remove(at: number): void {
    this.#names = null;
    for (const list of [this.lows, this.checksums, this.children]) list.splice(at, 1);
  }

  /** Like `Leaf.split`. */
  split({ branchChildren }: Tuning): Branch {
    const kept = this.#wasAppended
      ? branchChildren - Math.ceil(branchChildren / 8)
      : this.length >> 1;
    const { height, lows, checksums, children } = this;
    this.#names = null;
    return new Branch(height, lows.splice(kept), checksums.splice(kept), children.splice(kept));
  }

  append(other: Branch): void {
    this.#names = null;
    this.lows.push(...other.lows);
    this.checksums.push(...other.checksums);
    this.children.push(...other.children);
    this.#wasAppended = false;
  }
}

function encodeNames(sorted: readonly string[]): string {
  const [first, last] = [sorted[0]!, sorted.at(-1)!];
  let shared = 0;
  while (shared < first.length && first[shared] === last[shared]) shared += 1;
  return [first.slice(0, shared), ...sorted.map((name) => name.slice(shared))].join(AFTER);
}
