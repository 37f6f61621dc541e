/** Follows the MANIFEST of a database that may be open, and reads each of its edits only once. */
import { type Directory, readExtent } from './directory.ts';
import { CURRENT_FILE } from './file-names.ts';
import { LOG_BLOCK_BYTES } from './log-format.ts';
import { readLog } from './log-reader.ts';
import { manifestNamedIn } from './manifest.ts';
import { Version } from './version.ts';

export class ManifestFollower {
  readonly #directory: Directory;
  readonly #version = new Version();
  /** LevelDB begins a new MANIFEST only when it opens the database. */
  readonly name: string;
  /** The offset of the last edit that was applied. */
  #applied = -1;

  /** This and `read` throw if a file is missing or cannot be read. */
  constructor(directory: Directory) {
    this.#directory = directory;
    const name = manifestNamedIn(this.#bytesFrom(CURRENT_FILE, 0));
    if (name === null) throw unreadableError(CURRENT_FILE);
    this.name = name;
  }

  /** Applies the edits that are complete by now. Every call returns the same object. */
  read(): Version {
    const from = Math.floor(Math.max(this.#applied, 0) / LOG_BLOCK_BYTES) * LOG_BLOCK_BYTES;
    for (const { offset, bytes } of readLog(this.#bytesFrom(this.name, from)).records) {
      if (from + offset <= this.#applied) continue;
      this.#version.apply(bytes);
      this.#applied = from + offset;
    }
    return this.#version;
  }

  #bytesFrom(name: string, offset: number): Uint8Array {
    const length = Math.max(0, this.#directory.size(name) - offset);
    const { bytes, unreadable } = readExtent(this.#directory, name, offset, length);
    if (unreadable.length > 0) throw unreadableError(name);
    return bytes;
  }
}

const unreadableError = (name: string): Error =>
  Object.assign(new Error(`EIO: ${name} cannot be read`), { code: 'EIO' });
