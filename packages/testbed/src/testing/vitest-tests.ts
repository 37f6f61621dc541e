/**
 * Scenarios as Vitest tests. An inconclusive run shows as skipped. The suite fails if too many are,
 * or if the seeds have tested too little.
 */

import { afterAll, describe, type TestContext, test } from 'vitest';
import {
  isBrokenAfterLimit,
  isUndecidedHistory,
  type ScenarioInput,
} from '../../../../sim/src/index.ts';
import { packageManager, shellWord, shownPath } from '../../../support/src/index.ts';
import { assertPass } from './failure-message.ts';
import {
  NOTHING_UNTESTED,
  type ScenarioRunOptions,
  type SeedRun,
  scenarioRuns,
} from './scenario-tests.ts';
import { namePattern, runningFile } from './vitest-state.ts';

export interface ScenarioTestOptions extends ScenarioRunOptions {
  /** Time limit for one seed, ms. Default 60,000. */
  readonly timeout?: number;
}

const TIMEOUT = 60_000;

/**
 * Declares one vitest test for each seed. `scenario` is a file, a folder, the name of a shipped
 * scenario, or an object. The suite fails where `fuzz` of that one scenario would fail with the
 * same seeds. Throws UsageError, with line and column, if the scenario is not valid.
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
  const declared = guardReplay();
  for (const { file, seeds, assertTested, hasRunAll } of scenarioRuns(scenario, {
    ...options,
    timeout,
  })) {
    for (const { seed } of seeds) declared?.push(`${file} seed ${seed}`);
    describe(file, () => {
      declareTests(seeds, timeout);
      const limit = { timeout: timeout * seeds.length };
      if (options.failOnUntested) test(NOTHING_UNTESTED, limit, assertTested);
      // A filter that selects some seeds leaves the others, and so the verdict on all, out.
      else afterAll(() => (hasRunAll() ? assertTested() : undefined));
    });
  }
}

function declareTests(runs: readonly SeedRun[], timeout: number): void {
  for (const { seed, execute } of runs) {
    test(`seed ${seed}`, { timeout }, ({ annotate, skip, task }) => {
      const { result, details, known } = execute(commandOf(task));
      // Not awaited: Vitest does that itself, and an await here could let a timeout hide the
      // failure.
      void annotate(`seed ${seed}, hash ${result.hash}`, 'seedraft');
      const mayHoldBug = [isUndecidedHistory, isBrokenAfterLimit].some((is) =>
        is(result.reason ?? ''),
      );
      if (result.verdict === 'inconclusive' && !mayHoldBug) skip(`not decided: ${result.reason}`);
      if (known !== null) skip(known);
      if (result.verdict !== 'pass') assertPass(result, details());
    });
  }
}

/** Vitest 5 joins the names of a suite and its test with ` > `, and earlier versions with a space. */
const BETWEEN_NAMES = '( >)? ';

/** By the pattern of a replay: the names of the tests that have been declared. */
const replays = new WeakMap<RegExp, string[]>();

/**
 * Vitest passes if a pattern matches no test. So under the pattern of a replay this declares a test
 * that does match, and that fails if no other does. Returns the list for the names of the others.
 *
 * Vitest also loads the files whose names only contain the given one. So the pattern names the file
 * too, and the test gets that name.
 */
function guardReplay(): string[] | undefined {
  const pattern = namePattern();
  if (!pattern?.source.includes(`${BETWEEN_NAMES}seed `)) return undefined;
  if (replays.has(pattern)) return replays.get(pattern);
  const file = shownPath(runningFile() ?? '');
  if (!pattern.test(file)) return undefined;

  const declared: string[] = [];
  replays.set(pattern, declared);
  const name = pattern.source
    .replace(BETWEEN_NAMES, ' ')
    .replace(/\$\|.*/, '')
    .replace(/\\(.)/g, '$1');
  test(file, ({ skip }) => {
    skip(declared.some((one) => pattern.test(one)));
    throw new Error(
      `nothing was replayed, since this file no longer has the test "${name}". Give testScenario that scenario and seed again.`,
    );
  });
  return declared;
}

const escaped = (text: string): string => text.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&');

/** Returns the command that runs only this test. */
function commandOf({ file, suite, name }: TestContext['task']): string {
  const names = [suite?.name ?? '', name].map(escaped).join(BETWEEN_NAMES);
  const shown = shownPath(file.filepath);
  // The guard's full name begins with those of the suites around `testScenario`.
  const words = [shown, `--testNamePattern=${names}$|(^| )${escaped(shown)}$`].map(shellWord);
  return `${packageManager().runs} vitest run ${words.join(' ')}`;
}
