/** Proves: what format 1 of a definition wrote into logs, sessions and snapshots still opens. */
import { defineMachine, reject } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { resultOf } from '../../packages/machine/src/index.ts';

const shared = { id: 1 };
const STATE = {
  map: new Map([[1, shared]]),
  set: new Set(['a']),
  date: new Date(1_900_000_000_123),
  big: 2n ** 70n,
  bytes: new Uint8Array([1, 2]),
  floats: new Float64Array([0.5]),
  others: [undefined, null, true, -0, Number.NaN, 'é'],
  shared,
};

const machine = defineMachine({
  name: 'kept',
  state: () => ({}),
  commands: {
    echo: { input: z.any(), run: (_, input) => input },
    refuse: () => reject('NO', { why: 1n }),
  },
});

const bytes = (hex) => Uint8Array.from(Buffer.from(hex, 'hex'));
const SNAPSHOT =
  'a8636d6170d90103a1fb3ff0000000000000d81ca1626964fb3ff000000000000063736574d901028161616464617465c1fb41dc4fecc007df3b63626967c24940000000000000000065627974657342010266666c6f617473d85648000000000000e03f666f746865727386f7f6f5fb8000000000000000fb7ff800000000000062c3a966736861726564d81d190000';
const VALUE =
  'a8636d6170d90103a1fb3ff0000000000000a1626964fb3ff000000000000063736574d901028161616464617465c1fb41dc4fecc007df3b63626967c24940000000000000000065627974657342010266666c6f617473d85648000000000000e03f666f746865727386f7f6f5fb8000000000000000fb7ff800000000000062c3a966736861726564a1626964fb3ff0000000000000';
const DETAILS = 'a1637768791b0000000000000001';

test('a snapshot gives the same state and digest', () => {
  const member = machine();
  member.restore([['seedraft-machine', 1, 'kept', 1], bytes(SNAPSHOT)]);
  expect(member.state).toEqual(STATE);
  expect(member.state.map.get(1)).toBe(member.state.shared);
  expect(member.digest()).toEqual({ hi: 1177150951, lo: 4055308351 });
});

test('requests are applied, and answers read', () => {
  expect(resultOf('echo', machine().apply(['echo', bytes(VALUE)], { time: 0 }))).toEqual(STATE);
  expect(resultOf('echo', [bytes(VALUE)])).toEqual(STATE);
  expect(() => resultOf('refuse', [bytes(DETAILS), 'NO'])).toThrow(
    expect.objectContaining({ code: 'NO', details: { why: 1n } }),
  );
});
