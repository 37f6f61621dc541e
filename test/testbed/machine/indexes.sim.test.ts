/**
 * Proves that the simulator deploys and rolls back changes of indexes and fields without a false
 * alarm, and that S22.unique notices a leader which drops a unique index.
 */
import { defineMachine, simulate, table } from 'seedraft';
import { expect, test, vi } from 'vitest';
import { z } from 'zod';
import { SortedRows } from '../../../packages/testbed/src/machine/tables/sorted-rows.ts';
import added from '../../machine/guests.ts';

const removed = { before: added.machine, machine: added.before };
const PASS = { verdict: 'pass', sentence: null };
const ROLLING = {
  name: 'rolling',
  cluster: { voters: 3, state: 'mixed' },
  workload: { clients: 3, rate: 15, for: '12s' },
  // Some of these find no leader, or a member that is restarting.
  faults: Array.from({ length: 24 }, (_, n) => ({
    at: `${1000 + 400 * n}ms`,
    transfer: `n${1 + (n % 3)}`,
  })),
};

test('a unique index outlasts the leaders of a deployment and a rollback', () => {
  for (const config of [added, removed]) {
    for (const seed of [1, 2]) {
      const result = simulate(config, ROLLING, seed);
      expect(result).toMatchObject({
        ...PASS,
        faults: { rollback: expect.any(Number), transfer: expect.any(Number) },
      });
    }
  }
});

test('the same passes under the faults of the swarm', () => {
  expect(simulate(added, 'swarm', 1)).toMatchObject(PASS);
  expect(simulate(removed, 'swarm', 2)).toMatchObject(PASS);
});

test('a deployment that loses a field is a finding, and one that renames it is none', () => {
  const counting = (field, more) =>
    defineMachine({
      state: () => ({ rows: table(), [field]: 0 }),
      commands: { add: (state) => void state.rows.set(++state[field], true) },
      invariants: { 'each row is counted': (state) => state.rows.size === state[field] },
      ...more,
    });
  const deploy = (more) =>
    simulate({ before: counting('last'), machine: counting('count', more) }, ROLLING, 1);
  expect(deploy({}).sentence).toContain('lacks the stored field last');
  expect(deploy({ renamed: { last: 'count' } })).toMatchObject(PASS);
});

test('a deployment that loses a table is a finding, and one that renames it is none', () => {
  const counting = (name, more) =>
    defineMachine({
      state: () => ({ [name]: table().unique('n', (n) => n), last: 0 }),
      commands: { add: (state) => void state[name].set(++state.last, state.last) },
      invariants: { 'each row is counted': (state) => state[name].size === state.last },
      ...more,
    });
  const rules = { named: ({ changes }) => changes.every(({ table }) => table === 'accounts') };
  const deploy = (more) =>
    simulate({ before: counting('users'), machine: counting('accounts', more), rules }, ROLLING, 1);
  const renamed = { users: 'accounts' };
  expect(deploy({}).sentence).toContain('lacks the stored table users');
  expect(deploy({ renamed })).toMatchObject(PASS);
  expect(deploy({ renamed, version: 2, migrate: { accounts: (n) => n } })).toMatchObject(PASS);
});

test('an edited index that throws for earlier rows is a finding', () => {
  const storing = (row, keyOf) =>
    defineMachine({
      state: () => ({ rows: table().index('tag', keyOf) }),
      commands: { add: ({ rows }) => void rows.set(rows.size, row) },
    });
  const before = storing({ tag: 'a' }, ({ tag }) => tag);
  const machine = storing({ tag: 'a', tags: ['a'] }, ({ tags }) => tags[0]);
  expect(simulate({ before, machine }, ROLLING, 1).sentence).toMatch(/index rows.tag .* or throws/);
});

test('neither the check of an index nor a drawn input lists a table for each command', () => {
  const machine = defineMachine({
    state: () => ({ stock: table().index('count', (count) => count) }),
    commands: {
      add: { input: z.int(), run: ({ stock }, count) => void stock.set(stock.size, count) },
    },
  });
  using list = vi.spyOn(SortedRows.prototype, 'list');
  const scenario = { name: 'busy', cluster: { voters: 1 }, workload: { rate: 100, for: '2s' } };
  const { verdict, operations } = simulate(machine, { ...scenario, liveness: false }, 1);
  expect(verdict).toBe('pass');
  expect(operations.acknowledged).toBeGreaterThan(100);

  const listed = list.mock.results.flatMap(({ value }) => value).length;
  expect(list).toHaveBeenCalled();
  expect(listed).toBeLessThan(20 * operations.acknowledged);
});
