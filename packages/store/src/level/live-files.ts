/**
 * Notices when another program deletes, moves or replaces a file that an open database needs.
 * LevelDB would go on writing to a file without a name, and all of that would be lost at the next
 * start. The files are looked at only after the directory has changed.
 */
import { readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import { CURRENT_FILE, liveLogs, logName, tableName } from '../leveldb-reader/file-names.ts';
import { ManifestFollower } from '../leveldb-reader/manifest-follower.ts';
import type { Database } from './database.ts';
import { DirectoryNames, removedError, type Sync } from './directory-names.ts';
import { RealDirectory } from './files.ts';
import { codeOf, orElse } from './refusal.ts';

export class LiveFiles {
  readonly #database: Pick<Database, 'compact'>;
  readonly #location: string;
  readonly #ownFiles: readonly string[];
  readonly #names: DirectoryNames;
  #manifest: ManifestFollower | null = null;
  /**
   * The inodes of the files that LevelDB appends to. It names a new log in the MANIFEST only once
   * the previous one is in a table, so logs are remembered from when they are first seen.
   */
  readonly #inodes = new Map<string, bigint>();
  /** The stamp of the directory at the last complete check. */
  #checkedAt: bigint | null = null;
  #failure: Promise<never> | undefined;

  /** `ownFiles` are needed too, though they are not LevelDB's. */
  constructor(
    database: Pick<Database, 'compact'>,
    location: string,
    ownFiles: readonly string[] = [],
    sync?: Sync,
  ) {
    this.#database = database;
    this.#location = location;
    this.#ownFiles = ownFiles;
    this.#names = new DirectoryNames(location, sync);
    orElse([], () => this.#findMissing());
  }

  /** Like `check`, and then makes new names durable. A write counts only after this. */
  sync(): Promise<void> | undefined {
    const stamp = this.#names.stamp();
    return this.check(stamp) ?? this.#names.sync(stamp);
  }

  /** Returns undefined if no file is missing, and otherwise a promise that rejects. */
  check(stamp = this.#names.stamp()): Promise<never> | undefined {
    if (this.#failure !== undefined || (stamp !== null && stamp === this.#checkedAt))
      return this.#failure;
    try {
      const missing = this.#findMissing();
      this.#checkedAt = stamp;
      if (missing.length > 0) this.#failure = this.#fail(missing);
    } catch (thrown) {
      // Other errors, such as too many open files, say nothing. The next call tries again.
      if (codeOf(thrown) === null) throw thrown;
      if (codeOf(thrown) === 'ENOENT')
        this.#failure = this.#fail([(thrown as NodeJS.ErrnoException).path ?? '']);
    }
    return this.#failure;
  }

  /** Must be called before the database is closed, which would lose a deleted log. */
  async close(): Promise<void> {
    await orElse(undefined, () => this.check())?.catch(() => {});
    this.#names.close();
  }

  /**
   * What a deleted log held is still in LevelDB's write buffer. Any compaction, also of an empty
   * range, first writes that to a table.
   */
  async #fail(missing: readonly string[]): Promise<never> {
    if (missing.some((name) => name.endsWith('.log')))
      await this.#database.compact('\0', '\0').catch(() => {});
    throw removedError(missing.map((name) => path.resolve(this.#location, name)));
  }

  /**
   * LevelDB deletes a file only after the MANIFEST has dropped it. So a file is missing only if
   * the MANIFEST needs it both before and after the listing.
   */
  #findMissing(): string[] {
    this.#manifest ??= new ManifestFollower(new RealDirectory(this.#location));
    const needed = this.#needed(this.#manifest);
    const listed = new Set(readdirSync(this.#location));
    const appended = [this.#manifest.name, ...[...listed].filter((name) => name.endsWith('.log'))];
    for (const name of appended) {
      const options = { bigint: true, throwIfNoEntry: false } as const;
      const inode = statSync(path.join(this.#location, name), options)?.ino;
      if (inode !== undefined && !this.#inodes.has(name)) this.#inodes.set(name, inode);
      if (inode !== this.#inodes.get(name)) listed.delete(name);
    }

    const absent = [...needed].filter((name) => !listed.has(name));
    if (absent.length === 0) return absent;
    const stillNeeded = this.#needed(this.#manifest);
    return absent.filter((name) => stillNeeded.has(name));
  }

  #needed(manifest: ManifestFollower): Set<string> {
    const version = manifest.read();
    const appended = [manifest.name, ...liveLogs(version, [...this.#inodes.keys()])];
    for (const name of this.#inodes.keys()) if (!appended.includes(name)) this.#inodes.delete(name);
    const tables = [...version.tables.keys()].map(tableName);
    const oldestLog = logName(version.logNumber);
    return new Set([oldestLog, ...appended, CURRENT_FILE, ...this.#ownFiles, ...tables]);
  }
}
