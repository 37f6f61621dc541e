/**
 * Windows refuses to replace a file that is open, or to move a folder that holds one. Virus
 * scanners and indexers briefly open each new file, so a rename is retried there.
 */
import { renameSync } from 'node:fs';

const IN_USE: readonly unknown[] = ['EPERM', 'EACCES', 'EBUSY'];
const RETRIES = 40;
const DELAY_MS = 50;

export function renameWithRetries(from: string, to: string): void {
  for (let left = process.platform === 'win32' ? RETRIES : 0; ; left -= 1) {
    try {
      renameSync(from, to);
      return;
    } catch (error) {
      if (left === 0 || !IN_USE.includes((error as NodeJS.ErrnoException).code)) throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, DELAY_MS);
    }
  }
}
