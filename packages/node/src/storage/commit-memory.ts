/**
 * Remembers the commit index across restarts. The core does not need this, since it never drops
 * committed entries. But members whose disks were restored from old copies can elect a leader that
 * lacks acknowledged entries, and a member that still has them must not drop them silently.
 */
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Index } from '../../../core/src/index.ts';

const FILE = 'last-commit.json';

export class CommitMemory {
  readonly #file: string;
  readonly #incarnation: string;
  #known: Index;
  /** The length of the text that this process last wrote, or 0 if there is none. */
  #length = 0;

  /**
   * Reads the saved index, ignoring a file written by another incarnation. The index is capped at
   * `lastIndex`, the end of the log, since only existing entries can be dropped.
   */
  constructor(directory: string, incarnation: string, lastIndex: Index) {
    this.#file = path.join(directory, FILE);
    this.#incarnation = incarnation;
    this.#known = Math.min(this.#read(), lastIndex);
  }

  /** Saves the commit index as a hint, without a sync. Call it periodically and when stopping. */
  note(commitIndex: Index): void {
    if (commitIndex <= this.#known) return;
    this.#known = commitIndex;
    this.#write();
  }

  /**
   * Notes that entries from `from` on are dropped. Returns the last committed one among them, or 0.
   */
  drop(from: Index): Index {
    const last = this.#known;
    if (from > last) return 0;
    this.#known = from - 1;
    this.#write();
    return last;
  }

  #read(): Index {
    try {
      const { incarnation, index } = JSON.parse(readFileSync(this.#file, 'utf8'));
      return incarnation === this.#incarnation && Number.isSafeInteger(index) ? index : 0;
    } catch {
      // There is no file yet, or it is incomplete.
      return 0;
    }
  }

  /**
   * Replacing a file frees its block, which can block the member for as long as the disk is busy.
   * So a text of the same length overwrites the file in place. A crash cannot tear it, since it
   * lies within one sector.
   */
  #write(): void {
    const text = `${JSON.stringify({ incarnation: this.#incarnation, index: this.#known })}\n`;
    const fits = text.length === this.#length;
    this.#length = 0;
    try {
      if (fits) writeFileSync(this.#file, text, { flag: 'r+' });
      else {
        writeFileSync(`${this.#file}.new`, text, { mode: 0o600 });
        renameSync(`${this.#file}.new`, this.#file);
      }
      this.#length = text.length;
    } catch {
      // The file may have been deleted. A full or missing disk is reported elsewhere.
      if (fits) this.#write();
    }
  }
}

export function describeDropped(from: Index, to: Index): string {
  const which = from === to ? `entry ${from}` : `entries ${from} to ${to}`;
  return (
    `drops ${which}, although committed and acknowledged: the leader does not have them. The leader was elected by members with old copies of their data: was a data directory ` +
    "restored from a copy, or a VM from a snapshot? Write the missing data again (a backup may have it), and see 'Never restore a member's directory from a copy' in docs/operating/disaster-recovery.md"
  );
}
