/**
 * The rows of a state on disk in a LevelDB of their own (row-folders.ts), with their contents
 * beside it. An empty one means that there is no state in it.
 */
import { readdir, rm } from 'node:fs/promises';
import path from 'node:path';
import type { Batch, WriteFailure } from '../format/engine.ts';
import { isTableWhole, tablesOf } from '../leveldb-reader/scan.ts';
import { type FoundRows, HEAD_KEY, type Page, type RowEngine, STATE_REMEDY } from '../rows/rows.ts';
import type { Place } from '../rows/sealed-row.ts';
import { spaceIn } from '../rows/value-log.ts';
import { ContentFiles } from './content-files.ts';
import { isCorrupt, openDatabase, type View, WRITE_FAILED } from './database.ts';
import { DirectoryNames } from './directory-names.ts';
import { bytesBelow, type DurableFiles, RealDirectory } from './files.ts';
import { contentsIn, earlierIn, locationOf, newestIn, numbersIn } from './row-folders.ts';
import { type RowFiles, RowVerifier, VERIFICATION, type Verification } from './row-verifier.ts';
import { freeBytesOf, RESERVE_BYTES } from './volume.ts';

/**
 * Rows are changed all over, so LevelDB merges a full buffer with all others: the larger it is, the
 * cheaper is a write. But a start reads its log again, which takes up to 2 s. The first thousand
 * files are mapped into memory, and others are read more slowly, so they are larger, too.
 */
const TUNING = { writeBufferSize: 64 << 20, maxFileSize: 4 << 20, maxOpenFiles: 10_000 };
/**
 * A long log is recovered a third faster through a buffer that fits into the caches of the CPU.
 * With eight tables or more from it, LevelDB would delay writes.
 */
const RECOVERY = { ...TUNING, writeBufferSize: 10 << 20 };
/**
 * For the log beside them. LevelDB merges all databases in one thread, and writes to the log would
 * wait for seconds until rows are merged.
 */
export const LOG_TUNING = { writeBufferSize: 16 << 20 };

interface Opened extends RowFiles {
  readonly names: DirectoryNames;
  readonly verifier: RowVerifier;
}

/** Stands for a row that LevelDB cannot decode, and fails its checksum. */
const UNREADABLE = new Uint8Array(0);

/**
 * Opens the rows of a directory; they are created if there are none, and emptied if they are
 * damaged. `onDamage` is called if that is found later: then the next start empties them, and the
 * member must stop.
 */
export async function openRows(
  files: DurableFiles,
  directory: string,
  onDamage: (sentence: string) => void,
  verification = VERIFICATION,
): Promise<LevelRows> {
  const newest = newestIn(directory);
  const location = locationOf(directory, newest);
  const place = new RealDirectory(location);
  const tables = newest === 0 ? null : tablesOf(place);
  const isVerified = tables === null || bytesIn(location, '.ldb') <= verification.bytesBefore;
  const isUsable =
    tables !== null && (!isVerified || tables.every((name) => isTableWhole(place, name)));
  const rows = new LevelRows(files, directory, newest, verification, onDamage);
  await rows.begin(isUsable);
  const isSmall = rows.contentBytes <= verification.bytesBefore;
  if (await rows.hasContents(isSmall)) void rows.verify(isVerified && isSmall);
  else await rows.replace();
  return rows;
}

export class LevelRows implements RowEngine {
  readonly #files: DurableFiles;
  readonly #directory: string;
  readonly #verification: Verification;
  readonly #onDamage: (sentence: string) => void;
  #number: number;
  #opened: Opened | null = null;
  readonly #views = new Map<number, View>();
  #lastView = 0;
  /** Damage was found. A batch that was on its way must not bring the head back. */
  #isGivenUp = false;
  /** Writes and deletions, one after the other. */
  #work: Promise<void> = Promise.resolve();
  #deleting: Promise<void> = Promise.resolve();

