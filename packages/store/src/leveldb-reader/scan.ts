/**
 * Reads and verifies a LevelDB directory and the tail marker before LevelDB may open them: CURRENT,
 * MANIFEST, every record of every live log, every block of every live table. LevelDB would silently
 * skip damage, or abort the process; its binding offers neither `paranoid_checks` nor
 * `verify_checksums`.
 *
 * After a power cut, the version that manifest.ts finds is read.
 *
 * If CURRENT or the MANIFEST is damaged, every log and table in the directory is read instead. Keys
 * are never written twice, so an obsolete file can only add records that are no longer needed, and
 * the chain of groups tells which.
 *
 * Memory: the live logs, one table at a time, and for each key the position of its newest value.
 * Values in tables are read when they are used.
 */
import type { Defect, FoundRecord, Place, Scan, SlotCopies } from '../format/engine.ts';
import { SLOT_BYTES, SLOT_OFFSETS, TAIL_MARKER_FILE } from '../format/tail-marker.ts';
import { type Directory, type FileContents, readWhole } from './directory.ts';
import { CURRENT_FILE, isLive, LOG_NAME, logName, TABLE_NAME, tableName } from './file-names.ts';
import { type FileDefect, readLog } from './log-reader.ts';
import { findManifestRepair, hasAllFiles, manifestNamedIn, parseManifest } from './manifest.ts';
import { readTable, verifyTable } from './table-reader.ts';
import { TableRecord, TableValues } from './table-values.ts';
import type { Version } from './version.ts';
import { decodeWriteBatch } from './write-batch.ts';

export function scanLevelDirectory(directory: Directory): Scan {
  return new DirectoryScan(directory).scan();
}

/**
 * Checks the MANIFEST and logs of a database whose keys are overwritten, where LevelDB would drop a
 * damaged batch and keep later ones. A torn tail is not damage. Returns the names of its tables,
 * which are not read, or null if it must not be opened.
 */
export function tablesOf(directory: Directory): readonly string[] | null {
  return new DirectoryScan(directory).tables();
}

/**
 * Like `tablesOf`, but also verifies the tables. Returns the wanted records, or null if something
 * is damaged.
 */
export function recordsOf(
  directory: Directory,
  isWanted: (key: string) => boolean,
): readonly FoundRecord[] | null {
  return new DirectoryScan(directory, isWanted).wanted();
}

/** Whether a table exists and shows no damage. */
export function isTableWhole(directory: Directory, name: string): boolean {
  const { bytes, unreadable } = readWhole(directory, name);
  if (unreadable.length > 0) return false;
  const steps = verifyTable(bytes);
  for (let step = steps.next(); ; step = steps.next()) if (step.done) return step.value;
}

interface Found extends Place {
  readonly sequence: number;
  /** Length of the value, or null for a deletion. */
  readonly length: number | null;
  /** The value, or null if it is in a table. */
  readonly value: Uint8Array | null;
}

class DirectoryScan {
  readonly #directory: Directory;
  readonly #isWanted: (key: string) => boolean;
  readonly #names: ReadonlySet<string>;
  readonly #values: TableValues;
  readonly #newest = new Map<string, Found>();
  readonly #defects: Defect[] = [];
  #rewrite = false;
  #cut: Place | null = null;

  constructor(directory: Directory, isWanted = (_key: string) => true) {
    this.#isWanted = isWanted;
    this.#directory = directory;
    this.#names = new Set(directory.list());
    this.#values = new TableValues(directory);
  }

  scan(): Scan {
    const tailMarker = this.#readTailMarker();
    const logs = this.#numbersOf(LOG_NAME);
    const tables = this.#numbersOf(TABLE_NAME);
    const hasDatabase =
      this.#names.has(CURRENT_FILE) || logs.length > 0 || tables.length > 0 || this.#hasManifest();
    if (tailMarker === null && !hasDatabase) {
      return {
        records: [],
        defects: [],
        witness: tailMarker,
        empty: true,
        rewrite: false,
        cut: null,
      };
    }

    const version = this.#readVersion();
    if (version === null) {
      for (const number of tables) this.#readTable(number, null);
      this.#readLogs(logs);
    } else this.#readLive(version);
    return {
      records: this.#records(),
      defects: this.#defects,
      witness: tailMarker,
      empty: false,
      rewrite: this.#rewrite,
      cut: this.#cut,
    };
  }

  tables(): readonly string[] | null {
    const version = this.#readVersion();
    if (version === null) return null;
    this.#readLogs(this.#liveLogs(version, this.#numbersOf(LOG_NAME)), false);
    const tables = [...version.tables.keys()].map(tableName);
    return this.#isWhole && tables.every((name) => this.#names.has(name)) ? tables : null;
  }

  wanted(): readonly FoundRecord[] | null {
    const version = this.#readVersion();
    if (version === null) return null;
    this.#readLive(version);
    return this.#isWhole ? this.#records() : null;
  }

