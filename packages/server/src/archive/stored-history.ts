/**
 * The backups and the archive of each history, as one listing of a store has found them. An object
 * that turns out to be damaged, cold or gone is removed from the catalog, so that a restore can use
 * other objects instead.
 */
import {
  ArchiveCatalog,
  ArchiveError,
  type History,
  headerOfSnapshot,
  type ListedSegment,
  type Segment,
  type SegmentName,
} from '../../../replica/src/index.ts';
import { BackupCheck } from '../../../store/src/index.ts';
import { type ArchiveBackup, concurrently, S3Archive } from '../s3/archive.ts';
import type { S3Backups, StoredBackup } from '../s3/backups.ts';
import { S3Failure } from '../s3/failure.ts';
import { archiveOfKey, folderOfKey, readName } from '../s3/location.ts';

export type Flaw = ArchiveError | S3Failure;

const FLAWS = ['ARCHIVE_DAMAGED', 'BACKUP_DAMAGED', 'NOT_A_BACKUP', 'S3_COLD', 'S3_NO_OBJECT'];

/** Whether the error concerns only one object, so that another one may serve in its place. */
export const isFlaw = (error: unknown): error is Flaw =>
  (error instanceof ArchiveError || error instanceof S3Failure) && FLAWS.includes(error.code);

interface Listing {
  readonly backups: ArchiveBackup[];
  names: readonly ListedSegment[];
  /** When each member's ownership claim was written to the store. */
  claims: readonly number[];
}

export class StoredHistory {
  readonly archive: S3Archive;
  /** All backups of this history, sorted by index, including those that no segment follows. */
  readonly backups: readonly ArchiveBackup[];
  readonly names: readonly ListedSegment[];
  readonly claims: readonly number[];
  /** The catalog according to the listing, assuming that every object is readable. */
  readonly listed: ArchiveCatalog<ArchiveBackup>;
  /** Like `listed`, but without the objects that have turned out to be unreadable. */
  catalog: ArchiveCatalog<ArchiveBackup>;
  /** The errors of unreadable objects, keyed by the backup's key or the segment's name. */
  readonly flaws = new Map<string | SegmentName, Flaw>();
  /**
   * Where this history forked, and from which. Set by `linkHistories` if the folder has several.
   */
  origin: History | undefined;
  parent: StoredHistory | undefined;
  /**
   * The history that replaced this one: its only child, if this one wrote nothing after the fork.
   */
  successor: StoredHistory | undefined;
  #onlyBase: string | undefined;

  constructor(archive: S3Archive, { backups, names, claims }: Listing) {
    this.archive = archive;
    this.backups = new ArchiveCatalog(backups, []).backups;
    this.names = names;
    this.claims = claims;
    const { expiredIndex } = new ArchiveCatalog([], names);
    const bases = backups.filter(({ index }) => index >= expiredIndex);
    this.listed = new ArchiveCatalog(bases, names);
    this.catalog = this.listed;
  }

  get id(): string {
    return this.archive.history;
  }

  get url(): string {
    return this.archive.backups.url(this.archive.folder);
  }

  get hasArchive(): boolean {
    return this.names.length > 0 || this.claims.length > 0;
  }

  /** The upload times of this history's objects, ascending. Includes a deleted first backup. */
  get storedAt(): number[] {
    const dates = [...this.backups, ...this.names].map(({ modified }) => modified ?? 0);
    const first = this.backups.flatMap(({ firstStored }) => firstStored ?? []);
    return [...first, ...dates, ...this.claims].sort((a, b) => a - b);
  }

  /** The chain of predecessors and successors that includes this history, oldest first. */
  get line(): StoredHistory[] {
    if (this.parent?.successor === this) return this.parent.line;
    const line: StoredHistory[] = [this];
    for (let next = this.successor; next; next = next.successor) line.push(next);
    return line;
  }

  /** Makes restores start from the backup `key`, by removing all other backups from the catalog. */
  beginWith(key: string): void {
    this.#onlyBase = key;
    this.#update();
  }

  #update(): void {
    this.catalog = new ArchiveCatalog(
      this.listed.backups.filter(
        ({ key }) => !this.flaws.has(key) && (this.#onlyBase ?? key) === key,
      ),
      this.names.filter((name) => !this.flaws.has(name)),
    );
  }

