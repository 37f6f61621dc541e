/**
 * Keeps LevelDB's newest files open, so that deleting them is quick. LevelDB deletes the inputs of
 * a compaction while it holds the lock that each read needs, and a member reads rows synchronously.
 * Freeing their blocks can take hundreds of milliseconds. The blocks of an open file are freed only
 * when it is closed, which happens here, in the thread pool.
 */
import { type FileHandle, open, readdir } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { codeOf } from './refusal.ts';
import { freeBytesOf } from './volume.ts';

/** LOCK must never match, since closing any descriptor of it would release LevelDB's lock. */
const DATA_FILE = /^\d+\.(ldb|log)$/;
/**
 * The node reserves descriptors for the sum of these two limits (net/connection-limit.ts). Older
 * tables lie in the deeper levels, of which one compaction deletes only about a dozen.
 */
const MAX_NEWEST = 80;
const MAX_LARGE = 16;
/** A table above this size contains a whole write buffer. It stays open when newer ones appear. */
const LARGE_BYTES = 8 << 20;
/** With less free space than this, no file is held, so that a deletion frees space at once. */
const MIN_FREE_BYTES = 2 * 2 ** 30;
const INTERVAL_MS = 500;

export class HeldFiles {
  readonly #location: string;
  readonly #handles = new Map<string, FileHandle>();
  readonly #abortController = new AbortController();
  readonly #running: Promise<void> | null;

  constructor(location: string) {
    this.#location = location;
    // Windows may list a deleted file for as long as it is open, so it would never be closed.
    this.#running = process.platform === 'win32' ? null : this.#run();
  }

  async close(): Promise<void> {
    this.#abortController.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { signal } = this.#abortController;
    while (await pause(INTERVAL_MS, true, { ref: false, signal }).catch(() => false)) {
      try {
        await this.#holdOnly(await this.#choose());
      } catch {
        // If descriptors have run out, LevelDB needs these. The next batch reports a failing disk.
        await this.#holdOnly([]);
      }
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

  /**
   * Files are closed one at a time, so that the other threads stay free for the Raft log. Closing
   * is slow, so new files are opened first, as far as the limits allow.
   */
  async #holdOnly(names: readonly string[]): Promise<void> {
    const unwanted = [...this.#handles.keys()].filter((name) => !names.includes(name));
    for (const name of names) {
      if (this.#handles.has(name)) continue;
      if (this.#handles.size >= MAX_NEWEST + MAX_LARGE) await this.#release(unwanted.pop()!);
      try {
        this.#handles.set(name, await open(path.join(this.#location, name)));
      } catch (thrown) {
        // A compaction may have deleted the file since it was listed.
        if (codeOf(thrown) !== 'ENOENT') throw thrown;
      }
    }
    for (const name of unwanted) await this.#release(name);
  }

  async #release(name: string): Promise<void> {
    const handle = this.#handles.get(name)!;
    this.#handles.delete(name);
    await handle.close().catch(() => {});
  }
}
