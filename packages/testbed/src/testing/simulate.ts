/** Runs one scenario in this process, for tests. */

import {
  NO_SUCCESS,
  type RunResult,
  run,
  type ScenarioInput,
  scenarioToPlan,
  withFound,
} from '../../../../sim/src/index.ts';
import { masked } from '../../../support/src/index.ts';
import { withUntested } from '../campaign/exercised.ts';
import type { ScenarioSource } from '../campaign/task.ts';
import type { JudgedResult } from '../campaign/untested.ts';
import { failing } from '../campaign/waivers.ts';
import {
  type Config,
  configOf,
  subjectOfConfig,
  systemOf,
  validateSystem,
} from '../config/define.ts';
import type { AnyDefinition } from '../machine/config.ts';
import { recordFailure } from '../report/record-run.ts';
import { runWithStory } from '../reporters/recent-events.ts';
import { untestedText, waiverLines } from '../reporters/untested.ts';
import { loadScenario, sourcesOf } from '../scenarios.ts';
import { Evidence, type FailedRun } from './evidence.ts';
import { type LaterDetails, rememberDetails } from './failure-message.ts';
import { learnSecretsOfTest } from './learn-secrets.ts';

/** The name of every scenario of `scenarios()`. */
const GENERATED = 'generated';

/**
 * Runs one scenario with one seed in this process, and returns the result. The same arguments
 * always give the same run. `scenario` is an object, a file's path, or a name. A name refers to a
 * scenario in the config, or to one that ships with seedraft. If the run passes, `untested` in the
 * result lists what it did not test. The run is inconclusive if no command succeeded, or none of
 * the scenario's faults struck. Throws UsageError if there is no such scenario. If `tested` is
 * `undefined`, the built-in key-value store is tested.
 *
 * @example
 * ```ts
 * const faults = [{ at: '1s', partition: 'isolate-leader', for: '2s' }];
 * const result = simulate(config, { name: 'lonely leader', workload: { for: '4s' }, faults }, 1);
 * if (result.verdict !== 'pass') console.log(result.sentence);
 * ```
 */
export function simulate(
  tested: Config | AnyDefinition | undefined,
  scenario: string | ScenarioInput,
  seed: string | number,
): JudgedResult {
  learnSecretsOfTest();
  const config = configOf(tested);
  const [source] = sourcesOf(scenario, config);
  const parsed = loadScenario(source!);
  const plan = scenarioToPlan(parsed, String(seed), subjectOfConfig(config));
  const ended = run(plan, {
    own: systemOf(config),
    record: { history: true, choices: true },
    debugging: { onLog: (line) => console.log(masked(line)) },
  });
  const result = withConfigProblem(ended, config);
  const { choices: _, ...judged } = withUntested(parsed, plan, result, { waive: config?.waive });
  const idle = failing(judged.untested).filter(
    ({ kind }) => kind === 'command' || kind === 'fault',
  );
  // Shrinking would lead a property test to an empty scenario, so a generated one may be idle.
  if (idle.length > 0 && plan.scenario !== GENERATED) {
    const reason = [
      'the run has tested too little',
      ...idle.map(untestedText),
      ...waiverLines(idle),
    ];
    return { ...judged, verdict: 'inconclusive', reason: reason.join('\n') };
  }
  if (result.verdict !== 'pass') {
    const failed = { plan: withFound(plan, result), result, seed: String(seed) };
    rememberDetails(judged, detailsOf(failed, source!, config));
  }
  return judged;
}

/**
 * If a malformed config has broken the run, names its flaw before the resulting error. The
 * config is not refused in advance, since a run that ends early may never need the missing part.
 */
function withConfigProblem(result: RunResult, config: Config | undefined): RunResult {
  const isBroken = result.verdict === 'error' || result.verdict === 'mistake';
  const problem =
    isBroken && config && subjectOfConfig(config).kind !== 'programs' && validateSystem(config);
  if (!problem) return result;
  const reason = `${problem}. The run ended with: ${result.sentence ?? result.reason}`;
  return { ...result, verdict: 'mistake', sentence: null, reason };
}

/** Whether a scenario of `scenarios()` ended before any operation had succeeded. */
const isTooShort = ({ plan, result }: FailedRun): boolean =>
  plan.scenario === GENERATED && result.reason === NO_SUCCESS;

const TOO_SHORT =
  'This run has tested nothing. If your system needs more time to start, raise the option `seconds` of scenarios(). If an answer takes over 2 s, also set `workload.timeout` in the scenario.';

function detailsOf(failed: FailedRun, source: ScenarioSource, config?: Config): LaterDetails {
  const evidence = new Evidence(source, config, 'runs');
  return (test) => {
    const [{ plan, result }, own] = [failed, systemOf(config)];
    const recording = recordFailure(plan, result, own);
    return {
      scenario: source.file,
      seed: plan.seed,
      diagnosis: recording?.header.diagnosis,
      story: recording ? runWithStory(plan, own).story : [],
      lines: [...evidence.replace(failed, test), ...(isTooShort(failed) ? [TOO_SHORT] : [])],
    };
  };
}