  #note(object: string | SegmentName, error: unknown): unknown {
    if (!isFlaw(error)) return error;
    this.flaws.set(object, error);
    this.#update();
    return error;
  }

  /** Retries the action for as long as each failure reveals a new unreadable object. */
  async aroundFlaws<T>(action: () => Promise<T>): Promise<T> {
    for (;;) {
      const known = this.flaws.size;
      try {
        return await action();
      } catch (error) {
        if (this.flaws.size === known) throw error;
      }
    }
  }

  /** Reads a backup with `read`, and notes if it is flawed. */
  async open<T extends { readonly about: { readonly index: number } }>(
    { key, index }: ArchiveBackup,
    read: (key: string) => Promise<T>,
  ): Promise<T> {
    try {
      const backup = await read(key);
      if (backup.about.index === index) return backup;
      const url = this.archive.backups.url(key);
      throw new ArchiveError('ARCHIVE_DAMAGED', `${url} holds another entry than its name says`);
    } catch (error) {
      throw this.#note(key, error);
    }
  }

  /** Like `S3Archive.read`, but notes a segment that is flawed. */
  async *read(names: readonly SegmentName[]): AsyncGenerator<Segment, void> {
    let count = 0;
    try {
      for await (const segment of this.archive.read(names)) {
        count += 1;
        yield segment;
      }
    } catch (error) {
      throw this.#note(names[count]!, error);
    }
  }
}

export interface StoreListing {
  /** All backups, including those from below feature level 5, which belong to no history. */
  readonly backups: readonly StoredBackup[];
  readonly histories: readonly StoredHistory[];
}

/** Lists what is below the prefix. With `only`, all other backups are left out. */
export async function listStore(store: S3Backups, only?: string): Promise<StoreListing> {
  const listing = await listOnce(store, only);
  // List again if the result is inconsistent: retention may have run in the middle of the listing.
  const isOutdated = listing.histories.some(
    ({ backups, listed }) => backups.length > 0 && listed.backups.length === 0,
  );
  return isOutdated && only === undefined ? listOnce(store, only) : listing;
}

async function listOnce(store: S3Backups, only?: string): Promise<StoreListing> {
  const backups: ArchiveBackup[] = [];
  const found = new Map<string, Listing & { readonly archive: S3Archive }>();
  const listingOf = (folder: string, history: string): Listing & { archive: S3Archive } => {
    const archive = new S3Archive(store, { folder, history });
    if (!found.has(folder + history))
      found.set(folder + history, { archive, backups: [], names: [], claims: [] });
    return found.get(folder + history)!;
  };
  for await (const object of store.objects(store.prefix)) {
    const [place, name] = [archiveOfKey(object.key), readName(object.key)];
    if (place !== null) listingOf(place.folder, place.history);
    else if (name !== null && (only ?? object.key) === object.key)
      backups.push({ ...object, name, index: name.index, takenAt: name.takenAt });
  }
  for (const listing of found.values()) {
    listing.names = await listing.archive.names();
    listing.claims = await listing.archive.claims();
  }

  const withoutHistory: ArchiveBackup[] = [];
  const withHistory = async (backup: ArchiveBackup): Promise<readonly [ArchiveBackup, string]> => {
    const { history = '', first } = (await store.originOf(backup.key).catch(ignoreFlaw)) ?? {};
    return [first ? { ...backup, firstStored: first.modified } : backup, history];
  };
  for await (const [backup, history] of concurrently(backups, withHistory)) {
    if (history === '') withoutHistory.push(backup);
    else listingOf(folderOfKey(backup.key), history).backups.push(backup);
  }
  // Attribute a backup with an unreadable header to the history before it. Its index still shows
  // how far that history has got.
  for (const backup of withoutHistory) {
    const earlier = [...found.values()].filter(
      (one) =>
        one.archive.folder === folderOfKey(backup.key) &&
        one.backups.some(({ index }) => index <= backup.index),
    );
    if (earlier.length === 1 && (await headerOf(store, backup.key)) === undefined)
      earlier[0]!.backups.push(backup);
  }
  return {
    backups,
    histories: [...found.values()].map((one) => new StoredHistory(one.archive, one)),
  };
}

export function ignoreFlaw(error: unknown): undefined {
  if (!isFlaw(error)) throw error;
}

/** Reads the snapshot header from a backup, or returns undefined if the backup is unreadable. */
export async function headerOf(
  store: S3Backups,
  key: string,
): Promise<ReturnType<typeof headerOfSnapshot> | undefined> {
  const check = new BackupCheck(key);
  try {
    for await (const piece of store.bucket.read(key))
      if (check.push(piece) !== null || check.firstChunk !== null) break;
  } catch (error) {
    return ignoreFlaw(error);
  }
  try {
    return check.firstChunk === null ? undefined : headerOfSnapshot(check.firstChunk);
  } catch {
    return undefined;
  }
}