  get #isWhole(): boolean {
    return this.#defects.every(({ kind }) => kind === 'torn');
  }

  #readLive(version: Version): void {
    for (const { number, size } of version.tables.values()) this.#readTable(number, size);
    this.#readLogs(this.#liveLogs(version, this.#numbersOf(LOG_NAME)));
  }

  #readTailMarker(): [SlotCopies, SlotCopies] | null {
    if (!this.#names.has(TAIL_MARKER_FILE)) return null;
    const bytes = this.#readFile(TAIL_MARKER_FILE);
    const copy = (offset: number): Uint8Array => bytes.slice(offset, offset + SLOT_BYTES);
    return [SLOT_OFFSETS[0].map(copy), SLOT_OFFSETS[1].map(copy)];
  }

  /** Reads the set of live files. Returns null if CURRENT or the MANIFEST is damaged. */
  #readVersion(): Version | null {
    if (!this.#names.has(CURRENT_FILE)) return this.#rejectManifest(CURRENT_FILE, 0, 'is missing');
    const name = manifestNamedIn(this.#readFile(CURRENT_FILE));
    if (name === null) return this.#rejectManifest(CURRENT_FILE, 0, 'does not name a MANIFEST');
    const repaired = (): Version | undefined => findManifestRepair(this.#directory)?.version;
    if (!this.#names.has(name))
      return repaired() ?? this.#rejectManifest(name, 0, 'is missing, but CURRENT names it');

    const parsed = parseManifest(this.#readFile(name));
    if (!('version' in parsed)) return this.#rejectManifest(name, parsed.offset, parsed.reason);
    const { version, tail } = parsed;
    if (hasAllFiles(version, this.#names)) return version;
    const whole = repaired();
    if (whole !== undefined || tail === null) return whole ?? version;
    // Files were deleted because of the last edit, so it was complete, and is damaged now.
    this.#add('torn', name, tail);
    this.#rewrite = true;
    return null;
  }

  #liveLogs(version: Version, present: readonly number[]): number[] {
    const { logNumber } = version;
    if (!present.includes(logNumber)) {
      const reason = 'is missing, but the MANIFEST names it';
      this.#add('damage', logName(logNumber), { offset: 0, reason });
    }
    return present.filter((number) => isLive(version, number));
  }

  #readTable(number: number, size: number | null): void {
    const file = tableName(number);
    if (!this.#names.has(file)) {
      const reason = 'is missing, but the MANIFEST names it';
      this.#add('damage', file, { offset: 0, reason });
      return;
    }
    const bytes = this.#noteUnreadable(file, this.#values.load(file));
    if (size !== null && bytes.length !== size) {
      const reason = `is ${bytes.length} bytes long, but the MANIFEST says ${size}`;
      this.#add('damage', file, { offset: 0, reason });
    }

    const { changes, defects } = readTable(bytes);
    for (const defect of defects) this.#add('damage', file, defect);
    for (const { key, sequence, value, offset } of changes) {
      if (!this.#isNewest(key, sequence)) continue;
      this.#newest.set(key, { sequence, length: value?.length ?? null, value: null, file, offset });
    }
  }

  /**
   * Reads logs in order. A damaged tail counts as torn only if no later log holds anything intact.
   * Without `keepsRecords` it only looks for damage.
   */
  #readLogs(numbers: readonly number[], keepsRecords = true): void {
    let torn: { readonly file: string; readonly place: FileDefect } | null = null;
    for (const number of numbers) {
      const file = logName(number);
      const { records, damages, tail } = readLog(this.#readFile(file));
      if (torn !== null && (records.length > 0 || tail !== null)) {
        this.#add('damage', torn.file, torn.place);
        torn = null;
      }
      for (const damage of damages) this.#add('damage', file, damage);
      if (keepsRecords) {
        for (const { offset, bytes } of records) this.#takeBatch(file, offset, bytes);
      }
      if (tail !== null) torn = { file, place: tail };
    }

    if (torn === null) return;
    this.#add('torn', torn.file, torn.place);
    this.#cut = { file: torn.file, offset: torn.place.offset };
  }

  #takeBatch(file: string, offset: number, bytes: Uint8Array): void {
    const changes = decodeWriteBatch(bytes);
    if (changes === null) {
      this.#add('damage', file, { offset, reason: 'a write batch cannot be decoded' });
      return;
    }
    for (const { key, sequence, value } of changes) {
      if (!this.#isNewest(key, sequence)) continue;
      this.#newest.set(key, { sequence, length: value?.length ?? null, value, file, offset });
    }
  }

  #isNewest(key: string, sequence: number): boolean {
    if (!this.#isWanted(key)) return false;
    const known = this.#newest.get(key);
    return known === undefined || known.sequence < sequence;
  }

  #records(): FoundRecord[] {
    const live: FoundRecord[] = [];
    for (const key of [...this.#newest.keys()].sort()) {
      const { length, value, file, offset } = this.#newest.get(key)!;
      if (value !== null) live.push({ key, value, file, offset });
      else if (length !== null) live.push(new TableRecord(key, file, offset, length, this.#values));
    }
    return live;
  }

  #readFile(name: string): Uint8Array {
    return this.#noteUnreadable(name, readWhole(this.#directory, name));
  }

  #noteUnreadable(name: string, { bytes, unreadable }: FileContents): Uint8Array {
    for (const offset of unreadable) {
      this.#add('damage', name, { offset, reason: 'cannot be read (EIO)' });
    }
    return bytes;
  }

  #rejectManifest(file: string, offset: number, reason: string): null {
    this.#add('damage', file, { offset, reason });
    this.#rewrite = true;
    return null;
  }

  #add(kind: Defect['kind'], file: string, { offset, reason }: FileDefect): void {
    this.#defects.push({ kind, file, offset, reason });
  }

  #hasManifest(): boolean {
    for (const name of this.#names) if (name.startsWith('MANIFEST-')) return true;
    return false;
  }

  #numbersOf(pattern: RegExp): number[] {
    const numbers: number[] = [];
    for (const name of this.#names) {
      const match = pattern.exec(name);
      if (match !== null) numbers.push(Number(match[1]));
    }
    return numbers.sort((a, b) => a - b);
  }
}
