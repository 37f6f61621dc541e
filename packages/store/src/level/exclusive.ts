/**
 * Exclusive access of one process to a data directory, from before the first read. LevelDB's own
 * lock is taken too late, while the database is opened, and Node has no function for file locks. So
 * this code holds LevelDB's lock on a separate, empty database. The operating system releases it
 * when the process ends, however that happens, and it works across containers; a file with a
 * process id does neither.
 */
import { readdirSync, realpathSync } from 'node:fs';
import path from 'node:path';
import { type Database, isLocked, openDatabase } from './database.ts';
import type { DurableFiles } from './files.ts';
import { type Found, findGeneration } from './generation.ts';
import { claimInProcess } from './process-claim.ts';
import { lockedRefusal, type Refused, refusalOf, refused } from './refusal.ts';

export const LOCK_DIRECTORY = 'lock';
/**
 * Attempts to open the lock database. It may be damaged, or another process may be deleting it;
 * then it is created again.
 */
const ATTEMPTS = 5;

export interface Exclusive {
  release(): Promise<void>;
}

export async function takeExclusively(
  files: DurableFiles,
  directory: string,
): Promise<Exclusive | Refused> {
  const location = path.join(directory, LOCK_DIRECTORY);
  files.makeDirectory(location);
  const endClaim = await claimInProcess(location);
  if (endClaim === null) {
    return refused(
      'DIRECTORY_LOCKED',
      `${directory} is in use in this process: is this member running already? Stop it first`,
    );
  }

  let database: Database | null = null;
  try {
    // The previous holder may have been killed between a rename and its sync.
    files.syncDirectory(directory);
    database = await openLock(files, location);
  } finally {
    if (database === null) endClaim();
  }
  if (database === null) return lockedRefusal(directory);
  let releasing: Promise<void> | undefined;
  return { release: () => (releasing ??= database.close().finally(endClaim)) };
}

/** Returns null if another process holds the lock. */
async function openLock(files: DurableFiles, location: string): Promise<Database | null> {
  // Within one process, LevelDB tells locks apart by their paths. Only the native function gives
  // each path one case, but it fails on some volumes of Windows.
  const canonical = (process.platform === 'darwin' ? realpathSync.native : realpathSync)(location);
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await openDatabase(canonical, 'either');
    } catch (thrown) {
      if (isLocked(thrown)) return null;
      if (attempt === ATTEMPTS) throw thrown;
      clear(files, location);
    }
  }
}

/**
 * Runs `work` with the directory locked. `prepare` runs before the lock is taken, and may refuse.
 * Errors of the operating system become refusals.
 */
export async function exclusively<Done>(
  files: DurableFiles,
  directory: string,
  prepare: () => Refused | undefined,
  work: (found: Found) => Promise<Done | Refused>,
): Promise<Done | Refused> {
  try {
    const refusal = prepare();
    if (refusal !== undefined) return refusal;
    const held = await takeExclusively(files, directory);
    if ('outcome' in held) return held;
    try {
      return await work(findGeneration(directory));
    } finally {
      await held.release();
    }
  } catch (thrown) {
    return refusalOf(thrown, directory);
  }
}

/**
 * Deletes everything but the lock file itself: otherwise two processes could each lock a file of
 * their own.
 */
function clear(files: DurableFiles, location: string): void {
  for (const name of readdirSync(location)) {
    if (name !== 'LOCK') files.remove(path.join(location, name));
  }
}
