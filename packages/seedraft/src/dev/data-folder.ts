/**
 * Manages the folder given by `--data`. Rows are only ever copied or moved, never deleted. The
 * member must be stopped while that happens.
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import path from 'node:path';
import { renameWithRetries } from '#rename';
import { UsageError } from '#support/exit-codes';
import { replaceFile } from '#support/replace-file';
import { writeProblem } from '#support/write-problem';

export class DataFolder {
  /** The data directory of the member. */
  readonly current: string;
  readonly #root: string;
  readonly #versionFile: string;

  /** Throws UsageError. */
  constructor(root: string) {
    this.#root = root;
    this.current = path.join(root, 'current');
    // The file lives beside the rows, so it stays correct if the user restores a folder by hand.
    this.#versionFile = path.join(this.current, 'dev-version');
    try {
      const isNew = mkdirSync(root, { recursive: true }) !== undefined;
      if (isNew) writeFileSync(path.join(root, '.gitignore'), '*\n');
    } catch (error) {
      throw new UsageError(`${root} ${writeProblem(error)}; name another folder: --data DIR.`);
    }
  }

  /** The version of the rows, or 0. It must be known before the member starts and migrates them. */
  get version(): number {
    return existsSync(this.#versionFile) ? Number(readFileSync(this.#versionFile, 'utf8')) : 0;
  }

  set version(version: number) {
    // The user may have deleted the folder while the member ran.
    if (version !== this.version && existsSync(this.current))
      replaceFile(this.#versionFile, `${version}\n`);
  }

  /**
   * Backs up the rows before a migration, since the user may have saved a half-written `migrate`.
   */
  async keepCopy(): Promise<string> {
    const copy = this.#pathOfCopy(this.version);
    const unfinished = mkdtempSync(`${copy}-`);
    // On Windows, `cpSync` of Node 22 garbles a path that is not ASCII, and ends the process.
    await cp(this.current, unfinished, { recursive: true });
    this.setAside(copy);
    renameWithRetries(unfinished, copy);
    return copy;
  }

  hasCopy(version: number): boolean {
    return existsSync(this.#pathOfCopy(version));
  }

  /** The current rows must have been set aside. */
  restore(version: number): void {
    renameWithRetries(this.#pathOfCopy(version), this.current);
  }

  /** Returns the new path of the directory, or null if it does not exist. */
  setAside(directory = this.current): string | null {
    if (!existsSync(directory)) return null;
    const target = path.join(this.#root, `old-${new Date().toISOString().replace(/[:.]/g, '-')}`);
    renameWithRetries(directory, target);
    return target;
  }

  #pathOfCopy(version: number): string {
    return path.join(this.#root, `version-${version}`);
  }
}
