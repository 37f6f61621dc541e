import { expect, test } from 'vitest';
import { outline } from '../../packages/viewer/src/model/outline.ts';

const long = 'x'.repeat(50);

test.each([
  [
    'gives each clause a line',
    'n1 writes {"a":{"b":1}}; n1 sends',
    'n1 writes {a: {b: 1}}\nn1 sends',
  ],
  [
    'hides the objects inside a long one',
    `{"a":{"b":{"c":"${long}"}},"d":[1,{"e":2}]}`,
    '{a: {…}, d: [1, {…}]}',
  ],
  ['keeps strings as they are', '{"a b":"}; \\"c\\":1,"}', '{"a b": "}; \\"c\\":1,"}'],
  ['keeps an object that was cut off', '} {"a":{"b":1},…; n1 sends', '} {"a":{"b":1},…; n1 sends'],
])('the outline of an event %s', (_, text, expected) => {
  expect(outline(text)).toBe(expected);
});
