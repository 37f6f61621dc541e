/** Answers from the names alone which states the backups and segments of one history can give. */
import type { Index } from 'seedraft/core';
import { ArchiveError } from './errors.ts';
import type { ArchivedEntry } from './segment.ts';
import type { SegmentName } from './segment-name.ts';

export interface BaseBackup {
  readonly index: Index;
  /** In ms since 1970. */
  readonly takenAt: number;
}

/** Every state from a backup up to `last` can be restored. */
export interface RestorableRange<Backup> {
  readonly backup: Backup;
  readonly chain: readonly SegmentName[];
  readonly last: Index;
  /** The latest date that is known to be within the range. */
  readonly date: number;
  /** Why it ends before the archive does. `missing` is a gap that no member has declared. */
  readonly endsAt: 'gap' | 'missing' | 'deployment' | null;
}

/** What a store can restore of one history. */
export interface Restorable<Backup> {
  /** In ascending order. Each begins with the first backup that reaches further. */
  readonly ranges: readonly RestorableRange<Backup>[];
  /** Why the last archived entry cannot be restored, or null if it can. */
  readonly obstacle: 'no-backup' | RestorableRange<Backup>['endsAt'];
}

/** Dates come from the clocks of several hosts. They may contradict each other by this many ms. */
const CLOCK_TOLERANCE = 5000;

export class ArchiveCatalog<Backup extends BaseBackup> {
  /** Both are sorted by their first index. */
  readonly backups: readonly Backup[];
  readonly segments: readonly SegmentName[];
  /** Retention has given up the entries up to this one, but may have failed to delete them. */
  readonly markedIndex: Index;
  /** Retention has deleted the entries up to this one. */
  readonly expiredIndex: Index;
  readonly lastIndex: Index;

  constructor(backups: readonly Backup[], names: readonly SegmentName[]) {
    const highest = (index: Index, { last }: SegmentName): Index => Math.max(index, last);
    this.backups = backups.toSorted((a, b) => a.index - b.index || a.takenAt - b.takenAt);
    this.segments = names
      .filter(({ kind }) => kind !== 'expired')
      .sort((a, b) => a.first - b.first || b.last - a.last);
    this.markedIndex = names.filter(({ kind }) => kind === 'expired').reduce(highest, 0);
    this.expiredIndex = Math.min(this.markedIndex, (this.segments[0]?.first ?? Infinity) - 1);
    this.lastIndex = names.reduce(highest, this.backups.at(-1)?.index ?? 0);
  }

