/**
 * The pages of keys that a script's SCAN or KEYS walks through. They are cut from one large page,
 * which is read again with more keys whenever the script reaches its end. So up to `MAX_SCAN_LIMIT`
 * keys are of one state, and a long loop takes few runs.
 */
import {
  type KvKeys,
  type KvKeysPage,
  keys as keysFrom,
  MAX_SCAN_LIMIT,
  splitPage,
} from '../../../../kv/src/index.ts';

/** How much larger each reading is than the one before. */
const GROWTH = 8;

export class KeyListing {
  /** The first page that the script has asked for. */
  readonly #first: KvKeys;
  #size: number;
  /** The cursor after the last page, or 0 at the end of the namespace. */
  #end = 0;
  /** The pages by their cursors. */
  #pages = new Map<number, KvKeysPage>();
  /** The log index at which the pages were read. */
  index = 0;

  constructor(first: KvKeys, size = first[3]) {
    this.#first = first;
    this.#size = size;
  }

  /** The query for all pages together. */
  get query(): KvKeys {
    return keysFrom(this.#first[1], this.#first[2], this.#size);
  }

  /** Takes the answer to `query`. */
  fill(all: KvKeysPage, index: number): void {
    this.#pages = splitPage(all, this.#first[2], this.#first[3]);
    this.#end = all.cursor;
    this.index = index;
  }

  pageFor(query: KvKeys): KvKeysPage | undefined {
    return this.#isLike(query) ? this.#pages.get(query[2]) : undefined;
  }

  /**
   * Returns the listing that must be read if `query` asks for the page after the last: this one,
   * enlarged, or else a new one. Returns null for any other query.
   */
  continuedBy(query: KvKeys): KeyListing | null {
    if (!this.#isLike(query) || this.#end === 0 || query[2] !== this.#end) return null;
    if (this.#size === MAX_SCAN_LIMIT) return new KeyListing(query, MAX_SCAN_LIMIT);
    this.#size = Math.min(GROWTH * this.#size, MAX_SCAN_LIMIT);
    return this;
  }

  #isLike([, namespace, , limit]: KvKeys): boolean {
    return namespace === this.#first[1] && limit === this.#first[3];
  }
}
