/**
 * Turns a scenario and a range of seeds into tests for any runner. Each seed is its own test, so
 * that it can be named, filtered and repeated. For thousands of seeds, use `fuzz`.
 */

import {
  type FindingIdentity,
  knownEntryOf,
  planOptionsOf,
  type RunOptions,
  type RunResult,
  run,
  type Scenario,
  type ScenarioInput,
  scenarioToPlan,
  searchPlan,
  withFound,
} from '#simulator';
import { sanitizeLine } from '#support/escape';
import { UsageError } from '#support/exit-codes';
import { masked } from '#support/secrets/masked';
import { exercisedBy } from '../campaign/exercised.ts';
import { parseSeeds, type SeedRange, seedsIn, seedText } from '../campaign/seeds.ts';
import { isFailure, isFinding, type UnitResult } from '../campaign/unit.ts';
import {
  type Exercised,
  ExercisedSums,
  untestedOf,
  untestedSteps,
  withSearch,
} from '../campaign/untested.ts';
import { type Config, configOf, systemOf } from '../config/define.ts';
import { warningsOf } from '../config/load.ts';
import { type Limited, withTestLimit } from '../endless/in-test.ts';
import type { AnyDefinition } from '../machine/config.ts';
import { recordFailure } from '../report/record-run.ts';
import { knownNotes } from '../reporters/known.ts';
import { caveatLines } from '../reporters/outcomes.ts';
import { runWithStory } from '../reporters/recent-events.ts';
import { untestedText } from '../reporters/untested.ts';
import { loadScenario, sourcesOf } from '../scenarios.ts';
import { Evidence, type FailedRun } from './evidence.ts';
import { assertPass, type FailureDetails, SimulationFailure } from './failure-message.ts';
import { learnSecretsOfTest } from './learn-secrets.ts';

export interface ScenarioRunOptions {
  /**
   * Number of seeds (`20` means 1 to 20), or a range (`100..120`). Default: the scenario's `seeds`,
   * or else 10.
   */
  readonly seeds?: number | string;
  /** A salt for the seeds, like `fuzz --root`. Default: none. */
  readonly root?: string;
  /** A config, or a machine of `defineMachine`. Default: the built-in key-value store. */
  readonly config?: Config | AnyDefinition;
  /**
   * Adds a test that fails if no seed tested a written fault, a command, a query or a timer.
   * Default: they are named in a warning, once all seeds have run.
   */
  readonly failOnUntested?: boolean;
  /** The directory for the run folders of failures, like `fuzz --out`. Default: `runs`. */
  readonly out?: string;
  /**
   * Time limit for one seed of your machine or protocol, ms. Default: none, but an endless
   * handler is stopped after 30 s.
   */
  readonly timeout?: number;
}

/** A test for any test runner. */
export interface ScenarioTest {
  /** For example `short.yaml, seed 3`. */
  readonly name: string;
  /**
   * Runs the seed, and throws SimulationFailure unless it passes or ends at a known finding. An
   * inconclusive run fails.
   */
  readonly run: () => void;
}

/**
 * Creates one test for each seed, for `node:test`, Jest and other runners. `scenario` is a file, a
 * folder, the name of a shipped scenario, or an object. Throws UsageError, with line and column, if
 * it is not valid.
 *
 * @example
 * ```ts
 * for (const { name, run } of scenarioTests('short.yaml', { seeds: 3 })) test(name, run);
 * ```
 */
export function scenarioTests(
  scenario: string | ScenarioInput,
  options: ScenarioRunOptions = {},
): readonly ScenarioTest[] {
  return scenarioRuns(scenario, options).flatMap(({ file, seeds, assertTested }) => [
    ...seeds.map(({ seed, execute }) => ({
      name: `${file}, seed ${seed}`,
      run: () => {
        const { result, details, known } = execute();
        if (result.verdict !== 'pass' && known === null) assertPass(result, details());
      },
    })),
    ...(options.failOnUntested
      ? [{ name: `${file}, ${NOTHING_UNTESTED}`, run: assertTested }]
      : []),
  ]);
}

export interface ScenarioRuns {
  readonly file: string;
  readonly seeds: readonly SeedRun[];
  /** Runs the seeds that a filter left out, then throws SimulationFailure if a part is untested. */
  readonly assertTested: () => void;
}

export const NOTHING_UNTESTED = 'leaves nothing untested';

export interface SeedRun {
  readonly seed: string;
  /**
   * Throws SimulationFailure if the run does not end. `again` is the runner's command for this
   * test.
   */
  readonly execute: (again?: string) => {
    readonly result: RunResult;
    /** Saves and diagnoses a run that did not pass. */
    readonly details: () => FailureDetails;
    /** The name and reason of the known finding that ended the run, or null. */
    readonly known: string | null;
  };
}

const DEFAULT_SEEDS = 10;
/** Without a `timeout`: after how many ms to check for a hanging handler. */
export const LOOK_AFTER = 30_000;

/**
 * A regression test passes `wanted`, the bug that it tries to reproduce. In that case, no notes are
 * printed about what the runs left untested.
 */
