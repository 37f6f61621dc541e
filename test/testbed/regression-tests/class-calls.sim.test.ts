/**
 * Proves that a failure of a state machine class shrinks to the few calls that cause it, and that
 * shrinking rarely needs to simulate a cluster.
 */
import { shrinkRun } from 'seedraft';
import { defineModel } from 'seedraft/check';
import { expect, test } from 'vitest';
import { defineScenario, run, scenarioToPlan, subjectOf } from '../../../sim/src/index.ts';
import { withSomeSeed } from '../../tools/seeds.ts';

const ids = (bug: string, more = {}) => ({
  machine() {
    let last = 0;
    return {
      apply() {
        if (bug === 'throws' && last === 3) throw new RangeError('full');
        return bug === 'skips' && last === 2 ? 0 : ++last;
      },
      query: () => null,
      snapshot: () => [bug === 'forgets' ? 0 : last].values(),
      restore([saved]) {
        last = saved;
      },
    };
  },
  workload: () => ({
    next: (draw) =>
      draw.chance(0.5) ? { f: 'next', command: 'next', ...more } : { f: 'ping', query: 'ping' },
  }),
  model: defineModel({
    name: 'ids',
    initial: 0,
    operations: {
      next: { apply: (last) => ({ state: last + 1, output: last + 1 }) },
      ping: { readOnly: true, apply: (state) => ({ state, output: null }) },
    },
  }),
});

function shrunk(own, runs = 2) {
  const faults = [
    { at: '600ms', snapshot: 'all' },
    { at: '900ms', 'crash-all': true, restart: '100ms' },
  ];
  const scenario = defineScenario({ name: 'ids', workload: { for: '2s' }, faults });
  return withSomeSeed('a failure', 1, (seed) => {
    const plan = scenarioToPlan(scenario, seed, subjectOf(own));
    const options = { own, origin: plan, budget: { runs }, onProgress() {} };
    return shrinkRun(plan, run(plan, { own }), options);
  });
}

test.each([
  ['throws', 4],
  ['skips', 3],
  ['forgets', 2],
])('a class that %s needs %i calls, which pass once it is fixed', (bug, calls) => {
  const { plan, sample } = shrunk(ids(bug));
  expect(plan.workload.calls).toHaveLength(calls);
  expect(sample.failed).toBe(10);
  expect(run({ ...plan, liveness: true }, { own: ids('none') }).verdict).toBe('pass');
});

test('operations that a scenario cannot hold stay drawn', () => {
  expect(shrunk(ids('throws', { output: Number })).plan.workload.calls).toBeUndefined();
});

test('a call stays if the workload sends the failing one only after it', () => {
  const accepts = { apply: (state) => ({ state, output: null }) };
  const accounts = (limit: number) => ({
    machine() {
      let all = {};
      return {
        apply([f, key]) {
          if (f === 'open') all[key] ??= { count: 0 };
          else if (++all[key].count === limit) delete all[key];
        },
        query: () => null,
        snapshot: () => [JSON.stringify(all)].values(),
        restore([saved]) {
          all = JSON.parse(saved);
        },
      };
    },
    workload(key) {
      let f = 'open';
      return {
        next: () => ({ f, command: [f, key] }),
        learn() {
          f = 'add';
        },
      };
    },
    model: defineModel({ name: 'any', initial: 0, operations: { open: accepts, add: accepts } }),
  });
  const { plan } = shrunk(accounts(2), 60);
  expect(plan.workload.calls.map(({ f }) => f)).toEqual(['open', 'add', 'add', 'add']);
  expect(run(plan, { own: accounts(Infinity) }).verdict).toBe('pass');
});
