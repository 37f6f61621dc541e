/**
 * Chooses the events that the diagram has rows for. A browser limits the height of an element, and
 * laying out a million rows takes seconds. So the diagram holds one part of a long run at a time:
 * the part with the selected event.
 */
import { countWhile } from './count-while.ts';
import type { Position, RunModel } from './run-model.ts';

/** All events, the causal past of the violation, or only its relevant steps. */
export type Filter = 'all' | 'past' | 'steps';

const PART_ROWS = 10_000;
/** Parts overlap by this many rows, so that the selected event is never at the edge of one. */
const OVERLAP_ROWS = 500;

/** The filters that show any event of this run. */
export function filtersOf({ past, steps }: RunModel): Filter[] {
  const counts = { all: 1, past: past.size, steps: steps.size };
  return (['all', 'past', 'steps'] as const).filter((filter) => counts[filter] > 0);
}

/** The events that pass a filter, ascending. */
export function shownEvents({ events, past, sent, steps }: RunModel, filter: Filter): Position[] {
  // A slow message arrives in hundreds of parts, most of which have no effect.
  const all = [...events.keys()].filter((position) => {
    const { kind, did } = events[position]!;
    return kind !== 'Arriving' || did.length > 0 || sent.has(position) || steps.has(position);
  });
  if (filter === 'all') return all;
  return all.filter((position) => (filter === 'past' ? past : steps).has(position));
}

export interface Part {
  /** The part has the shown events with the indexes [from, to). */
  readonly from: number;
  readonly to: number;
  /** The selected event if the filter hides it, and otherwise null. It gets a row too. */
  readonly extra: Position | null;
}

export function partAround(shown: readonly Position[], selected: Position): Part {
  const index = countWhile(shown, (position) => position < selected);
  const start = Math.floor(Math.min(index, shown.length - 1) / PART_ROWS) * PART_ROWS;
  return {
    from: Math.max(0, start - OVERLAP_ROWS),
    to: Math.min(shown.length, start + PART_ROWS + OVERLAP_ROWS),
    extra: shown[index] === selected ? null : selected,
  };
}

export function rowsOf(shown: readonly Position[], { from, to, extra }: Part): Position[] {
  const rows = shown.slice(from, to);
  return extra === null ? rows : [...rows, extra].sort((one, other) => one - other);
}

/** Returns the shown event that lies `count` rows after `from`, or before it if negative. */
export function movedBy(shown: readonly Position[], from: Position, count: number): Position {
  const index =
    count > 0
      ? Math.min(countWhile(shown, (position) => position <= from) - 1 + count, shown.length - 1)
      : Math.max(countWhile(shown, (position) => position < from) + count, 0);
  const to = shown[index] ?? from;
  return count > 0 ? Math.max(from, to) : Math.min(from, to);
}

/** Returns the nearest shown event of `wanted` in `direction`, or `from` if there is none. */
export function nextAmong(
  shown: readonly Position[],
  wanted: ReadonlySet<Position>,
  from: Position,
  direction: 1 | -1,
): Position {
  const next =
    direction > 0
      ? shown.find((position) => position > from && wanted.has(position))
      : shown.findLast((position) => position < from && wanted.has(position));
  return next ?? from;
}
