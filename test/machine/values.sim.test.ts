/**
 * Proves that random storable values survive encoding and decoding unchanged, and that damaged
 * bytes are either refused or decode to some storable value.
 */
import { deepStrictEqual } from 'node:assert';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  decodeState,
  decodeValue,
  encodeState,
  encodeValue,
} from '../../packages/machine/src/values/cbor.ts';
import { digestOfState } from '../../packages/machine/src/values/digest.ts';
import { fromJson, toJson } from '../../packages/machine/src/values/json.ts';
import { assertStorable, UnstorableError } from '../../packages/machine/src/values/storable.ts';
import { anyCharacter } from '../tools/any-character.ts';

const awkward = fc.string({
  unit: fc.constantFrom('a', '\ud83d', '\ude00', '\ufeff', 'x'.repeat(70)),
});
const KEYS = ['$date', '$object', '__proto__', 'toJSON', '7', 'constructor', 'hasOwnProperty'];

const anything = fc.anything({
  values: [
    fc.boolean(),
    fc.maxSafeInteger(),
    fc.double(),
    fc.string({ unit: anyCharacter }),
    awkward,
    fc.constantFrom(null, undefined),
  ],
  withBigInt: true,
  withDate: true,
  withMap: true,
  withSet: true,
  withTypedArray: true,
  withSparseArray: true,
  withNullPrototype: true,
  stringUnit: anyCharacter,
  key: fc.oneof(fc.string(), awkward, fc.constantFrom(...KEYS)),
});

function isStorable(value) {
  try {
    assertStorable(value, 'value');
    return true;
  } catch (error) {
    if (error instanceof UnstorableError) return false;
    throw error;
  }
}

test('a storable value comes back equal, in the same order, with the same digest', async () => {
  await fc.assert(
    fc.property(anything.filter(isStorable), (value) => {
      const copies = [
        decodeValue(encodeValue(value, 'value'), 'value'),
        decodeState(encodeState(value)),
        fromJson(JSON.parse(JSON.stringify(toJson(value))), 'value'),
      ];
      for (const copy of copies) {
        deepStrictEqual(copy, value);
        expect(toJson(copy)).toEqual(toJson(value));
        expect(digestOfState(copy)).toEqual(digestOfState(value));
      }
    }),
    { numRuns: 1500, examples: [[[-0, 1]], [new Map([[-1, -0]])], ['é'.repeat(500)]] },
  );
});

test('damaged bytes are refused or give a storable value, and leave the decoder intact', async () => {
  const probe = { a: new Map([[1, { b: 2 }]]) };
  await fc.assert(
    fc.property(anything.filter(isStorable), fc.nat(), fc.nat(255), (value, at, byte) => {
      const bytes = encodeValue(value, 'value');
      bytes[at % bytes.length] = byte;
      let decoded;
      try {
        decoded = decodeValue(bytes, 'value');
      } catch (error) {
        expect(error).toBeInstanceOf(Error);
      }
      expect(isStorable(decoded)).toBe(true);
      deepStrictEqual(decodeValue(encodeValue(probe, 'value'), 'value'), probe);
    }),
    { numRuns: 3000 },
  );
});
