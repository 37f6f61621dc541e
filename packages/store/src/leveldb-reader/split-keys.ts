/**
 * Finds the keys whose newest version a point read of LevelDB misses, or may miss after a further
 * compaction. level/snapshot-guard.ts has the cause. A key is misordered if its newest version is
 * not the first that LevelDB looks at, and split if that version shares its level with an older one
 * in another table. What lies below a newest version that is neither does no harm, since a
 * compaction merges it with each level that it passes.
 *
 * It merges all tables in one pass, in which the versions of a key come in LevelDB's order.
 */
import { copyInto } from '../../../codec/src/index.ts';
import { textOfKey } from '../format/keys.ts';
import type { Directory } from './directory.ts';
import { DamagedTable, RunCursor } from './run-cursor.ts';
import { KEY_TRAILER_BYTES } from './table-block.ts';
import type { TableFile, Version } from './version.ts';
import type { Change } from './write-batch.ts';

/** The bytes of keys and values between two pauses. */
const STEP_BYTES = 4 << 20;

interface Run {
  readonly cursor: RunCursor;
  /** LevelDB looks into the run with the lowest rank first. */
  readonly rank: number;
}

/**
 * Yields the newest version of each split or misordered key in the order of the keys, and null
 * where the caller may pause. It does not look into the logs. Throws DamagedTable.
 */
export function* findSplitKeys(directory: Directory, version: Version): Generator<Change | null> {
  const runs = sortedRuns(version)
    .map((tables, rank): Run => ({ cursor: new RunCursor(directory, tables), rank }))
    .filter(({ cursor }) => cursor.next())
    .sort(compareRuns);
  const versions = new KeyVersions();
  let bytes = 0;
  while (runs.length > 0) {
    const run = runs[0]!;
    const { cursor } = run;
    if (versions.isOver(cursor)) {
      if (versions.isAffected) yield versions.newest();
      versions.begin(run);
    } else versions.add(run);

    bytes += versions.lastBytes;
    if (cursor.next()) sinkFirst(runs);
    else runs.shift();
    if (bytes < STEP_BYTES) continue;
    bytes = 0;
    yield null;
  }
  if (versions.isAffected) yield versions.newest();
}

/** Collects the versions of one key after the other. */
class KeyVersions {
  isAffected = false;
  /** The size of the entry that was taken last. */
  lastBytes = 0;
  #key = new Uint8Array(64);
  /** It is -1 before the first key. */
  #keyLength = -1;
  #sequence = 0;
  #value: Uint8Array | null = null;
  #table!: TableFile;
  #rank = 0;

  /** Whether the cursor has another key. */
  isOver({ entry, table }: RunCursor): boolean {
    if (this.#keyLength === -1) return true;
    const order = compareBytes(entry.key, entry.userKeyLength, this.#key, this.#keyLength);
    // A compaction has given new checksums to a damaged key.
    if (order < 0) throw new DamagedTable(table);
    return order > 0;
  }

  begin(run: Run): void {
    const { key, userKeyLength } = run.cursor.entry;
    if (userKeyLength > this.#key.length) this.#key = new Uint8Array(key.length);
    copyInto(this.#key, 0, key, 0, userKeyLength);
    this.#keyLength = userKeyLength;
    this.#sequence = -1;
    this.add(run);
    this.isAffected = false;
  }

  add({ cursor: { entry, sequence, table }, rank }: Run): void {
    const { value } = entry;
    this.lastBytes = this.#keyLength + KEY_TRAILER_BYTES + value.length;
    if (sequence <= this.#sequence) {
      this.isAffected ||= rank === this.#rank && table !== this.#table;
      return;
    }
    this.isAffected = true;
    this.#sequence = sequence;
    this.#value = entry.isDeletion ? null : value;
    this.#table = table;
    this.#rank = rank;
  }

  /** Returns a copy, which does not keep the part of the table around it. */
  newest(): Change {
    const key = textOfKey(this.#key, this.#keyLength);
    if (key === null) throw new DamagedTable(this.#table);
    return { key, sequence: this.#sequence, value: this.#value?.slice() ?? null };
  }
}

/** The tables of level 0 from the newest on, and then each lower level. */
function sortedRuns({ tables }: Version): TableFile[][] {
  const all = [...tables.values()];
  const inLevel = (level: number): TableFile[] => all.filter((table) => table.level === level);
  const top = inLevel(0).sort((one, other) => other.number - one.number);
  const depth = all.reduce((deepest, { level }) => Math.max(deepest, level), 0);
  const lower = Array.from({ length: depth }, (_, at) => inLevel(at + 1).sort(compareTables));
  return [...top.map((table) => [table]), ...lower];
}

/** Orders tables by their first keys, and the versions of a key from the newest on. */
function compareTables({ smallest: one }: TableFile, { smallest: other }: TableFile): number {
  const trailer = (key: Uint8Array): Uint8Array => key.subarray(-KEY_TRAILER_BYTES).toReversed();
  return (
    compareBytes(one, one.length - KEY_TRAILER_BYTES, other, other.length - KEY_TRAILER_BYTES) ||
    compareBytes(trailer(other), KEY_TRAILER_BYTES, trailer(one), KEY_TRAILER_BYTES)
  );
}

function compareRuns(one: Run, other: Run): number {
  const a = one.cursor.entry;
  const b = other.cursor.entry;
  return compareBytes(a.key, a.userKeyLength, b.key, b.userKeyLength) || one.rank - other.rank;
}

/** Restores the order after the first run has advanced. */
function sinkFirst(runs: Run[]): void {
  const run = runs[0]!;
  let at = 0;
  for (; at + 1 < runs.length && compareRuns(runs[at + 1]!, run) < 0; at += 1) {
    runs[at] = runs[at + 1]!;
  }
  runs[at] = run;
}

function compareBytes(a: Uint8Array, aLength: number, b: Uint8Array, bLength: number): number {
  const shared = Math.min(aLength, bLength);
  for (let i = 0; i < shared; i += 1) if (a[i] !== b[i]) return a[i]! - b[i]!;
  return aLength - bLength;
}
