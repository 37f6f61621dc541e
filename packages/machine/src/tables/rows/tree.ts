/**
 * A B+tree of the names of all replicated rows, whose pages are rows too. The disk reads only
 * single rows synchronously, so ranges come from here.
 *
 * A leaf has the hash of each row, and a branch the checksum of each child. So a row or a page that
 * is old or missing is noticed, which a checksum inside the row cannot do.
 */
import { crc32c, Recent, SizedMap } from 'seedraft/codec';
import type { Rows } from 'seedraft/replica';
import { PAGE } from './layout.ts';
import { decodePage, encodePage, type Page, WORDS } from './page.ts';

/** The hash of a row's name and value, and their length. */
export type Summary = readonly [hi: number, lo: number, bytes: number];
/** An id of 0 means that the tree is empty. */
export type Root = readonly [id: number, checksum: number, lastId: number];
export const NO_ROOT: Root = [0, 0, 0];

export type Storage = Pick<Rows, 'get' | 'put' | 'delete' | 'cacheBytes'>;

const MAX_KEYS = 64;
const MIN_KEYS = MAX_KEYS / 4;
/** Keys that arrive in order, as in a restore, leave pages this full. */
const KEYS_BEFORE_APPEND = MAX_KEYS - MAX_KEYS / 8;
/** Bounds the heap that changed pages take, and the pause of writing them. */
const MAX_CHANGED_PAGES = 2048;
/** What a decoded page takes on the heap, as a multiple of its bytes. */
const HEAP_PER_BYTE = 3;

interface Cached {
  readonly page: Page;
  readonly bytes: number;
}

export class Tree {
  readonly #storage: Storage;
  readonly #damaged: (name: string) => Error;
  #cache: Recent<Cached>;
  /** A changed page's ancestors are changed too, and their checksums of it are outdated. */
  readonly #changed = new Map<number, Page>();
  #rootId: number;
  #rootChecksum: number;
  #lastId: number;

