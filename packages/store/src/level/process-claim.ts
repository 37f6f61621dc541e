/**
 * Keeps two users within one process from a lock. LevelDB takes a POSIX lock, which belongs to the
 * whole process, and which closing any descriptor of its file releases. So a second attempt must be
 * refused before LevelDB opens that file.
 *
 * Threads and copies of this package share no variable, but they share their descriptors. A claim
 * is therefore an open descriptor of the lock's folder. It does not depend on the path, ends with
 * its thread, and is not inherited by child processes.
 */
import {
  type BigIntStats,
  closeSync,
  fstatSync,
  openSync,
  readdirSync,
  readFileSync,
  statSync,
} from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { codeOf, orElse } from './refusal.ts';

/** Two threads that claim at the same moment both step back, and try again at random times. */
const ATTEMPTS = 20;
const MAX_PAUSE_MS = 30;

/** Returns the function that ends the claim, or null if the folder is taken in this process. */
export async function claimInProcess(folder: string): Promise<(() => void) | null> {
  // The locks of Windows belong to a handle.
  if (process.platform === 'win32') return () => {};
  for (let attempt = 1; attempt <= ATTEMPTS; attempt += 1) {
    const claim = openSync(folder, 'r');
    let isWon = false;
    try {
      const others = openDescriptors().filter(({ descriptor }) => descriptor !== claim);
      const pointingAt = (file: BigIntStats | undefined): Opened[] =>
        others.filter(({ stats }) => stats.ino === file?.ino && stats.dev === file.dev);
      const lock = statSync(path.join(folder, 'LOCK'), { bigint: true, throwIfNoEntry: false });
      if (pointingAt(lock).some(holdsLock)) return null;
      isWon = pointingAt(fstatSync(claim, { bigint: true })).length === 0;
      if (isWon) return () => closeSync(claim);
    } finally {
      if (!isWon) closeSync(claim);
    }
    await pause(Math.random() * MAX_PAUSE_MS);
  }
  return null;
}

interface Opened {
  readonly descriptor: number;
  readonly stats: BigIntStats;
}

/** Empty on a system that does not list them, such as Linux without /proc. */
function openDescriptors(): Opened[] {
  let names: string[];
  try {
    names = readdirSync(process.platform === 'linux' ? '/proc/self/fd' : '/dev/fd');
  } catch (thrown) {
    if (codeOf(thrown) === 'EMFILE' || codeOf(thrown) === 'ENFILE') throw thrown;
    return [];
  }
  // Some are closed by now, among them that of the listing.
  return names
    .map(Number)
    .flatMap((descriptor) =>
      orElse([], () => [{ descriptor, stats: fstatSync(descriptor, { bigint: true }) }]),
    );
}

/**
 * Whether the descriptor holds a POSIX lock, which only Linux reports. This also finds a holder
 * that has made no claim. A descriptor that was inherited from the parent process holds no lock.
 */
function holdsLock({ descriptor }: Opened): boolean {
  return /^lock:/m.test(
    orElse('', () => readFileSync(`/proc/self/fdinfo/${descriptor}`, 'latin1')),
  );
}
