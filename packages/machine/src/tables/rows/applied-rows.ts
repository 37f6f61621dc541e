/** The committed rows of one member, on disk or in memory. No code of the user's runs here. */

import { type Digest, decodeOrThrow, encode, Hash64 } from '../../../../codec/src/index.ts';
import { MemberStopped, type Rows } from '../../../../replica/src/index.ts';
import { assertInvariant } from './invariant.ts';
import {
  type Counted,
  EMPTY,
  END,
  isLeaf,
  type ListedRow,
  nameOfLargeValue,
  ownerOf,
  type RowView,
  TOTALS,
  type Write,
} from './layout.ts';
import type { Summary } from './leaf.ts';
import { type Root, type Storage, Tree } from './tree.ts';
import { TUNING } from './tuning.ts';

/** What a snapshot holds besides the rows. */
export interface Head {
  /** The `version` of the definition that the rows have; 0 before the first change. */
  readonly version: number;
  /** The index and the date of the last change. */
  readonly index: number;
  readonly date: number;
}

/** The sum of the rows' hashes, which does not depend on their order. */
export class RowSum {
  hi = 0;
  lo = 0;

  add([hi, lo]: Summary, sign: 1 | -1 = 1): void {
    this.hi = (this.hi + sign * hi) | 0;
    this.lo = (this.lo + sign * lo) | 0;
  }
}

export interface Totals extends Head, Digest {
  readonly root: Root | null;
  readonly count: number;
  /** The bytes of each table, under the key that `ownerOf` returns. */
  readonly bytes: readonly (readonly [string, number])[];
}

const NO_TOTALS: Totals = {
  version: 0,
  index: 0,
  date: 0,
  hi: 0,
  lo: 0,
  root: null,
  count: 0,
  bytes: [],
};

export function decodeTotals(bytes: Uint8Array | undefined): Totals {
  return bytes === undefined ? NO_TOTALS : (decodeOrThrow(bytes) as Totals);
}

const hash = new Hash64();

export function summaryOf(name: string, value: Uint8Array): Summary {
  hash.reset().text(name).bytes(value);
  return [hash.hi | 0, hash.lo | 0, name.length + value.length];
}

export function digestRows(sum: Digest, { version, index, date }: Head): Digest {
  return hash.reset(sum.hi, sum.lo).number(version).number(index).number(date).digest();
}

export class AppliedRows implements RowView {
  head: Head;
  readonly sum = new RowSum();
  /** The number of all replicated rows, and their bytes. */
  count: number;
  bytes = 0;
  readonly #bytesByOwner: Map<string, number>;
  readonly #storage: Storage & Pick<Rows, 'damaged' | 'clearCache'>;
  readonly #tree: Tree;
  readonly #inlineBytes: number;

  constructor(storage: Storage, tuning = TUNING) {
    this.#inlineBytes = tuning.inlineBytes;
    this.#storage = storage;
    const { version, index, date, hi, lo, root, count, bytes } = decodeTotals(storage.get(TOTALS));
    this.head = { version, index, date };
    this.sum.add([hi, lo, 0]);
    this.count = count;
    this.#bytesByOwner = new Map(bytes);
    for (const [, owned] of bytes) this.bytes += owned;
    this.#tree = new Tree(storage, root, (name) => this.damaged(name), tuning);
  }

  /** Reads a row. Throws MemberStopped if the stored row is stale, lost or damaged. */
  get(name: string): Uint8Array | undefined {
    const expected = this.#tree.get(name);
    if (expected === undefined || expected instanceof Uint8Array) return expected;
    const value = this.#storage.get(nameOfLargeValue(name));
    const found = value && summaryOf(name, value);
    if (found?.[0] !== expected[0] || found[1] !== expected[1]) throw this.damaged(name);
    return value;
  }

  seek(from: string, before: string, isReverse: boolean): string | undefined {
    const name = isReverse ? this.#tree.last(before) : this.#tree.first(from);
    return name !== undefined && name >= from && name < before ? name : undefined;
  }

