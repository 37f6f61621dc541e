/** What a member tells about its scheduled backups: its problems, its metrics and its log. */
import type { Index } from '../../../core/src/index.ts';
import type { Restorable } from '../archive/catalog.ts';
import type { ArchiveStatus } from '../contract/archive.ts';
import type {
  BackupPlan,
  BackupScheduleStatus,
  BackupSource,
  BackupStore,
  ListedBackup,
} from '../contract/backups.ts';
import { firstBackupOf, type KnownBackup, type Listing } from './inventory.ts';
import { ScheduleError } from './ownership.ts';

/** On the leader, `lastSuccess`, `url` and `bytes` also cover the backups made by other members. */
export interface BackupMetrics {
  /** The time of the newest complete backup in ms since 1970, or 0 if none is known. */
  readonly lastSuccess: number;
  readonly url: string;
  readonly bytes: number;
  /** The duration of the last backup by this member, in ms. */
  readonly duration: number;
  readonly failuresTotal: number;
  /** The error of the last attempt, or '' if it succeeded. */
  readonly failure: string;
  /** The time between two backups, in ms. */
  readonly interval: number;
}

type Position = Pick<ReturnType<BackupSource['status']>, 'history' | 'archive'>;

/**
 * Returns a key that changes whenever an earlier listing of the store becomes outdated: with a new
 * history, or when the archiver detects a gap, a deployment or a copied directory.
 */
export function positionOf({ history, archive }: Position): string {
  return `${history?.id} ${archive?.breakIndex} ${archive?.mayWrite}`;
}

export type BackupProblem = 'BACKUP_FAILED' | 'BACKUP_NEEDED' | 'BACKUP_STORE';
type StoreDefect = 'metadata' | 'delete' | 'cold' | 'shared';

export class BackupReport {
  metrics: BackupMetrics;
  readonly #store: BackupStore;
  readonly #source: BackupSource;
  readonly #plan: BackupPlan;
  #restorable: BackupScheduleStatus['restorable'] = null;
  /** The value of `positionOf` at the start of the listing that produced `#restorable`. */
  #position = '';
  readonly #defects = new Map<StoreDefect, string>();
  readonly #warnedOf = new Set<string>();

  constructor(store: BackupStore, source: BackupSource, plan: BackupPlan) {
    this.#store = store;
    this.#source = source;
    this.#plan = plan;
    const none = { lastSuccess: 0, url: '', bytes: 0, duration: 0, failuresTotal: 0, failure: '' };
    this.metrics = { ...none, interval: plan.every };
  }

  /** What the last listing found restorable, or null if that listing is outdated. */
  restorable(member: Position): BackupScheduleStatus['restorable'] {
    return positionOf(member) === this.#position ? this.#restorable : null;
  }

  /** The current messages for this problem code, keyed by what each is about. */
  problems(code: BackupProblem): ReadonlyMap<string, string> {
    if (code === 'BACKUP_STORE') return this.#defects;
    const message = code === 'BACKUP_FAILED' ? this.#failure() : this.#need();
    return new Map(message === null ? [] : [['', message]]);
  }

