/** Tests of the assertions of `seedraft`, for any test runner that has `test(name, run)`. */
import assert from 'node:assert/strict';
import {
  assertLinearizable,
  assertPass,
  defineConfig,
  describeRun,
  SimulationFailure,
  scenarioTests,
  simulate,
} from 'seedraft';
import { checkLinearizability, defineModel, register } from 'seedraft/check';

const operations = { add: { apply: (count, by) => ({ state: count + by, output: count + by }) } };

/** Its machine adds this much more than it is asked to. */
function configOf(error) {
  return defineConfig({
    machine: () => {
      let count = 0;
      return {
        apply: (by) => {
          count += by + error;
          return count;
        },
        query: () => count,
        snapshot: () => [count].values(),
        restore: ([kept]) => {
          count = kept;
        },
      };
    },
    workload: () => ({ next: (draw) => ({ f: 'add', command: draw.integer(1, 9) }) }),
    model: defineModel({ name: 'count', initial: 0, operations }),
  });
}

const short = { name: 'short', workload: { for: '1s' } };
const fails = (message) => (error) =>
  error instanceof SimulationFailure && message.test(error.message);

export const tests = [
  ...scenarioTests(short, { seeds: 2, config: configOf(0) }),
  {
    name: 'runs',
    run: () => {
      const passed = simulate(configOf(0), short, 1);
      assertPass(passed);
      assert.match(describeRun(passed), /acknowledged operations/);
      const failed = simulate(configOf(1), short, 1);
      assert.throws(() => assertPass(failed), fails(/^LIN Linearizability: /m));
      const [{ run }] = scenarioTests(short, { seeds: 1, config: configOf(1) });
      assert.throws(run, fails(/^short, seed 1: violation at t=/));
    },
  },
  {
    name: 'histories',
    run: () => {
      const write = { process: 0, f: 'write', input: 1, output: null, invoked: 0, returned: 1 };
      const read = { process: 0, f: 'read', input: null, output: 2, invoked: 2, returned: 3 };
      const check = (history) =>
        assertLinearizable(checkLinearizability(history, register()), register());
      check([write]);
      assert.throws(() => check([write, read]), fails(/read -> 2/));
    },
  },
];
