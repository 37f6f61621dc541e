/** Runs simulations under any test runner. */

export { assertFixed } from '../testing/assert-fixed.ts';
export {
  assertLinearizable,
  assertPass,
  describeRun,
  type FailureDetails,
  SimulationFailure,
} from '../testing/failure-message.ts';
export {
  type ScenarioRunOptions,
  type ScenarioTest,
  scenarioTests,
} from '../testing/scenario-tests.ts';
export { simulate } from '../testing/simulate.ts';
export {
  type TestCalls,
  type TestEffect,
  type TestMachine,
  testMachine,
} from '../testing/test-machine.ts';
