/**
 * Scenarios as tests of vitest. A run that could not be decided is skipped for everyone to see, and
 * too many of them fail: silence is no pass.
 */
import type { ScenarioInput } from 'seedraft/sim';
import { afterAll, describe, test } from 'vitest';
import { assertPass } from './failure-message.ts';
import { type ScenarioRunOptions, type SeedRun, scenarioRuns } from './scenario-tests.ts';

export interface ScenarioTestOptions extends ScenarioRunOptions {
  /** Time limit for one seed, ms. Default 60,000. */
  readonly timeout?: number;
}

/** A campaign's bound too. */
const UNDECIDED_SHARE = 0.05;
const TIMEOUT = 60_000;

/**
 * Declares one vitest test for each seed. `scenario` is a file, a folder, the name of a shipped
 * scenario, or an object. Inconclusive runs are skipped; if more than 5 % are, the tests fail.
 * Throws UsageError, with line and column, if the scenario is not valid.
 *
 * @example
 * ```ts
 * testScenario('scenarios/leader-crashes.yaml', { config, seeds: 20 });
 * ```
 */
export function testScenario(
  scenario: string | ScenarioInput,
  { timeout = TIMEOUT, ...options }: ScenarioTestOptions = {},
): void {
  for (const { file, seeds } of scenarioRuns(scenario, options)) {
    describe(file, () => declare(seeds, timeout));
  }
}

function declare(runs: readonly SeedRun[], timeout: number): void {
  let judged = 0;
  let undecided = 0;
  for (const { seed, perform } of runs) {
    test(`seed ${seed}`, { timeout }, async ({ annotate, skip }) => {
      const { result, told } = perform();
      await annotate(`seed ${seed}, hash ${result.hash}`, 'seedraft');
      judged += 1;
      if (result.verdict === 'inconclusive') {
        undecided += 1;
        skip(`not decided: ${result.reason}`);
      }
      assertPass(result, told);
    });
  }
  afterAll(() => {
    if (judged === 0 || undecided / judged <= UNDECIDED_SHARE) return;
    throw new Error(`${undecided} of ${judged} seeds could not be decided; 5 % may be.`);
  });
}
