/**
 * Long byte arrays that change in a few bytes at a time, for sketches. They are immutable and
 * consist of pages that versions share, so that one changed byte copies a page and not megabytes.
 * Pages of zeros take no memory. The digest is a sum over pages, updated with each change, so equal
 * bytes have equal digests whatever their history.
 */
import { Hash64 } from '../../../codec/src/index.ts';
import { EMPTY_TREE, itemAt, type PageTree, withItems } from './page-tree.ts';

export const PAGE_BYTES = 1024;

interface Page {
  readonly bytes: Uint8Array;
  readonly hi: number;
  readonly lo: number;
}

const hash = new Hash64();

function pageOf(bytes: Uint8Array, index: number): Page {
  hash.reset().word(index).bytes(bytes);
  return { bytes, hi: hash.hi | 0, lo: hash.lo | 0 };
}

const NO_INDEXES: ReadonlySet<number> = new Set();

/** Sums over all pages. */
interface Sums {
  readonly hi: number;
  readonly lo: number;
  readonly size: number;
}

/** Pages on disk, which are read when they are needed. */
export interface StoredPages {
  /** The common prefix of their row keys. */
  readonly prefix: string;
  /** Returns null for a page of zeros. */
  read(index: number): Uint8Array | null;
}

export class Pages {
  readonly length: number;
  /** The pages that are not zeros. With pages on disk, only those that differ from them. */
  readonly #pages: PageTree<Page>;
  readonly sums: Sums;
  /** The pages on disk that this version derives from, or null if all pages are in memory. */
  readonly stored: StoredPages | null;
  /** Indexes of the pages that differ from those on disk. */
  readonly changed: ReadonlySet<number>;

  private constructor(
    length: number,
    pages: PageTree<Page>,
    sums: Sums,
    stored: StoredPages | null = null,
    changed = NO_INDEXES,
  ) {
    this.length = length;
    this.#pages = pages;
    this.sums = sums;
    this.stored = stored;
    this.changed = changed;
  }

  static zeros(length: number): Pages {
    return new Pages(length, EMPTY_TREE, { hi: 0, lo: 0, size: 0 });
  }

  static stored(length: number, sums: Sums, stored: StoredPages): Pages {
    return new Pages(length, EMPTY_TREE, sums, stored);
  }

  /**
   * Restores an array from the results of `page`, in order. Throws if they do not fit the length.
   */
  static from(length: number, pages: readonly unknown[]): Pages {
    if (pages.length !== pagesIn(length)) throw new Error('pages: wrong number of pages');
    const restored = new Map<number, Uint8Array>();
    pages.forEach((bytes, index) => {
      if (bytes === null) return;
      const expected = Math.min(PAGE_BYTES, length - index * PAGE_BYTES);
      if (!(bytes instanceof Uint8Array) || bytes.length !== expected) {
        throw new Error('pages: a page is malformed');
      }
      restored.set(index, bytes);
    });
    return Pages.zeros(length).replaced(length, restored);
  }

  get count(): number {
    return pagesIn(this.length);
  }

  /** The bytes of one page, read-only; null for a page of zeros. */
  page(index: number): Uint8Array | null {
    const page = itemAt(this.#pages, index);
    if (page !== undefined) return page.bytes;
    return index < this.count ? (this.stored?.read(index) ?? null) : null;
  }

  get(at: number): number {
    return this.page(Math.floor(at / PAGE_BYTES))?.[at % PAGE_BYTES] ?? 0;
  }

  /** The pages that are not zeros, in order. */
  *filled(): Iterable<readonly [index: number, bytes: Uint8Array]> {
    for (let index = 0, left = this.sums.size; left > 0 && index < this.count; index += 1) {
      const bytes = this.page(index);
      if (bytes === null) continue;
      left -= bytes.length;
      yield [index, bytes];
    }
  }

  /** Returns the same bytes, without a reference to the disk. */
  inMemory(): Pages {
    if (this.stored === null) return this;
    return Pages.zeros(this.length).replaced(this.length, new Map(this.filled()));
  }

  edit(length = this.length): PagesDraft {
    return new PagesDraft(this, length);
  }

  /**
   * Returns a version with some pages replaced, and zeros appended if it is longer. Used by the
   * draft.
   */
  replaced(length: number, changed: ReadonlyMap<number, Uint8Array>): Pages {
    let { hi, lo, size } = this.sums;
    const added = Array.from(changed, ([index, bytes]) => {
      const [old, page] = [this.#at(index), pageOf(bytes, index)];
      hi = (hi + page.hi - (old?.hi ?? 0)) | 0;
      lo = (lo + page.lo - (old?.lo ?? 0)) | 0;
      size += bytes.length - (old?.bytes.length ?? 0);
      return [index, page] as const;
    });

    const pages = withItems(this.#pages, added, pagesIn(length));
    const indexes =
      this.stored === null ? NO_INDEXES : new Set([...this.changed, ...changed.keys()]);
    return new Pages(length, pages, { hi, lo, size }, this.stored, indexes);
  }

  #at(index: number): Page | undefined {
    const known = itemAt(this.#pages, index);
    const bytes = known === undefined ? this.page(index) : null;
    return bytes === null ? known : pageOf(bytes, index);
  }
}

export function pagesIn(length: number): number {
  return Math.ceil(length / PAGE_BYTES);
}

/**
 * A new version under construction; the old one does not change. Bytes can only be set to values
 * above 0, so that pages of zeros stay rare.
 */
export class PagesDraft {
  readonly #from: Pages;
  readonly #length: number;
  readonly #changed = new Map<number, Uint8Array>();

  /** `length` must not be less than the old length. */
  constructor(from: Pages, length: number) {
    this.#from = from;
    this.#length = length;
    // The last page may be short, and grows with the array.
    const last = from.count - 1;
    const isShort = length > from.length && from.length % PAGE_BYTES !== 0;
    if (isShort && from.page(last) !== null) this.#open(last);
  }

  get isChanged(): boolean {
    return this.#changed.size > 0 || this.#length !== this.#from.length;
  }

  get(at: number): number {
    const bytes = this.#changed.get(Math.floor(at / PAGE_BYTES));
    return bytes === undefined ? this.#from.get(at) : bytes[at % PAGE_BYTES]!;
  }

  set(at: number, value: number): void {
    const index = Math.floor(at / PAGE_BYTES);
    const bytes = this.#changed.get(index) ?? this.#open(index);
    bytes[at % PAGE_BYTES] = value;
  }

  done(): Pages {
    return this.isChanged ? this.#from.replaced(this.#length, this.#changed) : this.#from;
  }

  #open(index: number): Uint8Array {
    const bytes = new Uint8Array(Math.min(PAGE_BYTES, this.#length - index * PAGE_BYTES));
    const old = this.#from.page(index);
    if (old !== null) bytes.set(old);
    this.#changed.set(index, bytes);
    return bytes;
  }
}
