/** Folders in the user's cache. A file there is named by a hash of all that it depends on. */
import { createHash } from 'node:crypto';
import { readdirSync, rmSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import { env } from 'node:process';

/** Files that were used this recently may be about to be opened, and are never removed. */
const RECENT_MS = 10 * 60_000;
/** Ends the name of a file that is still being written. */
export const PARTIAL = '.partial';

export function keyOf(...parts: readonly unknown[]): string {
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 24);
}

export function cacheFolder(name: 'servers' | 'code'): string {
  return path.resolve(env.XDG_CACHE_HOME || path.join(homedir(), '.cache'), 'seedraft', name);
}

/**
 * Removes what interrupted writers have left, and the least recently used files beyond the limit.
 */
export function prune(folder: string, maxBytes: number): void {
  const files = readdirSync(folder).flatMap((name) => {
    const stats = statSync(path.join(folder, name), { throwIfNoEntry: false });
    return stats?.isFile() ? [{ name, size: stats.size, used: stats.mtimeMs }] : [];
  });

  let total = 0;
  for (const { name, size, used } of files.sort((one, other) => other.used - one.used)) {
    total += size;
    const isSpare = total > maxBytes || name.endsWith(PARTIAL);
    if (isSpare && used < Date.now() - RECENT_MS) rmSync(path.join(folder, name), { force: true });
  }
}
