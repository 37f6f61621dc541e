/**
 * Proves: a state comes back equal where a count needs one more byte, and references that 0.3.0
 * wrote with too few bits are repaired or refused, never swapped.
 */
import { Encoder } from 'cbor-x';
import { expect, test } from 'vitest';
import { decodeState, encodeState } from '../../../packages/machine/src/values/cbor.ts';
import { digestOfState } from '../../../packages/machine/src/values/digest.ts';

const numbers = (count) => Array.from({ length: count }, (_, n) => n);
const users = (count) => numbers(count).map((id) => ({ id }));

const COUNTED = {
  elements: numbers,
  'units of a string': (count) => 'é'.repeat(count),
  'units of an escaped string': (count) => '\ud800'.repeat(count),
  bytes: (count) => new Uint8Array(count).fill(7),
  keys: (count) => Object.fromEntries(numbers(count).map((n) => [`k${n}`, n])),
  'entries of a map': (count) => new Map(numbers(count).entries()),
  'entries of a set': (count) => new Set(numbers(count)),
  'shared objects': (count) => ((all) => [all, all.toReversed()])(users(count)),
};

test.each(Object.entries(COUNTED))('2^8 and 2^16 %s come back equal', (_, make) => {
  for (const count of [2 ** 8 - 1, 2 ** 8, 2 ** 8 + 1, 2 ** 16, 2 ** 16 + 1]) {
    const state = { counted: make(count) };
    expect(digestOfState(decodeState(encodeState(state))), `${count}`).toEqual(
      digestOfState(state),
    );
  }
});

test('a state is refused before any count in it reaches 2^32', () => {
  const text = 'x'.repeat(2 ** 22);
  expect(() => encodeState(new Array(2 ** 9).fill(text))).toThrow(/larger than 2 GiB/);
});

/** As 0.3.0 encoded states. */
const wrapped = (state) =>
  Uint8Array.from(
    new Encoder({ useRecords: false, variableMapSize: true, structuredClone: true }).encode(state),
  );

test.each([
  ['a second index in the same order', (all) => ({ all, again: [...all] })],
  ['three indexes', (all) => ({ all, again: [...all], last: [...all] })],
  ['each object held twice in a row', (all) => ({ all: all.map((one) => [one, one]) })],
])('wrapped references are repaired: %s', (_, stateOf) => {
  const state = stateOf(users(2 ** 16 + 3));
  expect(digestOfState(decodeState(wrapped(state)))).toEqual(digestOfState(state));
});

test.each([
  ['reversed', (all) => all.toReversed()],
  ['with one more reference', (all) => [...all, { late: all[2 ** 16] }]],
])('wrapped references in another order are refused with the reason: %s', (_, indexOf) => {
  const all = users(2 ** 16 + 3);
  expect(() => decodeState(wrapped({ all, again: indexOf(all) }))).toThrow(
    /65539 shared objects and references of 16 bits/,
  );
});

test('65,536 shared objects of 0.3.0 need no repair', () => {
  const all = users(2 ** 16);
  const state = decodeState(wrapped({ all, again: all.toReversed() }));
  expect(state.again[0]).toBe(state.all.at(-1));
});
