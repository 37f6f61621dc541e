/**
 * Scrubs the rows of a running member in small steps, between which it serves clients. LevelDB
 * verifies nothing, and a damaged key would hide its row. Checksums do not show an old row that
 * LevelDB has brought back, so a pass also has the digest computed from the rows, and compares
 * point reads with a scan.
 */
import { readdirSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import path from 'node:path';
import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises';
import { sameBytes } from '../../../codec/src/index.ts';
import type { Put } from '../format/engine.ts';
import type { StoreEvents } from '../format/store-events.ts';
import { READ_ATTEMPTS } from '../leveldb-reader/directory.ts';
import { hasFooter, verifyTable } from '../leveldb-reader/table-reader.ts';
import { isRowWhole } from '../rows/rows.ts';
import type { ContentFiles } from './content-files.ts';
import { type Database, isCorrupt } from './database.ts';
import { codeOf } from './refusal.ts';

export interface Verification {
  /**
   * Tables, and likewise contents, are verified before the start if they total at most this many
   * bytes, and otherwise right after it.
   */
  readonly bytesBefore: number;
  /** Milliseconds between two steps. */
  readonly pause: number;
  /**
   * Milliseconds until a table without a footer counts as damaged, since LevelDB may still be
   * writing it. It is also the delay before a failed pass is retried.
   */
  readonly confirmation: number;
  /** Milliseconds between two passes. */
  readonly interval: number;
}

export const VERIFICATION: Verification = {
  bytesBefore: 64 << 20,
  pause: 100,
  confirmation: 60_000,
  interval: 86_400_000,
};

const ROWS_PER_STEP = 512;
/**
 * A step over rows takes several ms of CPU, so its pause is this many times longer. The pass after
 * the start of a small state is short, and keeps the normal pause.
 */
const ROW_PAUSES = 4;
/** A point read and a scan must differ this often in a row, since writes go on between them. */
const CONFIRMATIONS = 3;

/** The member, which knows the digest and repairs rows that pass their checksums. */
export type VerifierEvents = Pick<StoreEvents, 'rowsCheckDue' | 'rowsMisread'>;

/** What needs no check before the first interval: `files` leaves the digest and the reads. */
export type Verified = 'nothing' | 'files' | 'all';

export interface RowFiles {
  readonly location: string;
  readonly database: Database;
  readonly contents: ContentFiles;
}

export class RowVerifier {
  readonly #files: RowFiles;
  readonly #policy: Verification;
  readonly #events: VerifierEvents;
  readonly #abortController = new AbortController();

  constructor(files: RowFiles, policy: Verification, events: VerifierEvents) {
    this.#events = events;
    this.#files = files;
    this.#policy = policy;
  }

  /** Resolves with the name of what is damaged, or with null after `end`. */
  async run(verified: Verified): Promise<string | null> {
    const { interval, confirmation } = this.#policy;
    let skipsFiles = verified === 'files';
    for (let wait = verified === 'all' ? interval : 0; await this.#pause(wait);) {
      try {
        let damaged = skipsFiles
          ? null
          : ((await this.#damagedTable()) ?? (await this.#damagedContents()));
        const rowPause = (skipsFiles ? 1 : ROW_PAUSES) * this.#policy.pause;
        skipsFiles = false;
        if (damaged === null) await this.#checkDigest(rowPause);
        damaged ??= await this.#damagedRow(rowPause);
        if (damaged !== null && !this.#abortController.signal.aborted) return damaged;
        wait = interval;
      } catch {
        // An error such as too many open files says nothing about damage.
        wait = confirmation;
      }
    }
    return null;
  }

  /** Must be called before the files are closed. */
  end(): void {
    this.#abortController.abort();
  }

  async #damagedTable(): Promise<string | null> {
    for (const file of tablesIn(this.#files.location)) {
      if (!(await this.#pause())) break;
      if (await this.#isDamaged(file)) return file;
    }
    return null;
  }

  /** The file stays open, since LevelDB may merge its damage into other tables and delete it. */
  async #isDamaged(file: string, attempt = 1): Promise<boolean> {
    let handle: FileHandle | undefined;
    try {
      handle = await open(file);
      let bytes = await bytesOf(handle);
      if (!hasFooter(bytes) && (await this.#pause(this.#policy.confirmation))) {
        bytes = await bytesOf(handle);
      }
      const steps = verifyTable(bytes);
      for (let step = steps.next(); ; step = steps.next()) {
        if (step.done) return !step.value;
        await nextTurn();
      }
    } catch (thrown) {
      // A compaction has deleted it.
      if (codeOf(thrown) === 'ENOENT') return false;
      if (codeOf(thrown) === 'EIO')
        return attempt === READ_ATTEMPTS || (await this.#isDamaged(file, attempt + 1));
      throw thrown;
    } finally {
      await handle?.close();
    }
  }

  async #damagedContents(): Promise<string | null> {
    const { contents } = this.#files;
    // Clients may write faster than this reads.
    const { end } = contents;
    for (let place = 0; await this.#pause();) {
      // The first ones may have been deleted.
      place = Math.max(place, contents.first);
      if (place >= Math.min(end, contents.end)) break;
      const next = await contents.verify(place);
      if (next === null) return contents.fileOf(place);
      place = next;
    }
    return null;
  }

  async #checkDigest(rowPause: number): Promise<void> {
    const events = this.#events;
    for (let isOver = !events.rowsCheckDue; !isOver && (await this.#pause(rowPause));) {
      isOver = await new Promise<boolean>((done) => events.rowsCheckDue!(done));
    }
  }

  /**
   * A compaction writes damaged rows into tables with new checksums. Then only their own checksums
   * show the damage.
   */
  async #damagedRow(rowPause: number): Promise<string | null> {
    const { database, location } = this.#files;
    try {
      for (let from = ''; await this.#pause(rowPause);) {
        const { rows, isLast } = await database.read(from, '\uffff', ROWS_PER_STEP);
        if (!rows.every(isRowWhole)) return `a row in ${location}`;
        if (await this.#hasMisread(rows)) this.#events.rowsMisread?.();
        if (isLast) break;
        from = `${rows.at(-1)!.key}\0`;
      }
      return null;
    } catch (thrown) {
      if (isCorrupt(thrown)) return `a table in ${location}`;
      throw thrown;
    }
  }

  async #hasMisread(rows: readonly Put[]): Promise<boolean> {
    const read = await this.#files.database.getMany(rows.map(({ key }) => key));
    for (const [at, { key, value }] of rows.entries()) {
      if (!areEqual(value, read[at]) && (await this.#isMisread(key))) return true;
    }
    return false;
  }

  /** Whether a scan keeps differing from the point reads before and after it. */
  async #isMisread(key: string): Promise<boolean> {
    const { database } = this.#files;
    for (let times = 0; times < CONFIRMATIONS; times += 1) {
      const before = database.getNow(key);
      const scanned = (await database.read(key, `${key}\0`, 1)).rows[0]?.value;
      if (areEqual(before, scanned) || !areEqual(before, database.getNow(key))) return false;
      if (!(await this.#pause())) return false;
    }
    return true;
  }

  /** Waits between steps. Resolves with false if the verification has ended. */
  #pause(milliseconds = this.#policy.pause): Promise<boolean> {
    const { signal } = this.#abortController;
    return pause(milliseconds, true, { ref: false, signal }).catch(() => false);
  }
}

function areEqual(one?: Uint8Array | null, other?: Uint8Array | null): boolean {
  return one && other ? sameBytes(one, other) : !one && !other;
}

async function bytesOf(handle: FileHandle): Promise<Uint8Array> {
  const bytes = new Uint8Array((await handle.stat()).size);
  for (let at = 0; at < bytes.length;) {
    const { bytesRead } = await handle.read(bytes, at, bytes.length - at, at);
    if (bytesRead === 0) break;
    at += bytesRead;
  }
  return bytes;
}

/** Lists the tables, including those that are still being written. */
function tablesIn(location: string): readonly string[] {
  const names = readdirSync(location).filter((name) => name.endsWith('.ldb'));
  return names.map((name) => path.join(location, name));
}
