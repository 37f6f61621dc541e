/**
 * The rows that scans have listed, by their leaf. A later scan gets the same objects, and with them
 * what the earlier ones have decoded. The tree makes the cache forget a leaf that it changes or
 * evicts.
 */
import { sameBytes } from '../../../../codec/src/index.ts';
import { assertInvariant } from './invariant.ts';
import { type ListedRow, NO_ROWS } from './layout.ts';
import type { Held, Leaf } from './leaf.ts';

/** Estimates of memory use in bytes, once a row is decoded. */
const LEAF_OVERHEAD = 300;
const NAME_OVERHEAD = 250;
const VALUE_OVERHEAD = 450;
const MEMORY_PER_BYTE = 8;
/** A larger row would displace too many others. */
const MAX_ROW_BYTES = 4096;
/**
 * A full cache drops its oldest leaf only after it has had no room for this many rows. Otherwise a
 * scan of more rows than it holds would pay for caching each one, and never find any.
 */
const MISSES_PER_EVICTION = 500;

interface CachedRow extends ListedRow {
  readonly held: Held;
}

interface CachedLeaf {
  /** By their offsets in the leaf. */
  readonly rows: Map<number, CachedRow>;
  /** The same in order, once a scan has listed the whole leaf. */
  all: readonly CachedRow[] | null;
  bytes: number;
}

export class RowCache {
  readonly #maxBytes: number;
  /** The oldest comes first. */
  readonly #leaves = new Map<Leaf, CachedLeaf>();
  #bytes = 0;
  #misses = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** The estimated memory, without the one row by which it may exceed the limit. */
  get bytes(): number {
    return Math.min(this.#bytes, this.#maxBytes);
  }

  get(leaf: Leaf, name: string): ListedRow | undefined {
    const offset = leaf.offsetOf(name);
    return offset === undefined ? undefined : this.#rowAt(leaf, offset);
  }

  /** Lists the part of a range that lies in this leaf. See `listStep`. */
  list(
    leaf: Leaf,
    from: string,
    before: string,
    isReverse: boolean,
    wanted: number,
  ): readonly ListedRow[] {
    const all = this.#leaves.get(leaf)?.all;
    if (all) {
      const [first, last] = [all[0]!.name, all.at(-1)!.name];
      if (last < from || before <= first) return NO_ROWS;
      if (from <= first && last < before && all.length <= wanted)
        return isReverse ? all.toReversed() : all;
    }

    const offsets = leaf.offsetsIn(from, before);
    if (offsets.length === 0) return NO_ROWS;
    if (isReverse) offsets.reverse();
    const rows = offsets.slice(0, wanted).map((at) => this.#rowAt(leaf, at));
    const cached = this.#leaves.get(leaf);
    if (rows.length === cached?.rows.size && rows.length === leaf.rowCount)
      cached.all = isReverse ? rows.toReversed() : rows;
    return rows;
  }

  forget(leaf: Leaf): void {
    const cached = this.#leaves.get(leaf);
    if (cached === undefined) return;
    this.#leaves.delete(leaf);
    this.#bytes -= cached.bytes;
  }

  clear(): void {
    this.#leaves.clear();
    this.#bytes = 0;
  }

  /** `loaded` are the leaves that the tree has in memory. */
  audit(loaded: ReadonlySet<Leaf>): void {
    let total = 0;
    for (const [leaf, { rows, all, bytes }] of this.#leaves) {
      assertInvariant(loaded.has(leaf), 'cached rows belong to a loaded leaf');
      const current = new Map(leaf.rows());
      for (const { name, held } of rows.values())
        assertInvariant(isSame(held, current.get(name)), 'a cached row is that of its leaf');
      assertInvariant(all === null || all.length === current.size, 'no cached list lacks a row');
      total += bytes;
    }
    assertInvariant(total === this.#bytes, 'the cached rows are counted');
  }

  #rowAt(leaf: Leaf, at: number): CachedRow {
    const known = this.#leaves.get(leaf)?.rows.get(at);
    if (known !== undefined) return known;
    const [name, held] = leaf.rowAt(at);
    const isInline = held instanceof Uint8Array;
    const row = { name, value: isInline ? held : undefined, decoded: null, held };
    const length = isInline ? held.length : held[2] - name.length;
    if (length > MAX_ROW_BYTES || !this.#makeRoom()) return row;

    const cached = this.#leaves.get(leaf) ?? { rows: new Map(), all: null, bytes: 0 };
    const bytes =
      (cached.rows.size === 0 ? LEAF_OVERHEAD : 0) +
      NAME_OVERHEAD +
      3 * name.length +
      (length === 0 ? 0 : VALUE_OVERHEAD + MEMORY_PER_BYTE * length);
    this.#leaves.set(leaf, cached);
    cached.rows.set(at, row);
    cached.bytes += bytes;
    this.#bytes += bytes;
    return row;
  }

  /** Returns whether another row may be added. */
  #makeRoom(): boolean {
    if (this.#bytes <= this.#maxBytes) return true;
    this.#misses += 1;
    if (this.#misses % MISSES_PER_EVICTION === 0) this.forget(this.#leaves.keys().next().value!);
    return false;
  }
}

function isSame(one: Held, other: Held | undefined): boolean {
  if (one instanceof Uint8Array) return other instanceof Uint8Array && sameBytes(one, other);
  return Array.isArray(other) && one.every((part, at) => part === other[at]);
}
