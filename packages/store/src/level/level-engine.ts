/**
 * The storage engine over classic-level and the tail marker. It checks free space before each
 * write, syncs the tail marker at most TAIL_MARKER_DELAY after its last change, and ends with an
 * explanation at the first failure.
 *
 * Completions are reported on a later turn than the call. The exception is an unsynced write of the
 * tail marker, whose bytes are in the kernel's cache when the call returns. It runs on the main
 * thread, which is ten times faster than the thread pool for two small writes; syncs never do.
 */

import { closeSync, fdatasync, openSync } from 'node:fs';
import { messageOf } from '../../../codec/src/index.ts';
import type { Batch, Engine } from '../format/engine.ts';
import { SLOT_OFFSETS, type Slot, TAIL_MARKER_FILE } from '../format/tail-marker.ts';
import type { MemberStore } from '../log/member-store.ts';
import { type Database, WRITE_FAILED } from './database.ts';
import { isLinked, writeFully } from './files.ts';
import { IDENTITY_FILE } from './identity.ts';
import { LiveFiles } from './live-files.ts';
import { freeBytesOf, RESERVE_BYTES } from './volume.ts';

/**
 * Milliseconds for which the last change of the tail marker may be only in the cache. Limits the
 * risk of `durability: default`.
 */
const TAIL_MARKER_DELAY = 100;
/**
 * A check of the rows' files is followed by a pause of this many times its duration, since it lists
 * thousands of tables while they are compacted.
 */
const ROWS_CHECK_RATIO = 100;
const MAX_ROWS_CHECK_PAUSE_MS = 500;

export interface LevelEngineOptions {
  readonly database: Database;
  /** Used in messages and to query free space. */
  readonly directory: string;
  readonly tailMarkerFile: string;
  /** Called once, after which the member must stop. */
  readonly onFailure: (message: string) => void;
  /** Rejects if a file of the rows is missing, without which the log is of no use. */
  readonly checkRows?: () => Promise<never> | undefined;
  readonly freeBytes?: (directory: string) => number;
  readonly sync?: (descriptor: number, done: (error: Error | null) => void) => void;
  readonly syncNames?: (descriptor: number, done: (error: Error | null) => void) => void;
}

export class LevelEngine implements Engine {
  readonly #options: LevelEngineOptions;
  readonly #database: Database;
  readonly #tailMarker: number;
  readonly #freeBytes: (directory: string) => number;
  readonly #sync: (descriptor: number, done: (error: Error | null) => void) => void;
  readonly #names: LiveFiles;
  #nextRowsCheck = 0;
  #store: MemberStore | null = null;
  #timer: NodeJS.Timeout | null = null;
  #inFlight = 0;
  #reclaiming = Promise.resolve();
  #endPause: () => void = () => {};
  #isClosing = false;
  #isClosed = false;
  #hasFailed = false;
  /** Callers that wait for the open operations. */
  #waiting: (() => void)[] = [];

