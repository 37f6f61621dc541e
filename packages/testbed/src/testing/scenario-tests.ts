/**
 * Turns a scenario and a range of seeds into tests for any runner. Each seed is its own test, so
 * that it can be named, filtered and repeated. For thousands of seeds, use `fuzz`.
 */

import {
  type FindingIdentity,
  isFullyRandom,
  knownEntryOf,
  passingKnown,
  type RunOptions,
  type RunResult,
  run,
  type Scenario,
  type ScenarioInput,
  scenarioToPlan,
  searchPlan,
  subjectOf,
  withFound,
} from '../../../../sim/src/index.ts';
import { EXIT, masked, sanitizeLine, UsageError } from '../../../support/src/index.ts';
import { exercisedBy } from '../campaign/exercised.ts';
import { unitResultOf } from '../campaign/runner.ts';
import { parseSeeds, type SeedRange, seedsIn, seedText } from '../campaign/seeds.ts';
import { CampaignTally } from '../campaign/tally.ts';
import { endsSeed, withKnown } from '../campaign/tolerated.ts';
import { isFinding, type UnitResult } from '../campaign/unit.ts';
import { withSearch } from '../campaign/untested.ts';
import { checkVacuity } from '../campaign/vacuity.ts';
import { type CampaignVerdict, campaignVerdict } from '../campaign/verdict.ts';
import { failing, type Standard, strictnessOf, unusedWaiverNotes } from '../campaign/waivers.ts';
import { type Config, configOf, subjectOfConfig, systemOf } from '../config/define.ts';
import { warningsOf } from '../config/load.ts';
import { type Limited, withTestLimit } from '../endless/in-test.ts';
import type { AnyDefinition } from '../machine/config.ts';
import { recordFailure } from '../report/record-run.ts';
import { knownNotes } from '../reporters/known.ts';
import { caveatLines } from '../reporters/outcomes.ts';
import { runWithStory } from '../reporters/recent-events.ts';
import { untestedText, waiverLines } from '../reporters/untested.ts';
import { judgedScenarios, loadScenario, sourcesOf } from '../scenarios.ts';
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
   * Fails for anything that no seed has tested, however few seeds run. By default that takes as many
   * seeds as a plain `fuzz`, and fewer fail only if no command succeeded or no written fault struck.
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
 * Creates one test for each seed, and a last one that fails if together they tested too little.
 * They are for `node:test`, Jest and other runners. `scenario` is a file, a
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
    {
      name: `${file}, ${options.failOnUntested ? NOTHING_UNTESTED : 'tests enough'}`,
      run: assertTested,
    },
  ]);
}

export interface ScenarioRuns {
  readonly file: string;
  readonly seeds: readonly SeedRun[];
  /** Runs the seeds that a filter left out, then throws SimulationFailure if too little was tested. */
  readonly assertTested: () => void;
  readonly hasRunAll: () => boolean;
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
    /** The name and reason of a known finding of the run, or null if it has none or also a new one. */
    readonly known: string | null;
  };
}

const DEFAULT_SEEDS = 10;
/** Without a `timeout`: after how many ms to check for a hanging handler. */
export const LOOK_AFTER = 30_000;

export interface Regression {
  /** The bug that the test tries to reproduce. */
  readonly wanted: FindingIdentity;
  readonly endsAtKnown: boolean;
}

