/**
 * Proves that the equality functions that the simulator's rules use agree with Node's
 * `isDeepStrictEqual`, so that no rule overlooks a difference.
 */
import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { isEqual, isSame } from '../../../sim/src/values/equality.ts';
import { property } from '../../tools/property.ts';

// Few values, so that two draws are often equal or nearly so.
const { value } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 2 },
    fc.constantFrom(0, -0, '0', null, undefined),
    fc.uint8Array({ max: 1, maxLength: 1 }),
    fc.array(tie('value'), { maxLength: 2 }),
    fc.dictionary(fc.constantFrom('0', 'a'), tie('value'), { noNullPrototype: true }),
  ),
}));

function asEncoded(one) {
  if (one === 0) return 0;
  if (typeof one !== 'object' || one === null || one instanceof Uint8Array) return one;
  if (Array.isArray(one)) return one.map(asEncoded);
  const defined = Object.entries(one).filter(([, field]) => field !== undefined);
  return Object.fromEntries(defined.map(([name, field]) => [name, asEncoded(field)]));
}

property([value, value], { numRuns: 5_000 })('two values are told apart', (one, other) => {
  expect(isEqual(one, other)).toBe(isDeepStrictEqual(one, other));
  expect(isSame(one, other)).toBe(isDeepStrictEqual(asEncoded(one), asEncoded(other)));
  expect(isEqual(one, structuredClone(one))).toBe(true);
});

test('a missing field differs from an undefined one, except on the wire', () => {
  expect(isEqual({ a: undefined }, { b: undefined })).toBe(false);
  expect(isSame({ a: undefined }, { b: undefined })).toBe(true);
  expect(isSame({ a: undefined }, { b: 1 })).toBe(false);
});
