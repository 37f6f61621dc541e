/**
 * Orders runs so that a bug at an unknown code position is found with the least work. The model:
 * each coverage level at that position halves the chance that a run misses the bug. Greedily picks
 * the run with the best chance, per unit of work, of finding a bug that all earlier runs missed.
 */
import { type Coverage, TOP_LEVEL } from '../campaign/coverage.ts';

const MISSED = Array.from({ length: TOP_LEVEL + 1 }, (_, level) => 2 ** -level);

interface Candidate<Run> {
  readonly run: Run;
  readonly levels: Uint8Array;
  /** Chance per unit of work. It never rises, so a stale value is an upper bound. */
  score: number;
}

/** The best `count` of the runs, the best first. */
export function ranked<Run extends { readonly coverage: Coverage }>(
  runs: readonly Run[],
  count: number,
): Run[] {
  const places = placesOf(runs.map(({ coverage }) => coverage));
  const missed = new Float64Array(places.length).fill(1);
  const waiting = runs.map(
    (run): Candidate<Run> => ({ run, levels: levelsAt(places, run.coverage), score: Infinity }),
  );

  const chosen: Run[] = [];
  while (chosen.length < count && waiting.length > 0) {
    const best = waiting[0]!;
    best.score = chanceOf(best.levels, missed) / best.run.coverage.work;
    waiting.sort((one, other) => other.score - one.score || 0);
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
