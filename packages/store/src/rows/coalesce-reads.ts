/**
 * Places that lie close together are read at once: each call of the system costs as much as copying
 * some kilobytes.
 */
import type { Place } from './sealed-row.ts';

/** Most bytes between two places that are read with them. */
const GAP = 8 << 10;
const MAX_BYTES = 1 << 20;

/**
 * Ranges, in order, that contain all `places`. `isTogether`: whether two places can be read at
 * once.
 */
export function joinedPlaces(
  places: readonly Place[],
  isTogether: (one: number, other: number) => boolean,
): readonly Place[] {
  const joined: Place[] = [];
  for (const next of places.toSorted((one, other) => one.place - other.place)) {
    const last = joined.at(-1);
    const length = last === undefined ? Infinity : next.place + next.length - last.place;
    const isClose = length <= MAX_BYTES && next.place <= last!.place + last!.length + GAP;
    if (isClose && isTogether(last!.place, next.place)) {
      joined[joined.length - 1] = { place: last!.place, length: Math.max(last!.length, length) };
    } else joined.push(next);
  }
  return joined;
}
