/**
 * Coalesces reads that are close together, since a system call costs as much as copying some
 * kilobytes.
 */
import type { Place } from './sealed-row.ts';

/** Maximum number of unneeded bytes between two ranges that are read together. */
const MAX_GAP = 8 << 10;
const MAX_BYTES = 1 << 20;

/**
 * Returns sorted ranges that cover all `places`. `isTogether` says whether one read can span two
 * offsets.
 */
export function coalesceReads(
  places: readonly Place[],
  isTogether: (one: number, other: number) => boolean,
): readonly Place[] {
  const joined: Place[] = [];
  for (const next of places.toSorted((one, other) => one.place - other.place)) {
    const last = joined.at(-1);
    const length = last === undefined ? Infinity : next.place + next.length - last.place;
    const isClose = length <= MAX_BYTES && next.place <= last!.place + last!.length + MAX_GAP;
    if (isClose && isTogether(last!.place, next.place)) {
      joined[joined.length - 1] = { place: last!.place, length: Math.max(last!.length, length) };
    } else joined.push(next);
  }
  return joined;
}
