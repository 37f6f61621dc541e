/**
 * Finds the last archived entry at or before a given time, for point-in-time recovery. Dates come
 * from the clocks of several hosts, so they are compared with each other, and with the store's own
 * clock.
 */
import type { Index } from '../../../core/src/index.ts';
import { decodeEnvelope, isSwitch, timestampOf } from '../contract/envelope.ts';
import { EVALUATION_LEVEL } from '../contract/levels.ts';
import type { ArchiveCatalog, BaseBackup, ListedSegment } from './catalog.ts';
import { ArchiveError, gapAfter } from './errors.ts';
import type { ArchivedEntry } from './segment.ts';

/** The largest disagreement between clocks that is tolerated, in ms. */
const CLOCK_TOLERANCE = 5000;
/**
 * A machine with tables never dates an entry earlier than the one before, so its dates freeze while
 * the leader's clock is behind. Dates that stay frozen for more than this many ms are unreliable.
 */
const MAX_STANDSTILL = 250;
/** Warn if a segment was uploaded more than this many ms after its last entry was written. */
const USUAL_LAG = 60_000;

/** A segment or a backup, which says that the entries up to `index` existed at `date`. */
interface DatedObject {
  readonly index: Index;
  readonly date: number;
  /** The store's timestamp of the object minus `date`, or NaN if the store gave none. */
  readonly delay: number;
  readonly isSegment: boolean;
}

interface DatedCommand {
  readonly entry: ArchivedEntry;
  /** The cluster time. */
  readonly time: number;
  /**
   * Whether `date` is the one that the handler saw. If not, it is an estimate and may be too late.
   */
  readonly isExact: boolean;
  date: number;
}

interface FoundEntry {
  readonly index: Index;
  /** A warning if the entry may be the wrong one, for example because clocks disagree, or null. */
  readonly warning: string | null;
}

export class MomentSearch {
  /** The segments whose entries `find` needs. */
  readonly names: readonly ListedSegment[];
  /** Whether the archive has no command after the date. */
  readonly isAfterEnd: boolean;
  readonly #catalog: ArchiveCatalog<BaseBackup>;
  readonly #date: number;
  readonly #isContradicted: boolean;
  /** Whether the segment after the last of `names` has a doubtful date. */
  readonly #endsInDoubt: boolean;
  /**
   * `#early` is the last segment or backup with a trusted date at or before the target time.
   * `#base` is the log index of the last such backup, or 0.
   */
  readonly #early: DatedObject | undefined;
  readonly #base: Index;

