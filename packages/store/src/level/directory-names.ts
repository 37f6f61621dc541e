/**
 * Syncs a directory when the names in it have changed: a file whose name is not durable is lost
 * with its synced bytes.
 */
import { closeSync, fstatSync, fsync, openSync } from 'node:fs';

export type Sync = (descriptor: number, done: (error: Error | null) => void) => void;

/**
 * One tick of the kernel's clock, in nanoseconds. Two changes within it have the same modification
 * time.
 */
const TICK = 20_000_000n;

export class DirectoryNames {
  readonly #sync: Sync;
  /** The open directory, or -1 on Windows, which cannot sync directories. */
  readonly #descriptor: number;
  #lastStamp: bigint | null = null;
  /** The stamp at the last sync. */
  #syncedAt: bigint | null = null;

  constructor(directory: string, sync: Sync = fsync) {
    this.#sync = sync;
    this.#descriptor = process.platform === 'win32' ? -1 : openSync(directory, 'r');
  }

  /** The directory's modification time, or null if a later change could have the same time. */
  stamp(): bigint | null {
    if (this.#descriptor === -1) return 0n;
    const changedAt = fstatSync(this.#descriptor, { bigint: true }).mtimeNs;
    if (changedAt === this.#lastStamp) return changedAt;
    this.#lastStamp = BigInt(Date.now()) * 1_000_000n - changedAt > TICK ? changedAt : null;
    return this.#lastStamp;
  }

  /** Syncs the directory. Returns undefined if nothing has changed, as in nearly all calls. */
  sync(stamp = this.stamp()): Promise<void> | undefined {
    if (this.#descriptor === -1 || (stamp !== null && stamp === this.#syncedAt)) return undefined;
    return new Promise((resolve, reject) => {
      this.#sync(this.#descriptor, (error) => {
        this.#syncedAt = stamp;
        if (error === null) resolve();
        else reject(error);
      });
    });
  }

  close(): void {
    if (this.#descriptor !== -1) closeSync(this.#descriptor);
  }
}

/** The error for files that vanished while they were in use. */
export function removedError(files: readonly string[]): Error {
  const more = files.length > 1 ? ` and ${files.length - 1} more files` : '';
  return new Error(
    `another program has removed or replaced ${files[0]}${more}; keep clean-up jobs and log rotation out of the data directory`,
  );
}
