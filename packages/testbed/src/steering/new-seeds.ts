/**
 * Generates the seeds that run after the learned ones: variations of the best learned seeds
 * alternate with plain seeds.
 */

import {
  type Scenario,
  type Subject,
  scenarioToPlan,
  variedSeed,
} from '../../../../sim/src/index.ts';
import { hash64 } from '../../../codec/src/index.ts';

/** Only this many of the best seeds are varied. The others mostly cover the same code. */
const MAX_PARENTS = 64;

/** Returns the seed to run instead of `plain`, the default for `number`. `best` is ranked. */
export type NewSeed = (best: readonly string[], number: number, plain: string) => string;

export function newSeedsOf(scenario: Scenario, subject: Subject): NewSeed {
  const faultsOf = (seed: string): string =>
    JSON.stringify(scenarioToPlan(scenario, seed, subject).faults);
  return (best, number, plain) => {
    if (number % 2 === 1 && best.length > 0) {
      const { hi, lo } = hash64(plain);
      const parent = best[(hi >>> 0) % Math.min(MAX_PARENTS, best.length)]!;
      const varied = variedSeed(parent, (lo >>> 0) % 1_000_000);
      if (faultsOf(varied) !== faultsOf(parent)) return varied;
    }

    let seed = plain;
    while (best.includes(seed)) seed += '+new';
    return seed;
  };
}
