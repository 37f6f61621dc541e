/**
 * A B+tree of all replicated rows, whose pages are rows of the storage. The storage offers only
 * point reads synchronously, so the tree provides range scans.
 *
 * A branch holds the checksum of each child. That detects a stale or missing page, which a checksum
 * inside the page could not.
 */

import { crc32c } from '../../../../codec/src/index.ts';
import type { Rows } from '../../../../replica/src/index.ts';
import { Branch, type Page } from './branch.ts';
import { assertInvariant } from './invariant.ts';
import { type Counted, FIRST_LEAF, type ListedRow, NO_ROWS, nameOfPage } from './layout.ts';
import { type Held, LEAF_CAPACITY, Leaf } from './leaf.ts';
import { RowCache } from './row-cache.ts';
import { auditPages, type StoredPages } from './tree-audit.ts';
import { TUNING, type Tuning } from './tuning.ts';

export type Root = readonly [height: number, checksum: number];
export type Storage = Pick<Rows, 'get' | 'put' | 'delete' | 'cacheBytes'>;

/** Estimates of memory use in bytes: the overhead of a leaf, and that of each child of a branch. */
const LEAF_OVERHEAD = 200;
const MEMORY_PER_CHILD = 80;
/** The share of the cache that the rows of scans may take. The pages get what those leave. */
const ROWS_SHARE = 1 / 3;

export class Tree {
  readonly #storage: Storage;
  readonly #damaged: (name: string) => Error;
  readonly #tuning: Tuning;
  readonly #rows: RowCache;
  /** A sentinel branch whose only child is the root. */
  #top: Branch;
  /** The number of unsaved pages. It includes all ancestors of a changed page. */
  #changedPages = 0;
  /**
   * Counts the evictions. An eviction keeps the leaves loaded or created since the previous one.
   */
  #generation = 0;
  /** The estimated bytes of the pages loaded or created in this generation. */
  #memory = 0;

  /** `root` is null for a tree that was never saved. */
  constructor(
    storage: Storage,
    root: Root | null,
    damaged: (name: string) => Error,
    tuning = TUNING,
  ) {
    this.#tuning = tuning;
    this.#storage = storage;
    this.#damaged = damaged;
    this.#rows = new RowCache(ROWS_SHARE * storage.cacheBytes);
    const [height, checksum] = root ?? [0, 0];
    const page = root === null ? this.#change(new Leaf(FIRST_LEAF)) : null;
    this.#top = new Branch(height + 1, [FIRST_LEAF], [checksum], [page]);
  }

  get(name: string): Held | undefined {
    return this.#leafOf(name).get(name);
  }

