/**
 * Waits for a change of the files that a load has read. The user's code may change such files
 * itself. That is no save, since each reload would then cause the next.
 */
import fs, { statSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

/**
 * The interval is in ms. Unlike `fs.watch`, polling reliably detects an editor's atomic rename, and
 * changes made from outside a container.
 */
const POLL_INTERVAL = 50;
/** A failed build is retried after this many ms, since a missing import has no path to watch. */
const RETRY_INTERVAL = 2000;
/** Most settings files do not exist, and are looked at in only one of this many polls. */
const POLLS_OF_MISSING = 10;
/** If this many loads in a row see a file change, a program that they start must be writing it. */
export const MAX_CHANGING_LOADS = 5;
const MISSING = 'missing';

export const isInstalled = (file: string): boolean =>
  file.includes(`${path.sep}node_modules${path.sep}`);

export class Watcher {
  /** For each file, its stamp from just before it was read. */
  readonly #stamps = new Map<string, string>();
  /** What the code has written since the load began, and the folders above that. */
  readonly #outputs = new Set<string>();
  /** The outputs whose content the code replaces. Other outputs are there for the user to edit. */
  readonly #overwritten = new Set<string>();
  /** The files that changed during the last load, each with the number of such loads in a row. */
  #changingLoads = new Map<string, number>();
  #isRepaired: (() => Promise<boolean>) | null = null;

  beginLoad(): void {
    this.#stamps.clear();
    this.#outputs.clear();
    this.#overwritten.clear();
    this.#isRepaired = null;
  }

  /** The file need not exist. Returns false if it is watched already, or belongs to a package. */
  add(given: string, stamp?: string): boolean {
    const file = path.resolve(given);
    if (this.#stamps.has(file) || isInstalled(file)) return false;
    this.#stamps.set(file, stamp ?? readStamp(file));
    return true;
  }

  /** The code is about to write this file. If it exists, no change counts until the next load. */
  addOutput(file: string, isNew: boolean): void {
    // A new file that was read earlier may have been deleted with its folder.
    if (!isNew || this.#stamps.has(file)) this.#overwritten.add(file);
    for (let one = file; !this.#outputs.has(one); one = path.dirname(one)) this.#outputs.add(one);
  }

  /** A change during a load causes another. Returns the files for which that has now stopped. */
  endLoad(): string[] {
    const [before, stopped] = [this.#changingLoads, [] as string[]];
    this.#changingLoads = new Map();
    for (const [file, stamp] of this.#stamps) {
      const now = readStamp(file);
      // Code may create a missing file for the user to edit, and the next load only reads it.
      if (stamp === MISSING) this.#outputs.delete(file);
      if (!this.#isSaved(file, stamp, now)) continue;
      const loads = (before.get(file) ?? 0) + 1;
      this.#changingLoads.set(file, loads);
      if (loads < MAX_CHANGING_LOADS) continue;
      this.#stamps.set(file, now);
      stopped.push(file);
    }
    return stopped;
  }

  /** It counts as a change once this function returns true. */
  retry(isRepaired: () => Promise<boolean>): void {
    this.#isRepaired = isRepaired;
  }

  /** Waits until another load is due. Returns false once the signal is aborted. */
  async changed(signal: AbortSignal): Promise<boolean> {
    let previous = '';
    for (let poll = 1; !signal.aborted; poll += 1) {
      await sleep(POLL_INTERVAL);
      const current = this.#changes(previous !== '' || poll % POLLS_OF_MISSING === 0);
      // The files must be stable for one poll, since an editor may save in several steps.
      if (current !== '' && current === previous) break;
      previous = current;
      if (poll % (RETRY_INTERVAL / POLL_INTERVAL) === 0 && (await this.#isRepaired?.())) break;
    }
    return !signal.aborted;
  }

  #changes(withMissing: boolean): string {
    let changes = '';
    for (const [file, before] of this.#stamps) {
      const now = withMissing || before !== MISSING ? readStamp(file) : before;
      if (this.#isSaved(file, before, now)) changes += `${file} ${now}\n`;
    }
    return changes;
  }

  #isSaved(file: string, before: string, now: string): boolean {
    if (now === before) return false;
    if (before === MISSING) return !this.#outputs.has(file);
    if (!isListing(before) || !isListing(now)) return !this.#overwritten.has(file);
    const names = new Set<string>(JSON.parse(before)).symmetricDifference(
      new Set<string>(JSON.parse(now)),
    );
    return names.values().some((name) => !this.#outputs.has(path.join(file, name)));
  }
}

/** This is bound early, since `recordReads` replaces it by a function that reads stamps. */
const { readdirSync } = fs;

/** The stamp of a folder is the list of its names, as JSON. */
const isListing = (stamp: string): boolean => stamp.startsWith('[');

export function readStamp(file: string): string {
  try {
    const found = statSync(file, { throwIfNoEntry: false });
    // Editors keep their own files beside those that are open.
    if (found?.isDirectory())
      return JSON.stringify(readdirSync(file).filter((name) => !/^[.#]|~$/.test(name)));
    return found?.isFile()
      ? `${found.mtimeMs} ${found.ctimeMs} ${found.size} ${found.ino}`
      : MISSING;
  } catch {
    return MISSING;
  }
}
