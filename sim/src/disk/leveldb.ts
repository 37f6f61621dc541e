/**
 * A simulated LevelDB over simulated files. It writes real bytes in the real formats, and has the
 * properties by which the real one loses data. Batches go to a write-ahead log. A full memtable
 * starts a new log, and the old one is closed *without* fsync. The memtable then becomes a table,
 * which the MANIFEST records. Tables are merged *without* verifying checksums, so damaged bytes get
 * valid new ones, and values are read unverified.
 *
 * Background work is a list of steps that the owner executes one at a time, so that a crash can
 * occur between any two. Each level below 0 is a single table, since only LevelDB's handling of
 * bytes matters here.
 */

import { utf8Decode, utf8Encode } from '../../../packages/codec/src/index.ts';
import {
  type Batch,
  ByteWriter,
  CURRENT_FILE,
  decodeWriteBatch,
  findManifestRepair,
  logName,
  manifestName,
  type Put,
  readLog,
  readTable,
  readWhole,
  type TableFile,
  tableName,
  Version,
  writeBatch,
  writeFrames,
} from '../../../packages/store/src/index.ts';
import type { SimulatedFiles } from './files.ts';
import {
  type BuiltTable,
  buildTable,
  encodeVersionEdit,
  frameRecord,
  type KeyCoding,
  type TableRow,
  TEXT_KEYS,
  withoutDamagedBlocks,
} from './level-format.ts';

/** Number of level-0 tables that starts a merge. */
const MERGE_AT = 4;
/** Size of each level relative to the one above. */
const LEVEL_RATIO = 10;
/**
 * The bytes that a table file needs for each row besides its key and value: three lengths, the
 * sequence number and the type.
 */
const ROW_BYTES = 11;

/** A log, a table or a MANIFEST. Other files in the directory are left alone. */
const NUMBERED_FILE = /^(\d+\.(log|ldb)|MANIFEST-\d+)$/;

const numberOf = (name: string): number => Number(/\d+/.exec(name)![0]);

/** Position of a key's newest row in its table. */
interface Located {
  readonly sequence: number;
  readonly offset: number;
  /** The length of the value, or null if the key was deleted. */
  readonly length: number | null;
}

/** The contents of a table when it was first read. `isWhole` is true if all of it was readable. */
interface TableIndex {
  readonly rows: ReadonlyMap<string, Located>;
  readonly isWhole: boolean;
}

/** A directory with the files of a database. */
export type LevelFiles = Pick<
  SimulatedFiles,
  | 'append'
  | 'create'
  | 'failFsync'
  | 'fsync'
  | 'has'
  | 'list'
  | 'read'
  | 'remove'
  | 'rename'
  | 'size'
  | 'syncNames'
>;

// Shared buffers for bytes on their way to a log. The file copies them within the call, so all
// disks can use the same ones.
const batchBytes = new ByteWriter();
const logBytes = new ByteWriter();

export class SimulatedLevel {
  /** Describes the first corruption that was found while reading a table file, if any. */
  defect: string | null = null;
  readonly #files: LevelFiles;
  readonly #keys: KeyCoding;
  /** Size of the memtable that starts a new log, in bytes. */
  readonly #writeBuffer: number;
  #tables: TableFile[] = [];
  /** By file number. A table is read only when one of its values is needed. */
  readonly #indexes = new Map<number, TableIndex>();
  /** The newest row of each key. */
  #memtable = new Map<string, TableRow>();
  #memtableBytes = 0;
  /** The rows that are being written to a table. */
  #immutable: ReadonlyMap<string, TableRow> = new Map();
  #log = 0;
  #logName = '';
  #manifest = '';
  #nextFile = 1;
  #sequence = 0;
  #steps: (() => void)[] = [];
  /** Appends the edit of the next step without syncing it. Null if that step is no edit. */
  #appendNextEdit: (() => void) | null = null;

  private constructor(files: LevelFiles, writeBuffer: number, keys: KeyCoding) {
    this.#files = files;
    this.#keys = keys;
    this.#writeBuffer = writeBuffer;
  }

  /** Creates the files of a new database with these records, all durable. */
  static create(
    files: LevelFiles,
    writeBuffer: number,
    puts: readonly Put[],
    keys = TEXT_KEYS,
  ): SimulatedLevel {
    const level = new SimulatedLevel(files, writeBuffer, keys);
    level.#begin([], []);
    level.append({ deletes: [], puts });
    level.syncLog();
    return level;
  }

