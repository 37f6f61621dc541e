/**
 * Deletes old segments and backups. Precondition: the caller has just made a backup, and a full
 * listing has confirmed that this cluster owns the history and that its current state can be
 * restored.
 */
import { planRetention } from '../archive/retention.ts';
import { formatSegmentName, logFolder, type SegmentName } from '../archive/segment-name.ts';
import type { BackupPlan, BackupSource, BackupStore, Task } from '../contract/backups.ts';
import type { Inventory, KnownBackup, Listing } from './inventory.ts';
import { refusalOf, ScheduleError } from './ownership.ts';
import { joinSegments } from './segments.ts';

export class Expiry {
  readonly #store: BackupStore;
  readonly #inventory: Inventory;
  readonly #plan: BackupPlan;
  readonly #source: BackupSource;
  /**
   * The error from a deletion that the store refused. It is saved instead of thrown, so that older
   * objects are still deleted when a bucket's object lock protects the recent ones.
   */
  refusal: Error | null = null;

  constructor(store: BackupStore, source: BackupSource, inventory: Inventory, plan: BackupPlan) {
    this.#store = store;
    this.#source = source;
    this.#inventory = inventory;
    this.#plan = plan;
  }

  /** Returns the listing without the deleted objects. */
  *run(listing: Listing): Task<Listing> {
    const { needed, segments } = yield* this.#deleteSegments(listing);
    const deleted = yield* this.#deleteBackups(listing, needed);
    const own = listing.own.filter((one) => !deleted.has(one));
    return { ...listing, segments, runs: joinSegments(segments), own };
  }

  /**
   * Stops the deletion if a listed backup was not found, since the store's answers are unreliable.
   */
  #refuseIfMissing(): void {
    if (this.#inventory.hasMissingBackup)
      throw new ScheduleError(
        'the store has listed a backup, and then could not find it, so old backups are not deleted this time',
      );
  }

  /** Deletes expired segments. Returns the remaining segments and the backups that they need. */
  *#deleteSegments(
    listing: Listing,
  ): Task<{ needed: readonly KnownBackup[]; segments: Listing['segments'] }> {
    const { history, own, segments, newest } = listing;
    const { archive } = this.#plan;
    if (history === undefined || archive === undefined) return { needed: [], segments };
    const isBase = (backup: KnownBackup): boolean =>
      backup.origin.history === history.id && this.#inventory.outcomeOf(backup) !== 'damaged';

    for (;;) {
      const plan = planRetention(own.filter(isBase), segments, archive.retention);
      if (plan === null) return { needed: own, segments };
      const { needed, marker, expired } = plan;
      for (const backup of needed) {
        const replacesSegments = backup === needed[0] && expired.length > 0 && backup !== newest;
        yield* this.#inventory.verify(backup, replacesSegments);
      }
      if (!needed.every(isBase)) continue;
      if (expired.length === 0) return { needed, segments };

      this.#refuseIfMissing();
      const folder = logFolder(history.id);
      const name = formatSegmentName(marker);
      const write = this.#store.writeEmpty(folder + name);
      const isMarked = segments.some(
        (one) => one.kind === 'expired' && formatSegmentName(one) === name,
      );
      yield* isMarked ? refusalOf(write, this.#source) : write;
      yield* this.#removeSegments(folder, expired);
      if (this.refusal !== null) return { needed, segments };
      const left = segments.filter(({ last }) => last > marker.last);
      return { needed, segments: [{ ...marker, isCold: false }, ...left] };
    }
  }

  *#removeSegments(folder: string, expired: readonly SegmentName[]): Task<void> {
    const remove = (some: readonly SegmentName[]): Task<Error | null> =>
      refusalOf(
        this.#store.removeFromArchive(some.map((one) => folder + formatSegmentName(one))),
        this.#source,
      );
    if ((yield* remove(expired)) === null) return;
    // Retry the segments and the `expired` markers separately. A marker is an empty object that
    // stands for segments deleted earlier. It was written later than the segments around it, so the
    // bucket's object lock may still protect it. Leaving a marker behind is harmless.
    this.refusal = yield* remove(expired.filter(({ kind }) => kind !== 'expired'));
    yield* remove(expired.filter(({ kind }) => kind === 'expired'));
  }

  /**
   * Keeps the newest `keep` backups that are not damaged, and deletes nothing while there are
   * fewer. A limit by age would delete everything once uploads stop working. A backup in cold
   * storage cannot be read, so the verification after its upload is trusted.
   */
  *#deleteBackups(
    listing: Listing,
    needed: readonly KnownBackup[],
  ): Task<ReadonlySet<KnownBackup>> {
    const { keep } = this.#plan;
    // Never delete a backup without metadata: someone may have copied it here by hand.
    const own = listing.own.filter(({ origin }) => origin.members.length > 0);
    if (keep === 0 || own.slice(keep).every((one) => needed.includes(one))) return new Set();

    const kept: KnownBackup[] = [];
    for (const backup of own) {
      if (kept.length === keep) break;
      // Verify the oldest kept backup afresh, since it has to stand in for the deleted ones.
      const isFresh = kept.length === keep - 1 && backup !== listing.newest;
      const { outcome } = yield* this.#inventory.verify(backup, isFresh);
      if (outcome !== 'damaged') kept.push(backup);
    }
    if (kept.length < keep) return new Set();
    const spared = new Set([...kept, ...needed, listing.newest]);
    const deleted = new Set<KnownBackup>();
    this.#refuseIfMissing();
    for (const backup of own.filter((one) => !spared.has(one))) {
      const refusal = yield* refusalOf(this.#store.removeBackup(backup.key), this.#source);
      if (refusal === null) deleted.add(backup);
      this.refusal ??= refusal;
    }
    return deleted;
  }
}