  constructor(catalog: ArchiveCatalog<BaseBackup>, date: number) {
    this.#catalog = catalog;
    this.#date = date;
    const segments = withNewEntries(catalog.segments);
    const all = datedObjects(segments, catalog.backups);
    const doubted = new Set([...outOfOrder(all, date), ...contradictedByStore(all)]);
    const trusted = all.filter((one) => !doubted.has(one));
    const at = trusted.findLastIndex((one) => one.date <= date);
    const early = trusted[at];
    const late = trusted.slice(at + 1).find(({ isSegment }) => isSegment);
    const before = trusted.slice(0, at + 1).filter(({ isSegment }) => isSegment);
    const [from, to] = [early?.index ?? 0, late?.index ?? Infinity];

    this.#early = early;
    this.#base = trusted.findLast((one) => !one.isSegment && one.date <= date)?.index ?? 0;
    this.#isContradicted =
      [...doubted].some(({ isSegment, index }) => isSegment && from < index && index < to) ||
      before.some((one) => one.date > Math.max(date, early!.date + CLOCK_TOLERANCE));
    this.isAfterEnd = late === undefined && !this.#isContradicted;
    const first = before.find((one) => one.date > date || one.date === early!.date)?.index ?? from;
    const end = late === undefined ? 0 : endOfSearch(all.slice(all.indexOf(late)), doubted, date);
    const following = all.find(({ isSegment, index }) => isSegment && index > end);
    this.#endsInDoubt = following !== undefined && doubted.has(following);
    this.names = this.#isContradicted
      ? []
      : segments.filter(({ last }) => last > this.#base && first <= last && last <= end);
  }

  /** Returns the last entry up to the target time. Throws ArchiveError if that is uncertain. */
  find(entries: readonly ArchivedEntry[]): FoundEntry {
    const date = this.#date;
    if (this.#isContradicted) throw datesDiffer();
    const early = this.#early;
    if (early?.isSegment === false && early.date === date && this.isAfterEnd)
      return { index: early.index, warning: null };

    const commands = datedCommands(entries, this.#base);
    // Estimated dates may be too late. So if an entry is dated before the target time, all entries
    // before it are included, whatever their own dates.
    const limit = commands.find((one) => one.isExact && one.date > date)?.entry.index ?? Infinity;
    const count = commands.findLastIndex((one) => one.date <= date && one.entry.index < limit) + 1;
    const [included, excluded] = [commands.slice(0, count), commands.slice(count)];
    const [last, next] = [included.at(-1), excluded[0]];
    if (next === undefined)
      throw new ArchiveError(
        'OUT_OF_RANGE',
        'the archive has no command after that moment, so it may also lack the last commands before that moment',
      );
    const end = this.#segmentOf(next.entry.index).last;
    const isDisordered =
      [...included, ...(early && last && early.index < last.entry.index ? [early] : [])].some(
        (one) => one.date > last!.date + CLOCK_TOLERANCE,
      ) || excluded.some((one) => one.entry.index <= end && one.date < next.date - CLOCK_TOLERANCE);
    // `next` is the first command to be left out. If its date is an estimate, it may in fact have
    // run before the target time. A date well after the target rules that out, except for a machine
    // with tables (which has exact dates), where only an exact date does.
    const mayBeLate = next.date <= date + CLOCK_TOLERANCE || commands.some((one) => one.isExact);
    const isUnconfirmed = this.#endsInDoubt && limit === Infinity && mayBeLate;
    if (isDisordered || isUnconfirmed || latestDateOf(included) > date + MAX_STANDSTILL)
      throw datesDiffer();

    const vouched = Math.min(early?.index ?? 0, next.entry.index - 1);
    const known = Math.max(vouched, last?.entry.index ?? 0);
    if (known === 0 || known < this.#catalog.expiredIndex)
      throw new ArchiveError('OUT_OF_RANGE', 'the archive begins after that moment');
    const reached = this.#catalog.chainFrom(known).at(-1)?.last ?? known;
    // Estimated dates may be too late, so the archive must have no gap up to the next exact date.
    if (reached < (limit < Infinity ? limit : next.entry.index)) throw gapAfter(reached);
    return { index: next.entry.index - 1, warning: this.#warning(last, next) };
  }

  #segmentOf(index: Index): ListedSegment {
    return this.names.find(({ last }) => last >= index)!;
  }

  #warning(last: DatedCommand | undefined, { entry: next }: DatedCommand): string | null {
    const date = this.#date;
    if ((this.#segmentOf(next.index).modified || Infinity) < date - CLOCK_TOLERANCE)
      return `entry ${next.index} is dated after the restore point, but by the store's clock it was archived before that moment, so one of the clocks was wrong`;
    const name = last && this.#segmentOf(last.entry.index);
    if (name && (name.modified ?? 0) > Math.max(date, name.date) + USUAL_LAG)
      return `entry ${last.entry.index} is dated before the restore point, but by the store's clock it was archived long after that moment. Unless it was uploaded or copied late, one of the clocks was wrong`;
    return next.date === 0 && isSwitch(next)
      ? `entry ${next.index} records a pause or a resume, and has no timestamp. The entry is left out, since it may have been written after the restore point`
      : null;
  }
}

const datesDiffer = (): ArchiveError =>
  new ArchiveError(
    'DATES_DIFFER',
    "the archive's dates are out of order at that moment, probably because a member's clock was wrong",
  );

/**
 * Returns the last index to read. The first segment dated after the target time is not enough: its
 * date may be an estimate that is too late. So reading continues until dates are clearly later.
 */
function endOfSearch(
  later: readonly DatedObject[],
  doubted: ReadonlySet<DatedObject>,
  date: number,
): Index {
  let end = 0;
  for (const [at, one] of later.filter(({ isSegment }) => isSegment).entries()) {
    if (doubted.has(one)) break;
    end = one.index;
    if (at > 0 && one.date > date + CLOCK_TOLERANCE) break;
  }
  return end;
}

/** Drops segments whose entries another segment covers, so that the rest ascend by last index. */
function withNewEntries(sorted: readonly ListedSegment[]): ListedSegment[] {
  const kept: ListedSegment[] = [];
  for (const name of sorted) if (name.last > (kept.at(-1)?.last ?? 0)) kept.push(name);
  return kept;
}

function datedObjects(
  segments: readonly ListedSegment[],
  backups: readonly BaseBackup[],
): DatedObject[] {
  const dated = (index: Index, date: number, modified = 0, isSegment = false): DatedObject => ({
    index,
    date,
    delay: modified > 0 ? modified - date : Number.NaN,
    isSegment,
  });
  return [
    ...segments.map(({ last, date, modified }) => dated(last, date, modified, true)),
    ...backups.map(({ index, takenAt, modified }) => dated(index, takenAt, modified)),
  ]
    .filter(({ date }) => date > 0)
    .sort((a, b) => a.index - b.index);
}

/**
 * Returns the objects whose dates are suspect because dates jump backwards. Some clock was then
 * wrong for an unknown period. If `moment` may lie in or after that period, only dates that the
 * store's clock confirms are trusted.
 */
function outOfOrder(all: readonly DatedObject[], moment: number): DatedObject[] {
  let [highest, lowest, smallestStep] = [0, Infinity, Infinity];
  const backups: DatedObject[] = [];
  for (const one of all) {
    const { date, isSegment } = one;
    const goesBack = date < highest - CLOCK_TOLERANCE;
    // If a backup's date is only slightly early, distrust just that backup: it may be a manual one
    // from another host, and upload delays would mask so small an error in the segments.
    if (goesBack && !isSegment && highest - date <= 2 * USUAL_LAG) backups.push(one);
    else if (goesBack) {
      lowest = Math.min(lowest, date);
      smallestStep = Math.min(smallestStep, highest - date);
    }
    // Ignore backups here: one taken from a lagging member can be dated after later entries.
    if (isSegment && (goesBack || date > highest)) highest = date;
  }
  if (moment < lowest - CLOCK_TOLERANCE) return backups;
  // Cap the tolerance, since a large jump could mask the smaller error of a second wrong clock.
  const tolerance = Math.max(CLOCK_TOLERANCE, Math.min(smallestStep / 2, 2 * USUAL_LAG));
  return [...backups, ...all.filter(({ delay }) => !(Math.abs(delay) <= tolerance))];
}

/**
 * Returns the objects dated by a clock that has diverged from the store's clock. Only a change in
 * the offset counts, since the store's clock may be wrong too, and copying a bucket resets its
 * dates.
 */
function contradictedByStore(all: readonly DatedObject[]): DatedObject[] {
  const known = all.filter(({ delay }) => !Number.isNaN(delay));
  const storedAt = (at: number): number => known[at]!.date + known[at]!.delay;
  // Also consider the first segment, since a backup's delay is inflated by its long upload.
  let leastDelay = Math.min(
    0,
    known[0]?.delay ?? 0,
    known.find((one) => one.isSegment)?.delay ?? 0,
  );
  let hasAgreed = false;
  let earlier = 0;
  return known.filter(({ date, delay, isSegment }, at) => {
    if (delay < leastDelay - CLOCK_TOLERANCE) return true;
    leastDelay = Math.min(leastDelay, delay);
    hasAgreed ||= Math.abs(delay) <= CLOCK_TOLERANCE;
    // A segment dated long before an earlier segment's upload is suspect, since that upload would
    // have included its entries. The exception is a backlog, which shows as shrinking delays.
    const before = storedAt(at) - CLOCK_TOLERANCE;
    while (earlier + 1 < at && storedAt(earlier + 1) < before) earlier += 1;
    const isCatchingUp = delay < known[earlier]!.delay - CLOCK_TOLERANCE;
    const stored = known[earlier]!.isSegment && !isCatchingUp ? storedAt(earlier) : 0;
    return hasAgreed && isSegment && date + USUAL_LAG < stored && stored < before;
  });
}

/** The commands after `base`, each with the latest date that it can have. */
function datedCommands(entries: readonly ArchivedEntry[], base: Index): DatedCommand[] {
  const commands: DatedCommand[] = [];
  for (const entry of entries) {
    const previous = commands.at(-1);
    if (entry.kind !== 'command' || entry.index <= (previous?.entry.index ?? base)) continue;
    commands.push({
      entry,
      time: Math.max(previous?.time ?? 0, timestampOf(entry.data)),
      isExact: entry.data[1] === EVALUATION_LEVEL && Boolean(decodeEnvelope(entry).evaluated),
      date: entry.date,
    });
  }

  let [exactDate, next] = [Infinity, undefined as DatedCommand | undefined];
  for (const command of commands.toReversed()) {
    if (command.isExact) exactDate = command.date;
    // With tables, 0.6.0 dated only the entries that ran a handler. Estimate the others from the
    // next entry. This gives an upper bound, since cluster time never outruns real time.
    if (command.date === 0) command.date = next ? next.date - (next.time - command.time) : Infinity;
    command.date = Math.min(command.date, exactDate);
    next = command;
  }
  return commands.filter(({ date }) => date < Infinity);
}

/**
 * The latest time at which the last exactly dated command may have run. Dates freeze while the
 * leader's clock is behind, so this adds the cluster time that has passed since they froze.
 */
function latestDateOf(commands: readonly DatedCommand[]): number {
  const last = commands.findLast(({ isExact }) => isExact);
  if (last === undefined) return 0;
  const first = commands.find(({ isExact, date }) => isExact && date === last.date)!;
  return last.date + last.time - first.time;
}