  /**
   * Opens the database like LevelDB: converts logs to a table, and starts a new log and a new
   * MANIFEST. The files were verified before.
   */
  static open(files: LevelFiles, writeBuffer: number, keys = TEXT_KEYS): SimulatedLevel {
    const level = new SimulatedLevel(files, writeBuffer, keys);
    const current = utf8Decode(readWhole(files, CURRENT_FILE).bytes)!.trim();
    const version = new Version();
    for (const { bytes } of readLog(readWhole(files, current).bytes).records) version.apply(bytes);
    level.#nextFile = version.nextFileNumber;
    level.#sequence = version.lastSequence;

    const isLive = (name: string): boolean => {
      if (name.endsWith('.log')) return numberOf(name) >= version.logNumber;
      return name.endsWith('.ldb') ? version.tables.has(numberOf(name)) : name === current;
    };

    const names = files.list().filter((name) => NUMBERED_FILE.test(name));
    for (const name of names) if (!isLive(name)) files.remove(name);
    const logs = names.filter((name) => name.endsWith('.log') && isLive(name));
    for (const name of logs) {
      level.#recover(name);
      level.#nextFile = Math.max(level.#nextFile, numberOf(name) + 1);
    }

    level.#tables = [...version.tables.values()];
    level.#begin([...logs, current], newestOfEach([...level.#memtable.values()]));
    return level;
  }

  /**
   * Makes a new database of what can be read in these logs and tables, whatever a MANIFEST says,
   * and deletes the old one.
   */
  static salvage(
    files: LevelFiles,
    writeBuffer: number,
    sources: readonly string[],
    keys: KeyCoding,
  ): SimulatedLevel {
    const level = new SimulatedLevel(files, writeBuffer, keys);
    const names = files.list().filter((name) => NUMBERED_FILE.test(name));
    level.#nextFile = Math.max(0, ...names.map(numberOf)) + 1;
    for (const name of sources) level.#recover(name);
    level.#begin(names, newestOfEach([...level.#memtable.values()]));
    return level;
  }

  get tables(): readonly TableFile[] {
    return this.#tables;
  }

  get memtableBytes(): number {
    return this.#memtableBytes;
  }

  /** True while background steps are pending. */
  get hasWork(): boolean {
    return this.#steps.length > 0;
  }

  /** Executes the next background step, which ends with an fsync of its files. */
  work(): void {
    this.#steps.shift()?.();
  }

  /**
   * Call this when a power cut strikes. If the step in progress is an edit, LevelDB has appended it,
   * but has synced neither the MANIFEST nor the names of the files that the edit adds.
   */
  interruptWork(): void {
    this.#appendNextEdit?.();
  }

