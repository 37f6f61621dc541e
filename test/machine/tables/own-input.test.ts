/** Proves that with tables no two calls share what a schema has returned. */
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { ownCopy } from '../../../packages/machine/src/index.ts';
import { Alone } from './alone.ts';
import { Leading } from './leading.ts';

const access = z.object({ roles: z.array(z.string()) });
const constant = <T>(value: T) =>
  z
    .unknown()
    .optional()
    .transform(() => value);

test.each([
  ['a default', () => access.default({ roles: [] }), ({ roles }) => roles.push('admin')],
  ['a fallback', () => access.catch({ roles: [] }), ({ roles }) => roles.push('admin')],
  ['a Set in a Map', () => constant(new Map([[1, new Set()]])), (map) => map.get(1).add({}).size],
  ['a Date', () => constant([new Date(0)]), ([date]) => date.setTime(+date + 1)],
  ['bytes', () => constant(Buffer.alloc(1)), (bytes) => ++bytes[0]],
  ['a part of a frozen object', () => constant(Object.freeze({ in: [] })), (one) => one.in.push(0)],
  ['no prototype', () => constant(Object.create(null)), (one) => (one.n = (one.n ?? 0) + 1)],
])('each command and query changes only its own input: %s', (_, schema, change) => {
  const operation = { input: schema(), run: (_state, input) => change(input) };
  const alone = new Alone(
    defineMachine({
      state: () => ({ rows: table() }),
      commands: { write: operation },
      queries: { read: operation },
    }),
  );
  const results = [1, 2].flatMap(() => [alone.command('write'), alone.query('read')]);
  expect(results).toEqual([1, 1, 1, 1]);
});

test('each run of an effect changes only its own input', async () => {
  const counts: number[] = [];
  const leader = new Leading(
    defineMachine({
      state: () => ({ rows: table() }),
      effects: {
        grant: {
          input: access.default({ roles: [] }),
          run: ({ roles }) => void counts.push(roles.push('admin')),
        },
      },
      commands: { emit: (_, __, { emit }) => void [emit.grant(), emit.grant()] },
    }),
    true,
  );
  leader.command('emit');
  leader.begin();
  await expect.poll(() => counts).toEqual([1, 1]);
});

test('a copy keeps its shape, and what cannot change or be copied keeps its identity', () => {
  const frozen = Object.freeze({ limits: Object.freeze([1]) });
  const [url, twice] = [new URL('http://a'), JSON.parse('{"__proto__":[]}')];
  const original = { frozen, url, list: [twice, twice], self: {} };
  original.self = original;

  const copy = ownCopy(original);
  expect(copy).toStrictEqual(original);
  expect(copy.list[0]).not.toBe(twice);
  const kept = [copy.frozen === frozen, copy.url === url, copy.list[0] === copy.list[1]];
  expect([...kept, copy.self === copy]).toEqual([true, true, true, true]);
});

test('a copy keeps the names in a list, hidden properties and getters', () => {
  const match = ownCopy('in 2027'.match(/(?<year>\d+)/)!);
  expect([match[1], match.index, match.groups?.year]).toEqual(['2027', 3, '2027']);

  const key = Symbol();
  const original = {
    [key]: [],
    items: [1],
    map: Object.assign(new Map(), { name: 'a' }),
    get count() {
      return this.items.length;
    },
  };
  Object.defineProperty(original, 'hidden', { value: [7] });
  const copy = ownCopy(original);
  expect(Object.getOwnPropertyDescriptors(copy)).toEqual(
    Object.getOwnPropertyDescriptors(original),
  );
  copy.items.push(2);
  expect([copy.count, original.count, copy.map.name]).toEqual([2, 1, 'a']);
  for (const name of [key, 'hidden']) expect(copy[name]).not.toBe(original[name]);
});

test('the copy of a frozen object with changeable parts is frozen too', () => {
  const originals = [Object.freeze({ in: [] }), Object.freeze([[]])];
  for (const [at, copy] of ownCopy(originals).entries())
    expect([copy === originals[at], Object.isFrozen(copy)]).toEqual([false, true]);
});
