/** Proves that scans, which share cached rows, give each handler current rows of its own. */
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { Cursor } from '../../../packages/machine/src/tables/rows/cursor.ts';
import { AFTER } from '../../../packages/machine/src/tables/rows/keys.ts';
import { layoutOf } from '../../../packages/machine/src/tables/rows/layout.ts';
import { Alone, Disk, handlers } from './alone.ts';

const ROWS = 120;
/** The third scan is the first that copies cached values. */
const WARM = 4;

/** Each of the returned functions runs an action on the table. */
function filled(rowOf, cacheBytes = 1 << 20) {
  let action;
  const run = ({ rows }) => action(rows);
  const definition = defineMachine({
    state: () => ({ rows: table().index('n', (row) => row.n) }),
    commands: handlers({ run }),
    queries: handlers({ read: run }),
  });
  const alone = new Alone(definition, Object.assign(new Disk(), { cacheBytes }));
  const by = (call) => (given) => {
    action = given;
    const result = call();
    expect(alone.failures).toEqual([]);
    return result;
  };
  const command = by(() => alone.command('run'));
  command((rows) => {
    for (let n = 0; n < ROWS; n += 1) rows.set(n, rowOf(n));
  });
  const unapplied = by(() => alone.evaluate([['run']])[0][0]);
  return { alone, command, unapplied, query: by(() => alone.query('read')) };
}

test.each([0, 300])(
  'a scan sees what was written since the last one, in rows of %i bytes',
  (size) => {
    const rowOf = (n, version = 0) => ({ n, version, text: 'x'.repeat(size) });
    const { alone, command, unapplied, query } = filled(rowOf);
    const model = new Map(Array.from({ length: ROWS }, (_, n) => [n, rowOf(n)]));
    const scans = (rows) => [
      [...rows.values()],
      [...rows.values({ reverse: true })].reverse(),
      [...rows.by.n.values()],
    ];
    const expected = () => new Array(3).fill([...model.values()].sort((a, b) => a.n - b.n));
    const changes = [
      (rows) => rows.set(50, rowOf(50, 1)),
      (rows) => rows.set(70.5, rowOf(70.5)),
      (rows) => rows.delete(30),
      (rows) => Array.from({ length: 60 }, (_, n) => rows.delete(n + 55)),
    ];
    for (const change of changes) {
      for (let scan = 0; scan < WARM; scan += 1) query((rows) => [...rows.by.n.values()].length);
      for (let scan = 0; scan < WARM; scan += 1) query((rows) => [...rows.values()].length);
      change(model);
      unapplied((rows) => void change(rows));
      expect(unapplied(scans)).toEqual(expected());
      alone.apply();
      for (const [at] of expected().entries())
        expect(query((rows) => scans(rows)[at])).toEqual(expected()[at]);
      expect(command(scans)).toEqual(expected());
    }
  },
);

test('a scan sees what its own handler writes ahead of it', () => {
  const { command } = filled((n) => ({ n }));
  const seen = command((rows) =>
    Array.from(rows.keys({ before: 9 }), (key) => {
      if (key === 4) rows.set(5.5, { n: 0 }).delete(7);
      return key;
    }),
  );
  expect(seen).toEqual([0, 1, 2, 3, 4, 5, 5.5, 6, 8]);
});

test('a handler gets one object for a row, however it reaches it', () => {
  const { query } = filled((n) => ({ n }));
  for (let scan = 0; scan < WARM; scan += 1) {
    const isSame = query((rows) => {
      const nested = rows.values().map((row) => row === rows.get(row.n) && rows.has(row.n + 1));
      const [first, second] = [[...rows.values()], [...rows.by.n.values()]];
      return [nested.take(9).every(Boolean), first.every((row, at) => row === second[at])];
    });
    expect(isSame).toEqual([true, true]);
  }
});

const twice = (part) => ({ one: part, other: part });

test.each([
  ['flat', () => ({ a: -0, b: undefined, c: 2n ** 70n })],
  ['nested', () => ({ a: [{ b: [1] }, null], at: new Date(5) })],
  ['shared', () => twice({ a: 1 })],
  ['collections', () => ({ a: new Map([[1, { b: 2 }]]), c: new Set([1]), d: new Uint8Array(2) })],
  ['__proto__', () => JSON.parse('{ "__proto__": { "a": 1 } }')],
])('no handler sees what another has done to its copy of a row: %s', (_, partsOf) => {
  const rowOf = (n) => ({ n, ...partsOf() });
  const { query } = filled(rowOf);
  function spoil(value) {
    if (typeof value !== 'object' || value === null) return;
    for (const part of value instanceof Map ? value.values() : Object.values(value)) spoil(part);
    value[0] = 7;
    value.setTime?.(7);
  }
  for (let scan = 0; scan < WARM; scan += 1) {
    query((rows) => {
      const row = [...rows.values({ limit: 9 })].at(-1);
      expect(Object.entries(row)).toStrictEqual(Object.entries(rowOf(8)));
      expect(row.one).toBe(row.other);
      spoil(row);
    });
  }
});

test.each([
  [1 << 20, true],
  [30_000, false],
])('with a cache of %i bytes, a later scan gets the same last row: %s', (bytes, isKept) => {
  const { alone } = filled((n) => ({ n }), bytes);
  const { rows } = layoutOf('rows');
  const last = () => {
    const cursor = new Cursor(rows, rows + AFTER, false);
    return Array.from({ length: ROWS }, () => cursor.next(alone.machine.rows, 0, Infinity)).at(-1);
  };
  expect(Object.is(last(), last())).toBe(isKept);
});