  #failure(): string | null {
    const { failure } = this.metrics;
    return failure === '' ? null : `Scheduled backups fail, and are retried: ${failure}`;
  }

  #need(): string | null {
    const { obstacle = null, ranges = [] } = this.#restorable ?? {};
    if (obstacle === null) return null;
    const last = ranges.at(-1)?.to.index;
    const cause = {
      'no-backup': 'Nothing can be restored, since the store has no usable backup of this cluster',
      gap: `No entry after ${last} can be restored, since the archive has a gap there`,
      missing: `No entry after ${last} can be restored, since the next segment was deleted or cannot be read`,
      deployment: `No entry after ${last} can be restored, since other code was deployed after that entry`,
    }[obstacle];
    return `${cause}. The leader makes a new backup. If this lasts, see BACKUP_FAILED, and check that no lifecycle rule removes new objects.`;
  }

  listed({ ranges, obstacle }: Restorable<KnownBackup>, position: string): void {
    this.#position = position;
    this.#restorable = {
      checkedAt: this.#source.date(),
      ranges: ranges.map(({ backup, last, date }) => ({
        from: { index: backup.index, time: backup.takenAt },
        to: { index: last, time: date },
      })),
      obstacle,
    };
  }

  /**
   * Call this when the store could not be listed, or turns out to hold another cluster's entries.
   */
  forgetListing(): void {
    this.#restorable = null;
  }

  /**
   * Clears the report when the member's role changes, since only the leader reports on the store.
   */
  changeRole(): void {
    this.forgetListing();
    this.#defects.clear();
    this.succeeded();
  }

  found(newest: ListedBackup | undefined): void {
    const url = newest ? this.#store.url(newest.key) : '';
    if (url === this.metrics.url) return;
    const lastSuccess = newest ? dateOf(newest) : 0;
    this.metrics = { ...this.metrics, lastSuccess, url, bytes: newest?.bytes ?? 0 };
  }

  made(backup: Pick<ListedBackup, 'key' | 'index' | 'takenAt' | 'bytes'>, duration: number): void {
    const { key, index, takenAt, bytes } = backup;
    const url = this.#store.url(key);
    this.metrics = { ...this.metrics, lastSuccess: takenAt, url, bytes, duration, failure: '' };
    this.#source.log(
      'info',
      { key, bytes, duration },
      `backup up to entry ${index} made and verified: ${url}, ${bytes} bytes in ${seconds(duration)}`,
    );
  }

  succeeded(): void {
    this.metrics = { ...this.metrics, failure: '' };
  }

  failed(error: unknown, retryIn: number): void {
    const { code, message: failure } = this.#explain(error);
    this.metrics = { ...this.metrics, failuresTotal: this.metrics.failuresTotal + 1, failure };
    const message = `backup failed: ${failure}; the next try is in ${seconds(retryIn)}`;
    this.#source.log('error', { code }, message);
  }

  #explain(error: unknown): { readonly code: string; readonly message: string } {
    if (error instanceof ScheduleError) return { code: 'FAILED', message: error.message };
    return this.#source.explain(error);
  }

  deleted(backups: readonly KnownBackup[]): void {
    this.#defects.delete('delete');
    if (backups.length === 0) return;
    this.#source.log(
      'info',
      { deleted: backups.map(({ key }) => key) },
      `deleted ${backups.length} old ${backups.length === 1 ? 'backup' : 'backups'}: the newest ${this.#plan.keep} complete ones are kept`,
    );
  }

  couldNotDelete(error: unknown): void {
    const { code, message } = this.#explain(error);
    const what = this.#plan.archive ? 'old segments and backups' : 'old backups';
    const otherwise = this.#plan.archive
      ? 'the archive grows without end'
      : 'set --backup-keep 0 and let a lifecycle rule of the bucket delete them';
    if (code !== 'S3_DENIED')
      this.metrics = { ...this.metrics, failuresTotal: this.metrics.failuresTotal + 1 };
    this.#defects.set(
      'delete',
      code === 'S3_DENIED'
        ? `These credentials may not delete ${what} (${message}). Allow it, or ${otherwise}. If the bucket uses object lock, they are deleted once their locks expire.`
        : `The ${what} could not be deleted, which is tried again after the next backup: ${message}`,
    );
  }

  noteMetadata(isKept: boolean): void {
    this.#setDefect(
      'metadata',
      !isKept &&
        'The store does not return the metadata of objects (x-amz-meta-...), so nothing is deleted. Use a store that keeps metadata, or let a lifecycle rule of the bucket delete old backups.',
    );
  }

  /**
   * Reports that the archive needs the object at `url`, which is in cold storage, if there is one.
   */
  noteCold(url: string | undefined): void {
    this.#setDefect(
      'cold',
      url !== undefined &&
        `Objects of the archive are in cold storage, such as ${url}, so some restore points within the --archive period cannot be restored until those objects are retrieved. Make the bucket's lifecycle rule wait longer than --archive plus --backup-every.`,
    );
  }

  #setDefect(subject: StoreDefect, message: string | false): void {
    if (message === false) this.#defects.delete(subject);
    // Keep the first message, since every change of the text would be logged again.
    else if (!this.#defects.has(subject)) this.#defects.set(subject, message);
  }

  /**
   * Warns of other clusters' backups. Skips those without metadata, which may be this cluster's.
   */
  noteForeign(listing: Listing): void {
    const { foreign, history } = listing;
    const rival = this.#rivalIn(listing);
    const remedy = history
      ? `a restore needs --history ${history.id}`
      : 'a restore may need the name of a backup';
    this.#setDefect(
      'shared',
      rival !== undefined &&
        `Another cluster has made backups in this cluster's folder, such as ${this.#store.url(rival.key)}, so ${remedy}. Give the other cluster its own prefix, and delete what it has written here.`,
    );

    const backup = foreign.find(({ origin }) => origin.members.length > 0);
    if (backup === undefined) return;
    const url = this.#store.url(backup.key);
    const isParents = history ? backup.origin.history === history.parent : false;
    const isOriginals =
      (isParents && backup.origin.history !== '') ||
      (this.#source.directory.copies > 0 && backup.origin.history === '');
    this.warnOnce(
      'stranger',
      isOriginals
        ? `${url} was made before this data directory was copied or moved, or by the original cluster, so this backup is neither counted nor deleted under --backup-keep. After a move, delete such backups yourself when you no longer need them. Give a test copy its own prefix`
        : `${url} belongs to another cluster of the same name, or to a copy of this cluster, so this backup is neither counted nor deleted under --backup-keep: give each cluster its own prefix`,
    );
  }

  #rivalIn(listing: Listing): KnownBackup | undefined {
    const first = firstBackupOf(listing);
    const { term } = this.#source.status();
    return listing.foreign.find(({ origin, modified }) => {
      if (first === null || modified <= first.modified) return false;
      if (origin.history !== '') return origin.history !== listing.history?.id;
      // Below feature level 5, a backup that looks foreign may come from an earlier leader of this
      // cluster whose data directory was moved.
      return origin.first !== undefined && !(first.term < origin.term && origin.term < term);
    });
  }

  warnOnce(topic: string, message: string): void {
    if (this.#warnedOf.has(topic)) return;
    this.#warnedOf.add(topic);
    this.#source.log('warn', { about: topic }, message);
  }
}

/**
 * The date of a backup by its writer's clock or by the store's, whichever is earlier. A date that
 * is too early is harmless: it only brings the next backup forward.
 */
export function dateOf({ takenAt, modified }: ListedBackup): number {
  return modified > 0 ? Math.min(takenAt, modified) : takenAt;
}

function seconds(ms: number): string {
  return `${ms < 9950 ? (ms / 1000).toFixed(1) : Math.round(ms / 1000)} s`;
}

/** Whether a restore would give the state that this member has, by its last check of the store. */
export function isUpToDate(
  appliedIndex: Index,
  archive: ArchiveStatus,
  restorable: BackupScheduleStatus['restorable'],
): boolean {
  if (restorable?.obstacle !== null || archive.pendingEntries > 0) return false;
  // `pendingEntries` omits entries that this member got as part of a snapshot, so also check that
  // the store reaches the applied index.
  return Math.max(archive.index, restorable.ranges.at(-1)!.to.index) >= appliedIndex;
}
