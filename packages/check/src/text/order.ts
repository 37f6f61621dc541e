/** Decides whether events are ordered by their lines or by their times. */
import type { HistoryEvent, Operation } from '../history.ts';
import { type Paired, pairHistory } from '../pairing.ts';
import type { Events } from './events.ts';
import type { Place } from './node.ts';
import { comparable, type Time } from './time.ts';

/** The order by time, where it differs from the order of the lines. */
export interface ByTime {
  readonly operations: readonly Operation[];
  /** A completion and an invocation that are swapped, in order of the lines. */
  readonly events: readonly [Place, Place];
}

const INVOKED = 1;
const RETURNED = 2;

/** The rank of each event's time, from 0. Equal times share a rank. */
export type Ranks = Int32Array;

/** The first event whose time cannot be compared with that of the first, or -1. */
export function firstUntimed(times: Events['times']): number {
  const kind = times[0]?.kind;
  return times.findIndex((time) => !time || time.kind !== kind);
}

/** Ranks the times. Returns null if they never decrease. */
export function rank(times: readonly Time[]): Ranks | null {
  const values = comparable(times);
  const isLess = (a: number, b: number) => values[a]! < values[b]!;
  if (!times.some((_, at) => at > 0 && isLess(at, at - 1))) return null;

  const ranks = new Int32Array(times.length);
  const sorted = Int32Array.from(times.keys()).sort((a, b) =>
    isLess(a, b) ? -1 : isLess(b, a) ? 1 : a - b,
  );
  sorted.reduce((before, event) => {
    ranks[event] = ranks[before]! + Number(isLess(before, event));
    return event;
  });
  return ranks;
}

/** Orders the operations by time. Returns null if the times agree with the lines. */
export function otherOrder(
  operations: readonly Operation[],
  ranks: Ranks,
  places: readonly Place[],
): ByTime | null {
  const marks = new Uint8Array(ranks.length);
  for (const { invoked, returned } of operations) {
    marks[invoked] = INVOKED;
    if (returned !== Infinity) marks[returned] = RETURNED;
  }

  // The latest invocation and the latest return so far, by time, indexed by their mark.
  const latest = [-1, -1, -1];
  for (const [at, mark] of marks.entries()) {
    if (mark === 0) continue;
    const other = latest[INVOKED + RETURNED - mark]!;
    if (ranks[at]! < ranks[other]!) {
      return { operations: timed(operations, ranks), events: [places[other]!, places[at]!] };
    }
    if (!(ranks[at]! < ranks[latest[mark]!]!)) latest[mark] = at;
  }
  return null;
}

/**
 * Pairs events in order of time, for lines that are not a valid history, such as a log with the
 * newest first.
 */
export function pairByTime(
  events: readonly HistoryEvent[],
  ranks: Ranks,
  places: readonly Place[],
): Paired {
  const isNewestFirst = ranks[0]! > ranks.at(-1)!;
  const order = Int32Array.from(events.keys()).sort(
    (a, b) => ranks[a]! - ranks[b]! || (isNewestFirst ? b - a : a - b),
  );
  const paired = pairHistory(
    Array.from(order, (at) => events[at]!),
    Array.from(order, (at) => places[at]!),
  );
  if (!paired.ok) return paired;
  return {
    ok: true,
    operations: timed(
      paired.operations,
      order.map((at) => ranks[at]!),
    ),
  };
}

/**
 * Events with equal times are concurrent: a clock that ticks in milliseconds does not order them.
 */
function timed(operations: readonly Operation[], ranks: Ranks): readonly Operation[] {
  return operations.map((operation) => ({
    ...operation,
    invoked: 2 * ranks[operation.invoked]!,
    returned: operation.returned === Infinity ? Infinity : 2 * ranks[operation.returned]! + 1,
  }));
}
