/**
 * Distinguishes the files in a data directory: those of the member, those of the file system or
 * volume, and others. Only those of the member are counted, checked and missed.
 */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { LOCK_DIRECTORY } from './exclusive.ts';
import { bytesBelow } from './files.ts';
import { isVacant } from './generation.ts';
import { type Refused, refused } from './refusal.ts';

const OWN =
  /^(store-\d{6,}(\.new|\.kept|\.old)?|rows-\d{6,}(\.old)?|last-stop(-before)?\.json|last-commit\.json(\.new)?|promised-\d+)$/;
/** Created by ext4, by network storage with snapshots, and by desktops. */
const OF_VOLUMES =
  /^(lost\+found|\.snapshots?|\.zfs|\.Trash.*|\.fseventsd|\.Spotlight-V100|\$RECYCLE\.BIN|System Volume Information)$/;

const isOwn = (name: string): boolean => name === LOCK_DIRECTORY || OWN.test(name);

export function ownBytes(directory: string): number {
  return bytesBelow(directory, isOwn);
}

/**
 * True if a member can be created here without losing data: there are only files of the volume, and
 * the remains of an interrupted creation.
 */
export function isFree(directory: string): boolean {
  const unfinished = /\.new$/;
  return readdirSync(directory).every(
    (name) =>
      OF_VOLUMES.test(name) || name === LOCK_DIRECTORY || (OWN.test(name) && unfinished.test(name)),
  );
}

/**
 * A refusal if a member used this directory and its store is missing, perhaps only until a volume
 * is mounted; otherwise null.
 */
export function refusalOfAbandoned(directory: string): Refused | null {
  if (!isVacant(directory)) return null;
  const traces = readdirSync(directory).filter(isOwn);
  if (traces.length === 0) return null;
  const paths = traces.map((name) => path.join(directory, name)).join(' ');
  return refused(
    'STORE_MISSING',
    `${directory} was used by a member (${traces.join(', ')}), but its store is missing: is the volume mounted? To start over without its data, remove ${paths}`,
  );
}