  constructor(options: LevelEngineOptions) {
    this.#options = options;
    this.#database = options.database;
    this.#tailMarker = openSync(options.tailMarkerFile, 'r+');
    this.#freeBytes = options.freeBytes ?? freeBytesOf;
    this.#sync = options.sync ?? fdatasync;
    this.#names = new LiveFiles(
      options.database,
      options.directory,
      [TAIL_MARKER_FILE, IDENTITY_FILE],
      options.syncNames,
    );
  }

  /** Sets the store that receives completions; must be called first. */
  attach(store: MemberStore): void {
    this.#store = store;
  }

  // --- the port

  write(token: number, batch: Batch): void {
    this.#inFlight += 1;
    try {
      if (this.#freeBytes(this.#options.directory) < RESERVE_BYTES) {
        setImmediate(() => this.#end((store) => store.writeFailed(token, 'NO_SPACE')));
        return;
      }
    } catch (thrown) {
      setImmediate(() => this.#failWrite(token, 'the free space of the volume is unknown', thrown));
      return;
    }

    this.#database
      .write(batch)
      // LevelDB may have started a new log file, whose name it syncs only much later.
      .then(() => this.#names.sync())
      .then(() => this.#checkRows())
      .then(
        () => this.#end((store) => store.written(token)),
        (thrown: unknown) => this.#failWrite(token, 'a write failed', thrown),
      );
  }

  #checkRows(): Promise<never> | undefined {
    const { checkRows } = this.#options;
    if (checkRows === undefined) return undefined;
    const began = performance.now();
    if (began < this.#nextRowsCheck) return undefined;
    const failure = checkRows();
    const pause = Math.min(ROWS_CHECK_RATIO * (performance.now() - began), MAX_ROWS_CHECK_PAUSE_MS);
    if (failure === undefined) this.#nextRowsCheck = began + pause;
    return failure;
  }

  writeWitness(token: number, slot: Slot, bytes: Uint8Array, sync: boolean): void {
    try {
      for (const offset of SLOT_OFFSETS[slot]) writeFully(this.#tailMarker, bytes, offset);
    } catch (thrown) {
      this.#inFlight += 1;
      setImmediate(() => this.#failTailMarker(token, 'EIO', thrown));
      return;
    }

    if (!sync) {
      this.#flushSoon();
      this.#store?.tailMarkerWritten(token);
      return;
    }

    this.#inFlight += 1;
    this.#sync(this.#tailMarker, (error) => {
      if (error === null) this.#end((store) => store.tailMarkerWritten(token));
      else this.#failTailMarker(token, 'FSYNC_FAILED', error);
    });
  }

  read(token: number, key: string): void {
    this.#inFlight += 1;
    this.#database.get(key).then(
      (value) => this.#end((store) => store.valueRead(token, value)),
      () => this.#end((store) => store.readFailed(token, 'EIO')),
    );
  }

  /**
   * Compacts deleted ranges. LevelDB by itself moves records with ever new keys down its levels
   * without merging them, so that deleted values take space until hundreds of megabytes have been
   * written. One range is compacted at a time, followed by a pause of the same length, because
   * LevelDB has one thread, and prefers requested compactions to those that new writes wait for.
   */
  reclaim(first: string, last: string): void {
    this.#reclaiming = this.#reclaiming.then(() => this.#compact(first, last));
  }

  async #compact(first: string, last: string): Promise<void> {
    if (this.#isClosing || this.#hasFailed) return;
    const began = performance.now();
    try {
      await this.#database.compact(first, last);
      await this.#pause(performance.now() - began);
    } catch {
      // A failing disk also fails the next write, which reports it, and a database that is being
      // closed needs no space.
    }
  }

  /** Ended early by `close`. */
  #pause(milliseconds: number): Promise<void> {
    return new Promise((resolve) => {
      if (this.#isClosing) {
        resolve();
        return;
      }
      const timer = setTimeout(resolve, milliseconds);
      this.#endPause = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  // --- closing and failures

  /** Resolves when no operation is open. */
  async settled(): Promise<void> {
    while (this.#inFlight > 0) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    await this.#reclaiming;
  }

  /**
   * Waits for open operations, syncs the tail marker, and closes the database. The store must not
   * be used any more.
   */
  async close(): Promise<void> {
    this.#isClosing = true;
    this.#endPause();
    await this.settled();
    this.#store?.flush();
    await this.settled();

    this.#isClosed = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    await this.#names.close();
    await this.#database.close();
    closeSync(this.#tailMarker);
  }

  /**
   * An operation ended. A failed engine still reports to the store, which then acknowledges
   * nothing.
   */
  #end(report: (store: MemberStore) => void): void {
    this.#inFlight -= 1;
    if (this.#store !== null && !this.#isClosed) report(this.#store);
    for (const resolve of this.#waiting.splice(0)) resolve();
  }

  #failWrite(token: number, what: string, thrown: unknown): void {
    this.#end((store) => store.writeFailed(token, WRITE_FAILED));
    this.#fail(`${what} (${messageOf(thrown)})`);
  }

  #failTailMarker(token: number, code: 'EIO' | 'FSYNC_FAILED', thrown: unknown): void {
    this.#end((store) => store.tailMarkerFailed(token, code));
    this.#fail(`the tail marker (WITNESS) could not be made durable (${messageOf(thrown)})`);
  }

  #fail(what: string): void {
    if (this.#hasFailed || this.#isClosed) return;
    this.#hasFailed = true;
    const { directory, onFailure } = this.#options;
    onFailure(
      `${directory}: ${what}. It is unknown which writes reached the disk, so this member stops; the next start reads the directory and continues`,
    );
  }

  // --- delayed sync of the tail marker

  #flushSoon(): void {
    this.#timer ??= setTimeout(() => this.#flush(), TAIL_MARKER_DELAY);
  }

  #flush(): void {
    this.#timer = null;
    const store = this.#store;
    if (store === null || this.#isClosed || this.#hasFailed) return;
    if (!isLinked(this.#tailMarker)) {
      this.#fail('its files were removed while it was running');
      return;
    }
    if (!store.flush()) this.#flushSoon();
  }
}
