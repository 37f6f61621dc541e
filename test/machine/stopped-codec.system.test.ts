/** Proves that rows are encoded and decoded correctly after a call was stopped at any point. */
import { isDeepStrictEqual } from 'node:util';
import { expect, test } from 'vitest';
import { decodeWritten, encodeState } from '../../packages/machine/src/values/cbor.ts';
import { timeLimit } from '../../packages/node/src/runtime/time-limit.ts';

const shared = { name: 'twice' };
const ROWS = [
  { cents: 1_006_300, rate: 0.1, at: new Date(1e12) },
  { zero: -0, cents: 1_001_100 },
  new Map([[1, { inner: new Map([['b', 2]]) }]]),
  [shared, shared],
];
const BYTES = ROWS.map(encodeState);
const text = { text: 'x'.repeat(20_000) };
const maps = encodeState(Array.from({ length: 50 }, () => new Map([[1, new Map([[2, shared]])]])));

const CHECKS = ROWS.flatMap((row, at) => [
  () => isDeepStrictEqual(encodeState(row), BYTES[at]),
  () => isDeepStrictEqual(decodeWritten(BYTES[at]), row),
]);
/** One call can repair the state for the next, so each check is the first one in some rounds. */
const isIntact = (round) => CHECKS.every((_, at) => CHECKS[(round + at) % CHECKS.length]());

test.each([
  ['encoder', () => encodeState(text)],
  ['decoder', () => decodeWritten(maps)],
])('after each of 2,000 timeouts in the %s', (_, work) => {
  const { inTime } = timeLimit(1);
  for (let stops = 0; stops < 2000;) {
    let isInside = false;
    inTime(() => {
      for (;;) {
        isInside = true;
        work();
        isInside = false;
      }
    });
    if (isInside) stops += 1;
    expect(isIntact(stops), `after ${stops} stops`).toBe(true);
  }
});
