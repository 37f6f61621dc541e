/** Proves: users' values have one notation, and their parts one syntax of paths. */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { assertStorable } from '../../packages/machine/src/index.ts';
import { differencesOf, firstDifferingPart, pathText } from '../../sim/src/values/compare.ts';
import { copyOf } from '../../sim/src/values/copy.ts';
import { clipped, showableJson, shown } from '../../sim/src/values/show.ts';

const numbers = Array.from({ length: 100 }, (_, at) => at);
const cyclic = {};
cyclic.self = cyclic;

test.each([
  [{ seats: new Map([[1, new Set(['a'])]]) }, '{"seats":Map {1 => Set {"a"}}}'],
  [[1n, -0, Number.NaN, undefined], '[1n,-0,NaN,undefined]'],
  [new Date(0), 'Date("1970-01-01T00:00:00.000Z")'],
  [[new Uint8Array(2), new Uint8Array(100)], '[Uint8Array [0,0],100 bytes]'],
  [{ url: new URL('http://a/'), method() {} }, '{"url":"http://a/"}'],
  [numbers, `[${numbers.slice(0, 20)},… 40 more …,${numbers.slice(60)}]`],
  [cyclic, '[object Object]'],
])('a value is shown: %#', (value, text) => {
  expect(shown(value)).toBe(text);
});

test('JSON is shown as JSON, and nothing is left out without a limit', async () => {
  const property = fc.property(fc.json(), (json) => {
    const value = [JSON.parse(json), numbers];
    expect(shown(value, Infinity)).toBe(JSON.stringify(value));
  });
  await fc.assert(property);
});

test('a cut splits no character', () => {
  for (const limit of [12, 13, 15]) expect(clipped('😀'.repeat(20), limit)).toMatch(/^😀+ … 😀+$/u);
});

test.each([
  ['state.a["b c"][1]', (leaf) => ({ a: { 'b c': [0, leaf] } })],
  [
    'state.get("k").get(3).get(1n)',
    (leaf) => new Map([['k', new Map([[3, new Map([[1n, leaf]])]])]]),
  ],
  ['state.values()[0]', (leaf) => new Map([[{ id: 1 }, leaf]])],
])('a finding, an explanation and the error of a served machine all write %s', (path, around) => {
  const [one, other] = [around(1), around(2)];
  expect(firstDifferingPart('state', one, other)).toEqual({ path, expected: '1', actual: '2' });
  const parts = differencesOf(copyOf(one), copyOf(other));
  expect(parts.map((part) => pathText('state', part.path))).toEqual([path]);
  expect(() => assertStorable(around(Symbol()), 'state')).toThrow(`${path} cannot be stored`);
});

test.each([
  [{ a: undefined }, {}, 'state.a', 'undefined', 'absent'],
  [new Set([1]), new Set([1, 2]), 'state.has(2)', 'absent', 'true'],
  [[{ a: 1, b: 2 }], [{ b: 2, a: 1 }], 'state[0]', '{"a":1,"b":2}', '{"b":2,"a":1}'],
])('a finding names all that a digest tells apart: %#', (one, other, path, expected, actual) => {
  expect(firstDifferingPart('state', one, other)).toEqual({ path, expected, actual });
});

test('a value that JSON lacks is shown in the same way after a recording was stored', () => {
  const value = {
    key: 'k',
    parts: [new Uint8Array([1, 2]), 5n, new Map([[1, 2]]), -0, NaN, new Date(0)],
  };
  const stored = JSON.parse(JSON.stringify(showableJson(value)));
  expect(stored.key).toBe('k');
  expect(shown(stored, 1000)).toBe(shown(value, 1000));
  expect(shown({ $shown: 1 }, Infinity)).not.toBe(shown(1, Infinity));
  value.parts.push(value);
  expect(() => JSON.stringify(showableJson(value))).not.toThrow();
});
