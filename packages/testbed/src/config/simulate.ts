/** Runs one scenario in this process, for tests. */
import { run, type ScenarioInput, scenarioToPlan } from 'seedraft/sim';
import { withUntested } from '../campaign/exercised.ts';
import type { JudgedResult } from '../campaign/untested.ts';
import type { AnyDefinition } from '../machine/config.ts';
import { loadScenario, sourcesOf } from '../scenarios.ts';
import { type Config, configOf, planOptions, systemOf } from './define.ts';

/**
 * Runs one scenario with one seed in this process, and returns the result. The same arguments
 * always give the same run. `scenario` is an object, a file, the name of a scenario in the config,
 * or that of a shipped one. `untested` lists what a run that passed did not test. Throws UsageError
 * if there is no such scenario. With `undefined` for `tested`, it tests the key-value store.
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
  const config = configOf(tested);
  const [source] = sourcesOf(scenario, config);
  const parsed = loadScenario(source!);
  const plan = scenarioToPlan(parsed, String(seed), planOptions(config));
  const result = run(plan, {
    own: systemOf(config),
    record: { history: true },
    debugging: { onLog: (line) => console.log(line) },
  });
  return withUntested(parsed, plan, result);
}
