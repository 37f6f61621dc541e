/**
 * Manages the folder given by `--data`. Rows are only ever copied or moved, never deleted. The
 * member must be stopped while that happens.
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import path from 'node:path';
import { inspectDirectory } from '../../../store/src/level/index.ts';
import { renameWithRetries } from '../../../store/src/level/rename.ts';
import { replaceFile, UsageError, writeProblem } from '../../../support/src/index.ts';

/** How the rows have got their version. */
export interface Migration {
  readonly from: number;
  /** The hash of the `migrate` that has run. */
  readonly hash: string;
  /** Whether a command has run since, so that the copy of version `from` lacks its changes. */
  readonly hasCommands: boolean;
  /** Whether it has run unasked after an edit, which may have been meant for the next version. */
  readonly isRerun?: boolean;
}

const VERSION_FILE = 'dev-version';

const isDataDirectory = (folder: string): boolean => inspectDirectory(folder).outcome === 'found';

export class DataFolder {
  /** The data directory of the member. */
  readonly current: string;
  readonly #root: string;
  readonly #versionFile: string;
  readonly #imported: string;

  constructor(root: string) {
    this.#root = root;
    this.current = path.join(root, 'current');
    this.#imported = path.join(root, 'imported');
    // The file lives beside the rows, so it stays correct if the user restores a folder by hand.
    this.#versionFile = path.join(this.current, VERSION_FILE);
    if (!existsSync(this.current) && isDataDirectory(root))
      throw new UsageError(
        `${root} is the data directory of a member, but dev keeps its rows in the folder current under --data. To use these rows, create a folder DIR, move the data directory to DIR/current, and give --data DIR.`,
      );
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

  /** Whether the rows come from elsewhere, such as a backup, so that their version is unknown. */
  get isImported(): boolean {
    return !existsSync(this.#versionFile) && isDataDirectory(this.current);
  }

  /** Such a member must not start, since it would contact the others of its cluster. */
  get hasOtherMembers(): boolean {
    const found = existsSync(this.#versionFile) ? null : inspectDirectory(this.current);
    if (found?.outcome !== 'found' || found.member === null) return false;
    const { configuration, snapshot, entries } = found.member.core;
    const changes = entries.flatMap((entry) => entry.configuration ?? []);
    return (changes.at(-1) ?? snapshot?.configuration ?? configuration).members.length > 1;
  }

  /** It is null if the rows were not migrated here. */
  get migration(): Migration | null {
    return this.migrationTo(this.version);
  }

  migrationTo(version: number): Migration | null {
    try {
      return JSON.parse(readFileSync(this.#migrationFile(version), 'utf8')) as Migration;
    } catch {
      return null;
    }
  }

  setMigration(version: number, migration: Migration): void {
    if (existsSync(this.current))
      replaceFile(this.#migrationFile(version), `${JSON.stringify(migration)}\n`);
  }

  /**
   * Backs up the rows before a migration, since the user may have saved a half-written `migrate`.
   */
  async keepCopy(): Promise<string> {
    const copy = this.isImported ? this.#imported : this.#pathOfCopy(this.version);
    this.#replace(copy, await this.#copyOf(this.current));
    return copy;
  }

  /** Makes the copy of imported rows that of their version too, once that is known. */
  async keepImportedAs(version: number): Promise<void> {
    const copy = await this.#copyOf(this.#imported);
    writeFileSync(path.join(copy, VERSION_FILE), `${version}\n`);
    this.#replace(this.#pathOfCopy(version), copy);
  }

  /** Whether there are other rows of this version, from the `migrate` with this hash. */
  hasRowsOf(version: number, hash: string): boolean {
    return existsSync(this.#pathOfRows(version, hash));
  }

  /**
   * Replaces the rows by those that belong to another `migrate`, or else by the rows from
   * before the migration. Returns where the replaced ones are.
   */
  async switchTo(version: number, hash: string): Promise<string> {
    const next = this.hasRowsOf(version, hash)
      ? this.#pathOfRows(version, hash)
      : await this.#copyOf(this.#pathOfCopy(this.migration!.from));
    const aside = version > this.version ? this.#pathOfCopy(this.version) : this.#pathAside();
    return this.#exchange(next, aside);
  }

  /** Undoes `switchTo`, given what that has returned. */
  switchBack(aside: string): void {
    this.#exchange(aside);
  }

  /** Rows with work of their own get a name by which their `migrate` finds them again. */
  #pathAside(): string {
    const done = this.migration;
    return done?.hasCommands ? this.#pathOfRows(this.version, done.hash) : this.#unusedPath();
  }

  #exchange(next: string, aside = this.#pathAside()): string {
    if (existsSync(this.current)) this.#replace(aside, this.current);
    this.#replace(this.current, next);
    return aside;
  }

  /** Moves a folder to the target, which is first set aside if it exists. */
  #replace(target: string, source: string): void {
    this.setAside(target);
    renameWithRetries(source, target);
  }

  hasCopy(version: number): boolean {
    return existsSync(this.#pathOfCopy(version));
  }

  /** Returns where the replaced rows are. */
  restore(version: number): string {
    return this.#exchange(this.#pathOfCopy(version));
  }

  /** Returns the new path of the directory, or null if it does not exist. */
  setAside(directory = this.current): string | null {
    if (!existsSync(directory)) return null;
    const target = this.#unusedPath();
    renameWithRetries(directory, target);
    return target;
  }

  #unusedPath(time = Date.now()): string {
    const folder = path.join(
      this.#root,
      `old-${new Date(time).toISOString().replace(/[:.]/g, '-')}`,
    );
    return existsSync(folder) ? this.#unusedPath(time + 1) : folder;
  }

  async #copyOf(folder: string): Promise<string> {
    const copy = mkdtempSync(path.join(this.#root, 'unfinished-'));
    await cp(folder, copy, { recursive: true });
    return copy;
  }

  #migrationFile(version: number): string {
    return path.join(this.current, `dev-migration-${version}`);
  }

  #pathOfRows(version: number, hash: string): string {
    return `${this.#pathOfCopy(version)}-${hash}`;
  }

  #pathOfCopy(version: number): string {
    return path.join(this.#root, `version-${version}`);
  }
}
