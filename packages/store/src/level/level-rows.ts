/**
 * The rows of a state on disk in a LevelDB of their own (row-folders.ts), with their contents
 * beside it. An empty one means that there is no state in it.
 */
import { readdir, rm } from 'node:fs/promises';
import path from 'node:path';
import type { Batch, WriteFailure } from '../format/engine.ts';
import { isTableWhole, tablesOf } from '../leveldb-reader/scan.ts';
import {
  type FoundRows,
  HEAD_KEY,
  type Page,
  type RowEngine,
  STATE_REMEDY,
  UNUSABLE_KEY,
} from '../rows/rows.ts';
import type { Place } from '../rows/sealed-row.ts';
import { spaceIn } from '../rows/value-log.ts';
import { ContentFiles } from './content-files.ts';
import { isCorrupt, WRITE_FAILED } from './database.ts';
import { bytesBelow, type DurableFiles, RealDirectory } from './files.ts';
import { describeHealing, type Healing, healRows, markHealed } from './heal.ts';
import { HeldFiles } from './held-files.ts';
import { LiveFiles } from './live-files.ts';
import { openReplayed } from './log-replay.ts';
import { RowCompactor } from './row-compactor.ts';
import { contentsIn, earlierIn, locationOf, newestIn, numbersIn } from './row-folders.ts';
import {
  type RowFiles,
  RowVerifier,
  VERIFICATION,
  type Verified,
  type VerifierEvents,
} from './row-verifier.ts';
import type { StoreThresholds } from './thresholds.ts';
import { withUnhealedKeys } from './unhealed-keys.ts';
import type { View } from './view.ts';
import { freeBytesOf, RESERVE_BYTES } from './volume.ts';

/**
 * Rows change at random keys, so LevelDB compacts each full write buffer with all other rows: a
 * larger buffer makes writes cheaper. But a start replays the buffer's log, which takes up to 2 s.
 * Only the first thousand files are memory-mapped, so files are larger than the default too.
 */
const TUNING = { writeBufferSize: 64 << 20, maxFileSize: 4 << 20, maxOpenFiles: 10_000 };
/**
 * A long log is recovered a third faster through a buffer that fits into the caches of the CPU.
 * With eight tables or more from it, LevelDB would delay writes.
 */
const RECOVERY = { ...TUNING, writeBufferSize: 10 << 20 };
/**
 * Tuning for the Raft log's database when there are rows. LevelDB compacts all databases in one
 * thread, so with a small buffer the log would wait for seconds while rows are compacted.
 */
export const LOG_TUNING = { writeBufferSize: 16 << 20 };

interface Opened extends RowFiles {
  readonly names: LiveFiles;
  readonly verifier: RowVerifier;
  readonly compactor: RowCompactor;
  readonly heldFiles: HeldFiles;
}

/** A placeholder for a row that LevelDB cannot decode. It fails its checksum. */
const UNREADABLE = new Uint8Array(0);

/**
 * Opens the rows of a directory; they are created if there are none, healed if an earlier release
 * has opened them, and emptied if they are damaged. `onDamage` is called if that is found later:
 * then the next start empties them, and the member must stop. `repairInterruptions` comes first.
 */
export async function openRows(
  files: DurableFiles,
  directory: string,
  onDamage: (message: string) => void,
  thresholds: StoreThresholds = {},
  events: VerifierEvents = {},
): Promise<LevelRows> {
  const { bytesBefore } = { ...VERIFICATION, ...thresholds.verification };
  const newest = newestIn(directory);
  const location = locationOf(directory, newest);
  const reader = new RealDirectory(location);
  const tables = newest === 0 ? null : tablesOf(reader);
  const isVerified = tables === null || bytesIn(location, '.ldb') <= bytesBefore;
  const isUsable =
    tables !== null && (!isVerified || tables.every((name) => isTableWhole(reader, name)));
  const healing = isUsable ? await healRows(files, location) : null;

  const rows = new LevelRows(files, directory, newest, thresholds, onDamage, events);
  try {
    await rows.begin(healing);
    const isSmall = rows.contentBytes <= bytesBefore;
    if (await rows.hasContents(isSmall))
      void rows.verify(isVerified && isSmall ? 'files' : 'nothing');
    else await rows.replace();
    return rows;
  } catch (thrown) {
    // The next start in this process would find the database locked.
    await rows.close();
    throw thrown;
  }
}

export class LevelRows implements RowEngine {
  /** Says how many keys the start has healed, or is null if there were none. */
  warning: string | null = null;
  readonly #files: DurableFiles;
  readonly #directory: string;
  readonly #thresholds: StoreThresholds;
  readonly #onDamage: (message: string) => void;
  readonly #events: VerifierEvents;
  #number: number;
  #opened: Opened | null = null;
  readonly #views = new Map<number, View>();
  #lastView = 0;
  /** True once damage was found. A batch in flight must not bring the head record back. */
  #isDamaged = false;
  /** True once a write of the compactor has failed. It may have left a torn record in the log. */
  #hasFailed = false;
  /** The queue of writes and deletions, which run one at a time. */
  #work: Promise<void> = Promise.resolve();
  #deleting: Promise<void> = Promise.resolve();

