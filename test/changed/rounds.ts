/** Runs the ranked test files in rounds, until one fails or the time is up. */
import type { TestFile } from '../mutants/change/test-files.ts';
import { costOf, type RankedTest } from './ranking.ts';

/** Each round gets this share of the time that is left. A short one shows a likely failure soon. */
const SHARES = [0.2, 0.5, 1];

export interface Runner {
  readonly cores: number;
  /** The cost that a core is expected to get through in a second. */
  readonly speed: number;
  secondsLeft(): number;
  /** Returns whether all of the files have passed. */
  run(title: string, tests: readonly TestFile[]): Promise<boolean>;
}

export interface Outcome {
  readonly hasPassed: boolean;
  readonly leftOut: readonly RankedTest[];
}

export async function runRounds(ranked: readonly RankedTest[], runner: Runner): Promise<Outcome> {
  let { speed } = runner;
  let waiting = ranked;
  for (const [at, share] of SHARES.entries()) {
    const left = runner.secondsLeft();
    const budget = share * left * speed * runner.cores;
    const tests = testsWithin(waiting, budget, left * speed);
    if (tests.length === 0) break;
    waiting = waiting.filter((test) => !tests.includes(test));
    if (!(await runner.run(`Round ${at + 1}`, tests)))
      return { hasPassed: false, leftOut: waiting };

    // Other programs may be using the cores too.
    const took = left - runner.secondsLeft();
    if (took > share * left) speed = Math.min(speed, totalCost(tests) / runner.cores / took);
  }
  return { hasPassed: true, leftOut: waiting };
}

export const totalCost = (tests: readonly TestFile[]): number =>
  tests.reduce((sum, test) => sum + costOf(test), 0);

/**
 * Takes tests in their order, until they have used up `budget`. It skips those that cost more than
 * `largest`, unless they were edited.
 */
export function testsWithin(
  ranked: readonly RankedTest[],
  budget: number,
  largest: number,
): RankedTest[] {
  let left = budget;
  return ranked.filter((test) => {
    const isTaken = left > 0 && (test.isEdited || costOf(test) <= largest);
    if (isTaken) left -= costOf(test);
    return isTaken;
  });
}
