/**
 * Compiled code and templates, in the user's cache folder. A file is named by a hash of all that it
 * depends on, and appears complete or not at all, so processes can share the cache without a lock.
 */
import { randomUUID } from 'node:crypto';
import { existsSync, linkSync, mkdirSync, rmSync, utimesSync } from 'node:fs';
import path from 'node:path';
import { cacheFolder, PARTIAL, prune } from '../../loader/cache-folder.ts';
import { ServerError } from '../frames.ts';

/** Templates take tens of megabytes, and each change of a schema makes another. */
const MAX_BYTES = 1024 ** 3;

/** Returns the path of a file in the cache, or null if it is not there. */
export function lookUp(name: string): string | null {
  const file = path.join(cacheFolder('servers'), name);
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
  const folder = cacheFolder('servers');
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
  prune(folder, MAX_BYTES);
  return file;
}

export function cached(name: string, write: (path: string) => void): string {
  return lookUp(name) ?? store(name, write);
}

function unwritable(code: string): ServerError {
  return new ServerError(
    `the cache ${cacheFolder('servers')} cannot be written (${code}). Name another folder: export XDG_CACHE_HOME=$PWD/.cache`,
  );
}