  constructor(
    files: DurableFiles,
    directory: string,
    number: number,
    thresholds: StoreThresholds,
    onDamage: (message: string) => void,
    events: VerifierEvents,
  ) {
    this.#events = events;
    this.#thresholds = thresholds;
    this.#onDamage = onDamage;
    this.#files = files;
    this.#directory = directory;
    this.#number = number;
  }

  /** Opens the healed database, or a new, empty one if there is none. */
  async begin(healing: Healing | null): Promise<void> {
    this.warning = healing && describeHealing(healing);
    if (healing === null) {
      this.#number += 1;
      this.#files.makeDirectory(locationOf(this.#directory, this.#number));
    }

    const location = locationOf(this.#directory, this.#number);
    const { rowsDatabase, verification, valueLogFileBytes } = this.#thresholds;
    const contents = new ContentFiles(this.#files, contentsIn(location), valueLogFileBytes);
    if (bytesIn(location, '.log') > RECOVERY.writeBufferSize) {
      await (await openReplayed(this.#files, location, RECOVERY)).close();
    }

    const level = await openReplayed(this.#files, location, { ...TUNING, ...rowsDatabase });
    const database = healing?.unsaved.size ? withUnhealedKeys(level, healing.unsaved) : level;
    const opened = { database, location, contents };
    const verifier = new RowVerifier(opened, { ...VERIFICATION, ...verification }, this.#events);
    const compactor = new RowCompactor(
      {
        database,
        location,
        isFrozen: () => this.#views.size > 0,
        delete: (keys) => this.#deleteForCompactor(keys),
      },
      this.#thresholds.compactor,
    );
    const names = new LiveFiles(database, location);
    this.#opened = { ...opened, names, verifier, compactor, heldFiles: new HeldFiles(location) };
    this.#isDamaged = false;
    if (database === level) markHealed(this.#files, location);
  }

  #deleteForCompactor(deletes: readonly string[]): Promise<void> {
    return new Promise((resolve) =>
      this.write({ deletes, puts: [] }, (failure) => {
        this.#hasFailed ||= failure !== null;
        resolve();
      }),
    );
  }

  /** Returns undefined if no file is missing, and otherwise a promise that rejects. */
  checkFiles(): Promise<never> | undefined {
    return this.#opened?.names.check() ?? this.#opened?.contents.check();
  }

  noteSize(stateBytes: number): void {
    this.#opened?.compactor.note(stateBytes);
  }

  /**
   * Deletes earlier databases in the background, since gigabytes take seconds. The next start
   * deletes what a failure leaves.
   */
  deleteEarlier(): void {
    for (const location of earlierIn(this.#directory)) {
      this.#deleting = this.#deleting.then(() => deleteSlowly(location)).catch(() => {});
    }
  }

  get contentBytes(): number {
    return bytesBelow(contentsIn(this.#opened!.location));
  }

  /** Whether the value log is complete. With `isVerified`, its checksums are checked too. */
  async hasContents(isVerified: boolean): Promise<boolean> {
    const { contents } = this.#opened!;
    const space = spaceIn(this);
    if (space === null || !contents.begin(space)) return false;
    for (let place = contents.first; isVerified && place < contents.end;) {
      const next = await contents.verify(place);
      if (next === null) return false;
      place = next;
    }
    return true;
  }

  /** Verifies the rows in the background until this database is closed. */
  async verify(verified: Verified): Promise<void> {
    const damaged = await this.#opened!.verifier.run(verified);
    if (damaged === null) return;
    const message = `${damaged} is damaged. ${STATE_REMEDY}`;
    this.write({ deletes: [HEAD_KEY], puts: [] }, () => this.#onDamage(message));
  }

  async found(): Promise<FoundRows> {
    const sessions: Page['rows'][number][] = [];
    for (let from = 's'; ; from = `${sessions.at(-1)!.key}\0`) {
      const { rows, isLast } = await this.#read(from, 't', 1024);
      sessions.push(...rows);
      if (isLast) return { get: (key) => this.get(key), between: () => sessions };
    }
  }

  get(key: string): Uint8Array | null {
    try {
      return this.#opened?.database.getNow(key) ?? null;
    } catch (thrown) {
      if (isCorrupt(thrown)) return UNREADABLE;
      throw thrown;
    }
  }

  getMany(keys: readonly string[], done: (values: readonly (Uint8Array | null)[]) => void): void {
    if (this.#opened === null) setImmediate(done, []);
    else this.#opened.database.getMany(keys).then(done, () => done([]));
  }

  write({ deletes, puts }: Batch, done: (failure: WriteFailure | null) => void): void {
    this.#enqueue(done, async () => {
      if (this.#hasFailed) return WRITE_FAILED;
      this.#isDamaged ||= deletes.includes(HEAD_KEY);
      const batch = {
        deletes,
        puts: this.#isDamaged ? puts.filter(({ key }) => key !== HEAD_KEY) : puts,
      };
      const { database, names, location } = this.#opened!;
      // Deleting the head record of damaged rows, or marking them, must work on a full disk too.
      if (puts.some(({ key }) => key !== UNUSABLE_KEY) && freeBytesOf(location) < RESERVE_BYTES)
        return 'NO_SPACE';
      await database.write(batch);
      // LevelDB may have started a new log file, whose name it syncs only much later.
      await names.sync();
      await this.checkFiles();
      return null;
    });
  }

  clear(done: (failure: WriteFailure | null) => void): void {
    this.#enqueue(done, async () => {
      await this.replace();
      this.deleteEarlier();
      return null;
    });
  }

  append(place: number, contents: Uint8Array, done: (failure: WriteFailure | null) => void): void {
    this.#enqueue(done, async () => {
      const opened = this.#opened!;
      if (freeBytesOf(opened.location) < RESERVE_BYTES + contents.length) return 'NO_SPACE';
      await opened.contents.append(place, contents);
      return null;
    });
  }

  contentAt(place: Place): Uint8Array | null {
    return this.#opened?.contents.readNow(place) ?? null;
  }

  contentsAt(
    places: readonly Place[],
    done: (contents: readonly (Uint8Array | null)[]) => void,
  ): void {
    const none = (): void => done(places.map(() => null));
    if (this.#opened === null) setImmediate(none);
    else this.#opened.contents.read(places).then(done, none);
  }

  drop(before: number): void {
    this.#opened?.contents.drop(before);
  }

  read(
    view: number,
    from: string,
    before: string,
    limit: number,
    done: (page: Page | null) => void,
  ): void {
    const frozen = view === 0 ? undefined : this.#views.get(view);
    if (this.#opened === null || (view !== 0 && frozen === undefined)) {
      setImmediate(done, null);
      return;
    }
    this.#read(from, before, limit, frozen).then(done, () => done(null));
  }

  #read(from: string, before: string, limit: number, view?: View): Promise<Page> {
    return this.#opened!.database.read(from, before, limit, view).catch((thrown: unknown) => {
      if (isCorrupt(thrown)) return { rows: [{ key: from, value: UNREADABLE }], isLast: true };
      throw thrown;
    });
  }

  freeze(): number {
    this.#lastView += 1;
    this.#views.set(this.#lastView, this.#opened!.database.freeze());
    return this.#lastView;
  }

  release(view: number): void {
    const compactor = this.#opened?.compactor;
    const closing = this.#views.get(view)?.close();
    this.#views.delete(view);
    void closing?.then(() => compactor?.deleteUnusedTables());
    compactor?.beginIfDue();
  }

  /** Switches to a new, empty database, unless this one is empty. */
  async empty(): Promise<void> {
    const { rows } = await this.#read('', '\uffff', 1);
    if (rows.length > 0) await this.replace();
  }

  /** Switches to a new, empty database. */
  async replace(): Promise<void> {
    await this.#close();
    await this.begin(null);
    void this.verify('all');
  }

  async close(): Promise<void> {
    this.#opened?.verifier.end();
    this.#opened?.compactor.end();
    await this.#work;
    await this.#deleting;
    await this.#close();
  }

  /** Deletes the databases; the engine must not be used any more. */
  async remove(): Promise<void> {
    await this.close();
    // The newest comes last, or an earlier one would count again.
    for (const number of numbersIn(this.#directory)) {
      this.#files.remove(locationOf(this.#directory, number));
    }
  }

  #enqueue(
    done: (failure: WriteFailure | null) => void,
    work: () => Promise<WriteFailure | null>,
  ): void {
    this.#work = this.#work.then(work).then(done, () => done(WRITE_FAILED));
  }

  async #close(): Promise<void> {
    const opened = this.#opened;
    this.#opened = null;
    for (const view of this.#views.keys()) this.release(view);
    opened?.verifier.end();
    opened?.compactor.end();
    await opened?.names.close();
    await opened?.heldFiles.close();
    await opened?.database.close();
    await opened?.contents.close();
  }
}

function bytesIn(location: string, extension: string): number {
  return bytesBelow(location, (name) => name.endsWith(extension));
}

/** One file after the other: a recursive `rm` would take all threads that Node has for disks. */
async function deleteSlowly(folder: string): Promise<void> {
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    const name = path.join(folder, entry.name);
    await (entry.isDirectory() ? deleteSlowly(name) : rm(name));
  }
  await rm(folder, { recursive: true });
}
