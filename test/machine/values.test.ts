/** Proves: a value comes back equal from CBOR and from JSON, or is refused with its path. */
import { deepStrictEqual } from 'node:assert';
import { encode } from 'cbor-x';
import fc from 'fast-check';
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

const anything = fc.anything({
  withBigInt: true,
  withDate: true,
  withMap: true,
  withSet: true,
  withTypedArray: true,
  withSparseArray: true,
  withNullPrototype: true,
  stringUnit: 'binary',
  key: fc.oneof(fc.string(), fc.constantFrom('$date', '$object', '__proto__', 'toJSON', '7')),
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

test('a storable value comes back equal, in the same order, with the same digest', () => {
  fc.assert(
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

test('values that a handler can tell apart have different digests', () => {
  const values = [
    [1, '1', 1n, true, 'true', null, 'null', undefined, Number.NaN, new Date(1), {}, []],
    [[1], [[1]], [[], 1], [1, []], new Set([1]), new Uint8Array([1]), new Int8Array([1])],
    [{ a: 1, b: 2 }, { b: 2, a: 1 }, new Map(Object.entries({ a: 1, b: 2 })), ['ab'], ['a', 'b']],
  ].flat();
  const digests = new Set(values.map((value) => JSON.stringify(digestOfState(value))));
  expect(digests.size).toBe(values.length);
});

test('an object that a state holds twice is one object after a restore', () => {
  const guest = { name: 'Ada' };
  const state = decodeState(encodeState({ bySeat: new Map([[1, guest]]), all: [guest] }));
  expect(state.bySeat.get(1)).toBe(state.all[0]);
});

test('decoded bytes do not alias their source', () => {
  const source = encodeValue([new Uint8Array([1]), new Uint16Array([2])], 'value');
  const value = decodeValue(source, 'value');
  source.fill(0);
  expect(value).toEqual([new Uint8Array([1]), new Uint16Array([2])]);
});

const cyclic = { list: [] };
cyclic.list.push(cyclic);
const nested = (depth) => (depth === 0 ? 0 : [nested(depth - 1)]);

test.each([
  [{ a: new (class Seat {})() }, 'state.a', /instance of Seat/],
  [{ 'a b': new Map([['k', () => {}]]) }, 'state["a b"].get("k")', /function/],
  [[new Set([1, Symbol()])], 'state[0].values()[1]', /symbol/],
  [{ a: '😀'.slice(0, 1) }, 'state.a', /surrogate/],
  [{ a: '\ufeffa' }, 'state.a', /byte order mark/],
  [{ a: JSON.parse('{"__proto__": 1}') }, 'state.a', /__proto__/],
  [{ a: Object.create(null) }, 'state.a', /no prototype/],
  [{ a: new Array(2) }, 'state.a[0]', /hole/],
  [{ a: 'a'.match(/a/) }, 'state.a', /properties/],
  [{ a: Buffer.from('a') }, 'state.a', /Buffer/],
  [{ a: new Date(Number.NaN) }, 'state.a', /invalid Date/],
  [{ a: 1n << 9000n }, 'state.a', /8192 bits/],
  [Object.defineProperty({}, 'a', { get: () => 1, enumerable: true }), 'state.a', /accessor/],
  [cyclic, 'state.list[0]', /contains itself/],
  [nested(300), `state${'[0]'.repeat(256)}`, /256 levels/],
])('refuses what would not come back equal: %#', (state, path, reason) => {
  const message = expect.stringMatching(reason);
  expect(() => encodeState(state)).toThrow(expect.objectContaining({ path, message }));
});

test.each([
  ['an array that claims four billion elements', [0x9a, 0xff, 0xff, 0xff, 0xff]],
  ['a million levels', new Array(1e6).fill(0x81)],
  ['a regular expression', [...encode(/a+/)]],
  ['a reference', [0xd8, 28, 0x81, 0xd8, 29, 0]],
  ['a long bigint', [0xc2, 0x59, 0x10, 0, ...new Array(0x1000).fill(1)]],
  ['trailing bytes', [1, 1]],
  ['nothing', []],
])('refuses %s before decoding', (_, bytes) => {
  expect(() => decodeValue(Uint8Array.from(bytes), 'input')).toThrow(/not the CBOR/);
});

test('damaged bytes are refused or give a storable value, and leave the decoder intact', () => {
  const probe = { a: new Map([[1, { b: 2 }]]) };
  fc.assert(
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

test.each([
  ['{"at": {"$date": "2030-01-01T00:00"}}', 'input.at: write {"$date": "2030'],
  ['[{"$bigint": 1}]', 'input[0]: write {"$bigint": "123"}'],
  ['{"$map": [1]}', 'input: write {"$map": [['],
  ['{"$Int8Array": [200]}', 'input: item 0 does not fit into the type Int8Array'],
  ['{"$date": "2030-02-30"}', 'input: 2030-02-30 is not a day of the calendar'],
  ['{"$date": "2100-02-29T23:00-05:00"}', 'not a day of the calendar'],
  ['{"$date": "2030-01-01T00:00:00.0001Z"}', 'whole milliseconds'],
  ['{"$date": "12030-01-01"}', 'write {"$date"'],
  ['{"$date": "-2030-01-01"}', 'write {"$date"'],
  ['{"$bytes": "AQIDB"}', 'cut off'],
  ['{"$bytes": "AQJ="}', 'cut off'],
  ['{"$bytes": "AQID="}', 'cut off'],
  ['{"$Float32Array": [1, 1e40]}', 'item 1 does not fit'],
  ['{"$Float32Array": [1e-50]}', 'item 0 does not fit'],
  ['{"$Float32Array": [16777217]}', 'item 0 does not fit'],
  ['{"$map": [["a", 1], ["a", 2]]}', 'item 1 repeats'],
  ['{"$set": [{"$bigint": "1"}, {"$bigint": "1"}]}', 'item 1 repeats'],
  ['{"$set": [{"$number": "-0"}]}', 'stored as 0'],
  ['{"$ref": 1}', 'input: $ref is no JSON form'],
  [`${'['.repeat(2000)}${']'.repeat(2000)}`, 'nested too deeply'],
])('refuses a malformed JSON form: %#', (text, message) => {
  expect(() => fromJson(JSON.parse(text), 'input')).toThrow(message);
});

test.each([
  ['{"$date": "2028-02-29T23:30:00.120000-05:00"}', new Date('2028-03-01T04:30:00.120Z')],
  ['{"$bytes": "AQI"}', new Uint8Array([1, 2])],
  ['{"$Float32Array": [0.1, {"$number": "NaN"}]}', new Float32Array([0.1, Number.NaN])],
  ['["\\ud83d", "\\ufeff"]', ['\ud83d', '\ufeff']],
  ['{"__proto__": {"$bigint": "1"}}', Object.fromEntries([['__proto__', 1n]])],
])('a JSON form that loses nothing is read and written: %s', (text, value) => {
  deepStrictEqual(fromJson(JSON.parse(text), 'input'), value);
  deepStrictEqual(fromJson(JSON.parse(JSON.stringify(toJson(value))), 'input'), value);
});
