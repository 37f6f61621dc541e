/** Finds out which objects in the store are this cluster's, and what can be restored from them. */
import type { Index } from '../../../core/src/index.ts';
import { ArchiveCatalog, type Restorable } from '../archive/catalog.ts';
import type {
  BackupOrigin,
  BackupPlan,
  BackupSource,
  BackupStore,
  FirstBackup,
  ListedBackup,
  Task,
  Verification,
} from '../contract/backups.ts';
import type { History } from '../contract/cluster-state.ts';
import { joinSegments, listSegments, type StoredSegment } from './segments.ts';

export interface KnownBackup extends ListedBackup {
  readonly origin: BackupOrigin;
}

/** One listing of the store. Backups are sorted with the highest index first. */
export interface Listing {
  readonly history: History | undefined;
  /** This cluster's backups. If `keep` is not set, those too old to matter are omitted. */
  readonly own: readonly KnownBackup[];
  readonly foreign: readonly KnownBackup[];
  /** The newest intact backup in `own`. */
  readonly newest: KnownBackup | undefined;
  /**
   * `segments` are from this listing. `runs` are all known segments, with consecutive ones merged.
   */
  readonly segments: readonly StoredSegment[];
  readonly runs: readonly StoredSegment[];
  /** The last index that the member had seen in the archive before this listing. */
  readonly archivedIndex: Index;
  /** Whether this history has an entry in the store that the member's log lacks. */
  readonly isOvertaken: boolean;
  /** How many objects the store had to list. */
  readonly size: number;
}

interface Sorted {
  readonly history: History | undefined;
  readonly members: Set<string>;
  readonly own: KnownBackup[];
  readonly foreign: KnownBackup[];
}

interface Examined {
  /**
   * Changes when the object is rewritten. Undefined for a backup written since the last listing.
   */
  version: string | undefined;
  origin?: BackupOrigin;
  verification?: Verification;
}

const isMissing = ({ origin, verification }: Examined): boolean =>
  origin?.isMissing === true || verification?.outcome === 'missing';

export class Inventory {
  readonly #store: BackupStore;
  readonly #source: BackupSource;
  readonly #plan: BackupPlan;
  /** Objects do not change, so each is examined once, and not at every listing. */
  readonly #examined = new Map<string, Examined>();
  /** The backup that this member has last written. */
  #latest = '';

  constructor(store: BackupStore, source: BackupSource, plan: BackupPlan) {
    this.#store = store;
    this.#source = source;
    this.#plan = plan;
  }

  /** Notes a backup that this member has just written and read back. */
  noteWritten(key: string): void {
    this.#latest = key;
    this.#examined.set(key, { version: undefined, verification: { outcome: 'whole' } });
  }

