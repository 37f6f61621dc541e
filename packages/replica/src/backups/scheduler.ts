/**
 * The leader's loop: list the store, make a backup if one is due or needed, and delete what has
 * expired. README.md gives the reasons.
 */
import type { Index } from '../../../core/src/index.ts';
import { isInherited } from '../archive/claims.ts';
import { logFolder } from '../archive/segment-name.ts';
import type { BackupPlan, BackupSource, BackupStore, Task } from '../contract/backups.ts';
import { Expiry } from './expiry.ts';
import { firstBackupOf, Inventory, type KnownBackup, type Listing } from './inventory.ts';
import { examineHistory, hasOwnHistory, renewClaims, ScheduleError } from './ownership.ts';
import { BackupReport, dateOf, positionOf } from './report.ts';

/** The member's own status is read this often during a wait, in ms. */
const POLL = 200;
const MAX_WAIT_FOR_HISTORY = 300_000;
const MAX_BACKOFF = 900_000;
/** A store that is too slow leaves gap after gap, and a backup for each would slow it further. */
const INTERVALS_BETWEEN_BACKUPS = 10;
/**
 * A large store is listed less often: the interval grows by `checkEvery` for each this many
 * objects, up to MAX_CHECK_INTERVAL.
 */
const OBJECTS_PER_CHECK = 10_000;
const MAX_CHECK_INTERVAL = 3_600_000;

export class BackupScheduler {
  readonly report: BackupReport;
  readonly #store: BackupStore;
  readonly #source: BackupSource;
  readonly #plan: BackupPlan;
  readonly #inventory: Inventory;
  /** The newest complete backup, and when the next one is due on the monotonic clock. */
  #newest: { readonly key: string; readonly due: number } | null = null;
  /** How many unscheduled backups were made in quick succession, and when the last one ended. */
  #early = { count: 0, endedAt: -Infinity };
  /**
   * The other clusters in this folder for which this leader has already made an extra backup.
   * `#unanswered` says why it makes one.
   */
  readonly #answered = new Set<string>();
  /** The role of the current task; null before the first. */
  #isLeader: boolean | null = null;

  constructor(store: BackupStore, source: BackupSource, plan: BackupPlan) {
    this.#store = store;
    this.#source = source;
    this.#plan = plan;
    this.#inventory = new Inventory(store, source, plan);
    this.report = new BackupReport(store, source, plan);
  }

