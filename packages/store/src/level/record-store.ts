/**
 * Records by key in LevelDB, for the member of a user's protocol. LevelDB would skip damage in
 * silence, so each start verifies its files, a sum over all records, and a tail marker.
 * packages/store/FORMAT.md has the layout.
 */
import { closeSync, existsSync, openSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { crc32c } from '../../../codec/src/index.ts';
import type { Put } from '../format/engine.ts';
import { encodeRecord, openRecord } from '../format/record.ts';
import { recordsOf } from '../leveldb-reader/scan.ts';
import { type Database, openDatabase } from './database.ts';
import { type Exclusive, takeExclusively } from './exclusive.ts';
import { DurableFiles, isLinked, RealDirectory, writeFully } from './files.ts';
import { repairInterruptions } from './interrupted.ts';
import { LiveFiles } from './live-files.ts';
import { openReplayed } from './log-replay.ts';
import { isFree, RECORDS_DIRECTORY } from './own-files.ts';
import { type Refused, refusalOf, refused } from './refusal.ts';

const FORMAT = 1;
const HEAD = 'head';
const TAIL = 'TAIL';
const TAIL_DIGITS = 16;

/** Null in place of the bytes deletes the record. */
export type RecordChange = readonly [key: string, bytes: Uint8Array | null];

/**
 * A record is stored under its number, so that a start finds all in the order of their creation.
 */
interface Stored {
  readonly number: number;
  readonly checksum: number;
}

interface Contents {
  readonly records: ReadonlyMap<string, Uint8Array>;
  readonly stored: Map<string, Stored>;
  /** The number of batches written so far. */
  readonly seq: number;
  readonly sum: number;
}

export interface OpenRecords {
  readonly outcome: 'open';
  readonly store: RecordStore;
  readonly records: ReadonlyMap<string, Uint8Array>;
}

/** The sentences of DIRECTORY_EMPTY and DIRECTORY_DAMAGED lack a remedy, which the caller knows. */
export async function openRecords(
  directory: string,
  mayCreate: boolean,
): Promise<OpenRecords | Refused> {
  const files = new DurableFiles();
  const folder = path.join(directory, RECORDS_DIRECTORY);
  let lock: Exclusive | null = null;
  let database: Database | null = null;
  try {
    if (!existsSync(folder)) {
      if (existsSync(directory) && !isFree(directory))
        return refused(
          'DIRECTORY_NOT_EMPTY',
          `${directory} holds other files: name an empty directory`,
        );
      if (!mayCreate) return refused('DIRECTORY_EMPTY', `${directory} holds no member`);
    }
    const taken = await takeExclusively(files, directory);
    if ('outcome' in taken) return taken;
    lock = taken;

    if (!existsSync(folder)) await create(files, folder);
    repairInterruptions(files, directory);
    const contents = readContents(folder);
    if ('outcome' in contents) return contents;
    database = await openReplayed(files, folder);
    const store = new RecordStore(folder, database, lock, contents);
    lock = null;
    return { outcome: 'open', store, records: contents.records };
  } catch (thrown) {
    await database?.close();
    return refusalOf(thrown, directory);
  } finally {
    await lock?.release();
  }
}

const headOf = (seq: number, sum: number): Put => ({
  key: HEAD,
  value: encodeRecord(HEAD, [FORMAT, seq, sum]),
});

/** The marker has a fixed length, since it is overwritten in place. */
const tailOf = (seq: number): Uint8Array =>
  encodeRecord(TAIL, String(seq).padStart(TAIL_DIGITS, '0'));

async function create(files: DurableFiles, folder: string): Promise<void> {
  const unfinished = `${folder}.new`;
  files.remove(unfinished);
  files.makeDirectory(unfinished);
  const database = await openDatabase(unfinished, 'fresh');
  await database.write({ deletes: [], puts: [headOf(0, 0)] }).finally(() => database.close());
  files.write(path.join(unfinished, TAIL), tailOf(0));
  files.syncAll(unfinished);
  files.rename(unfinished, folder);
}

function bodyOf(key: string, bytes: Uint8Array | undefined): unknown {
  const opened = bytes && openRecord(key, bytes);
  return opened?.status === 'intact' ? opened.body : undefined;
}

function readContents(folder: string): Contents | Refused {
  const damaged = (cause: string): Refused =>
    refused('DIRECTORY_DAMAGED', `${folder} is damaged: ${cause}`);
  const found = recordsOf(new RealDirectory(folder), () => true);
  if (found === null) return damaged('a file of LevelDB is missing or fails its checksum');

  const head = bodyOf(HEAD, found.find(({ key }) => key === HEAD)?.value);
  if (!Array.isArray(head)) return damaged('its first write is missing');
  const [format, seq, expected] = head as [number, number, number];
  if (format !== FORMAT)
    return refused(
      'FORMAT_NEWER',
      `a newer seedraft has written ${folder}: upgrade seedraft on this member`,
    );

  const marker = path.join(folder, TAIL);
  const tail = bodyOf(TAIL, existsSync(marker) ? readFileSync(marker) : undefined);
  if (tail === undefined) return damaged(`${TAIL} is missing or fails its checksum`);
  if (Number(tail) > seq) return damaged('its last writes are missing');

  const records = new Map<string, Uint8Array>();
  const stored = new Map<string, Stored>();
  let sum = 0;
  const numbered = found.filter(({ key }) => key !== HEAD);
  for (const { key, value } of numbered.sort((one, other) => Number(one.key) - Number(other.key))) {
    const body = bodyOf(key, value) as [string, Uint8Array] | undefined;
    if (body === undefined) return damaged('a record fails its checksum');
    const name = JSON.parse(body[0]) as string;
    const checksum = crc32c(value);
    records.set(name, body[1]);
    stored.set(name, { number: Number(key), checksum });
    sum = (sum + checksum) >>> 0;
  }
  return sum === expected ? { records, stored, seq, sum } : damaged('some writes are missing');
}

export class RecordStore {
  readonly #database: Database;
  readonly #lock: Exclusive;
  readonly #names: LiveFiles;
  readonly #tail: number;
  readonly #stored: Map<string, Stored>;
  #seq: number;
  #sum: number;
  #lastNumber = 0;
  /** The changes that wait for the batch in progress, or null if there are none. */
  #waiting: RecordChange[] | null = null;
  #lastBatch: Promise<void> = Promise.resolve();

  constructor(folder: string, database: Database, lock: Exclusive, contents: Contents) {
    this.#database = database;
    this.#lock = lock;
    this.#tail = openSync(path.join(folder, TAIL), 'r+');
    this.#names = new LiveFiles(database, folder, [TAIL]);
    this.#stored = contents.stored;
    this.#seq = contents.seq;
    this.#sum = contents.sum;
    for (const { number } of contents.stored.values()) this.#lastNumber = number;
  }

  /**
   * Resolves when these changes and all earlier ones are durable. After a failed write, all later
   * ones fail too.
   */
  write(changes: readonly RecordChange[]): Promise<void> {
    if (this.#waiting === null) {
      const batch: RecordChange[] = [];
      this.#waiting = batch;
      this.#lastBatch = this.#lastBatch.then(() => this.#writeBatch(batch));
    }
    for (const change of changes) this.#waiting.push(change);
    return this.#lastBatch;
  }

  async close(): Promise<void> {
    await this.#lastBatch.catch(() => {});
    await this.#names.close();
    await this.#database.close();
    closeSync(this.#tail);
    await this.#lock.release();
  }

  async #writeBatch(changes: readonly RecordChange[]): Promise<void> {
    this.#waiting = null;
    const deletes: string[] = [];
    const puts: Put[] = [];
    for (const [key, value] of new Map(changes.map((change) => this.#apply(change)))) {
      if (value === null) deletes.push(key);
      else puts.push({ key, value });
    }
    this.#seq += 1;
    await this.#database.write({ deletes, puts: [...puts, headOf(this.#seq, this.#sum)] });
    await this.#names.sync();
    if (!isLinked(this.#tail)) throw new Error('the data directory has been removed');
    // A marker that lags after a power loss does no harm, so it is not synced.
    writeFully(this.#tail, tailOf(this.#seq), 0);
  }

  /** Returns the change as LevelDB gets it. */
  #apply([name, bytes]: RecordChange): RecordChange {
    const old = this.#stored.get(name);
    if (old === undefined) this.#lastNumber += 1;
    const number = old?.number ?? this.#lastNumber;
    // JSON keeps half a surrogate pair, which the codec refuses.
    const value = bytes && encodeRecord(String(number), [JSON.stringify(name), bytes]);
    const checksum = value === null ? 0 : crc32c(value);
    this.#sum = (this.#sum + checksum - (old?.checksum ?? 0)) >>> 0;
    if (value === null) this.#stored.delete(name);
    else this.#stored.set(name, { number, checksum });
    return [String(number), value];
  }
}
