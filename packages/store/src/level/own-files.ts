/**
 * Classifies the files in a data directory: the member's, the file system's, and others. Only the
 * member's are counted and checked.
 */
import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { LOCK_DIRECTORY } from './exclusive.ts';
import { bytesBelow } from './files.ts';
import { isVacant } from './generation.ts';
import { type Refused, refused } from './refusal.ts';

/** The folder in which the member of a user's protocol keeps its records. */
export const RECORDS_DIRECTORY = 'records';

/** The folders in which LevelDB may have been opened. */
export const DATABASE_FOLDER = /^((store|rows)-\d{6,}|records)$/;

const OWN_FILES =
  /^(store-\d{6,}(\.new|\.kept|\.old)?|rows-\d{6,}(\.old)?|last-stop(-before)?\.json|last-commit\.json(\.new)?|replay-hashes(\.new)?|running-handler|held-work|restored(-[0-9a-f]{8}){2}|machine-files|machine-identity(\.new)?|promised-\d+|state-[a-z]+-[0-9a-f]{8}|joined-[0-9a-f]{32}|directory(-\d+){4}|machine-[\w.-]+\.mark)$/;
/** Created by ext4, by network storage with snapshots, and by desktops. */
const VOLUME_FILES =
  /^(lost\+found|\.snapshots?|\.zfs|\.Trash.*|\.fseventsd|\.Spotlight-V100|\$RECYCLE\.BIN|System Volume Information)$/;

const isOwn = (name: string): boolean => name === LOCK_DIRECTORY || OWN_FILES.test(name);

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
      VOLUME_FILES.test(name) ||
      name === LOCK_DIRECTORY ||
      name === `${RECORDS_DIRECTORY}.new` ||
      (OWN_FILES.test(name) && unfinished.test(name)),
  );
}

/**
 * Returns a refusal if a member used this directory and its store is missing, perhaps only until a
 * volume is mounted. Otherwise returns null.
 */
export function refusalOfAbandoned(directory: string): Refused | null {
  if (!isVacant(directory)) return null;
  if (existsSync(path.join(directory, RECORDS_DIRECTORY, 'TAIL')))
    return refused(
      'IDENTITY_MISMATCH',
      `${directory} belongs to a member of your own protocol: give this member its own directory`,
    );
  const traces = readdirSync(directory).filter(isOwn);
  if (traces.length === 0) return null;
  const paths = traces.map((name) => path.join(directory, name)).join(' ');
  return refused(
    'STORE_MISSING',
    `${directory} was used by a member (${traces.join(', ')}), but its store is missing: is the volume mounted? To start over without its data, remove ${paths}`,
  );
}
