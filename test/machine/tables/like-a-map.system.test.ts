/** Proves that `getOrInsert` and the iterator helpers of a table act as its other methods do. */
import { assertPass, defineMachine, simulate, table } from 'seedraft';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { startMembers } from '../../tools/members.ts';
import { Alone, handlers } from './alone.ts';

const input = z.int().min(0).max(3);
const isOdd = ({ count }) => count % 2 === 1;
const counters = defineMachine({
  state: () => ({ rows: table().index('count', ({ count }) => count) }),
  commands: {
    add: { input, run: ({ rows }, key) => ++rows.getOrInsert(key, { count: 0 }).count },
    addToOdd({ rows }) {
      for (const row of rows.values().filter(isOdd)) row.count += 1;
    },
  },
  queries: { counts: ({ rows }) => rows.by.count.indexKeys().map(String).toArray() },
});

test('a member stores the changes of the rows that they return', async () => {
  const { client } = await startMembers(counters, 1);
  for (const key of [1, 1, 1, 2, 2, 3]) await client.commands.add(key);
  expect(await client.queries.counts()).toEqual(['1', '2', '3']);
  await client.commands.addToOdd();
  expect(await client.queries.counts()).toEqual(['2', '4']);
});

test('they pass the checks of the simulator', () => {
  const result = simulate(counters, { name: 'short', workload: { for: '2s' } }, 1);
  assertPass(result);
  expect(result.verdict).toBe('pass');
});

function alone(commands, queries = {}) {
  const state = () => ({ rows: table().set('a', { count: 1 }).set('none', undefined) });
  const member = new Alone(
    defineMachine({ state, commands: handlers(commands), queries: handlers(queries) }),
  );
  member.settle();
  return member;
}

test.each(['a', 'none', 'new'])('getOrInsertComputed of %s is that of a Map', (key) => {
  const run = ({ rows }) => {
    const calls = [];
    const row = rows.getOrInsertComputed(key, (given) => {
      calls.push(given);
      rows.set(given, 'replaced');
      return { count: 0 };
    });
    return [calls, row, row === rows.get(key), rows.size];
  };
  const rows = new Map(Object.entries({ a: { count: 1 }, none: undefined }));
  expect(alone({ run }).command('run')).toEqual(run({ rows }));
});

test('a query changes nothing through them', () => {
  const member = alone(
    { unused() {} },
    {
      change: ({ rows }) => ++rows.values().find(Boolean).count,
      insert: ({ rows }, key) => rows.getOrInsert(key, 0),
    },
  );
  expect(member.query('change')).toBe(2);
  expect(member.query('insert', 'a')).toEqual({ count: 1 });
  expect(member.query('insert', 'b')).toMatchObject({ rejected: 'MACHINE_ERROR' });
  expect(member.failures).toEqual([expect.stringContaining('only commands')]);
});

test('an invalid key, a missing function and an iterator of an earlier command fail', () => {
  let kept;
  const member = alone({
    key: ({ rows }) => rows.getOrInsert(Number.NaN, 0),
    row: ({ rows }) => rows.getOrInsertComputed('a', 0),
    keep({ rows }) {
      kept = rows.values().filter(Boolean);
    },
    late: () => kept.toArray(),
  });
  for (const name of ['key', 'row', 'keep', 'late']) member.command(name);
  expect(member.failures).toEqual([
    expect.stringContaining('a key of rows'),
    expect.stringContaining('needs a function'),
    expect.stringContaining('belongs to a handler that has returned'),
  ]);
});
