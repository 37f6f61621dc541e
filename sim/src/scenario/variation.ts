/**
 * A variation of a seed has the same settings and the same faults up to some time, and other faults
 * from then on. So it can build on a rare situation that its seed reaches. Its name is the seed
 * with `+vary` and a number, so anything that takes a seed can replay it, or vary it again.
 */
import type { FaultPlan } from '../plan/plan.ts';
import { expandSeed, Randomness } from '../time/random.ts';

const LAST_VARIATION = /\+vary\d+$/;

/** Each variation makes the name longer, and keeps less of the first seed. */
const MAX_VARIATIONS = 4;

/** Returns the original seed, followed by each variation up to `seed` itself. */
export function lineageOf(seed: string): string[] {
  const lineage = [seed];
  while (lineage.length <= MAX_VARIATIONS && LAST_VARIATION.test(lineage[0]!)) {
    lineage.unshift(lineage[0]!.replace(LAST_VARIATION, ''));
  }
  return lineage;
}

/** Names a variation of `seed`, or of its parent if `seed` has been varied too often. */
export function variedSeed(seed: string, number: number): string {
  return `${lineageOf(seed).slice(0, MAX_VARIATIONS).at(-1)}+vary${number}`;
}

/** Draws faults for a whole run, with ids from `firstId` on. */
export type FaultDrawer = (randomness: Randomness, firstId: number) => FaultPlan[];

export function variedFaults(
  faults: readonly FaultPlan[],
  variation: string,
  { duration, drawAll }: { readonly duration: number; readonly drawAll: FaultDrawer },
): FaultPlan[] {
  const last = faults.at(-1);
  if (last === undefined) return [];
  const randomness = new Randomness(expandSeed(variation));
  const from = randomness.draw('plan.variation', 0).between('from', 0, duration);
  return [
    ...faults.filter(({ at }) => at < from),
    ...drawAll(randomness, last.id + 1).filter(({ at }) => at >= from),
  ];
}
