/**
 * Syncs a directory when the names in it have changed: a file whose name is not durable is lost
 * with its synced bytes.
 */
import { closeSync, fstatSync, fsync, openSync } from 'node:fs';

type Sync = (descriptor: number, done: (error: Error | null) => void) => void;

/**
 * One tick of the kernel's clock, in nanoseconds. Two changes within it have the same modification
 * time.
 */
const TICK = 20_000_000n;

export class DirectoryNames {
  readonly #sync: Sync;
  /** The open directory, or -1 on Windows, which cannot sync directories. */
  readonly #descriptor: number;
  /**
   * Modification time of the directory at the last sync, or null if a later change could have the
   * same time.
   */
  #syncedAt: bigint | null = null;

  constructor(directory: string, sync: Sync = fsync) {
    this.#sync = sync;
    this.#descriptor = process.platform === 'win32' ? -1 : openSync(directory, 'r');
  }

  /** Syncs the directory. Returns undefined if nothing has changed, as in nearly all calls. */
  sync(): Promise<void> | undefined {
    if (this.#descriptor === -1) return undefined;
    const changedAt = fstatSync(this.#descriptor, { bigint: true }).mtimeNs;
    if (changedAt === this.#syncedAt) return undefined;

    const isSettled = BigInt(Date.now()) * 1_000_000n - changedAt > TICK;
    return new Promise((resolve, reject) => {
      this.#sync(this.#descriptor, (error) => {
        this.#syncedAt = isSettled ? changedAt : null;
        if (error === null) resolve();
        else reject(error);
      });
    });
  }

  close(): void {
    if (this.#descriptor !== -1) closeSync(this.#descriptor);
  }
}