export function scenarioRuns(
  scenario: string | ScenarioInput,
  { seeds, root = '', config: tested, failOnUntested, out = 'runs', timeout }: ScenarioRunOptions,
  wanted?: FindingIdentity,
): readonly ScenarioRuns[] {
  learnSecretsOfTest();
  const config = configOf(tested);
  return sourcesOf(scenario, config).map((source) => {
    const { file } = source;
    const parsed = loadScenario(source);
    // Another seed would search the same races.
    const range = rangeOf(seeds ?? (parsed.races === undefined ? DEFAULT_SEEDS : 1));
    const evidence = new Evidence(source, config, out);
    const results = new Map<string, SeedResult>();
    const written = seeds === undefined && root === '' ? parsed.seeds : undefined;
    const chosen =
      written ??
      Array.from({ length: seedsIn(range) }, (_, at) => seedText(root, range.first + at));
    const runs = [...new Set(chosen)].map((seed): SeedRun => {
      const execute: SeedRun['execute'] = (again) => {
        const own = systemOf(config, wanted);
        const ended = limited(config, timeout, () => runSeed(parsed, seed, own));
        if ('problem' in ended) {
          const lines = [sanitizeLine(`${file}, seed ${seed}: ${ended.problem}`)];
          throw new SimulationFailure([...lines, ...evidence.ofEndless(again)].join('\n'));
        }
        const { plan, story, searched } = ended.value;
        // Drop the recorded events, or the test runner would print them all with the error.
        const { choices: _, history: __, ...result } = ended.value.result;
        const { races } = result;
        const isKnown =
          isFinding(result) && knownEntryOf(config?.known, result.identity) !== undefined;
        const verdict = isKnown ? 'known' : result.verdict;
        const known = [searched, result].flatMap((one) =>
          one ? knownNotes(config?.known, one) : [],
        );
        const warnings = [...warningsOf(config), ...(result.warnings ?? []), ...known];
        results.set(
          seed,
          withSearch(
            {
              verdict,
              warnings,
              ...(races && { races }),
              ...exercisedBy(parsed, plan, result, config?.known),
            },
            searched,
          ),
        );
        if (results.size === runs.length && wanted === undefined)
          warnOf(file, [...results.values()], !failOnUntested);

        const details = (): FailureDetails => {
          const diagnosis = recordFailure(plan, result, own)?.header.diagnosis;
          const lines = evidence.keep(ended.value, again);
          return { scenario: file, seed: plan.seed, diagnosis, story, lines };
        };
        return { result, details, known: isKnown ? known.at(-1)! : null };
      };
      return { seed, execute };
    });
    const assertTested = (): void => {
      for (const { seed, execute } of runs) if (!results.has(seed)) execute();
      const lines = untestedIn([...results.values()]);
      if (lines.length > 0) throw new SimulationFailure(lines.join('\n'));
    };
    return { file, seeds: runs, assertTested };
  });
}

/**
 * Runs the action with a time limit, in case the user's code hangs. No limit is needed for the
 * built-in store, which runs no user code, or for programs, which have a limit of their own.
 */
function limited<T>(
  config: Config | undefined,
  timeout: number | undefined,
  action: () => T,
): Limited<T> {
  if (config === undefined || 'programs' in config) return { value: action() };
  return withTestLimit({ subject: config, timeout, lookAfter: LOOK_AFTER }, action);
}

interface Ran extends FailedRun {
  readonly story: readonly string[];
  readonly searched: RunResult | null;
}

function runSeed(scenario: Scenario, seed: string, own: RunOptions['own']): Ran {
  const options = planOptionsOf(own);
  const debugging = options.own ? { onLog: (line: string) => console.log(masked(line)) } : {};
  const search = searchPlan(scenario, seed, options);
  const searched = search && run(search, { own });
  if (searched !== null && searched.verdict !== 'pass') {
    const plan = withFound(search!, searched);
    const { choices, history } = plan.calls
      ? runWithStory(plan, own, {}, debugging).result
      : searched;
    const result = { ...searched, ...(choices && { choices }), ...(history && { history }) };
    return { plan, result, story: [], searched };
  }
  const plan = scenarioToPlan(scenario, seed, options);
  const { result, story } = runWithStory(plan, own, {}, debugging);
  return { plan: withFound(plan, result), result, story, searched };
}

type SeedResult = Exercised &
  Pick<RunResult, 'races'> &
  Required<Pick<UnitResult, 'verdict' | 'warnings'>>;

/** A seed that failed has a failing test of its own, and ended before it got to everything. */
function untestedIn(results: readonly SeedResult[]): string[] {
  if (results.some(isFailure)) return [];
  const all = new ExercisedSums();
  for (const result of results) all.add(result);
  return [...untestedOf(all.sums), ...untestedSteps(results[0]!)].map(untestedText);
}

function warnOf(file: string, results: readonly SeedResult[], namesUntested: boolean): void {
  const warnings = [...new Set(results.flatMap((result) => result.warnings))];
  const lines = [...(namesUntested ? untestedIn(results) : []), ...caveatLines({ warnings })];
  for (const line of lines) console.warn(`${sanitizeLine(file)}: ${line}`);
}

function rangeOf(seeds: number | string): SeedRange {
  const range = parseSeeds(String(seeds));
  if (range === null) {
    throw new UsageError(`seeds: ${seeds}: give a number of seeds (20), or which (100..120).`);
  }
  return range;
}
