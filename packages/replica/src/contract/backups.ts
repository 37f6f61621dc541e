/** The I/O interfaces of the backup scheduler, and its status (backups/README.md). */
import type { Index, Term } from '../../../core/src/index.ts';
import type { ArchiveStatus } from './archive.ts';
import type { History } from './cluster-state.ts';
import type { DataDirectory } from './directory.ts';

/** The settings of one member's scheduled backups, and what it has last found in the store. */
export interface BackupScheduleStatus {
  /** The value of `--backup`. */
  readonly location: string;
  /** The time between two backups, in ms. */
  readonly every: number;
  /** How many backups are kept, or 0 for all. */
  readonly keep: number;
  /** The value of `--archive` in ms, or 0. */
  readonly retention: number;
  /** What can be restored. Null on a follower, and while the leader has no current listing. */
  readonly restorable: {
    /** When the store was last listed. Like the other times, it is in ms since 1970. */
    readonly checkedAt: number;
    /** Every state within a range can be restored, and none between two of them. */
    readonly ranges: readonly {
      readonly from: { readonly index: Index; readonly time: number };
      readonly to: { readonly index: Index; readonly time: number };
    }[];
    /** Why the last archived entry of this history cannot be restored, or null if it can. */
    readonly obstacle: 'no-backup' | 'gap' | 'missing' | 'deployment' | null;
  } | null;
}

/**
 * @internal A generator in place of an async function, which the simulator cannot run: `yield*`
 * stands for `await`. The yielded values are private to the driver and its I/O ports. The driver
 * throws I/O errors into the generator, and stops resuming it when it gets another task.
 */
export type Task<T> = Generator<unknown, T, unknown>;

/** @internal */
export interface ListedBackup {
  readonly key: string;
  /** `index` and `takenAt` come from the backup's name. `takenAt` is by its writer's clock. */
  readonly index: Index;
  readonly takenAt: number;
  /** The date by the store's clock. */
  readonly modified: number;
  readonly bytes: number;
  /** The object's ETag, which changes when the object is rewritten. */
  readonly tag: string;
  readonly isCold: boolean;
}

/** @internal */
export interface BackupOrigin {
  /** The `lineage` of the member that made the backup. Empty if the object has no metadata. */
  readonly members: readonly string[];
  /** The id of the backup's history, or '' below feature level 5. */
  readonly history: string;
  /** The index and term of the backup's last entry, or NaN if the object has no metadata. */
  readonly index: Index;
  readonly term: Term;
  /**
   * The cluster's first scheduled backup, or null if this is that backup. Absent in manual backups
   * and in those from before 0.7.0.
   */
  readonly first?: FirstBackup | null;
  /** Whether the store says that there is no such object. */
  readonly isMissing?: boolean;
}

/**
 * @internal Identifies a cluster's first scheduled backup. Every later backup carries this, since
 * retention may delete the first. A restore uses it to tell whether the original cluster kept
 * writing after a copy of it started.
 */
export interface FirstBackup {
  readonly modified: number;
  readonly term: Term;
}

/** @internal */
export type Verification =
  | { readonly outcome: 'whole' | 'cold' | 'missing' }
  | { readonly outcome: 'damaged'; readonly reason: string };

/** @internal One cluster's folder in an object store. Listings are complete. */
export interface BackupStore {
  url(key: string): string;
  /** Folders and keys of the archive are those of archive/README.md. */
  archiveUrl(folder: string): string;
  listBackups(): Task<readonly ListedBackup[]>;
  originOf(key: string): Task<BackupOrigin>;
  /** Verifies a backup by reading all of it. */
  verify(key: string): Task<Verification>;
  removeBackup(key: string): Task<void>;
  listArchive(folder: string, after: string): Task<readonly { name: string; isCold: boolean }[]>;
  writeEmpty(key: string): Task<void>;
  removeFromArchive(keys: readonly string[]): Task<void>;
}

/** @internal The member whose backups are scheduled. */
export interface BackupSource {
  status(): {
    readonly history?: History | undefined;
    readonly term: Term;
    readonly lastIndex: Index;
    readonly appliedIndex: Index;
    readonly incarnation: string;
    /** These are the incarnations of all members. */
    readonly members: readonly string[];
    /**
     * Member incarnations that identify this cluster below feature level 5: a backup belongs to the
     * cluster if its metadata lists one of them.
     */
    readonly lineage: readonly string[];
    readonly archive?: ArchiveStatus | null | undefined;
    /** Whether the member knows that its state is corrupt or disputed. */
    readonly isStateWrong: boolean;
  };
  readonly directory: DataDirectory;
  /**
   * Freezes the state. If `isWanted` accepts its index, uploads it and reads it back; otherwise
   * returns null. Once it has read the whole state, it calls `confirm` with whether the rows failed
   * their check. If that throws, it must leave no backup.
   */
  backUp(
    isWanted: (index: Index) => boolean,
    first: FirstBackup | null,
    confirm: (isCorrupt: boolean) => void,
  ): Task<Pick<ListedBackup, 'key' | 'index' | 'takenAt' | 'bytes'> | null>;
  /** Begins a new history, unless this member turns out to be deposed. */
  forkHistory(): void;
  /** A monotonic clock, and the date. Both are in ms. */
  now(): number;
  date(): number;
  sleep(ms: number): Task<void>;
  log(level: 'info' | 'warn' | 'error', fields: object, message: string): void;
  /** Describes an error thrown by the store or by this source. */
  explain(error: unknown): { readonly code: string; readonly message: string };
}

/** @internal All times are in ms. */
export interface BackupPlan {
  /** The time between two backups. */
  readonly every: number;
  /** How many backups to keep, or 0 for all. */
  readonly keep: number;
  /** The leader lists the store this often between two backups. */
  readonly checkEvery: number;
  readonly archive?: { readonly retention: number; readonly interval: number };
}
