/**
 * Compiled code and templates, in the user's cache folder. A file is named by a hash of all that it
 * depends on, and appears complete or not at all, so processes can share the cache without a lock.
 */
import { createHash, randomUUID } from 'node:crypto';
import {
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  rmSync,
  statSync,
  utimesSync,
} from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import { env } from 'node:process';
import { ServerError } from '../frames.ts';

/** Templates take tens of megabytes, and each change of a schema makes another. */
const MAX_BYTES = 1024 ** 3;
/** Files that were used this recently may be about to be opened, and are never removed. */
const RECENT_MS = 10 * 60_000;
const PARTIAL = '.partial';

export function keyOf(...parts: readonly unknown[]): string {
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 24);
}

function cacheFolder(): string {
  return path.resolve(env.XDG_CACHE_HOME || path.join(homedir(), '.cache'), 'seedraft', 'servers');
}

/** Returns the path of a file in the cache, or null if it is not there. */
export function lookUp(name: string): string | null {
  const file = path.join(cacheFolder(), name);
  if (!existsSync(file)) return null;
  try {
    utimesSync(file, new Date(), new Date());
  } catch {
    // A read-only cache is still good.
  }
  return file;
}

/**
 * Adds a file, which `write` creates at the path that it is given. If another process has added it
 * meanwhile, that one stays, so that all use the same bytes.
 */
export function store(name: string, write: (path: string) => void): string {
  const folder = cacheFolder();
  const file = path.join(folder, name);
  const partial = `${file}.${randomUUID()}${PARTIAL}`;
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    write(partial);
    linkSync(partial, file);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    if (code !== 'EEXIST' || lookUp(name) === null) throw unwritable(code);
  } finally {
    if (existsSync(partial)) rmSync(partial);
  }
  prune(folder);
  return file;
}

export function cached(name: string, write: (path: string) => void): string {
  return lookUp(name) ?? store(name, write);
}

function unwritable(code: string): ServerError {
  return new ServerError(
    `the cache ${cacheFolder()} cannot be written (${code}). Name another folder: export XDG_CACHE_HOME=$PWD/.cache`,
  );
}

/**
 * Removes what interrupted writers have left, and the least recently used files beyond the limit.
 */
function prune(folder: string): void {
  const files = readdirSync(folder).flatMap((name) => {
    const stats = statSync(path.join(folder, name), { throwIfNoEntry: false });
    return stats?.isFile() ? [{ name, size: stats.size, used: stats.mtimeMs }] : [];
  });

  let total = 0;
  for (const { name, size, used } of files.sort((one, other) => other.used - one.used)) {
    total += size;
    const isSpare = total > MAX_BYTES || name.endsWith(PARTIAL);
    if (isSpare && used < Date.now() - RECENT_MS) rmSync(path.join(folder, name), { force: true });
  }
}
