/** Proves: drawn inputs use the deep parts of a schema, and still stay small. */
import { expect, test } from 'vitest';
import { z } from 'zod';
import { fixedDraw, inputsOf } from '../../packages/testbed/src/machine/inputs/inputs.ts';

function drawn(input, count = 300) {
  const [inputs, draw] = [inputsOf('commands.a', { input }), fixedDraw()];
  return Array.from({ length: count }, () => inputs(draw));
}

const wrap = (schema, depth) => (depth === 0 ? schema : z.object({ a: wrap(schema, depth - 1) }));
const unwrap = (value, depth) => (depth === 0 ? value : unwrap(value.a, depth - 1));
const drawnAt = (depth, schema) => drawn(wrap(schema, depth)).map((one) => unwrap(one, depth));
const sizesOf = (all) => [...new Set(all.map((one) => one.size ?? Object.keys(one).length))];
const fields = (count, schema) =>
  z.object(Object.fromEntries(Array.from({ length: count }, (_, n) => [`f${n}`, schema])));

test.each([
  ['an array', z.array(z.int())],
  ['a set', z.set(z.int())],
  ['a map', z.map(z.string(), z.int())],
  ['a record', z.record(z.string(), z.int())],
  ['an object with optional keys', fields(2, z.int().optional())],
])('%s has no, one and two parts at any depth', (_, schema) => {
  for (const depth of [4, 12])
    expect(sizesOf(drawnAt(depth, schema))).toEqual(expect.arrayContaining([0, 1, 2]));
});

test('a deep list has at most three items above its minimum', () => {
  expect(sizesOf(drawnAt(4, z.array(z.int()).min(2))).sort()).toEqual([2, 3, 4, 5]);
});

test('the items of a long list have their optional keys', () => {
  const items = drawn(z.array(fields(1, z.int().optional())).min(8)).flat();
  expect(sizesOf(items).sort()).toEqual([0, 1]);
});

test('the first keys of a wide object do not crowd out the last', () => {
  const all = drawnAt(4, fields(150, z.int().optional()));
  expect(new Set(all.flatMap(Object.keys)).size).toBe(150);
});

test('an input has at most 32 optional parts in its depth', () => {
  expect(Math.max(...sizesOf(drawnAt(4, fields(150, z.int().optional()))))).toBe(32);
});
