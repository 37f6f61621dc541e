/** The port to the object store that holds the archive of the log (archive/README.md). */
import type { Index } from '../../../core/src/index.ts';
import type { DataDirectory } from './directory.ts';

/**
 * @internal One call is open at a time, and the driver always ends it with
 * `replica.archiveAnswered`, at the latest after a timeout. A write that has failed may still take
 * effect.
 */
export interface ArchiveStore {
  /** Lists the first names in the folder that sort after `after`, in ascending order. */
  list(folder: string, after: string): void;
  /** The object appears completely or not at all. */
  write(key: string, bytes: Uint8Array): void;
}

/** @internal */
export type ArchiveAnswer =
  | { readonly type: 'Listed'; readonly names: readonly string[]; readonly hasMore: boolean }
  | { readonly type: 'Written' }
  | { readonly type: 'Failed'; readonly message: string };

/** @internal */
export interface ArchiveOptions {
  readonly store: ArchiveStore;
  /** The leader uploads an entry this many ms after applying it, at the latest. */
  readonly interval: number;
  readonly directory?: DataDirectory;
  /**
   * Used only if `directory` is absent. The directory is then assumed never to have been copied.
   */
  readonly directoryId?: string;
}

/** What one member knows about the archive of the log. */
export interface ArchiveStatus {
  /** The last entry that this member has seen in the archive, or 0. */
  readonly index: Index;
  /** The applied entries that it has not seen there yet. */
  readonly pendingEntries: number;
  /** For how many ms the oldest of them has waited. A follower checks every third interval. */
  readonly lag: number;
  /** Why the last request to the store has failed, or ''. */
  readonly failure: string;
  /** The entries that this member has given up, until it sees a later one in the archive. */
  readonly gap: { readonly from: Index; readonly to: Index } | null;
  /** The last index that it has seen before a gap or a deployment. A replay cannot pass either. */
  readonly breakIndex: Index;
  /** Whether this member is known not to be a copy, and so may write to the archive. */
  readonly mayWrite: boolean;
}