  /** Returns this cluster's backup with the highest index, without reading it. */
  *findNewest(): Task<ListedBackup | undefined> {
    const { history, lineage } = this.#source.status();
    for (const backup of this.#track(yield* this.#store.listBackups()))
      if (isOwn(yield* this.#originOf(backup), new Set(lineage), history)) return backup;
    return undefined;
  }

  /** Lists the store. Given the previous listing, skips the segments before the newest backup. */
  *list(before?: Listing): Task<Listing> {
    const { history, lineage, archive } = this.#source.status();
    const listed = this.#track(yield* this.#store.listBackups());
    const own: KnownBackup[] = [];
    const foreign: KnownBackup[] = [];
    const sorted: Sorted = { history, members: new Set(lineage), own, foreign };

    let newest: KnownBackup | undefined;
    let position = 0;
    for (; newest === undefined && position < listed.length; position += 1) {
      const backup = yield* this.#classify(listed[position]!, sorted);
      if (backup && (yield* this.verify(backup)).outcome === 'whole') newest = backup;
    }

    const known = before?.history?.id === history?.id ? (before?.runs ?? []) : [];
    const from = Math.min(newest?.index ?? 0, known.at(-1)?.last ?? 0);
    const segments =
      history && archive ? yield* listSegments(this.#store, this.#source, history.id, from) : [];
    const earlier = known
      .filter(({ first, last, kind }) => (kind === 'expired' ? last : first) < from)
      .map((run) => ({ ...run, last: Math.min(run.last, from - 1) }));
    const runs = joinSegments([...earlier, ...segments]);
    const { expiredIndex, lastIndex } = new ArchiveCatalog([], runs);
    const oldest = history && archive ? Math.max(history.firstIndex, expiredIndex) : Infinity;
    for (const backup of listed.slice(position))
      if (this.#plan.keep > 0 || backup.index >= oldest) yield* this.#classify(backup, sorted);

    const end = this.#source.status().lastIndex;
    const isAhead = ({ origin }: KnownBackup): boolean =>
      origin.history === history?.id && origin.index > end;
    return {
      history,
      own,
      foreign,
      newest,
      segments,
      runs,
      archivedIndex: archive?.index ?? 0,
      isOvertaken: lastIndex > end || foreign.some(isAhead),
      size: listed.length + segments.length,
    };
  }

  /** Forgets the objects that are gone or rewritten, and sorts the others. */
  #track(listed: readonly ListedBackup[]): ListedBackup[] {
    const known = new Map(this.#examined);
    this.#examined.clear();
    for (const { key, tag, bytes, modified } of listed) {
      const version = `${tag} ${bytes} ${modified}`;
      const examined = known.get(key);
      const isSame = examined && !isMissing(examined) && (examined.version ?? version) === version;
      this.#examined.set(key, isSame ? { ...examined, version } : { version });
    }
    // Sort by log index. Dates only break ties, since clocks may be wrong.
    const rank = ({ key }: ListedBackup): number => Number(key === this.#latest);
    return listed.toSorted(
      (a, b) =>
        b.index - a.index || rank(b) - rank(a) || b.modified - a.modified || b.takenAt - a.takenAt,
    );
  }

  *#originOf({ key }: ListedBackup): Task<BackupOrigin> {
    const examined = this.#examined.get(key)!;
    examined.origin ??= yield* this.#store.originOf(key);
    return examined.origin;
  }

  /** Adds the backup to `own` and returns it, or adds it to `foreign`. */
  *#classify(listed: ListedBackup, sorted: Sorted): Task<KnownBackup | undefined> {
    const { history, members, own, foreign } = sorted;
    const origin = yield* this.#originOf(listed);
    const backup = { ...listed, origin };
    // An object that was copied by hand may have a wrong index in its name.
    const isPossible =
      listed.index <= this.#source.status().lastIndex &&
      (Number.isNaN(origin.index) || origin.index === listed.index);
    const isWritten = listed.key === this.#latest && origin.history === (history?.id ?? '');
    if (!isPossible || !(isWritten || isOwn(origin, members, history))) {
      foreign.push(backup);
      return undefined;
    }
    // Members change over time, so the members of each backup identify older ones.
    for (const member of origin.members) members.add(member);
    own.push(backup);
    return backup;
  }

  /** Verifies a backup by reading it. An earlier success is reused unless `isFresh` is set. */
  *verify(backup: ListedBackup, isFresh = false): Task<Verification> {
    if (backup.isCold) return { outcome: 'cold' };
    const examined = this.#examined.get(backup.key)!;
    const known = examined.verification;
    // The outcome `cold` is not reused, since the object may have left cold storage since.
    if (known?.outcome === 'damaged' || (known?.outcome === 'whole' && !isFresh)) return known;
    let verification = yield* this.#store.verify(backup.key);
    // Read a damaged backup twice, so that one corrupted download cannot get it deleted.
    if (verification.outcome === 'damaged') verification = yield* this.#store.verify(backup.key);
    examined.verification = verification;
    if (verification.outcome === 'damaged')
      this.#source.log(
        'warn',
        { key: backup.key },
        `${this.#store.url(backup.key)} is damaged, and is not counted as a backup: ${verification.reason}`,
      );
    return verification;
  }

  /** Whether the store has denied having a backup that it had just listed. */
  get hasMissingBackup(): boolean {
    return [...this.#examined.values()].some(isMissing);
  }

  /** The cached result of verifying the backup. A backup that was never read counts as intact. */
  outcomeOf({ key, isCold }: ListedBackup): Verification['outcome'] {
    return isCold ? 'cold' : (this.#examined.get(key)?.verification?.outcome ?? 'whole');
  }

  /** Without an archive, only the newest backup is considered. */
  restorable(listing: Listing): Restorable<KnownBackup> {
    const { history, own, newest, runs, archivedIndex } = listing;
    if (history === undefined || this.#plan.archive === undefined)
      return new ArchiveCatalog(newest ? [newest] : [], []).restorable();
    const bases = own.filter(
      (backup) => backup.origin.history === history.id && this.outcomeOf(backup) === 'whole',
    );
    const readable = runs.filter(({ isCold, kind }) => !isCold || kind === 'expired');
    const end = Math.max(archivedIndex, runs.at(-1)?.last ?? 0);
    return new ArchiveCatalog(bases, readable).restorable(end);
  }
}

export function firstBackupOf({ own }: Listing): FirstBackup | null {
  const known = own.map(({ origin, modified }) => origin.first ?? { modified, term: origin.term });
  return known.filter(({ term }) => term > 0).sort((a, b) => a.modified - b.modified)[0] ?? null;
}

/**
 * Whether this cluster made the backup. Names are not compared, since clusters may share a name.
 */
function isOwn(origin: BackupOrigin, lineage: ReadonlySet<string>, history?: History): boolean {
  // A copy of a cluster has its members, so after a fork they prove nothing.
  if (history && (origin.history !== '' || history.parent !== ''))
    return origin.history === history.id;
  return origin.members.some((one) => lineage.has(one));
}
