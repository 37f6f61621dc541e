/**
 * A variation of a seed has the same settings and the same faults up to some time, and other faults
 * from then on. So it can build on a rare situation that its seed reaches. Its name is the seed
 * with `+vary` and a number, and it can be varied again.
 */
import type { FaultPlan } from '../plan/plan.ts';
import { expandSeed, Randomness } from '../time/random.ts';

const LAST_VARIATION = /\+vary\d+$/;

/** Each variation makes the name longer, and keeps less of the first seed. */
const MAX_VARIATIONS = 4;

/** The seed that all others vary, then each variation up to `seed` itself. */
export function lineageOf(seed: string): string[] {
  const lineage = [seed];
  while (lineage.length <= MAX_VARIATIONS && LAST_VARIATION.test(lineage[0]!)) {
    lineage.unshift(lineage[0]!.replace(LAST_VARIATION, ''));
  }
  return lineage;
}

/** The name of a variation of `seed`; of its parent, if it has been varied too often. */
export function variedSeed(seed: string, number: number): string {
  return `${lineageOf(seed).slice(0, MAX_VARIATIONS).at(-1)}+vary${number}`;
}

/** Draws faults for a whole run, with ids from `firstId` on. */
export type FaultDealer = (randomness: Randomness, firstId: number) => FaultPlan[];

export function variedFaults(
  faults: readonly FaultPlan[],
  variation: string,
  { duration, deal }: { readonly duration: number; readonly deal: FaultDealer },
): FaultPlan[] {
  const last = faults.at(-1);
  if (last === undefined) return [];
  const randomness = new Randomness(expandSeed(variation));
  const from = randomness.draw('plan.variation', 0).between('from', 0, duration);
  return [
    ...faults.filter(({ at }) => at < from),
    ...deal(randomness, last.id + 1).filter(({ at }) => at >= from),
  ];
}
