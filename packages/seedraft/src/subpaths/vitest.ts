/**
 * Scenarios as vitest tests, and matchers for runs and histories. Importing this module adds the
 * matchers to vitest's `expect`.
 *
 * @module seedraft/vitest
 */
import { expect } from 'vitest';
import { matchers, type SimulationMatchers } from '../../../testbed/src/index.ts';

expect.extend(matchers);

declare module 'vitest' {
  // Without type parameters, because those of vitest 4 and 5 differ.
  interface Matchers extends SimulationMatchers<void> {}
}

export {
  assertLinearizable,
  assertPass,
  describeRun,
  type FailureDetails,
  matchers,
  type ScenarioTestOptions,
  SimulationFailure,
  type SimulationMatchers,
  testScenario,
} from '../../../testbed/src/index.ts';