  constructor(
    files: DurableFiles,
    directory: string,
    number: number,
    verification: Verification,
    onDamage: (sentence: string) => void,
  ) {
    this.#verification = verification;
    this.#onDamage = onDamage;
    this.#files = files;
    this.#directory = directory;
    this.#number = number;
  }

  /** Opens the database, or the next one, without rows. */
  async begin(isUsable: boolean): Promise<void> {
    if (!isUsable) {
      this.#number += 1;
      this.#files.makeDirectory(locationOf(this.#directory, this.#number));
    }
    const location = locationOf(this.#directory, this.#number);
    const contents = new ContentFiles(this.#files, contentsIn(location));
    if (bytesIn(location, '.log') > RECOVERY.writeBufferSize) {
      await (await openDatabase(location, 'either', RECOVERY)).close();
    }
    const database = await openDatabase(location, 'either', TUNING);
    const opened = { database, location, contents };
    const verifier = new RowVerifier(opened, this.#verification);
    this.#opened = { ...opened, names: new DirectoryNames(location), verifier };
    this.#isGivenUp = false;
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

  /** Whether no contents are missing, and none is damaged if all are to be verified. */
  async hasContents(isVerified: boolean): Promise<boolean> {
    const { contents } = this.#opened!;
    const space = spaceIn(this);
    if (space === null || !contents.begin(space)) return false;
    for (let place = contents.first; isVerified && place < contents.end; ) {
      const next = await contents.verify(place);
      if (next === null) return false;
      place = next;
    }
    return true;
  }

  /** Until this database is closed. */
  async verify(isVerified: boolean): Promise<void> {
    const damaged = await this.#opened!.verifier.run(isVerified);
    if (damaged === null) return;
    const sentence = `${damaged} is damaged. ${STATE_REMEDY}`;
    this.write({ deletes: [HEAD_KEY], puts: [] }, () => this.#onDamage(sentence));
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
    this.#do(done, async () => {
      this.#isGivenUp ||= deletes.includes(HEAD_KEY);
      const batch = {
        deletes,
        puts: this.#isGivenUp ? puts.filter(({ key }) => key !== HEAD_KEY) : puts,
      };
      const { database, names, location } = this.#opened!;
      // Damaged rows are given up on a full disk, too.
      if (puts.length > 0 && freeBytesOf(location) < RESERVE_BYTES) return 'NO_SPACE';
      await database.write(batch);
      // LevelDB may have started a new log file, whose name it syncs only much later.
      await names.sync();
      return null;
    });
  }

  clear(done: (failure: WriteFailure | null) => void): void {
    this.#do(done, async () => {
      await this.replace();
      this.deleteEarlier();
      return null;
    });
  }

  append(place: number, contents: Uint8Array, done: (failure: WriteFailure | null) => void): void {
    this.#do(done, async () => {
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
    most: number,
    done: (page: Page | null) => void,
  ): void {
    const frozen = view === 0 ? undefined : this.#views.get(view);
    if (this.#opened === null || (view !== 0 && frozen === undefined)) {
      setImmediate(done, null);
      return;
    }
    this.#read(from, before, most, frozen).then(done, () => done(null));
  }

  #read(from: string, before: string, most: number, view?: View): Promise<Page> {
    return this.#opened!.database.read(from, before, most, view).catch((thrown: unknown) => {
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
    void this.#views.get(view)?.close();
    this.#views.delete(view);
  }

  /** Begins the next database, unless this one has no rows. */
  async empty(): Promise<void> {
    const { rows } = await this.#read('', '\uffff', 1);
    if (rows.length > 0) await this.replace();
  }

  /** Begins the next database. */
  async replace(): Promise<void> {
    await this.#close();
    await this.begin(false);
    void this.verify(true);
  }

  async close(): Promise<void> {
    this.#opened?.verifier.end();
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

  #do(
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
    opened?.names.close();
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
