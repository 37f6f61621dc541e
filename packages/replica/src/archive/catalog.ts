/** Answers from the names alone which states the backups and segments of one history can give. */
import type { Index } from '../../../core/src/index.ts';
import { ArchiveError, gapAfter } from './errors.ts';
import type { SegmentName } from './segment-name.ts';

export interface BaseBackup {
  readonly index: Index;
  /** In ms since 1970. */
  readonly takenAt: number;
  /** When the object was stored, by the store's clock. */
  readonly modified?: number;
}

export type ListedSegment = SegmentName & Pick<BaseBackup, 'modified'>;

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
  /**
   * The ranges of log indexes that can be restored, ascending. Each starts at a backup, and ends
   * later than the range before it.
   */
  readonly ranges: readonly RestorableRange<Backup>[];
  /** Why the last archived entry cannot be restored, or null if it can. */
  readonly obstacle: 'no-backup' | RestorableRange<Backup>['endsAt'];
}

export class ArchiveCatalog<Backup extends BaseBackup> {
  /** Both are sorted by their first index. */
  readonly backups: readonly Backup[];
  readonly segments: readonly ListedSegment[];
  /** Entries up to this index are marked as expired, although their segments may still exist. */
  readonly markedIndex: Index;
  /** Retention has deleted the entries up to this one. */
  readonly expiredIndex: Index;
  readonly lastIndex: Index;

  constructor(backups: readonly Backup[], names: readonly ListedSegment[]) {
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
  chainFrom(index: Index): SegmentName[] {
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
    const all = this.chainFrom(backup.index);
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
   * Returns the ranges that can be restored if all objects are intact. A listing cannot reveal that
   * the newest segments are lost, so pass the last index known to be archived as `archived`.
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
          `other code was deployed after entry ${last}, and a restore cannot replay the log across a deployment`,
        )
      : gapAfter(last);
  }
}
