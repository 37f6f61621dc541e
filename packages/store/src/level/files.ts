/**
 * Access to real files: reading for recovery, and writing what must survive a power loss. A name is
 * made durable only after the bytes to which it leads. Apart from the tail marker of a running
 * member, no other code in this package changes files that LevelDB does not own.
 */
import {
  closeSync,
  copyFileSync,
  existsSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  linkSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs';
import path from 'node:path';
import type { Directory } from '../leveldb-reader/directory.ts';
import { codeOf, orElse } from './refusal.ts';
import { renameWithRetries } from './rename.ts';

/**
 * The directory port of recovery, for a real directory. It opens only the files that are read,
 * because closing a file would release LevelDB's lock on it.
 */
export class RealDirectory implements Directory {
  readonly #path: string;

  constructor(directory: string) {
    this.#path = directory;
  }

  list(): readonly string[] {
    return readdirSync(this.#path);
  }

  size(name: string): number {
    return statSync(path.join(this.#path, name)).size;
  }

  read(name: string, offset: number, length: number): Uint8Array | null {
    const descriptor = openSync(path.join(this.#path, name), 'r');
    try {
      const bytes = new Uint8Array(length);
      return bytes.subarray(0, readSync(descriptor, bytes, 0, length, offset));
    } catch (thrown) {
      // EIO concerns one position; any other error concerns the whole directory.
      if (codeOf(thrown) === 'EIO') return null;
      throw thrown;
    } finally {
      closeSync(descriptor);
    }
  }
}

/** Called before each change with its name, so that tests can simulate a crash at that point. */
export type Watcher = (operation: string) => void;

export class DurableFiles {
  readonly #before: Watcher;

  constructor(before: Watcher = () => {}) {
    this.#before = before;
  }

  /** Creates the parents too. New directories are durable, and readable only by their owner. */
  makeDirectory(directory: string): void {
    this.#before(`mkdir ${directory}`);
    // The path that `mkdirSync` returns is of no use, since Windows spells it in another way.
    const parents: string[] = [];
    for (let at = path.resolve(directory); at !== path.dirname(at) && !existsSync(at);) {
      at = path.dirname(at);
      parents.push(at);
    }
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    for (const parent of parents) this.syncDirectory(parent);
  }

  /** Writes a new file, or one that is not in use yet. Its bytes are durable, but not its name. */
  write(file: string, bytes: Uint8Array): void {
    this.#before(`write ${file}`);
    const descriptor = openSync(file, 'w');
    try {
      writeFully(descriptor, bytes, 0);
      fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
  }

  /** Overwrites bytes in place, durably. */
  overwrite(file: string, offsets: readonly number[], bytes: Uint8Array): void {
    this.#before(`overwrite ${file}`);
    const descriptor = openSync(file, 'r+');
    try {
      for (const offset of offsets) writeFully(descriptor, bytes, offset);
      fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
  }

  truncate(file: string, size: number): void {
    this.#before(`truncate ${file}`);
    const descriptor = openSync(file, 'r+');
    try {
      ftruncateSync(descriptor, size);
      fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
  }

  /** Atomic, and durable on return. Both names must be in the same directory. */
  rename(from: string, to: string): void {
    this.#before(`rename ${from}`);
    renameWithRetries(from, to);
    this.syncDirectory(path.dirname(to));
  }

  /** Gives a file a second name, which is not yet durable. FAT and some shares have no links. */
  linkOrCopy(from: string, to: string): void {
    this.#before(`link ${from}`);
    if (!tryLink(from, to)) copyFileSync(from, to);
  }

  remove(name: string): void {
    this.#before(`remove ${name}`);
    rmSync(name, { recursive: true, force: true, maxRetries: 5 });
    this.syncDirectory(path.dirname(name));
  }

  /** Syncs every file of a directory, then the directory itself. */
  syncAll(directory: string): void {
    for (const name of readdirSync(directory)) {
      this.#before(`sync ${name}`);
      const descriptor = openSync(path.join(directory, name), 'r+');
      fsyncSync(descriptor);
      closeSync(descriptor);
    }
    this.syncDirectory(directory);
  }

  syncDirectory(directory: string): void {
    // Windows documents no way to sync a directory, so a power loss may undo a change of names.
    if (process.platform === 'win32') return;
    this.#before(`sync ${directory}`);
    const descriptor = openSync(directory, 'r');
    try {
      fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
  }
}

/** Makes a hard link. Returns false between file systems, and on those that have none. */
export function tryLink(from: string, to: string): boolean {
  try {
    linkSync(from, to);
    return true;
  } catch (thrown) {
    if (codeOf(thrown) === 'ENOENT' || codeOf(thrown) === 'EEXIST') throw thrown;
    return false;
  }
}

/** Repeats partial writes until all bytes are written. */
export function writeFully(descriptor: number, bytes: Uint8Array, offset: number): void {
  let done = 0;
  while (done < bytes.length) {
    done += writeSync(descriptor, bytes, done, bytes.length - done, offset + done);
  }
}

/**
 * Whether the open file still has a name. It has none if the directory of a running member was
 * removed.
 */
export function isLinked(descriptor: number): boolean {
  return fstatSync(descriptor).nlink > 0;
}

/** Total size of all files below a directory. Files that vanish or cannot be read are ignored. */
export function bytesBelow(
  directory: string,
  counts: (name: string) => boolean = () => true,
): number {
  let sum = 0;
  for (const entry of orElse([], () => readdirSync(directory, { withFileTypes: true }))) {
    if (!counts(entry.name)) continue;
    const name = path.join(directory, entry.name);
    sum += entry.isDirectory() ? bytesBelow(name) : orElse(0, () => statSync(name).size);
  }
  return sum;
}
