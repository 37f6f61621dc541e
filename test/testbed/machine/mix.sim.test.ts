/** Proves that a scenario's `mix` chooses among the operations of a user's system. */
import { defineMachine, simulate, table } from 'seedraft';
import { expect, test } from 'vitest';
import counter from '../../../examples/counter/seedraft.config.ts';
import paxos from '../../../examples/multi-paxos/seedraft.config.ts';
import { subjectOfConfig } from '../../../packages/testbed/src/config/define.ts';
import { readPlan } from '../../../packages/testbed/src/run-folder/plan-file.ts';
import { findScenarios, loadScenario } from '../../../packages/testbed/src/scenarios.ts';
import { scenarioToPlan } from '../../../sim/src/scenario/draw-plan.ts';

const machineOf = (state: () => object) =>
  defineMachine({
    state,
    commands: {
      add: (now) => void now.count++,
      reset: (now) => void Object.assign(now, { count: 0 }),
      fail: () => {
        throw new Error('the mix leaves this command out');
      },
    },
    queries: { get: ({ count }) => count },
  });
const replayed = machineOf(() => ({ count: 0 }));
const tables = machineOf(() => ({ count: 0, rows: table() }));
const workload = () => ({ next: (draw) => ({ f: draw.pick(['add', 'reset', 'fail', 'get']) }) });

const scenario = (mix: object) => ({
  name: 'mix',
  cluster: { voters: 3 },
  workload: { for: '2s', rate: 100, mix },
});

function callsOf(config, mix: object): Record<string, number> {
  const { verdict, sentence, reason, history } = simulate(config, scenario(mix), 1);
  expect(verdict, sentence ?? reason).toBe('pass');
  const calls = {};
  for (const { f } of history) calls[f] = (calls[f] ?? 0) + 1;
  return calls;
}

test.each([
  ['a machine without tables', replayed, 'reset', 'get'],
  ['a machine with tables', tables, 'get', 'reset'],
  ['a machine with the names of the built-in store', tables, 'add', 'get'],
  ['a machine with its own workload', { machine: tables, workload }, 'reset', 'add'],
  ['a class', counter, 'read', 'add'],
  ['a protocol', paxos, 'append', 'get'],
])('%s gets the listed operations, by their weights', (_, config, often, seldom) => {
  const calls = callsOf(config, { [often]: 6, [seldom]: 1 });
  expect(Object.keys(calls).sort()).toEqual([often, seldom].sort());
  expect(calls[often]).toBeGreaterThan(2 * calls[seldom]);
});

test.each([tables, { machine: tables, workload }])(
  'the search without a cluster calls only the operations in the mix (%#)',
  (config) => {
    const search = (mix: object) => simulate(config, scenario(mix), '1+search').verdict;
    expect(search({ add: 1, reset: 1 })).toBe('pass');
    expect(search({ add: 1, fail: 1 })).toBe('violation');
  },
);

test('a misspelt operation is refused with the valid names, a suggestion and an example', () => {
  expect(() => simulate(tables, scenario({ rest: 1 }), 1)).toThrow(
    /no operation rest; your config has add, reset, fail, get\. Did you mean reset\? For example: .*mix: \{ add: 2, reset: 1 \}/,
  );
});

test('a mix is reported as a mistake if the workload never returns its operations', () => {
  const config = { machine: replayed, workload: () => ({ next: () => ({ f: 'add' }) }) };
  expect(simulate(config, scenario({ reset: 1 }), 1)).toMatchObject({
    verdict: 'mistake',
    reason: expect.stringContaining('Add the operations that it returns to mix: add'),
  });
});

test('a mix for the built-in store is ignored if a machine lacks one of its operations', () => {
  const config = { machine: machineOf(() => ({ count: 0 })) };
  const planOf = (mix: object) => {
    const active = { config: { ...config, scenarios: [scenario(mix)] }, bundle: null, words: [] };
    return scenarioToPlan(loadScenario(findScenarios([], active)[0]), '1', subjectOfConfig(config));
  };
  expect(planOf({ get: 5, put: 4 }).workload).not.toHaveProperty('operations');
  expect(readPlan(planOf({ get: 5, reset: 4 }))).toMatchObject({ ok: true });
});

test('the mix of a shipped scenario always refers to the built-in store', () => {
  const sources = findScenarios(['calm'], { config: paxos, bundle: null, words: [] });
  for (const source of sources) expect(source).not.toHaveProperty('operations');
});
