/**
 * Verifies all files of a state on disk without LevelDB, and changes nothing: for commands that
 * examine a directory.
 */
import { existsSync, readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import type { SnapshotMetadata } from '../../../core/src/index.ts';
import { readWhole } from '../leveldb-reader/directory.ts';
import { recordsOf } from '../leveldb-reader/scan.ts';
import { type FoundRows, HEAD_KEY, recoverRows } from '../rows/rows.ts';
import { lengthOfWhole } from '../rows/sealed-row.ts';
import { SPACE_KEY, type Space, spaceIn } from '../rows/value-log.ts';
import { contentFilesIn } from './content-files.ts';
import { RealDirectory } from './files.ts';
import { contentsIn, hasRows, locationOf, newestIn } from './row-folders.ts';

const isReadAtStart = (key: string): boolean =>
  key === HEAD_KEY || key === SPACE_KEY || key.startsWith('s');

/** The state in the rows of a data directory, or null if there is none or it is damaged. */
export function examineRows(directory: string, incarnation: string): SnapshotMetadata | null {
  if (!hasRows(directory)) return null;
  const location = locationOf(directory, newestIn(directory));
  const records = recordsOf(new RealDirectory(location), isReadAtStart);
  if (records === null) return null;

  const found: FoundRows = {
    get: (key) => records.find((record) => record.key === key)?.value ?? null,
    between: (from, before) => records.filter(({ key }) => key >= from && key < before),
  };
  const state = recoverRows(found, incarnation);
  const isWhole = state !== null && isValueLogIntact(contentsIn(location), spaceIn(found)!);
  return isWhole ? state.saved.snapshot : null;
}

/** A fingerprint of the rows' files, which changes with each write. */
export function stampOfRows(directory: string): string {
  if (!hasRows(directory)) return '';
  const location = locationOf(directory, newestIn(directory));
  const sizeOf = (name: string) => statSync(path.join(location, name), { throwIfNoEntry: false });
  return [location, ...readdirSync(location).map((name) => [name, sizeOf(name)?.size])].join();
}

function isValueLogIntact(folder: string, { first, next }: Space): boolean {
  if (first === next) return true;
  const files = existsSync(folder) ? contentFilesIn(folder) : [];
  const start = files.findLastIndex(({ from }) => from <= first);
  if (start === -1) return false;

  const reader = new RealDirectory(folder);
  let verified = files[start]!.from;
  for (const { from, name } of files.slice(start)) {
    if (from !== verified || verified >= next) break;
    verified += lengthOfWhole(from, readWhole(reader, name).bytes);
  }
  return verified >= next;
}
