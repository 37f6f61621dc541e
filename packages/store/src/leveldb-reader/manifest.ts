/**
 * Reads a MANIFEST, and finds the version of a database whose last change of files a power cut has
 * interrupted.
 *
 * LevelDB appends an edit before it syncs the directory and the MANIFEST. So the edit may be torn,
 * or may survive without the name of a file that it adds. When LevelDB opens, it renames CURRENT
 * and deletes the old files without a sync between, so a deletion may survive without the rename.
 * In both cases a neighbouring version still has all its files, and with its logs it holds all data.
 * Damage to a completed edit finds no such version, because LevelDB has deleted the replaced files.
 */
import { utf8Decode, utf8Encode } from '../../../codec/src/index.ts';
import { type Directory, readWhole } from './directory.ts';
import { CURRENT_FILE, logName, manifestName, manifestNumber, tableName } from './file-names.ts';
import { type FileDefect, type LogRecord, readLog } from './log-reader.ts';
import { Version } from './version.ts';

export interface Manifest {
  /** The result of all intact edits. */
  readonly version: Version;
  readonly edits: readonly LogRecord[];
  /** The defect at the end, after which no edit is intact, or null. */
  readonly tail: FileDefect | null;
}

/** Returns the first defect instead if an edit before the last is damaged. */
export function parseManifest(bytes: Uint8Array): Manifest | FileDefect {
  const { records: edits, damages, tail } = readLog(bytes);
  if (damages.length > 0) return damages[0]!;
  if (edits.length === 0) return { offset: 0, reason: 'has no intact edit' };
  const version = new Version();
  for (const { offset, bytes: edit } of edits) {
    if (!version.apply(edit)) return { offset, reason: 'an edit cannot be decoded' };
  }
  return { version, edits, tail };
}

/** The name of the MANIFEST in the bytes of CURRENT, or null. */
export function manifestNamedIn(current: Uint8Array): string | null {
  return /^(MANIFEST-\d+)\n$/.exec(utf8Decode(current) ?? '')?.[1] ?? null;
}

/** Whether the tables of a version and its first log are among `names`. */
export function hasAllFiles(version: Version, names: ReadonlySet<string>): boolean {
  const tables = [...version.tables.keys()];
  return names.has(logName(version.logNumber)) && tables.every((one) => names.has(tableName(one)));
}

/** A version that has all its files, and the changes after which LevelDB opens that version. */
export interface ManifestRepair {
  readonly version: Version;
  readonly manifest: string;
  /** The length to which the MANIFEST must be cut, or null if it stays whole. */
  readonly length: number | null;
  /** The new bytes of CURRENT, or null if CURRENT names this MANIFEST already. */
  readonly current: Uint8Array | null;
}

/**
 * Returns null if the version that CURRENT names is whole, or if no other version is. It goes back
 * by at most one edit, and forward only to a newer MANIFEST. To read all files instead would bring
 * deleted keys back from obsolete tables.
 */
export function findManifestRepair(directory: Directory): ManifestRepair | null {
  const names = new Set(directory.list());
  const read = (name: string): Uint8Array | null => {
    const contents = names.has(name) ? readWhole(directory, name) : null;
    return contents?.unreadable.length === 0 ? contents.bytes : null;
  };
  const named = manifestNamedIn(read(CURRENT_FILE) ?? new Uint8Array(0));
  if (named === null) return null;

  const numbers = [...names].map(manifestNumber).filter((one) => one >= manifestNumber(named));
  for (const manifest of numbers.sort((one, other) => one - other).map(manifestName)) {
    const bytes = read(manifest);
    // The error may pass, and an unread MANIFEST may be whole.
    if (bytes === null) return null;
    const whole = lastWholeVersion(bytes, names);
    if (whole === null) continue;
    if (manifest !== named) return { ...whole, manifest, current: utf8Encode(`${manifest}\n`) };
    return whole.length === null ? null : { ...whole, manifest, current: null };
  }
  return null;
}

function lastWholeVersion(
  bytes: Uint8Array,
  names: ReadonlySet<string>,
): Pick<ManifestRepair, 'version' | 'length'> | null {
  const parsed = parseManifest(bytes);
  if (!('version' in parsed)) return null;
  const { version, edits, tail } = parsed;
  if (hasAllFiles(version, names)) return { version, length: tail?.offset ?? null };
  // LevelDB begins an edit only when the one before is durable.
  if (tail !== null) return null;

  const length = edits.at(-1)!.offset;
  const earlier = parseManifest(bytes.subarray(0, length));
  const isWhole = 'version' in earlier && hasAllFiles(earlier.version, names);
  return isWhole ? { version: earlier.version, length } : null;
}
