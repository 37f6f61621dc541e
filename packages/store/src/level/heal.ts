/**
 * Heals the split and misordered keys that a release up to 0.8.0 may have left in the rows
 * (snapshot-guard.ts), by writing their newest versions again.
 *
 * That must be durable before LevelDB opens: it compacts at once, and may drop the only record of a
 * deletion. So the versions go into write-ahead logs of our own making, which any release replays.
 * Each is complete and right by itself, so a start may be killed at any point.
 */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Batch } from '../format/engine.ts';
import { ByteWriter } from '../leveldb-reader/byte-writer.ts';
import { readWhole } from '../leveldb-reader/directory.ts';
import { CURRENT_FILE, liveLogs, logName } from '../leveldb-reader/file-names.ts';
import { readLog } from '../leveldb-reader/log-reader.ts';
import { writeBatch, writeFrames } from '../leveldb-reader/log-writer.ts';
import { ManifestFollower } from '../leveldb-reader/manifest-follower.ts';
import { DamagedTable } from '../leveldb-reader/run-cursor.ts';
import { findSplitKeys } from '../leveldb-reader/split-keys.ts';
import type { Version } from '../leveldb-reader/version.ts';
import { decodeWriteBatch } from '../leveldb-reader/write-batch.ts';
import { isRowWhole } from '../rows/rows.ts';
import { type DurableFiles, RealDirectory } from './files.ts';
import { codeOf } from './refusal.ts';
import { freeBytesOf, RESERVE_BYTES } from './volume.ts';

/** The memory for the versions that one log takes. */
const LOG_BYTES = 16 << 20;
/** The memory that a key takes besides its characters and its value. */
const KEY_OVERHEAD = 160;
const MARK = 'HEALED-';

/** The newest value of each key, or null if it is deleted. */
export type Versions = Map<string, Uint8Array | null>;

export interface Healing {
  /** The number of keys that are healed durably. */
  readonly healed: number;
  /** The keys for which the disk had no room. The open database must serve them from here. */
  readonly unsaved: Versions;
  /** False if further keys may be affected, for which the memory had no room either. */
  readonly isComplete: boolean;
}

/**
 * Heals a closed database whose MANIFEST and logs are verified. Returns null if a table or a row
 * turns out to be damaged.
 */
export async function healRows(files: DurableFiles, location: string): Promise<Healing | null> {
  if (readdirSync(location).includes(currentMark(location))) {
    return { healed: 0, unsaved: new Map(), isComplete: true };
  }
  try {
    return await new Healer(files, location).run();
  } catch (thrown) {
    if (thrown instanceof DamagedTable) return null;
    throw thrown;
  }
}

/**
 * Records that an open database has no split keys. LevelDB begins a new MANIFEST whenever it opens,
 * so the mark names it, and becomes void when an earlier release opens the database. CURRENT must be
 * durable by now, or that release could begin a MANIFEST of the same name after a power loss.
 */
export function markHealed(files: DurableFiles, location: string): void {
  const mark = path.join(location, currentMark(location));
  const [earlier] = readdirSync(location).filter((name) => name.startsWith(MARK));
  try {
    if (earlier === undefined) {
      // The opening of a new database has not synced its names.
      files.syncDirectory(location);
      files.write(mark, new Uint8Array(0));
    } else files.rename(path.join(location, earlier), mark);
  } catch (thrown) {
    // Without the mark, the next start only looks for split keys again.
    if (!isFull(thrown)) throw thrown;
  }
}

const currentMark = (location: string): string =>
  MARK + readFileSync(path.join(location, CURRENT_FILE), 'latin1').replace(/\D/g, '');

const isFull = (thrown: unknown): boolean => ['ENOSPC', 'EDQUOT'].includes(codeOf(thrown) ?? '');

/** The sentence for the member's log, or null if no key was affected. */
export function describeHealing({ healed, unsaved, isComplete }: Healing): string | null {
  const count = healed + unsaved.size;
  if (count === 0) return null;
  const keys = count === 1 ? '1 key' : `${count} keys`;
  const cause =
    'which a bug of LevelDB under an earlier release of seedraft could have set back to an older value';
  if (unsaved.size === 0) return `repaired ${keys} of the state on disk, ${cause}`;
  const found = `found ${keys} of the state on disk, ${cause}. The disk has no room to repair them`;
  return isComplete
    ? `${found}, so they are served from memory until you free some space`
    : `${found}, and reads of further keys may be stale. Free some space, and restart this member`;
}

export function toBatch(versions: Iterable<readonly [string, Uint8Array | null]>): Batch {
  const all = [...versions];
  return {
    deletes: all.flatMap(([key, value]) => (value === null ? [key] : [])),
    puts: all.flatMap(([key, value]) => (value === null ? [] : [{ key, value }])),
  };
}

interface KeyRange {
  first: string;
  last: string;
}

