/**
 * Keeps LevelDB's newest files open, so that deleting them is quick. LevelDB deletes the inputs of
 * a compaction while it holds the lock that each read needs, and a member reads rows synchronously.
 * Freeing their blocks can take hundreds of milliseconds. The blocks of an open file are freed only
 * when it is closed, which happens here, in the thread pool.
 */
import { type FileHandle, open, readdir } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { freeBytesOf } from './volume.ts';

/** LOCK must never match, since closing any descriptor of it would release LevelDB's lock. */
const DATA_FILE = /^\d+\.(ldb|log)$/;
/**
 * These two limits keep the descriptors within the reserve that clients cannot take. Older tables
 * lie in the deeper levels, of which one compaction deletes only about a dozen.
 */
const MAX_NEWEST = 80;
const MAX_LARGE = 16;
/** A larger file holds a whole write buffer. It stays open when newer files appear. */
const LARGE_BYTES = 8 << 20;
/** A fuller disk needs the space of deleted files at once, so none is held. */
const MIN_FREE_BYTES = 2 * 2 ** 30;
const INTERVAL_MS = 500;

export class HeldFiles {
  readonly #location: string;
  readonly #handles = new Map<string, FileHandle>();
  readonly #abortController = new AbortController();
  readonly #running: Promise<void> | null;

  constructor(location: string) {
    this.#location = location;
    // Windows may go on listing a deleted file for as long as it is open.
    this.#running = process.platform === 'win32' ? null : this.#run();
  }

  async close(): Promise<void> {
    this.#abortController.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { signal } = this.#abortController;
    while (await pause(INTERVAL_MS, true, { ref: false, signal }).catch(() => false)) {
      // A missing or failing disk also fails the next batch, which reports it.
      await this.#holdOnly(await this.#choose().catch(() => []));
    }
    await this.#holdOnly([]);
  }

  async #choose(): Promise<readonly string[]> {
    if (freeBytesOf(this.#location) < MIN_FREE_BYTES) return [];
    const names = (await readdir(this.#location))
      .filter((name) => DATA_FILE.test(name))
      .sort((one, other) => Number.parseInt(other, 10) - Number.parseInt(one, 10));

    const large: string[] = [];
    for (const name of names.slice(MAX_NEWEST)) {
      const handle = this.#handles.get(name);
      // A log may still be small, but it grows to the size of the write buffer.
      if (name.endsWith('.log') || (handle && (await handle.stat()).size > LARGE_BYTES))
        large.push(name);
    }
    return [...names.slice(0, MAX_NEWEST), ...large.slice(0, MAX_LARGE)];
  }

  /** Files are closed one at a time, so that the other threads stay free for the Raft log. */
  async #holdOnly(names: readonly string[]): Promise<void> {
    for (const [name, handle] of this.#handles) {
      if (names.includes(name)) continue;
      this.#handles.delete(name);
      await handle.close().catch(() => {});
    }
    for (const name of names) {
      if (this.#handles.has(name)) continue;
      // A compaction may have deleted the file since it was listed.
      const handle = await open(path.join(this.#location, name)).catch(() => null);
      if (handle !== null) this.#handles.set(name, handle);
    }
  }
}
