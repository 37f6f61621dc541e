/**
 * The rows that scans have listed, by their leaf. A later scan gets the same objects, and with them
 * what the earlier ones have decoded. The tree makes the cache forget a leaf that it changes or
 * evicts.
 */
import { sameBytes } from '../../../../codec/src/index.ts';
import { assertInvariant } from './invariant.ts';
import type { ListedRow } from './layout.ts';
import type { Held, Leaf } from './leaf.ts';

/** Estimates of memory use in bytes, once a row is decoded. */
const LEAF_OVERHEAD = 300;
const ROW_OVERHEAD = 600;
const MEMORY_PER_BYTE = 8;
/** A larger row would displace too many others. */
const MAX_ROW_BYTES = 4096;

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

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** The estimated memory, without the one leaf by which it may exceed the limit. */
  get bytes(): number {
    return Math.min(this.#bytes, this.#maxBytes);
  }

  get(leaf: Leaf, name: string): ListedRow | undefined {
    const offset = leaf.offsetOf(name);
    return offset === undefined ? undefined : this.#rowAt(leaf, offset, this.#open(leaf));
  }

  /** Lists the part of a range that lies in this leaf. See `listStep`. */
  list(
    leaf: Leaf,
    from: string,
    before: string,
    isReverse: boolean,
    wanted: number,
  ): readonly ListedRow[] {
    const cached = this.#open(leaf);
    const { all } = cached;
    if (all !== null && all.length <= wanted && from <= all[0]!.name && all.at(-1)!.name < before)
      return isReverse ? all.toReversed() : all;

    const offsets = leaf.offsetsIn(from, before);
    if (isReverse) offsets.reverse();
    const rows = offsets.slice(0, wanted).map((at) => this.#rowAt(leaf, at, cached));
    if (rows.length === cached.rows.size && rows.length === leaf.rowCount)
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

  #open(leaf: Leaf): CachedLeaf {
    while (this.#bytes > this.#maxBytes) this.forget(this.#leaves.keys().next().value!);
    const known = this.#leaves.get(leaf);
    if (known !== undefined) return known;
    const cached = { rows: new Map(), all: null, bytes: 0 };
    this.#leaves.set(leaf, cached);
    this.#count(cached, LEAF_OVERHEAD);
    return cached;
  }

  #rowAt(leaf: Leaf, at: number, cached: CachedLeaf): CachedRow {
    const known = cached.rows.get(at);
    if (known !== undefined) return known;
    const [name, held] = leaf.rowAt(at);
    const isInline = held instanceof Uint8Array;
    const row = { name, value: isInline ? held : undefined, decoded: null, held };
    const length = isInline ? name.length + held.length : held[2];
    if (length > MAX_ROW_BYTES) return row;
    cached.rows.set(at, row);
    this.#count(cached, ROW_OVERHEAD + MEMORY_PER_BYTE * length);
    return row;
  }

  #count(cached: CachedLeaf, bytes: number): void {
    cached.bytes += bytes;
    this.#bytes += bytes;
  }
}

function isSame(one: Held, other: Held | undefined): boolean {
  if (one instanceof Uint8Array) return other instanceof Uint8Array && sameBytes(one, other);
  return Array.isArray(other) && one.every((part, at) => part === other[at]);
}