  /**
   * Appends a batch to the write-ahead log without syncing it, calls `afterLog`, and then applies
   * the batch to the memtable. If `afterLog` throws, the memtable stays unchanged.
   */
  append(batch: Batch, afterLog?: () => void): void {
    if (this.#memtableBytes >= this.#writeBuffer) this.switchLog();
    this.#files.append(this.#logName, this.#framed(batch));
    afterLog?.();
    for (const key of batch.deletes) this.#hold(key, null);
    for (const { key, value } of batch.puts) this.#hold(key, value);
  }

  /** Writes only the beginning of a record, as an error would. */
  appendPartly(batch: Batch): void {
    const bytes = this.#framed(batch);
    this.#files.append(this.#logName, bytes.subarray(0, bytes.length >>> 1));
  }

  /** Encodes a batch for the log. The result must be used at once, because its buffer is shared. */
  #framed(batch: Batch): Uint8Array {
    const record = writeBatch(
      batchBytes.reset(),
      batch,
      this.#sequence + 1,
      this.#keys.encode,
    ).view();
    return writeFrames(logBytes.reset(), record, this.#files.size(this.#logName)).view();
  }

  syncLog(): void {
    this.#files.fsync(this.#logName);
  }

  failSyncLog(): void {
    this.#files.failFsync(this.#logName);
  }

  /**
   * Reads a value without verifying it, like LevelDB. Returns `EIO` if the disk reports an error.
   */
  read(key: string): Uint8Array | null | 'EIO' {
    const held = this.#memtable.get(key) ?? this.#immutable.get(key);
    if (held !== undefined) return held.value;
    let newest: { readonly number: number; readonly located: Located } | null = null;
    let isWhole = true;
    for (const { number } of this.#tables) {
      const index = this.#indexOf(number);
      isWhole &&= index.isWhole;
      const located = index.rows.get(key);
      if (located === undefined) continue;
      if (newest === null || newest.located.sequence < located.sequence)
        newest = { number, located };
    }

    if (newest === null) return isWhole ? null : 'EIO';
    const { offset, length } = newest.located;
    return length === null ? null : this.#readExtent(tableName(newest.number), offset, length);
  }

  /** The keys from `first` to `last` that have a value, in order. */
  *keys(first = '', last = '\uffff'): Iterable<string> {
    const tables = this.#tables.map(({ number }) => this.#indexOf(number).rows);
    const known = new Set<string>();
    for (const rows of [this.#memtable, this.#immutable, ...tables]) {
      for (const key of rows.keys()) if (key >= first && key <= last) known.add(key);
    }
    for (const key of [...known].sort()) if (this.read(key) !== null) yield key;
  }

  /** The bytes that the keys from `first` to `before` (excluded) take in tables. */
  sizeOf(first: string, before: string): number {
    let size = 0;
    for (const { number } of this.#tables) {
      for (const [key, { length }] of this.#indexOf(number).rows) {
        if (key >= first && key < before) size += key.length + (length ?? 0) + ROW_BYTES;
      }
    }
    return size;
  }

  #indexOf(number: number): TableIndex {
    const known = this.#indexes.get(number);
    if (known !== undefined) return known;
    const { bytes, unreadable } = readWhole(this.#files, tableName(number));
    const { changes, defects } = readTable(bytes, true, this.#keys.decode);
    this.defect ??= defects[0]?.reason ?? null;
    const rows = new Map<string, Located>();
    for (const { key, sequence, value, offset } of changes) {
      const other = rows.get(key);
      if (other !== undefined && other.sequence >= sequence) continue;
      rows.set(key, { sequence, offset, length: value?.length ?? null });
    }

    const index = { rows, isWhole: unreadable.length === 0 && defects.length === 0 };
    this.#indexes.set(number, index);
    return index;
  }

  #readExtent(name: string, offset: number, length: number): Uint8Array | 'EIO' {
    const bytes = new Uint8Array(length);
    let done = 0;
    while (done < length) {
      const part = this.#files.read(name, offset + done, length - done);
      if (part === null || part.length === 0) return 'EIO';
      bytes.set(part, done);
      done += part.length;
    }
    return bytes;
  }

  #hold(key: string, value: Uint8Array | null): void {
    this.#sequence += 1;
    this.#memtable.set(key, { key, sequence: this.#sequence, value });
    this.#memtableBytes += key.length + (value?.length ?? 0) + 16;
  }

  /** Reads a log or a table into the memtable. */
  #recover(name: string): void {
    const { bytes } = readWhole(this.#files, name);
    const { decode } = this.#keys;
    const changes = name.endsWith('.log')
      ? recordsOf(bytes).flatMap((record) => decodeWriteBatch(record.bytes, decode) ?? [])
      : readTable(bytes, false, decode).changes;
    for (const change of changes) {
      if ((this.#memtable.get(change.key)?.sequence ?? 0) > change.sequence) continue;
      this.#memtable.set(change.key, change);
      this.#sequence = Math.max(this.#sequence, change.sequence);
    }
  }

  // --- switching logs

  /** Starts a new log, and schedules a flush of the memtable, unless background work is pending. */
  switchLog(): void {
    if (this.hasWork) return;
    const old = this.#logName;
    // The old log is closed, not synced. So its cached bytes may be lost, although later ones in
    // the new log are not.
    this.#beginLog();
    const rows = newestOfEach([...this.#memtable.values()]);
    this.#immutable = this.#memtable;
    this.#memtable = new Map();
    this.#memtableBytes = 0;
    this.#schedule(0, rows, [], [old]);
  }

  /**
   * Plans these steps: write a table of `rows`, record it in the MANIFEST and remove `inputs`
   * there, then delete unnecessary files.
   */
  #schedule(
    level: number,
    rows: readonly TableRow[],
    inputs: readonly TableFile[],
    logs: readonly string[],
  ): void {
    const built = rows.length === 0 ? null : buildTable(this.#nextFile++, level, rows, this.#keys);
    const appendEdit = (): void => {
      this.#appendNextEdit = null;
      this.#appendManifest(inputs, built === null ? [] : [tableOf(built)]);
    };
    this.#steps.push(
      () => {
        if (built !== null) this.#writeTable(built);
        this.#appendNextEdit = appendEdit;
      },
      () => {
        this.#tables = this.#tables.filter((table) => !inputs.includes(table));
        if (built !== null) this.#tables.push(tableOf(built));
        for (const { number } of inputs) this.#indexes.delete(number);
        if (level === 0) this.#immutable = new Map();
        appendEdit();
        this.#syncManifest();
      },
      () => {
        for (const log of logs) this.#files.remove(log);
        for (const { number } of inputs) this.#files.remove(tableName(number));
        if (this.#tables.filter((table) => table.level === 0).length >= MERGE_AT) this.#merge(1);
      },
    );
  }

  /** Schedules a compaction of all tables, unless background work is pending. */
  mergeAll(): void {
    if (!this.hasWork) this.#merge(Math.max(1, ...this.#tables.map(({ level }) => level)));
  }

  /**
   * Merges the levels down to `least`, and every lower level for which the result is too large,
   * into one table. Like LevelDB, it does not verify the bytes that it reads, and writes them with
   * new checksums.
   */
  #merge(least: number): void {
    const sizeOf = (depth: number): number =>
      this.#tables.reduce((sum, table) => sum + (table.level <= depth ? table.size : 0), 0);
    let depth = 1;
    for (
      let capacity = this.#writeBuffer * LEVEL_RATIO;
      depth < least || sizeOf(depth) > capacity;
      capacity *= LEVEL_RATIO
    ) {
      depth += 1;
    }

    const inputs = this.#tables.filter((table) => table.level <= depth);
    const isDeepest = inputs.length === this.#tables.length;
    const found: TableRow[] = [];
    for (const { number } of inputs) {
      const { bytes, unreadable } = readWhole(this.#files, tableName(number));
      const { changes, defects } = readTable(bytes, true, this.#keys.decode);
      // Damaged tables are left alone; the real LevelDB also stops compacting.
      if (defects.length > 0 || unreadable.length > 0) return;
      for (const change of changes) found.push(change);
    }

    const newest = newestOfEach(found);
    // A deletion is kept while a lower level may hold the deleted key.
    const rows = isDeepest ? newest.filter((row) => row.value !== null) : newest;
    this.#schedule(depth, rows, inputs, []);
  }

  // --- files

  #writeTable(table: BuiltTable): void {
    const name = tableName(table.number);
    this.#files.create(name);
    this.#files.append(name, table.bytes);
    this.#files.fsync(name);
  }

  /** Also syncs the names of all files, as LevelDB does. */
  #syncManifest(): void {
    this.#files.fsync(this.#manifest);
    this.#files.syncNames();
  }

  #appendManifest(deleted: readonly TableFile[], added: readonly TableFile[]): void {
    const record = encodeVersionEdit({
      deleted,
      added,
      logNumber: this.#log,
      nextFileNumber: this.#nextFile,
      lastSequence: this.#sequence,
    });
    this.#files.append(this.#manifest, frameRecord(record, this.#files.size(this.#manifest)));
  }

  #beginLog(): void {
    this.#log = this.#nextFile++;
    this.#logName = logName(this.#log);
    this.#files.create(this.#logName);
  }

  /**
   * Starts a new log and a new MANIFEST with the whole version, switches CURRENT by a rename, and
   * deletes `obsolete` files.
   */
  #begin(obsolete: readonly string[], rows: readonly TableRow[]): void {
    const manifest = this.#nextFile++;
    if (rows.length > 0) {
      const built = buildTable(this.#nextFile++, 0, rows, this.#keys);
      this.#writeTable(built);
      this.#tables.push(tableOf(built));
    }

    this.#memtable = new Map();
    this.#beginLog();
    this.#manifest = manifestName(manifest);
    this.#files.create(this.#manifest);
    this.#appendManifest([], this.#tables);
    this.#syncManifest();

    const temporary = `${manifest.toString().padStart(6, '0')}.dbtmp`;
    this.#files.create(temporary);
    this.#files.append(temporary, utf8Encode(`${this.#manifest}\n`));
    this.#files.fsync(temporary);
    this.#files.rename(temporary, CURRENT_FILE);
    for (const name of obsolete) this.#files.remove(name);
    this.#syncManifest();
  }
}

/**
 * Drops an edit that a power cut has interrupted, and corrects the name in CURRENT, as a member does
 * before LevelDB opens.
 */
export function repairManifest(files: SimulatedFiles): void {
  const { manifest, length = null, current = null } = findManifestRepair(files) ?? {};
  if (length !== null) files.truncate(manifest!, length);
  if (current === null) return;
  const temporary = `${CURRENT_FILE}.dbtmp`;
  files.create(temporary);
  files.append(temporary, current);
  files.fsync(temporary);
  files.rename(temporary, CURRENT_FILE);
}

function recordsOf(log: Uint8Array): ReturnType<typeof readLog>['records'] {
  const { records, damages } = readLog(log);
  return damages.length === 0 ? records : readLog(withoutDamagedBlocks(log)).records;
}

const byKey = (a: TableRow, b: TableRow): number =>
  a.key < b.key ? -1 : a.key > b.key ? 1 : b.sequence - a.sequence;

/** Returns the newest row of each key, in key order. Sorts `rows` in place. */
function newestOfEach(rows: TableRow[]): TableRow[] {
  rows.sort(byKey);
  return rows.filter((row, i) => row.key !== rows[i - 1]?.key);
}

function tableOf({ number, level, bytes, smallest, largest }: BuiltTable): TableFile {
  return { number, level, size: bytes.length, smallest, largest };
}
