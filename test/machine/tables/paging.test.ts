/** Proves that the manual's recipes for pages return each row once, whatever the keys are. */
import { readFileSync } from 'node:fs';
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { Alone, handlers } from './alone.ts';

const KEYS = [
  -1,
  0,
  '',
  'a',
  'a\0',
  'ab',
  [],
  [0],
  ['a'],
  ['a', 1],
  ['a', 1, ''],
  ['a', 'b'],
  ['b'],
];
const manual = readFileSync(
  new URL('../../../docs/applications/tables.md', import.meta.url),
  'utf8',
);

const definition = defineMachine({
  state: () => ({ rows: KEYS.reduce((rows, key) => rows.set(key, true), table()) }),
  commands: handlers({ page: ({ rows }, range) => [...rows.keys(range)] }),
});

test.each([1, 2, 3])('pages of %i rows, forwards and backwards', (size) => {
  const machine = new Alone(definition);
  expect(manual).toContain('{ from: next, limit: 101 }');
  const forwards = (from) => {
    const keys = machine.command('page', { from, limit: size + 1 });
    return keys.length > size ? [...keys.slice(0, size), ...forwards(keys[size])] : keys;
  };
  expect(forwards(undefined)).toEqual(KEYS);

  expect(manual).toContain('{ before: last, reverse: true, limit: 100 }');
  const backwards = (before) => {
    const keys = machine.command('page', { before, reverse: true, limit: size });
    return keys.length > 0 ? [...keys, ...backwards(keys.at(-1))] : [];
  };
  expect(backwards(undefined)).toEqual(KEYS.toReversed());
});
