/**
 * A frozen view of a database, which any number of readers read page by page. It is one iterator,
 * because a LevelDB snapshot must not be held (snapshot-guard.ts). Until it is closed, it keeps the
 * tables and the write buffers of its moment.
 *
 * The binding seeks on the main thread. That is quick if the key exists, but otherwise LevelDB
 * steps over all deleted rows behind it, which may be millions. So a read seeks to an earlier key
 * that is known or likely to exist, and goes on from there in the thread pool.
 */
import { firstFrom } from '../../../basics/src/index.ts';
import type { Put } from '../format/engine.ts';
import type { Page } from '../rows/rows.ts';

/** A page ends with the row that takes it above this size. */
export const PAGE_BYTES = 256 << 10;
/** The number of readers whose read-ahead is kept, each with about two pages at most. */
const MAX_WINDOWS = 4;
const SKIPPED_ROWS_PER_READ = 1024;

type Entry = readonly [key: string, value: Uint8Array];

interface RowIterator {
  seek(key: string): void;
  nextv(size: number): Promise<readonly Entry[]>;
  close(): Promise<void>;
}

/** All rows of the view from the key `from` up to `last`. */
interface Window {
  readonly from: string;
  entries: readonly Entry[];
  /** The key from which the iterator goes on. */
  last: string;
  /** False until the iterator has yielded `last`, which then need not exist. */
  isLastRead: boolean;
  /** True if the view has no further row. */
  isEnd: boolean;
}

export class View {
  readonly #iterator: RowIterator;
  readonly #findKeyBefore: (key: string) => Promise<string | undefined>;
  /** The most recently used one comes last. */
  readonly #windows: Window[] = [];
  /** The key that the iterator has just yielded, or null if its position is unknown. */
  #position: string | null = null;
  #queue: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  /** `findKeyBefore` looks in the present database. Its answers affect only the speed. */
  constructor(iterator: RowIterator, findKeyBefore: (key: string) => Promise<string | undefined>) {
    this.#iterator = iterator;
    this.#findKeyBefore = findKeyBefore;
  }

  /** The page depends only on the arguments, since a transfer must repeat its bytes. */
  read(from: string, before: string, limit: number): Promise<Page> {
    const page = this.#queue.then(() => this.#read(from, before, limit));
    this.#queue = page.catch(() => {});
    return page;
  }

  /** Reads that have not ended may fail. */
  close(): Promise<void> {
    this.#isClosed = true;
    return this.#iterator.close();
  }

  async #read(from: string, before: string, limit: number): Promise<Page> {
    if (this.#isClosed) throw new Error('the view is closed');
    const window = await this.#takeWindow(from);
    const rows: Put[] = [];
    let isLast = false;
    let inRange = countBelow(window.entries, before);
    for (let bytes = 0; rows.length < limit;) {
      while (rows.length === window.entries.length && !window.isEnd) {
        await this.#extend(window, bytes > PAGE_BYTES ? 1 : limit - rows.length);
        inRange = countBelow(window.entries, before);
      }
      isLast = rows.length === inRange;
      if (isLast || bytes > PAGE_BYTES) break;
      const [key, value] = window.entries[rows.length]!;
      rows.push({ key, value });
      bytes += Buffer.byteLength(key) + value.length;
    }

    // The page stays, since its reader may use only a part of it, and go on from there.
    if (this.#windows.push(window) > MAX_WINDOWS) this.#windows.shift();
    return { rows, isLast };
  }

  /** Returns a window that begins at `from`, made of the nearest earlier one if that helps. */
  async #takeWindow(from: string): Promise<Window> {
    const nearest = this.#windows
      .filter((window) => !isBelow(from, window.from))
      .reduce<Window | null>(
        (best, one) => (best === null || isBelow(best.last, one.last) ? one : best),
        null,
      );
    if (nearest !== null && (nearest.isEnd || !isBelow(`${nearest.last}\0`, from))) {
      this.#windows.splice(this.#windows.indexOf(nearest), 1);
      const entries = nearest.entries.slice(countBelow(nearest.entries, from));
      return { ...nearest, from, entries };
    }

    const found = await this.#findKeyBefore(from);
    // Without this, each jump of a reader would pass all rows that were deleted since the freeze.
    if (nearest !== null && !isBelow(nearest.last, found ?? '')) {
      return { ...nearest, from, entries: [] };
    }
    return { from, entries: [], last: found ?? from, isLastRead: false, isEnd: false };
  }

  /** Reads about `count` more rows, of which those before the window are dropped. */
  async #extend(window: Window, count: number): Promise<void> {
    const { from, last, isLastRead } = window;
    const isThere = isLastRead && this.#position === last;
    this.#position = null;
    if (!isThere) this.#iterator.seek(last);
    const isSkipping = isThere && isBelow(`${last}\0`, from);
    const size = isSkipping ? SKIPPED_ROWS_PER_READ : count + (isThere ? 0 : 1);
    const entries = await this.#iterator.nextv(size);

    window.isEnd = entries.length === 0;
    if (window.isEnd) return;
    const repeated = isLastRead && !isThere ? 1 : 0;
    const fresh = entries.slice(Math.max(repeated, countBelow(entries, from)));
    window.entries = window.entries.concat(fresh);
    window.last = entries.at(-1)![0];
    window.isLastRead = true;
    this.#position = window.last;
  }
}

/** LevelDB orders keys by their UTF-8, and JavaScript by their UTF-16. */
const isBelow = (one: string, other: string): boolean =>
  Buffer.compare(Buffer.from(one), Buffer.from(other)) < 0;

const countBelow = (entries: readonly Entry[], key: string): number =>
  firstFrom(entries.length, (at) => isBelow(entries[at]![0], key));
