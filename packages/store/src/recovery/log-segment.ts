/**
 * Log segments: runs of entries that are known to follow one another. Damage leaves several, and
 * this code joins them. Two segments connect without a gap if the last entry of the lower one has
 * the same term as the first entry of the upper one. Only the leader of that term created both, in
 * order, so the same entries precede them wherever they are found.
 */

import type { Entry, Index, Term } from '../../../core/src/index.ts';
import type { Group } from '../format/group.ts';
import { isSameDigest } from '../format/integrity.ts';
import { floorBefore, ReplayedLog } from '../log/replayed-log.ts';
import type { Collection } from './collect.ts';

export interface LogSegment {
  /** The index before entries[0]. */
  readonly floor: Index;
  readonly entries: readonly Entry[];
  /** Term of the first entry; without entries, of the hard state at that point. */
  readonly term: Term;
}

/** Both ends are included. */
export interface IndexRange {
  readonly from: Index;
  readonly to: Index;
}

export const endOf = ({ floor, entries }: LogSegment): Index => floor + entries.length;

/** The entries of each run of connected groups, oldest first. */
export function segmentsIn({ groups }: Pick<Collection, 'groups'>, incarnation: string) {
  const segments: LogSegment[] = [];
  let log: ReplayedLog | null = null;
  let firstTerm: Term = 0;
  let before: { readonly seq: number; readonly hash: Group['previous'] } | null = null;
  const end = (): void => {
    if (log === null) return;
    const { floor, entries } = log;
    segments.push({ floor, entries, term: entries[0]?.term ?? firstTerm });
  };

  for (const seq of [...groups.keys()].sort((one, other) => one - other)) {
    const { group, hash } = groups.get(seq)!;
    if (group.incarnation !== incarnation) continue;
    const continues = before?.seq === seq - 1 && isSameDigest(group.previous, before.hash);
    if (log === null || !continues) {
      end();
      log = new ReplayedLog({ floor: floorBefore(group), snapshot: null });
      firstTerm = group.hardState.term;
    }
    log.apply(group.steps);
    before = { seq, hash };
  }
  end();
  return segments;
}

/**
 * The log below `top`, down to `snapshotIndex`, from the available segments: lowest first, with a
 * gap between each and the next. A gap may be empty, if nothing proves that the two connect.
 */
export function assemble(
  top: LogSegment,
  others: readonly LogSegment[],
  snapshotIndex: Index,
): LogSegment[] {
  const log = [top];
  for (;;) {
    const lowest = log[0]!;
    if (lowest.floor <= snapshotIndex) return log;
    const joining = deepest(others.filter((one) => termAt(one, lowest.floor) === lowest.term));
    if (joining !== null) {
      const entries = upTo(joining, lowest.floor).concat(lowest.entries);
      log[0] = { floor: joining.floor, entries, term: joining.term };
      continue;
    }
    const below = nearest(others, lowest);
    if (below === null) return log;
    log.unshift({ ...below, entries: upTo(below, lowest.floor) });
  }
}

/** The indexes from `snapshotIndex` to `end` that no segment of an assembled log holds. */
export function gapsIn(log: readonly LogSegment[], snapshotIndex: Index, end: Index): IndexRange[] {
  const gaps: IndexRange[] = [];
  let known = snapshotIndex;
  for (const segment of log) {
    if (segment.floor > known) gaps.push({ from: known + 1, to: segment.floor });
    known = Math.max(known, endOf(segment));
  }
  if (end > known) gaps.push({ from: known + 1, to: end });
  return gaps;
}

/** Formats ranges for a message: "entry 7", "entries 4 to 7 and 12". */
export function describeRanges(ranges: readonly IndexRange[]): string {
  const parts = ranges.map(({ from, to }) => (from === to ? `${from}` : `${from} to ${to}`));
  const isOne = ranges.length === 1 && ranges[0]!.from === ranges[0]!.to;
  const last = parts.pop()!;
  const all = parts.length === 0 ? last : `${parts.join(', ')} and ${last}`;
  return `${isOne ? 'entry' : 'entries'} ${all}`;
}

function termAt({ floor, entries }: LogSegment, index: Index): Term | undefined {
  return entries[index - floor - 1]?.term;
}

function upTo({ floor, entries }: LogSegment, index: Index): Entry[] {
  return entries.slice(0, index - floor);
}

function deepest(segments: readonly LogSegment[]): LogSegment | null {
  return segments.reduce<LogSegment | null>(
    (best, one) => (best === null || one.floor < best.floor ? one : best),
    null,
  );
}

/** The segment that ends highest below `above`. Segments with a later term were overwritten. */
function nearest(segments: readonly LogSegment[], above: LogSegment): LogSegment | null {
  let best: LogSegment | null = null;
  const reach = (one: LogSegment): Index => Math.min(endOf(one), above.floor);
  for (const one of segments) {
    if (one.floor >= above.floor || one.entries.length === 0) continue;
    if (termAt(one, reach(one))! > above.term) continue;
    if (best === null || reach(one) > reach(best)) best = one;
    else if (reach(one) === reach(best) && one.floor < best.floor) best = one;
  }
  return best;
}