  countStep(from: string, before: string, wanted: number): Counted {
    return this.#tree.countStep(from, before, wanted);
  }

  listStep(from: string, before: string, isReverse: boolean, wanted: number): readonly ListedRow[] {
    return this.#tree.list(from, before, isReverse, wanted);
  }

  listRow(name: string): ListedRow | undefined {
    return this.#tree.listRow(name);
  }

  put([name, value]: Write): void {
    const summary = value && summaryOf(name, value);
    const isLarge = value !== null && value.length > this.#inlineBytes;
    const held = this.#tree.put(name, isLarge ? summary : value);
    const previous = held instanceof Uint8Array ? summaryOf(name, held) : held;
    if (isLarge) this.#storage.put(nameOfLargeValue(name), value);
    else if (Array.isArray(held)) this.#storage.delete(nameOfLargeValue(name));

    if (previous !== undefined) this.#count(previous, -1);
    if (summary !== null) this.#count(summary, 1);
    const growth = (summary?.[2] ?? 0) - (previous?.[2] ?? 0);
    if (growth === 0) return;
    const owner = ownerOf(name);
    this.bytes += growth;
    this.#bytesByOwner.set(owner, this.bytesOf(owner) + growth);
  }

  #count(summary: Summary, sign: 1 | -1): void {
    this.sum.add(summary, sign);
    this.count += sign;
  }

  bytesOf(owner: string): number {
    return this.#bytesByOwner.get(owner) ?? 0;
  }

  digest(): Digest {
    return digestRows(this.sum, this.head);
  }

  /** Flushes the changed pages and the totals, so that the storage holds the complete state. */
  save(): void {
    const { head, sum, count } = this;
    const bytes = [...this.#bytesByOwner];
    const totals: Totals = { root: this.#tree.save(), count, bytes, ...head, ...sum };
    this.#storage.put(TOTALS, encode(totals));
    this.#storage.put(END, EMPTY);
  }

  /** Asserts that pages and totals agree with the rows, which it returns. It changes no cache. */
  audit(stored: ReadonlyMap<string, Uint8Array>): (readonly [string, Uint8Array])[] {
    const { rows, pages: needed } = this.#tree.audit((name) => stored.get(name));
    const sum = new RowSum();
    const unexplained = new Map(this.#bytesByOwner);
    let bytes = 0;
    const all = rows.map(([name, held]) => {
      const value = held instanceof Uint8Array ? held : stored.get(nameOfLargeValue(name));
      assertInvariant(value !== undefined, 'a large value is stored');
      if (value !== held) needed.add(nameOfLargeValue(name));
      const [summary, owner] = [summaryOf(name, value), ownerOf(name)];
      sum.add(summary);
      bytes += summary[2];
      unexplained.set(owner, (unexplained.get(owner) ?? 0) - summary[2]);
      return [name, value] as const;
    });

    assertInvariant(
      sum.hi === this.sum.hi && sum.lo === this.sum.lo,
      'the digest is that of the rows',
    );
    const isCounted = all.length === this.count && bytes === this.bytes;
    assertInvariant(isCounted && ![...unexplained.values()].some(Boolean), 'the totals add up');
    needed.add(TOTALS).add(END);
    for (const name of stored.keys())
      assertInvariant(needed.has(name), 'no page or value is left behind');
    return all;
  }

  /** See `MachineOnDisk.deleteStray`. A leaf is stray if no branch names it. */
  deleteStray(name: string): boolean {
    if (!isLeaf(name) || this.#tree.hasLeaf(name) || !this.#storage.get(name)) return false;
    this.#storage.delete(name);
    return true;
  }

  savePages(): void {
    this.#tree.save();
  }

  clearCaches(): void {
    this.#tree.clearRowCache();
    this.#storage.clearCache?.();
  }

  damaged(name: string): MemberStopped {
    const message = `the state is damaged (row ${JSON.stringify(name)} fails its checksum)`;
    return this.#storage.damaged?.(name) ?? new MemberStopped('STATE_DAMAGED', message);
  }
}