/** For a `regression` test, no notes are printed about what the runs left untested. */
export function scenarioRuns(
  scenario: string | ScenarioInput,
  { seeds, root = '', config: tested, failOnUntested, out = 'runs', timeout }: ScenarioRunOptions,
  regression?: Regression,
): readonly ScenarioRuns[] {
  learnSecretsOfTest();
  const config = configOf(tested);
  const wanted = regression?.wanted;
  return sourcesOf(scenario, config).map((source) => {
    const { file } = source;
    const parsed = loadScenario(source);
    // Another seed would search the same races.
    const range = rangeOf(seeds ?? (parsed.races === undefined ? DEFAULT_SEEDS : 1));
    const evidence = new Evidence(source, config, out);
    const results = new Map<string, UnitResult>();
    const written = seeds === undefined && root === '' ? parsed.seeds : undefined;
    const chosen =
      written ??
      Array.from({ length: seedsIn(range) }, (_, at) => seedText(root, range.first + at));
    const scenarios = judgedScenarios([source], config);
    const strictness = strictnessOf(new Set(chosen).size, scenarios, { failOnUntested });
    const standard = { strictness, waive: config?.waive, scenarios };
    const judge = (): Judged => judged([...results.values()], parsed, config, standard);
    const runs = [...new Set(chosen)].map((seed): SeedRun => {
      const execute: SeedRun['execute'] = (again) => {
        const own = wanted
          ? systemOf(config, wanted, regression)
          : passingKnown(systemOf(config), config?.known);
        const ended = limited(config, timeout, () =>
          runSeed(parsed, seed, own, wanted ? undefined : config?.known),
        );
        if ('problem' in ended) {
          const lines = [sanitizeLine(`${file}, seed ${seed}: ${ended.problem}`)];
          throw new SimulationFailure([...lines, ...evidence.ofEndless(again)].join('\n'));
        }
        const { plan, story, searched } = ended.value;
        // Drop the recorded events, or the test runner would print them all with the error.
        const { choices: _, history: __, ...result } = ended.value.result;
        const isKnown =
          isFinding(result) && knownEntryOf(config?.known, result.identity) !== undefined;
        const hasGoneOn = result.verdict === 'pass' && result.known !== undefined && !result.search;
        const known = [searched, result].flatMap((one) =>
          one ? knownNotes(config?.known, one) : [],
        );
        const counted = {
          ...unitResultOf(results.size, plan, result),
          ...exercisedBy(parsed, plan, result, config?.known),
          warnings: [...warningsOf(config), ...(result.warnings ?? []), ...known],
        };
        results.set(seed, withKnown(withSearch(counted, searched), result, config?.known));
        if (results.size === runs.length && wanted === undefined) warnOf(file, judge());

        const details = (): FailureDetails => {
          const diagnosis = recordFailure(plan, result, own)?.header.diagnosis;
          const lines = evidence.keep({ ...ended.value, seed }, again);
          return { scenario: file, seed: plan.seed, diagnosis, story, lines };
        };
        return { result, details, known: isKnown || hasGoneOn ? known.at(-1)! : null };
      };
      return { seed, execute };
    });
    const assertTested = (): void => {
      for (const { seed, execute } of runs) if (!results.has(seed)) execute();
      const { exit, message, untested } = judge();
      if (exit !== EXIT.vacuity && exit !== EXIT.inconclusive) return;
      const lines = [...failing(untested).map(untestedText), ...waiverLines(untested)];
      throw new SimulationFailure(
        [...(exit === EXIT.vacuity ? [] : [message]), ...lines].join('\n'),
      );
    };
    return { file, seeds: runs, assertTested, hasRunAll: () => results.size === runs.length };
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
  if (config === undefined || subjectOfConfig(config).kind === 'programs')
    return { value: action() };
  return withTestLimit({ subject: config, timeout, lookAfter: LOOK_AFTER }, action);
}

interface Ran extends Omit<FailedRun, 'seed'> {
  readonly story: readonly string[];
  readonly searched: RunResult | null;
}

function runSeed(
  scenario: Scenario,
  seed: string,
  own: RunOptions['own'],
  known: Config['known'],
): Ran {
  const subject = subjectOf(own);
  const debugging =
    subject.kind === 'machine' ? { onLog: (line: string) => console.log(masked(line)) } : {};
  const search = searchPlan(scenario, seed, subject);
  const searched = search && run(search, { own });
  if (searched !== null && endsSeed(searched, known)) {
    const plan = withFound(search!, searched);
    const { choices, history } = plan.calls
      ? runWithStory(plan, own, {}, debugging).result
      : searched;
    const result = { ...searched, ...(choices && { choices }), ...(history && { history }) };
    return { plan, result, story: [], searched };
  }
  const plan = scenarioToPlan(scenario, seed, subject);
  const { result, story } = runWithStory(plan, own, {}, debugging);
  return { plan: withFound(plan, result), result, story, searched };
}

interface Judged extends CampaignVerdict {
  readonly warnings: readonly string[];
}

/** A seed that failed has a failing test of its own, so only the exit codes 13 and 14 matter. */
function judged(
  results: readonly UnitResult[],
  scenario: Scenario,
  config: Config | undefined,
  standard: Standard,
): Judged {
  const tally = new CampaignTally();
  for (const result of results) tally.take(result);
  const expected = subjectOfConfig(config).expected();
  const vacuity = checkVacuity(Number(isFullyRandom(scenario)), 1, tally, expected);
  const verdict = campaignVerdict({ tally, interrupted: false }, tally.failures, vacuity, standard);
  const warnings = new Set(results.flatMap((result) => result.warnings ?? []));
  return { ...verdict, warnings: [...warnings, ...unusedWaiverNotes(verdict, standard)] };
}

function warnOf(file: string, { untested, warnings }: Judged): void {
  const tolerated = untested.filter(({ fails, waived }) => !fails && !waived);
  const lines = [...tolerated.map(untestedText), ...caveatLines({ warnings })];
  for (const line of lines) console.warn(`${sanitizeLine(file)}: ${line}`);
}

function rangeOf(seeds: number | string): SeedRange {
  const range = parseSeeds(String(seeds));
  if (range === null) {
    throw new UsageError(`seeds: ${seeds}: give a number of seeds (20), or which (100..120).`);
  }
  return range;
}
