/** Proves how the calls of a failure are simplified, and how its regression test lists them. */
import { defineMachine, table } from 'seedraft';
import { expect, test, vi } from 'vitest';
import { systemOf } from '../../../packages/testbed/src/config/define.ts';
import { shrinkCalls, withoutCluster } from '../../../packages/testbed/src/shrink/calls.ts';
import { regressionTest } from '../../../packages/testbed/src/shrink/regression-test.ts';
import { defineScenario, scenarioToPlan } from '../../../sim/src/index.ts';

const calls = [1, 2, 3, 4].map((input) => ({ at: 1000 * input, f: 'deposit', input }));
const calm = scenarioToPlan(defineScenario({ name: 'calm' }), '1');
const plan = { ...calm, workload: { ...calm.workload, calls } };

test('shrinking drops the times of calls, unless the failure depends on them', () => {
  function timesLeft(fails) {
    let best = plan;
    const rerun = ({ workload }) => (fails(workload.calls) ? { events: 1 } : null);
    const onBest = (smaller) => {
      best = smaller;
    };
    shrinkCalls({ plan, events: 1 }, rerun, () => true, onBest);
    return best.workload.calls.map(({ at }) => at);
  }
  expect(timesLeft((left) => left.some(({ input }) => input === 3))).toEqual([0]);
  expect(timesLeft((left) => left.some(({ at }) => at === 3000))).toEqual([3000]);
});

test('shrinking does not search without a cluster for a violation of Raft', () => {
  const machine = defineMachine({ state: () => ({ rows: table() }), commands: { idle() {} } });
  const own = systemOf({ machine });
  const searchFor = vi.spyOn(own.withoutCluster, 'searchFor').mockReturnValue(undefined);
  const tryAlone = (rule) => withoutCluster(plan, [], { verdict: 'violation', rule }, own);
  expect(tryAlone('S1')).toBeNull();
  expect(searchFor).not.toHaveBeenCalled();
  tryAlone('MACHINE');
  expect(searchFor).toHaveBeenCalledOnce();
});

test('a generated test has one line for each call of a long list', () => {
  const result = { sentence: 'Money is lost.', identity: { rule: 'LIN' } };
  const text = regressionTest({ plan, result, scenario: { workload: { calls } }, config: '' });
  expect(text.match(/^ +\{"at": \d+, "f": "deposit", "input": \d\},$/gm)).toHaveLength(4);
});
