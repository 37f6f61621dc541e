/**
 * The seeds of one scenario that follow the learned ones: variations of the best of these and plain
 * seeds in turn.
 */
import { hash64 } from 'seedraft/codec';
import { type PlanOptions, type Scenario, scenarioToPlan, variedSeed } from 'seedraft/sim';

/** The seeds after these mostly repeat what these reach. */
const VARIED = 64;

/** The seed to run in place of `plain`, which has this number. `best` has the best first. */
export type NewSeed = (best: readonly string[], number: number, plain: string) => string;

export function newSeedsOf(scenario: Scenario, options: PlanOptions): NewSeed {
  const faultsOf = (seed: string): string =>
    JSON.stringify(scenarioToPlan(scenario, seed, options).faults);
  return (best, number, plain) => {
    if (number % 2 === 1 && best.length > 0) {
      const { hi, lo } = hash64(plain);
      const parent = best[(hi >>> 0) % Math.min(VARIED, best.length)]!;
      const varied = variedSeed(parent, (lo >>> 0) % 1_000_000);
      if (faultsOf(varied) !== faultsOf(parent)) return varied;
    }
    let seed = plain;
    while (best.includes(seed)) seed += '+new';
    return seed;
  };
}