  /** The segments that continue `index` without a gap. They may overlap. */
  #chainFrom(index: Index): SegmentName[] {
    const chain: SegmentName[] = [];
    let reached = index;
    for (const name of this.segments) {
      if (name.first > reached + 1) break;
      if (name.last <= reached) continue;
      chain.push(name);
      reached = name.last;
    }
    return chain;
  }

  rangeFrom(backup: Backup): RestorableRange<Backup> {
    const all = this.#chainFrom(backup.index);
    const deployment = all.findIndex(({ code }) => code !== all[0]?.code);
    const chain = deployment === -1 ? all : all.slice(0, deployment);
    const last = chain.at(-1)?.last ?? backup.index;
    const date = Math.max(backup.takenAt, chain.findLast((name) => name.date > 0)?.date ?? 0);
    return {
      backup,
      chain,
      last,
      date,
      endsAt: deployment === -1 ? this.#gapAfter(last) : 'deployment',
    };
  }

  #gapAfter(index: Index): 'gap' | 'missing' | null {
    const next = this.segments.find(({ last }) => last > index);
    if (index < this.markedIndex) return 'gap';
    if (next === undefined) return null;
    const isDeclared = this.segments.some(
      ({ first, kind }) => first === next.first && kind === 'after-gap',
    );
    return isDeclared ? 'gap' : 'missing';
  }

  /**
   * Says from when to when the store can restore, if its objects are intact. Names cannot show that
   * the last segments are lost, so a member gives the last index that it has seen `archived`.
   */
  restorable(archived: Index = 0): Restorable<Backup> {
    const ranges = this.ranges();
    const end = ranges.at(-1);
    if (end === undefined) return { ranges, obstacle: 'no-backup' };
    return { ranges, obstacle: end.endsAt ?? (end.last < archived ? 'missing' : null) };
  }

  ranges(): RestorableRange<Backup>[] {
    const ranges: RestorableRange<Backup>[] = [];
    for (const backup of this.backups) {
      const before = ranges.at(-1);
      if (backup.index < Math.max(this.expiredIndex, before?.last ?? 0)) continue;
      const range = this.rangeFrom(backup);
      if (range.last > (before?.last ?? -1)) ranges.push(range);
    }
    return ranges;
  }

  /** Chooses the last backup up to `from`, and the segments up to `to`. Throws ArchiveError. */
  plan(to: Index, from: Index = to): Pick<RestorableRange<Backup>, 'backup' | 'chain'> {
    const backup = this.backups.findLast(({ index }) => index <= from);
    if (to > this.lastIndex)
      throw new ArchiveError('OUT_OF_RANGE', `the archive ends before entry ${to}`);
    if (backup === undefined || (backup.index < this.expiredIndex && backup.index < to))
      throw new ArchiveError('OUT_OF_RANGE', `the archive begins after entry ${from}`);
    const { chain, last, endsAt } = this.rangeFrom(backup);
    if (last >= to) {
      // An overlapping segment adds no entry, but may show that the one before is a clone's.
      return { backup, chain: to === backup.index ? [] : chain.filter(({ first }) => first <= to) };
    }
    throw endsAt === 'deployment'
      ? new ArchiveError(
          'CODE_CHANGED',
          `other code was deployed after entry ${last}, and one replay runs only one machine`,
        )
      : gapAfter(last);
  }

  /**
   * The first segment with an entry after this date, if there is one. `indexAt` needs its entries.
   */
  segmentAfter(date: number): SegmentName | undefined {
    const known = this.#knownBy(date);
    return this.segments.find((name) => name.last > known && name.date > date);
  }

  /**
   * An entry may be dated too late, so the last one with an early date vouches for all before it.
   */
  #knownBy(date: number): Index {
    return this.segments.reduce(
      (index, name) => (name.date > 0 && name.date <= date ? Math.max(index, name.last) : index),
      0,
    );
  }

  /** The last entry at this date. Throws ArchiveError if the archive cannot tell. */
  indexAt(date: number, entries: readonly ArchivedEntry[]): Index {
    const dated = entries.filter((entry) => entry.date > 0);
    const early = Math.max(
      this.#knownBy(date),
      dated.findLast((entry) => entry.date <= date)?.index ?? 0,
    );
    const next = dated.find(({ index }) => index > early);
    if (next === undefined)
      throw new ArchiveError(
        'OUT_OF_RANGE',
        'the archive has no command after that moment, so it may lack some before it',
      );
    const isContradicted =
      this.segments.some((name) => name.last < next.index && name.date > date + CLOCK_TOLERANCE) ||
      this.backups.some(
        ({ index, takenAt }) => index >= next.index && takenAt < date - CLOCK_TOLERANCE,
      );
    if (isContradicted)
      throw new ArchiveError(
        'DATES_DIFFER',
        "the archive's dates are out of order at that moment, as after a member's clock was wrong",
      );
    const backup = this.backups.findLast(
      ({ index, takenAt }) => takenAt <= date && index < next.index,
    );
    const known = Math.max(early, backup?.index ?? 0);
    if (known === 0 || known < this.expiredIndex)
      throw new ArchiveError('OUT_OF_RANGE', 'the archive begins after that moment');
    const reached = this.#chainFrom(known).at(-1)?.last ?? known;
    if (reached < next.index) throw gapAfter(reached);
    return next.index - 1;
  }
}

export const gapAfter = (index: Index): ArchiveError =>
  new ArchiveError('ARCHIVE_GAP', `the archive has a gap after entry ${index}`);