/** A log that LevelDB has yet to replay. */
interface LiveLog {
  readonly keys: KeyRange | null;
  /** Its length without a torn tail. */
  readonly length: number;
}

class Healer {
  readonly #files: DurableFiles;
  readonly #location: string;
  readonly #directory: RealDirectory;
  readonly #version: Version;
  /** By name. A log is null until it has been read. */
  readonly #logs: Map<string, LiveLog | null>;
  #lastSequence: number;
  #lastNumber: number;
  #healed = 0;
  /** The total length of the logs that were added. */
  #writtenBytes = 0;

  constructor(files: DurableFiles, location: string) {
    this.#files = files;
    this.#location = location;
    this.#directory = new RealDirectory(location);
    this.#version = new ManifestFollower(this.#directory).read();
    const logs = liveLogs(this.#version, this.#directory.list());
    this.#logs = new Map(logs.map((name) => [name, null]));
    this.#lastSequence = this.#version.lastSequence;
    const numbers = logs.map((name) => Number.parseInt(name, 10));
    this.#lastNumber = Math.max(this.#version.nextFileNumber, ...numbers);
  }

  async run(): Promise<Healing | null> {
    const changes = findSplitKeys(this.#directory, this.#version);
    for (let isComplete = false; !isComplete;) {
      const versions: Versions = new Map();
      for (let bytes = 0; bytes < LOG_BYTES && !isComplete;) {
        const { done, value: change } = changes.next();
        if (done) isComplete = true;
        else if (change === null) await nextTurn();
        else {
          versions.set(change.key, change.value);
          bytes += KEY_OVERHEAD + change.key.length + (change.value?.length ?? 0);
        }
      }

      if (!this.#dropOverwritten(versions)) return null;
      const batch = toBatch(versions);
      if (!batch.puts.every(isRowWhole)) return null;
      if (versions.size > 0 && !this.#addLog(batch)) {
        return { healed: this.#healed, unsaved: versions, isComplete };
      }
    }
    return { healed: this.#healed, unsaved: new Map(), isComplete: true };
  }

  /**
   * Drops the keys that have a later version in a log. Those that a killed start has added cover
   * separate ranges of keys, so each is read only a few times. Returns false for a damaged log.
   */
  #dropOverwritten(versions: Versions): boolean {
    const wanted = [...versions.keys()].reduce(widen, null);
    for (const [name, log] of this.#logs) {
      if (wanted === null || (log !== null && !overlaps(log.keys, wanted))) continue;
      const { bytes, unreadable } = readWhole(this.#directory, name);
      const { records, damages, tail } = readLog(bytes);
      if (unreadable.length > 0 || damages.length > 0) return false;
      let keys: KeyRange | null = null;
      for (const record of records) {
        const changes = decodeWriteBatch(record.bytes);
        if (changes === null) return false;
        for (const { key, sequence } of changes) {
          versions.delete(key);
          keys = widen(keys, key);
          this.#lastSequence = Math.max(this.#lastSequence, sequence);
        }
      }
      this.#logs.set(name, { keys, length: tail?.offset ?? bytes.length });
    }
    return true;
  }

  /** Returns false if the disk has no room. */
  #addLog(batch: Batch): boolean {
    const record = writeBatch(new ByteWriter(), batch, this.#lastSequence + 1).view();
    const bytes = writeFrames(new ByteWriter(), record, 0).view();
    // LevelDB makes tables of all logs when it opens, and so does the database of the Raft log.
    const replayed = [...this.#logs.values()].reduce((sum, log) => sum + log!.length, 0);
    const needed = RESERVE_BYTES / 2 + replayed + this.#writtenBytes + 2 * bytes.length;
    if (freeBytesOf(this.#location) < needed) return false;

    const log = path.join(this.#location, logName(this.#lastNumber + 1));
    // LevelDB deletes files with this ending.
    const unfinished = log.replace(/log$/, 'dbtmp');
    try {
      if (this.#healed === 0) this.#sealLogs();
      this.#files.write(unfinished, bytes);
    } catch (thrown) {
      if (!isFull(thrown)) throw thrown;
      this.#files.remove(unfinished);
      return false;
    }
    this.#files.rename(unfinished, log);

    const count = batch.deletes.length + batch.puts.length;
    this.#lastNumber += 1;
    this.#lastSequence += count;
    this.#healed += count;
    this.#writtenBytes += bytes.length;
    return true;
  }

  /** Cuts and syncs the logs, since a torn tail counts as damage once a later log follows it. */
  #sealLogs(): void {
    for (const [name, log] of this.#logs) {
      this.#files.truncate(path.join(this.#location, name), log!.length);
    }
  }
}

function widen(range: KeyRange | null, key: string): KeyRange {
  if (range === null) return { first: key, last: key };
  if (key < range.first) range.first = key;
  if (key > range.last) range.last = key;
  return range;
}

const overlaps = (one: KeyRange | null, other: KeyRange): boolean =>
  one !== null && one.first <= other.last && other.first <= one.last;