  constructor(storage: Storage, root: Root, damaged: (name: string) => Error) {
    this.#storage = storage;
    this.#damaged = damaged;
    this.#cache = this.#emptyCache();
    [this.#rootId, this.#rootChecksum, this.#lastId] = root;
    if (this.#rootId === 0) this.#rootId = this.#add({ isLeaf: true, keys: [], words: [] });
  }

  #emptyCache(): Recent<Cached> {
    const heapOf = (_: string, { bytes }: Cached): number => HEAP_PER_BYTE * bytes;
    return new Recent(() => new SizedMap(this.#storage.cacheBytes / 2, heapOf));
  }

  clearCache(): void {
    this.#cache = this.#emptyCache();
  }

  find(key: string): Summary | undefined {
    let page = this.#root();
    while (!page.isLeaf) page = this.#child(page, childFor(page, key));
    const at = firstFrom(page, key);
    return page.keys[at] === key ? summaryAt(page, at) : undefined;
  }

  /** The first key that is not less than `from`. */
  first(from: string, page = this.#root()): string | undefined {
    if (page.isLeaf) return page.keys[firstFrom(page, from)];
    for (let at = childFor(page, from); at < page.keys.length; at += 1) {
      const found = this.first(from, this.#child(page, at));
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** The last key that is less than `before`. */
  last(before: string, page = this.#root()): string | undefined {
    const end = firstFrom(page, before);
    if (page.isLeaf) return end === 0 ? undefined : page.keys[end - 1];
    for (let at = end - 1; at >= 0; at -= 1) {
      const found = this.last(before, this.#child(page, at));
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** Adds, replaces or, with null, removes a key. Returns its previous summary. */
  put(key: string, summary: Summary | null): Summary | undefined {
    const root = this.#change(this.#rootId, this.#root());
    const previous = this.#put(root, key, summary);

    if (root.keys.length > MAX_KEYS) {
      const above: Page = { isLeaf: false, keys: [''], words: [this.#rootId, 0, 0] };
      this.#rootId = this.#add(above);
      this.#split(above, 0, key);
    } else if (!root.isLeaf && root.keys.length === 1) {
      this.#free(this.#rootId);
      this.#rootId = root.words[0]!;
    }
    if (this.#changed.size > MAX_CHANGED_PAGES) this.save();
    return previous;
  }

  #put(page: Page, key: string, summary: Summary | null): Summary | undefined {
    if (page.isLeaf) return putInLeaf(page, key, summary);
    const at = childFor(page, key);
    const child = this.#changeChild(page, at);
    const before = child.keys.length;
    const previous = this.#put(child, key, summary);

    const after = child.keys.length;
    if (after > MAX_KEYS) this.#split(page, at, key);
    else if (after < before && after < MIN_KEYS) this.#merge(page, Math.max(0, at - 1));
    return previous;
  }

  #split(parent: Page, at: number, addedKey?: string): void {
    const { isLeaf, keys, words } = this.#changeChild(parent, at);
    const kept = keys.at(-1) === addedKey ? KEYS_BEFORE_APPEND : keys.length >> 1;
    const right: Page = { isLeaf, keys: keys.splice(kept), words: words.splice(WORDS * kept) };
    parent.keys.splice(at + 1, 0, right.keys[0]!);
    parent.words.splice(WORDS * (at + 1), 0, this.#add(right), 0, 0);
  }

  /**
   * Moves the keys of the next child into the one at `at`, and splits again if they are too many.
   */
  #merge(parent: Page, at: number): void {
    const left = this.#changeChild(parent, at);
    const right = this.#child(parent, at + 1);
    left.keys.push(...right.keys);
    left.words.push(...right.words);
    parent.keys.splice(at + 1, 1);
    this.#free(parent.words.splice(WORDS * (at + 1), WORDS)[0]!);
    if (left.keys.length > MAX_KEYS) this.#split(parent, at);
  }

  /** Writes the changed pages. */
  save(): Root {
    if (this.#changed.size > 0) this.#rootChecksum = this.#write(this.#rootId);
    this.#changed.clear();
    return [this.#rootId, this.#rootChecksum, this.#lastId];
  }

  #write(id: number): number {
    const page = this.#changed.get(id)!;
    const { words } = page;
    for (let at = 0; !page.isLeaf && at < words.length; at += WORDS) {
      if (this.#changed.has(words[at]!)) words[at + 1] = this.#write(words[at]!);
    }
    const bytes = encodePage(page);
    this.#storage.put(nameOfPage(id), bytes);
    this.#cache.set(nameOfPage(id), { page, bytes: bytes.length });
    return crc32c(bytes) | 0;
  }

  #root(): Page {
    return this.#read(this.#rootId, this.#rootChecksum);
  }

  #child({ words }: Page, at: number): Page {
    return this.#read(words[WORDS * at]!, words[WORDS * at + 1]!);
  }

  #read(id: number, checksum: number): Page {
    const changed = this.#changed.get(id);
    if (changed !== undefined) return changed;
    const name = nameOfPage(id);
    const cached = this.#cache.get(name);
    if (cached !== undefined) return cached.page;

    const bytes = this.#storage.get(name);
    if (bytes === undefined || (crc32c(bytes) | 0) !== checksum) throw this.#damaged(name);
    const page = decodePage(bytes);
    this.#cache.set(name, { page, bytes: bytes.length });
    return page;
  }

  #changeChild(parent: Page, at: number): Page {
    return this.#change(parent.words[WORDS * at]!, this.#child(parent, at));
  }

  #change(id: number, page: Page): Page {
    this.#changed.set(id, page);
    return page;
  }

  #add(page: Page): number {
    // Ids wrap after 2^32 pages, so one may still be in use.
    do this.#lastId = (this.#lastId + 1) | 0;
    while (this.#lastId === 0 || this.#isUsed(this.#lastId));
    this.#change(this.#lastId, page);
    return this.#lastId;
  }

  #isUsed(id: number): boolean {
    return this.#changed.has(id) || this.#storage.get(nameOfPage(id)) !== undefined;
  }

  #free(id: number): void {
    this.#changed.delete(id);
    this.#cache.delete(nameOfPage(id));
    this.#storage.delete(nameOfPage(id));
  }
}

const nameOfPage = (id: number): string => PAGE + id;

/** The position of the first key that is not less than `key`. */
function firstFrom({ keys }: Page, key: string): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (keys[middle]! < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

function childFor(branch: Page, key: string): number {
  const at = firstFrom(branch, key);
  return branch.keys[at] === key ? at : Math.max(0, at - 1);
}

function summaryAt({ words }: Page, at: number): Summary {
  return [words[WORDS * at]!, words[WORDS * at + 1]!, words[WORDS * at + 2]!];
}

function putInLeaf(leaf: Page, key: string, summary: Summary | null): Summary | undefined {
  const { keys, words } = leaf;
  const at = firstFrom(leaf, key);
  const previous = keys[at] === key ? summaryAt(leaf, at) : undefined;
  if (summary === null) {
    if (previous === undefined) return undefined;
    keys.splice(at, 1);
    words.splice(WORDS * at, WORDS);
  } else if (previous === undefined) {
    keys.splice(at, 0, key);
    words.splice(WORDS * at, 0, ...summary);
  } else for (let n = 0; n < WORDS; n += 1) words[WORDS * at + n] = summary[n]!;
  return previous;
}
