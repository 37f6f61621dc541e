/**
 * Gives the space of deleted rows back. LevelDB compacts only as new data arrives, and a deletion
 * is a few bytes, so it would keep the deleted values indefinitely.
 *
 * When the files are much larger than the state, a pass reads the rows slice by slice, and compacts
 * the slices that take much more space than their rows. It pauses for as long as it has worked,
 * because LevelDB has one thread for the compactions of the rows and of the log.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { Database } from './database.ts';
import { bytesBelow } from './files.ts';
import { freeBytesOf, RESERVE_BYTES } from './volume.ts';

export interface CompactorLimits {
  /** Less garbage than this is not worth a pass. */
  readonly minGarbage: number;
  /** Overwritten rows take up to this much in the upper levels, which LevelDB compacts itself. */
  readonly ordinaryGarbage: number;
  readonly sliceBytes: number;
}

const LIMITS: CompactorLimits = {
  minGarbage: 16 << 20,
  ordinaryGarbage: 1 << 30,
  sliceBytes: 32 << 20,
};
/** A compaction writes the write buffer and a slice before it deletes any file. */
const WORKING_BYTES = 128 << 20;
/** A table may take this much more than the log that it is made of. */
const FLUSH_MARGIN = 8 << 20;
const ROWS_PER_READ = 2048;
/** While the state does not shrink, the files are measured once in so many batches. */
const BATCHES_PER_MEASUREMENT = 256;
/** No key contains this character, and all keys sort between these two. */
const LAST = '\uffff';
const FIRST = '\0';

interface CompactedRows {
  readonly database: Database;
  readonly location: string;
  /** Whether a view is open. It keeps its tables, so a compaction would only take more space. */
  isFrozen(): boolean;
  delete(keys: readonly string[]): Promise<void>;
}

export class RowCompactor {
  readonly #rows: CompactedRows;
  readonly #limits: CompactorLimits;
  readonly #abortController = new AbortController();
  #isRunning = false;
  #stateBytes: number | null = null;
  /** The largest state since the last pass. It is unknown after a start. */
  #peakBytes = Infinity;
  #bytesAfterPass = 0;
  #batches = 0;

  constructor(rows: CompactedRows, limits: Partial<CompactorLimits> = {}) {
    this.#rows = rows;
    this.#limits = { ...LIMITS, ...limits };
  }

  /** Takes the size of the state after a durable batch. */
  note(stateBytes: number): void {
    this.#stateBytes = stateBytes;
    this.#peakBytes = Math.max(this.#peakBytes, stateBytes);
    this.#batches += 1;
    this.beginIfDue();
  }

  beginIfDue(): void {
    const state = this.#stateBytes;
    if (state === null || this.#isRunning || this.#rows.isFrozen()) return;
    const { minGarbage, ordinaryGarbage } = this.#limits;
    const peak = this.#peakBytes;
    const hasShrunk = state <= Math.min(0.75 * peak, peak - minGarbage / 4);
    if (!hasShrunk && this.#batches < BATCHES_PER_MEASUREMENT) return;
    this.#batches = 0;
    if (!this.#hasRoom()) return;
    this.#peakBytes = hasShrunk ? state : peak;

    const allowed = hasShrunk
      ? 2 * state + minGarbage
      : 2 * Math.max(state, this.#bytesAfterPass) + ordinaryGarbage;
    if (this.#measureFiles() <= allowed) return;
    this.#isRunning = true;
    this.#run().then(
      () => {
        this.#isRunning = false;
        this.#bytesAfterPass = this.#measureFiles();
        this.beginIfDue();
      },
      () => {
        // The next batch tries again. A failing disk also fails that batch, which reports it.
        this.#isRunning = false;
        this.#peakBytes = Infinity;
      },
    );
  }

  /**
   * Frees the tables that only a closed view has kept. LevelDB deletes them after its next flush,
   * which an idle member, or one that they have left without space, would never reach.
   */
  async deleteUnusedTables(): Promise<void> {
    const { database, location } = this.#rows;
    const { minGarbage } = this.#limits;
    try {
      const tableBytes = bytesBelow(location, (name) => name.endsWith('.ldb'));
      if (tableBytes < minGarbage) return;
      if (tableBytes - (await database.sizeOf('', LAST)) < minGarbage) return;
      this.#abortController.signal.throwIfAborted();
      // This may use the reserve, which is kept for writing the write buffer.
      const logBytes = bytesBelow(location, (name) => name.endsWith('.log'));
      if (freeBytesOf(location) > logBytes + FLUSH_MARGIN) await database.compact(FIRST, FIRST);
    } catch {
      // The database was closed, or its disk fails, which the next batch reports.
    }
  }

  /** Must be called before the database is closed, which waits for a running compaction. */
  end(): void {
    this.#abortController.abort();
  }

  #hasRoom(): boolean {
    try {
      return freeBytesOf(this.#rows.location) >= RESERVE_BYTES + WORKING_BYTES;
    } catch {
      // A missing or failing disk also fails the next batch, which reports it.
      return false;
    }
  }

  #measureFiles(): number {
    return bytesBelow(this.#rows.location, (name) => /\.(ldb|log)$/.test(name));
  }

  async #run(): Promise<void> {
    const { database } = this.#rows;
    const { signal } = this.#abortController;
    // Any compaction moves the write buffer into a table, where its size counts.
    await this.#compact(FIRST, FIRST);
    for (let from = FIRST; from !== LAST;) {
      const began = performance.now();
      const { before, bytes } = await this.#readSlice(from);
      if ((await database.sizeOf(from, before)) > 1.5 * bytes) {
        signal.throwIfAborted();
        // LevelDB rewrites a table of its lowest level only if a higher one overlaps it.
        await this.#rows.delete([from + LAST, before + LAST]);
        await this.#compact(from, before);
      }
      from = before;
      await pause(performance.now() - began, null, { ref: false, signal });
    }
  }

  async #readSlice(from: string): Promise<{ before: string; bytes: number }> {
    let [before, bytes] = [from, 0];
    while (before !== LAST && bytes < this.#limits.sliceBytes) {
      this.#abortController.signal.throwIfAborted();
      const { rows, isLast } = await this.#rows.database.read(before, LAST, ROWS_PER_READ);
      for (const { key, value } of rows) bytes += key.length + value.length;
      before = isLast ? LAST : `${rows.at(-1)!.key}\0`;
    }
    return { before, bytes };
  }

  async #compact(first: string, last: string): Promise<void> {
    const rows = this.#rows;
    this.#abortController.signal.throwIfAborted();
    if (rows.isFrozen() || !this.#hasRoom()) throw new Error('the rows cannot be compacted now');
    await rows.database.compact(first, last);
  }
}
