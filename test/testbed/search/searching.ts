/** Runs a search in this process, and the test that its finding prints. */
import { testMachine } from 'seedraft';
import { configOf, systemOf } from '../../../packages/testbed/src/config/define.ts';
import { replay } from '../../../packages/testbed/src/machine/findings/replay.ts';
import { shrinkSteps } from '../../../packages/testbed/src/machine/findings/shrink.ts';
import { ALL_CHECKS } from '../../../packages/testbed/src/machine/runner/runner.ts';
import { Session } from '../../../packages/testbed/src/machine/runner/session.ts';
import { TableApplication } from '../../../packages/testbed/src/machine/tables/application.ts';
import { defineScenario, record, scenarioToPlan, subjectOf } from '../../../sim/src/index.ts';

/** `size` is the number of operations of a cluster that would take as long. */
export function search(config, { size = 100, seed = 1 } = {}) {
  const own = systemOf(configOf(config));
  const scenario = defineScenario({ name: 'search', workload: { rate: size, for: '1s' } });
  const plan = scenarioToPlan(scenario, `${seed}+search`, subjectOf(own));
  const { result, recording } = record(plan, { own });
  const { diagnosis } = recording.header;
  const source = diagnosis?.test?.body.join('\n');
  const test = (tested) => new Function('testMachine', 'config', source)(testMachine, tested);
  return { ...result, diagnosis, source, test };
}

/** Shrinks calls that fail, as a search does with its own. */
export function shrink(config, calls) {
  const application = new TableApplication(config);
  const { failure } = replay(new Session(application), calls, (runner, call) =>
    runner.take(call, ALL_CHECKS),
  );
  return shrinkSteps(application, calls, failure).steps;
}
