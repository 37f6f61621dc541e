/** Proves: seeds reach a full state of every kind of user's machine, and a sound one passes. */
import { defineMachine, table } from 'seedraft';
import { defineModel } from 'seedraft/check';
import { expect, onTestFinished, test, vi } from 'vitest';
import * as z from 'zod';
import { StateLimits } from '../../../packages/replica/src/clients/state-limits.ts';
import { defineScenario, scenarioToPlan } from '../../../sim/src/index.ts';
import { simulate } from '../../tools/struck.ts';

const input = z.int().min(0).max(1_000_000);
const definitionOf = (rows) => ({
  machine: defineMachine({
    state: () => ({ rows: rows() }),
    commands: { add: { input, run: ({ rows }, key) => void rows.set(key, true) } },
    queries: { count: ({ rows }) => rows.size },
  }),
});

class List {
  items = [];
  apply = (item) => this.items.push(item);
  query = () => this.items.length;
  snapshot = () => [[...this.items]].values();
  restore(chunks) {
    [this.items] = chunks;
  }
  size = () => 8 * this.items.length;
  heapBytes = () => this.size();
}
const ofClass = {
  machine: () => new List(),
  model: defineModel({
    name: 'list',
    initial: 0,
    operations: {
      add: { apply: (length) => ({ state: length + 1, output: length + 1 }) },
      count: { readOnly: true, apply: (length) => ({ state: length, output: length }) },
    },
  }),
  workload: () => ({
    next: (draw) =>
      draw.integer(0, 1) === 0 ? { f: 'count', query: null } : { f: 'add', command: 1 },
  }),
};

test.for([
  ['tables', 'state', definitionOf(table)],
  ['tables', 'disk', definitionOf(table)],
  ['a replayed definition', 'heap', definitionOf(() => new Map())],
  ['a class', 'state', ofClass],
  ['a class', 'heap', ofClass],
])('%s can reach the limit of the %s', ([, of, config]) => {
  const asked = vi.spyOn(StateLimits.prototype, 'fullMember', 'get');
  onTestFinished(() => asked.mockRestore());
  const faults = [{ at: '600ms', 'state-limit': 'leader', of, for: '1200ms' }];
  const workload = { rate: 100, for: '2s' };
  const result = simulate(config, { name: 'full', cluster: { voters: 3 }, workload, faults }, 1);
  expect(result).toMatchObject({ verdict: 'pass', sentence: null, reason: null });
  expect(asked.mock.results.some(({ value }) => value !== 0)).toBe(true);
});

test('swarm: machine draws that fault for some of its seeds', () => {
  const scenario = defineScenario({ name: 'drawn', swarm: 'machine' });
  const plans = Array.from({ length: 100 }, (_, seed) => scenarioToPlan(scenario, `${seed}`));
  const full = plans.filter(({ faults }) => faults.some(({ fault }) => fault === 'state-limit'));
  expect(full.length).toBeGreaterThan(8);
});