  /**
   * Call this at the start, and with each role that the member takes. If it returns a task, the
   * driver runs that, and abandons the earlier one with its upload.
   */
  taskFor(isLeader: boolean): Task<void> | null {
    if (isLeader === this.#isLeader) return null;
    this.#isLeader = isLeader;
    this.report.changeRole();
    return isLeader ? this.#lead() : this.#follow();
  }

  /**
   * A follower lists the store once, with retries, so that access problems show before it leads.
   */
  *#follow(): Task<void> {
    for (let failures = 0; ; failures += 1) {
      try {
        // Followers report the newest backup too, so that the alert on its age works without a
        // leader.
        this.report.found(yield* this.#inventory.findNewest());
        return this.report.succeeded();
      } catch (error) {
        yield* this.#retryLater(error, failures);
      }
    }
  }

  /** The leader's loop, which runs until the driver stops it. */
  *#lead(): Task<never> {
    const { lastIndex } = this.#source.status();
    let listing: Listing | undefined;
    for (let failures = 0; ;) {
      try {
        yield* this.#waitForHistory(lastIndex);
        const position = positionOf(this.#source.status());
        listing = (yield* this.#forkIfCopy()) ? undefined : yield* this.#list(listing);
        if (listing !== undefined && this.#untilDue(listing) <= 0)
          listing = yield* this.#backUp(listing);
        failures = 0;
        this.report.succeeded();
        yield* this.#wait(listing, position);
      } catch (error) {
        yield* this.#retryLater(error, failures++);
      }
    }
  }

  /**
   * Waits until a new leader has applied its log up to `lastIndex`. Only then does it know the
   * cluster's feature level, and the history to which its backups belong.
   */
  *#waitForHistory(lastIndex: Index): Task<void> {
    const source = this.#source;
    const end = source.now() + MAX_WAIT_FOR_HISTORY;
    while (source.status().appliedIndex < lastIndex || !hasOwnHistory(source)) {
      if (source.now() > end)
        throw new ScheduleError(
          "the leader has not applied its log, or has not yet recorded the cluster's history id. Run `npx seedraft status` to see why",
        );
      yield* source.sleep(POLL);
    }
  }

  *#retryLater(error: unknown, failures: number): Task<void> {
    const pause = this.#backoff(this.#firstRetry, failures);
    this.report.failed(error, pause);
    yield* this.#source.sleep(pause);
  }

  get #firstRetry(): number {
    return Math.min(Math.max(this.#plan.every / 100, 100), 10_000);
  }

  /** The delay doubles with each repeat, up to a quarter of the backup interval or 15 minutes. */
  #backoff(first: number, repeats: number): number {
    const max = Math.max(Math.min(this.#plan.every / 4, MAX_BACKOFF), first);
    return Math.min(first * (1 << Math.min(repeats, 30)), max);
  }

  *#wait(listing: Listing | undefined, position: string): Task<void> {
    const source = this.#source;
    const pause = listing
      ? Math.min(this.#untilDue(listing), this.#checkInterval(listing))
      : this.#firstRetry;
    const end = source.now() + pause;
    do yield* source.sleep(Math.max(0, Math.min(POLL, end - source.now())));
    while (source.now() < end && this.#isCurrent(listing, position));
  }

  #isCurrent(listing: Listing | undefined, before: string): boolean {
    const status = this.#source.status();
    return listing ? this.report.restorable(status) !== null : positionOf(status) === before;
  }

  #checkInterval({ size }: Listing): number {
    const { checkEvery } = this.#plan;
    return Math.min(checkEvery * Math.ceil((size + 1) / OBJECTS_PER_CHECK), MAX_CHECK_INTERVAL);
  }

  /** Lists the store and reports the result. Returns undefined if the cluster must fork first. */
  *#list(before?: Listing): Task<Listing | undefined> {
    const position = positionOf(this.#source.status());
    let listing: Listing;
    try {
      listing = yield* this.#inventory.list(before);
    } catch (error) {
      this.report.forgetListing();
      throw error;
    }
    if (listing.isOvertaken)
      return this.#fork(
        `the store has entries of history ${listing.history!.id} that this member lacks. Unless another member leads by now, they were written by a cluster that runs on clones of these disks`,
      );
    this.#publish(listing, position);
    return listing;
  }

  /**
   * Begins a new history if the data directory is a copy. With `--archive`, the archiver does that.
   */
  *#forkIfCopy(): Task<boolean> {
    const { history } = this.#source.status();
    if (this.#plan.archive || !history || !isInherited(this.#source.directory, history))
      return false;
    if ((yield* examineHistory(this.#store, this.#source, history)) !== 'copy') return false;
    this.#fork('this data directory has been copied or moved');
    return true;
  }

  #fork(reason: string): undefined {
    const { history } = this.#source.status();
    this.report.forgetListing();
    this.report.warnOnce(
      `fork of ${history?.id}`,
      `${reason}, so the cluster begins a new history`,
    );
    this.#source.forkHistory();
  }

  #publish(listing: Listing, position: string): void {
    const { own, newest, runs, history } = listing;
    this.report.listed(this.#inventory.restorable(listing), position);
    this.report.found(newest);
    this.report.noteForeign(listing);
    if (history === undefined || this.#plan.archive === undefined) return;
    const marked = runs.findLast(({ kind }) => kind === 'expired')?.last ?? 0;
    const backup = own.find(
      (one) =>
        one.index >= Math.max(marked, history.firstIndex) &&
        this.#inventory.outcomeOf(one) === 'cold',
    );
    const hasColdSegment = runs.some(({ isCold, last }) => isCold && last > marked);
    const folder = hasColdSegment ? this.#store.archiveUrl(logFolder(history.id)) : undefined;
    this.report.noteCold(backup ? this.#store.url(backup.key) : folder);
  }

  /** The ms until the next backup. */
  #untilDue(listing: Listing): number {
    const scheduled = this.#untilScheduled(listing.newest);
    if (!this.#isNeeded(listing)) return scheduled;
    const { count, endedAt } = this.#early;
    const pause = count <= 1 ? 0 : this.#backoff(this.#firstEarlyPause, count - 2);
    return Math.min(scheduled, endedAt + pause - this.#source.now());
  }

  get #firstEarlyPause(): number {
    const { archive } = this.#plan;
    return archive ? INTERVALS_BETWEEN_BACKUPS * archive.interval : this.#firstRetry;
  }

  /**
   * The ms until the next scheduled backup. Infinity if none exists yet, which `#isNeeded` covers.
   */
  #untilScheduled(newest: KnownBackup | undefined): number {
    const [now, { every }] = [this.#source.now(), this.#plan];
    if (newest !== undefined && newest.key !== this.#newest?.key) {
      const left = Math.min(every - (this.#source.date() - dateOf(newest)), every);
      // Never move the due time earlier, since the dates in the store may be wrong.
      const due = Math.max(now + left, this.#newest?.due ?? -Infinity);
      this.#newest = { key: newest.key, due };
    }
    return (this.#newest?.due ?? Infinity) - now;
  }

  /** Whether a backup is needed now, before the next scheduled one. */
  #isNeeded(listing: Listing): boolean {
    return (
      listing.newest === undefined ||
      listing.newest !== listing.own[0] ||
      this.#inventory.restorable(listing).obstacle !== null ||
      this.#unanswered(listing).length > 0
    );
  }

  /**
   * Returns the other clusters that have a newer backup than this one. Each triggers one extra
   * backup, which shows that this cluster is still running. Otherwise a restore could mistake a
   * test copy for this cluster after a move.
   */
  #unanswered({ foreign, newest }: Listing): string[] {
    return foreign
      .filter(({ modified }) => modified > (newest?.modified ?? Infinity))
      .map(({ origin }) => origin.history || origin.members.toSorted().join())
      .filter((cluster) => cluster !== '' && !this.#answered.has(cluster));
  }

  /** Returns the listing after the backup, or undefined if the history has to change first. */
  *#backUp(before: Listing): Task<Listing | undefined> {
    const source = this.#source;
    const { history } = before;
    const standing =
      history && !this.#plan.archive ? yield* examineHistory(this.#store, source, history) : 'own';
    if (standing === 'copy') return undefined;

    this.#confirmSound(false);
    this.#logReason(before);
    const began = source.now();
    // The history may have changed since the listing.
    const isWanted = (index: number): boolean =>
      hasOwnHistory(source, index) && source.status().history?.id === history?.id;
    const made = yield* source.backUp(isWanted, firstBackupOf(before), (isCorrupt) =>
      this.#confirmSound(isCorrupt),
    );
    if (made === null) return undefined;
    this.#inventory.noteWritten(made.key);
    if (this.#isNeeded(before)) this.#countEarly(began);
    for (const cluster of this.#unanswered(before)) this.#answered.add(cluster);
    this.#newest = { key: made.key, due: began + this.#plan.every };
    this.report.made(made, source.now() - began);

    const position = positionOf(this.#source.status());
    const listing = yield* this.#list();
    if (listing === undefined || listing.history?.id !== history?.id) return listing;
    if (history && this.#plan.archive && hasOwnHistory(source))
      yield* renewClaims(this.#store, source, history);
    if (standing === 'own') return yield* this.#expire(listing, made.key, position);
    this.report.warnOnce(
      'archive',
      `this member has no --archive, so it deletes no backup that ${this.#store.archiveUrl(`${history!.id}/`)} may need. Add --archive, or delete that folder if no member uses --archive any more.`,
    );
    return listing;
  }

  /** A backup of a wrong state would count as recent, and make sound ones expire. */
  #confirmSound(isCorrupt: boolean): void {
    if (isCorrupt)
      throw new ScheduleError(
        'the rows of this member do not match their digest: see its problem STATE_CORRUPT',
      );
    if (this.#source.status().isStateWrong)
      throw new ScheduleError(
        'the state of this member is corrupt or disputed: see its problem STATE_CORRUPT or STATE_DIVERGED',
      );
  }

  #countEarly(began: number): void {
    const { count, endedAt } = this.#early;
    const isClose = began - endedAt <= 4 * this.#backoff(this.#firstEarlyPause, count);
    this.#early = { count: isClose ? count + 1 : 1, endedAt: this.#source.now() };
  }

  #logReason(listing: Listing): void {
    const { obstacle, ranges } = this.#inventory.restorable(listing);
    const last = ranges.at(-1)?.last;
    if (obstacle === 'deployment')
      this.#source.log(
        'info',
        {},
        `other code was deployed after entry ${last}, so the archive needs a new backup`,
      );
    else if (obstacle === 'gap' || obstacle === 'missing')
      this.#source.log(
        'warn',
        { code: 'ARCHIVE_GAP' },
        `the archive has a gap after entry ${last}, so a new backup is made. Unless another member still has those entries, no moment between them and that backup can be restored`,
      );
  }

  /**
   * Deletes old objects, but only if the listing includes the new backup and shows that the current
   * state can be restored.
   */
  *#expire(listing: Listing, key: string, position: string): Task<Listing> {
    const made = listing.own.find((one) => one.key === key);
    if (made === undefined) return listing;
    const hasMetadata = made.origin.members.length > 0;
    this.report.noteMetadata(hasMetadata);
    const isSafe = this.#inventory.restorable(listing).obstacle === null;
    if (!hasMetadata || !isSafe || !hasOwnHistory(this.#source)) return listing;
    // The new backup may be from after the first difference, and before the verdict.
    if (this.#source.status().isStateWrong) return listing;

    let left = listing;
    try {
      const expiry = new Expiry(this.#store, this.#source, this.#inventory, this.#plan);
      left = yield* expiry.run(listing);
      const kept = new Set(left.own);
      this.report.deleted(listing.own.filter((one) => !kept.has(one)));
      if (expiry.refusal !== null) this.report.couldNotDelete(expiry.refusal);
    } catch (error) {
      // Only report the failed deletion, since the backup itself has succeeded.
      this.report.couldNotDelete(error);
    }
    this.#publish(left, position);
    return left;
  }
}
