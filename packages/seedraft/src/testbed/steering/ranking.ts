/**
 * Orders runs so that a bug at an unknown place is found with the least work. The model: a run
 * misses such a bug with a probability of 1/2 for each level that it has at this place. The next
 * run is always the one that is most likely to find a bug that all before it have missed, for its
 * work.
 */
import { type Coverage, TOP_LEVEL } from '../campaign/coverage.ts';

const MISSED = Array.from({ length: TOP_LEVEL + 1 }, (_, level) => 2 ** -level);

interface Candidate<Run> {
  readonly run: Run;
  readonly levels: Uint8Array;
  /** Never rises, so an old value is an upper bound. */
  worth: number;
}

/** The best `count` of the runs, the best first. */
export function ranked<Run extends { readonly coverage: Coverage }>(
  runs: readonly Run[],
  count: number,
): Run[] {
  const places = placesOf(runs.map(({ coverage }) => coverage));
  const missed = new Float64Array(places.length).fill(1);
  const waiting = runs.map(
    (run): Candidate<Run> => ({ run, levels: levelsAt(places, run.coverage), worth: Infinity }),
  );
  const chosen: Run[] = [];
  while (chosen.length < count && waiting.length > 0) {
    const best = waiting[0]!;
    best.worth = chanceOf(best.levels, missed) / best.run.coverage.work;
    waiting.sort((one, other) => other.worth - one.worth || 0);
    if (waiting[0] !== best) continue;
    chosen.push(waiting.shift()!.run);
    for (let at = 0; at < missed.length; at += 1) missed[at]! *= MISSED[best.levels[at]!]!;
  }
  return chosen;
}

function placesOf(coverages: readonly Coverage[]): Float64Array {
  const all = new Set<number>();
  for (const { places } of coverages) for (const place of places) all.add(place);
  return Float64Array.from(all).sort();
}

function levelsAt(all: Float64Array, { places, levels }: Coverage): Uint8Array {
  const found = new Uint8Array(all.length);
  for (let at = 0, next = 0, level = 0; at < all.length; at += 1) {
    if (all[at] === places[next]) level = levels[next++]!;
    found[at] = level;
  }
  return found;
}

function chanceOf(levels: Uint8Array, missed: Float64Array): number {
  let chance = 0;
  for (let at = 0; at < levels.length; at += 1) chance += missed[at]! * (1 - MISSED[levels[at]!]!);
  return chance;
}