  #leafOf(name: string): Leaf {
    let page = this.#root();
    while (page instanceof Branch) page = this.#child(page, page.positionOf(name));
    return page;
  }

  /** Whether a leaf of the tree has this name. It loads branches only. */
  hasLeaf(low: string): boolean {
    let page = this.#root();
    while (page instanceof Branch && page.height > 1)
      page = this.#child(page, page.positionOf(low));
    return page instanceof Leaf ? page.low === low : page.lows[page.positionOf(low)] === low;
  }

  /** The first name that is not less than `from`. */
  first(from: string, page = this.#root()): string | undefined {
    if (page instanceof Leaf) return page.first(from);
    for (let at = page.positionOf(from); at < page.length; at += 1) {
      const found = this.first(from, this.#child(page, at));
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** The last name that is less than `before`. */
  last(before: string, page = this.#root()): string | undefined {
    if (page instanceof Leaf) return page.last(before);
    for (let at = page.positionOf(before); at >= 0; at -= 1) {
      const found = this.last(before, this.#child(page, at));
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** Lists the rows of a range that lie in one leaf. See `listStep`. */
  list(
    from: string,
    before: string,
    isReverse: boolean,
    wanted: number,
    page = this.#root(),
  ): readonly ListedRow[] {
    if (page instanceof Leaf) return this.#rows.list(page, from, before, isReverse, wanted);
    const { lows } = page;
    for (let at = page.positionOf(isReverse ? before : from); at >= 0 && at < lows.length;) {
      if (lows[at]! < before) {
        const rows = this.list(from, before, isReverse, wanted, this.#child(page, at));
        if (rows.length > 0) return rows;
      }
      if (isReverse ? lows[at]! <= from : lows[at]! >= before) break;
      at += isReverse ? -1 : 1;
    }
    return NO_ROWS;
  }

  listRow(name: string): ListedRow | undefined {
    return this.#rows.get(this.#leafOf(name), name);
  }

  /** Counts the part of a range that lies in its first leaf. */
  countStep(from: string, before: string, wanted: number): Counted {
    let page = this.#root();
    let end = before;
    while (page instanceof Branch) {
      const at = page.positionOf(from);
      const high = page.lows[at + 1];
      if (high !== undefined && high < end) end = high;
      page = this.#child(page, at);
    }
    return page.count(from, end, wanted);
  }

  /** Sets a row, or removes it if `held` is null. Returns the previous value or summary. */
  put(name: string, held: Held | null): Held | undefined {
    const root = this.#change(this.#root());
    const previous = this.#put(root, name, held);

    const top = this.#top;
    if (root.isOverfull(this.#tuning)) {
      this.#split(top, 0);
      this.#top = new Branch(top.height + 1, [FIRST_LEAF], [0], [this.#change(top)]);
    } else if (root instanceof Branch && root.length === 1) {
      this.#storage.delete(nameOfPage(root.height, root.low));
      this.#top = root;
      root.isChanged = false;
    }
    if (this.#changedPages > this.#tuning.changedPages) this.save();
    return previous;
  }

  #put(page: Page, name: string, held: Held | null): Held | undefined {
    if (page instanceof Leaf) return page.put(name, held);
    const at = page.positionOf(name);
    const child = this.#change(this.#child(page, at));
    const before = child.length;
    const previous = this.#put(child, name, held);

    if (child.length > before) this.#split(page, at);
    else if (child.length < before && child.isSparse(this.#tuning))
      this.#merge(page, Math.max(0, at - 1));
    return previous;
  }

  /** Splits a changed child for as long as a part is too large. */
  #split(parent: Branch, at: number): void {
    const left = parent.children[at]!;
    while (left.isOverfull(this.#tuning)) {
      parent.insert(at + 1, this.#change(this.#count(left.split(this.#tuning))));
      this.#split(parent, at + 1);
    }
  }

  /** Moves the next child's contents into the one at `at`. */
  #merge(parent: Branch, at: number): void {
    if (parent.length === 1) return;
    const left = this.#change(this.#child(parent, at));
    const right = this.#child(parent, at + 1);
    assertInvariant(
      left.low < right.low && parent.isChanged,
      'neighbours merge below a changed page',
    );
    left.append(right as Leaf & Branch);
    parent.remove(at + 1);
    if (right instanceof Leaf) this.#rows.forget(right);
    this.#storage.delete(nameOfPage(parent.height - 1, right.low));
    this.#split(parent, at);
  }

  #change(page: Page): Page {
    if (page instanceof Leaf) this.#rows.forget(page);
    if (!page.isChanged) this.#changedPages += 1;
    page.isChanged = true;
    return page;
  }

  /** Writes the changed pages. */
  save(): Root {
    const top = this.#top;
    assertInvariant(top.length === 1 && top.low === FIRST_LEAF, 'the tree has one root');
    this.#writeChildren(top);
    this.#changedPages = 0;
    return [top.height - 1, top.checksums[0]!];
  }

  /** See `auditPages`. */
  audit(stored: StoredPages): ReturnType<typeof auditPages> {
    const walked = auditPages(this.#top, stored);
    this.#rows.audit(walked.leaves);
    return walked;
  }

  /** Call it after a hard stop, which may have struck while the cache of rows was changing. */
  clearRowCache(): void {
    this.#rows.clear();
  }

  #writeChildren({ height, children, checksums }: Branch): void {
    for (let at = 0; at < children.length; at += 1) {
      const page = children[at];
      if (!page?.isChanged) continue;
      if (page instanceof Branch) this.#writeChildren(page);
      const bytes = page.encode();
      this.#storage.put(nameOfPage(height - 1, page.low), bytes);
      checksums[at] = crc32c(bytes) | 0;
      page.isChanged = false;
    }
  }

  /** Every operation begins here, so no page is evicted in the middle of one. */
  #root(): Page {
    if (this.#memory > (this.#storage.cacheBytes - this.#rows.bytes) / 2) {
      evictBelow(this.#top, this.#generation, this.#rows);
      this.#generation += 1;
      this.#memory = 0;
    }
    return this.#child(this.#top, 0);
  }

  #child(parent: Branch, at: number): Page {
    parent.children[at] ??= this.#read(parent.height - 1, parent.lows[at]!, parent.checksums[at]!);
    return parent.children[at];
  }

  #read(height: number, low: string, checksum: number): Page {
    const name = nameOfPage(height, low);
    const bytes = this.#storage.get(name);
    if (bytes === undefined || (crc32c(bytes) | 0) !== checksum) throw this.#damaged(name);
    return this.#count(height === 0 ? new Leaf(low, bytes) : Branch.decode(height, bytes));
  }

  #count(page: Page): Page {
    if (page instanceof Branch) this.#memory += page.length * (MEMORY_PER_CHILD + page.low.length);
    else {
      this.#memory += LEAF_OVERHEAD + Math.max(LEAF_CAPACITY, page.length);
      page.generation = this.#generation;
    }
    return page;
  }
}

/** Evicts unchanged leaves older than `generation`, and branches that have no loaded child left. */
function evictBelow({ children }: Branch, generation: number, rows: RowCache): boolean {
  let isEmpty = true;
  for (let at = 0; at < children.length; at += 1) {
    const page = children[at]!;
    if (page === null) continue;
    const isOld =
      page instanceof Leaf ? page.generation < generation : evictBelow(page, generation, rows);
    if (isOld && !page.isChanged) {
      if (page instanceof Leaf) rows.forget(page);
      children[at] = null;
    } else isEmpty = false;
  }
  return isEmpty;
}
