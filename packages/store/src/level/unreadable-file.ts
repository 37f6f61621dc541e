/** Tells a disk that reports errors from bytes that are wrong. Only the first may pass. */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { readWhole } from '../leveldb-reader/directory.ts';
import { RealDirectory } from './files.ts';

/** Reads all files below a folder whose database is closed. Returns the first that has an EIO. */
export function findUnreadable(folder: string): string | null {
  const directory = new RealDirectory(folder);
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const file = path.join(folder, entry.name);
    if (entry.isFile() && readWhole(directory, entry.name).unreadable.length > 0) return file;
    const below = entry.isDirectory() ? findUnreadable(file) : null;
    if (below !== null) return below;
  }
  return null;
}
