/**
 * Runs a project's programs in the thread of the test. `simulate` starts a thread for each config,
 * which compiles the simulator anew, and that is most of the work in a file with many configs.
 *
 * Use `simulate` for clusters and servers, for stack traces, for rules that keep variables, and for
 * programs that change built-in objects. Only one run may be active at a time.
 */

import { realpathSync } from 'node:fs';
import path from 'node:path';
import { loadConfig } from 'seedraft';
import {
  drive,
  ProgramRecorder,
  ProgramsSystem,
  Project,
  ProjectCode,
} from '../../packages/programs/src/index.ts';
import { withUntested } from '../../packages/testbed/src/campaign/exercised.ts';
import { layoutOf } from '../../packages/testbed/src/programs/project.ts';
import { findScenarios, loadScenario } from '../../packages/testbed/src/scenarios.ts';
import {
  type Plan,
  Run,
  type ScenarioInput,
  scenarioToPlan,
  subjectOf,
} from '../../sim/src/index.ts';

/** `file` is a config in the root of its project. */
export async function inThisThread(file: string) {
  const config = await loadConfig(file);
  const root = realpathSync(path.dirname(file));
  const code = new ProjectCode(new Project({ root }));
  const project = { ...layoutOf(config, root, root, file), code };
  const loaded = { config, programs: new Map(), project };

  async function run(plan: Plan) {
    const options = { record: { history: true } };
    const system = new ProgramsSystem(plan, loaded, options);
    const running = new Run(plan, options, () => system);
    return await drive(system.world, () => running.step());
  }

  async function record(plan: Plan) {
    const options = { record: { choices: true, history: true } };
    const system = new ProgramsSystem(plan, loaded, options);
    const recorder = new ProgramRecorder(plan, system);
    const earlyObservers = () => recorder.observers();
    const running = new Run(plan, { ...options, earlyObservers }, () => system);
    const result = await drive(system.world, () => running.step());
    recorder.finish();
    return { result, recording: recorder.recording(result) };
  }

  async function simulate(scenario: string | ScenarioInput, seed: number) {
    const [name, scenarios] =
      typeof scenario === 'string' ? [scenario, []] : [scenario.name, [scenario]];
    const active = { config: { ...config, scenarios }, bundle: null, words: [] };
    const parsed = loadScenario(findScenarios([name], active)[0]);
    const plan = scenarioToPlan(parsed, String(seed), subjectOf(config.system));
    return withUntested(parsed, plan, await run(plan));
  }

  return { system: config.system, run, record, simulate };
}
