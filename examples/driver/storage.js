/**
 * A member's disk: a log file, and a file for the snapshot that the log names. Operations run one
 * after another. After an error nobody knows what has reached the disk, so all later ones fail too.
 */
import { existsSync } from 'node:fs';
import { mkdir, open, readdir, readFile, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import { crc32c } from 'seedraft/codec';
import { decodeWrites, encodeWrites } from 'seedraft/store';

const fileOf = (snapshot) => `snapshot-${snapshot.lastIncludedIndex}-${snapshot.checksum}`;

export class Storage {
  #folder;
  #log;
  #queue = Promise.resolve();
  /** The writes that wait for the disk. They share one sync. */
  #batch = null;

  constructor(folder) {
    this.#folder = folder;
  }

  /** Returns what earlier starts have persisted, and the bytes of its snapshot. */
  async open() {
    if (!existsSync(this.#folder)) await mkdir(this.#folder);
    await syncFolder(path.dirname(this.#folder));
    const stored = await this.#read();
    const bytes = stored.snapshot && (await readFile(this.#path(fileOf(stored.snapshot))));
    if (bytes && crc32c(bytes) !== stored.snapshot.checksum) throw new Error('damaged snapshot');
    // This drops a torn record, and stores what is only in the page cache. A sync would not do,
    // since it skips the pages of an earlier sync that has failed.
    await this.#rewrite(stored);
    return { stored, bytes };
  }

  /** Resolves once the write is durable. `bytes` are those of its snapshot, if it has one. */
  write(persist, bytes) {
    if (persist.snapshot) this.#enqueue(() => this.#replace(fileOf(persist.snapshot), bytes));
    if (this.#batch === null) {
      const batch = [];
      this.#enqueue(() => this.#append(batch));
      this.#batch = batch;
    }
    this.#batch.push(persist);
    return this.#queue;
  }

  /** Stores the member's own snapshot, and deletes the entries that it covers. */
  compact(snapshot, bytes) {
    return this.#enqueue(async () => {
      const stored = await this.#read();
      const entries = stored.entries.filter(({ index }) => index > snapshot.lastIncludedIndex);
      await this.#replace(fileOf(snapshot), bytes);
      await this.#rewrite({ ...stored, snapshot, entries });
    });
  }

  #enqueue(operation) {
    this.#batch = null;
    this.#queue = this.#queue.then(operation);
    return this.#queue;
  }

  async #append(batch) {
    if (this.#batch === batch) this.#batch = null;
    await this.#log.appendFile(encodeWrites(batch));
    await this.#log.datasync();
  }

  async #read() {
    if (!(await readdir(this.#folder)).includes('log')) return decodeWrites(Buffer.alloc(0)).stored;
    const { stored, length } = decodeWrites(await readFile(this.#path('log')));
    // The first record was synced before the file got its name, so no crash can have torn it.
    if (length === 0) throw new Error('damaged log');
    return stored;
  }

  async #rewrite(stored) {
    await this.#log?.close();
    await this.#replace('log', encodeWrites([stored]));
    this.#log = await open(this.#path('log'), 'a');
    const kept = stored.snapshot && fileOf(stored.snapshot);
    for (const name of await readdir(this.#folder))
      if (name.startsWith('snapshot-') && name !== kept) await rm(this.#path(name));
  }

  /** Replaces a file atomically and durably. */
  async #replace(name, bytes) {
    const file = await open(this.#path('partial'), 'w');
    await file.writeFile(bytes);
    await file.sync();
    await file.close();
    await rename(this.#path('partial'), this.#path(name));
    await syncFolder(this.#folder);
  }

  #path(name) {
    return path.join(this.#folder, name);
  }
}

/** A new name is durable only once its folder is synced, which Windows cannot do. */
async function syncFolder(folder) {
  if (process.platform === 'win32') return;
  const handle = await open(folder);
  await handle.sync();
  await handle.close();
}
