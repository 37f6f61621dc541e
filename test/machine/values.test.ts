/** Proves: a value comes back equal from CBOR and from JSON, or is refused with its path. */
import { deepStrictEqual } from 'node:assert';
import { encode } from 'cbor-x';
import { expect, test } from 'vitest';
import {
  decodeState,
  decodeValue,
  encodeState,
  encodeValue,
} from '../../packages/machine/src/values/cbor.ts';
import { digestOfState, unorderedDigest } from '../../packages/machine/src/values/digest.ts';
import { fromJson, toJson } from '../../packages/machine/src/values/json.ts';
import { sizeOf } from '../../packages/machine/src/values/size.ts';

test('values that a handler can tell apart have different digests', () => {
  const values = [
    [1, '1', 1n, true, 'true', null, 'null', undefined, Number.NaN, new Date(1), {}, []],
    [[1], [[1]], [[], 1], [1, []], new Set([1]), new Uint8Array([1]), new Int8Array([1])],
    [{ a: 1, b: 2 }, { b: 2, a: 1 }, new Map(Object.entries({ a: 1, b: 2 })), ['ab'], ['a', 'b']],
  ].flat();
  const digests = new Set(values.map((value) => JSON.stringify(digestOfState(value))));
  expect(digests.size).toBe(values.length);
  // Only the two objects with the same keys are equal here.
  const unordered = new Set(values.map((value) => JSON.stringify(unorderedDigest(value))));
  expect(unordered.size).toBe(values.length - 1);
});

test('the unordered digest ignores the order of keys and entries, and nothing else', () => {
  const state = (list, pairs) => [list, new Map(pairs), new Set(pairs), Object.fromEntries(pairs)];
  const pairs = Object.entries({ a: 1, b: 2 });
  const digest = unorderedDigest(state([1, 2], pairs));
  expect(unorderedDigest(state([1, 2], pairs.toReversed()))).toEqual(digest);
  expect(unorderedDigest(state([2, 1], pairs))).not.toEqual(digest);
  expect(unorderedDigest({ a: 2, b: 1 })).not.toEqual(unorderedDigest({ a: 1, b: 2 }));
  expect(unorderedDigest({ a: cyclic, b: cyclic })).toBeNull();
});

test.each([
  ['arrays', (inner) => [inner]],
  ['sets', (inner) => new Set([inner])],
  ['maps', (inner) => new Map([[1, inner]])],
  ['objects with an escaped key', (inner) => ({ '\ud800': inner })],
])('the deepest input of %s fits into a state and a result, as deep again', (_, wrap) => {
  const wrapped = (value, depth) => (depth === 0 ? value : wrap(wrapped(value, depth - 1)));
  const input = decodeValue(encodeValue(wrapped('\udc00', 256), 'input'), 'input');
  expect(() => encodeValue(wrap(input), 'input')).toThrow(/256 levels/);

  const state = wrapped(input, 256);
  expect(digestOfState(decodeState(encodeState(state)))).toEqual(digestOfState(state));
  const result = decodeValue(encodeValue(state, 'result'), 'result');
  expect(unorderedDigest(result)).toEqual(unorderedDigest(state));
});

test('typed arrays that share bytes still do after a restore', () => {
  const bytes = new Uint8Array(64).map((_, at) => at);
  const state = {
    alone: bytes.subarray(0, 3),
    some: bytes.subarray(11, 40),
    floats: new Float64Array(bytes.buffer, 32, 2),
    last: new Uint16Array(bytes.buffer, 46, 2),
  };
  const copy = decodeState(encodeState(state));
  deepStrictEqual(copy, state);
  for (const one of [state, copy]) one.floats.fill(-1.5);
  deepStrictEqual(copy, state);
});

test.each([1, 2, 4, 7])('shared bytes that begin at offset %i keep floats aligned', (offset) => {
  const { buffer } = new Uint8Array(16).map((_, at) => at);
  const state = { bytes: new Uint8Array(buffer, offset), floats: new Float64Array(buffer, 8) };
  deepStrictEqual(decodeState(encodeState(state)), state);
});

test('an object that is referred to 2^60 times is visited once', () => {
  let state = { n: 1 };
  for (let level = 0; level < 60; level += 1) state = { left: state, right: state };
  const copy = decodeState(encodeState(state));
  expect(copy.left).toBe(copy.right);
  expect(digestOfState(copy)).toEqual(digestOfState(state));
  expect(digestOfState(copy.left)).not.toEqual(digestOfState(state));
  expect(unorderedDigest(copy)).toEqual(unorderedDigest(state));
  expect(sizeOf(state).bytes).toBeLessThan(2000);
  expect(() => encodeValue(state, 'result')).toThrow(/larger than 64 MiB/);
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
const nested = (depth, leaf = 0) => (depth === 0 ? leaf : [nested(depth - 1, leaf)]);
const deep = nested(300);

test.each([
  [{ a: new (class Seat {})() }, 'state.a', /instance of Seat/],
  [{ 'a b': new Map([['k', () => {}]]) }, 'state["a b"].get("k")', /function/],
  [[new Set([1, Symbol()])], 'state[0].values()[1]', /symbol/],
  [{ a: Object.assign(new Uint8Array(2), { b: 1 }) }, 'state.a', /properties/],
  [{ a: Object.create(null) }, 'state.a', /no prototype/],
  [{ a: new Array(2) }, 'state.a[0]', /hole/],
  [{ a: 'a'.match(/a/) }, 'state.a', /properties/],
  [{ a: Buffer.from('a') }, 'state.a', /Buffer/],
  [{ a: [1].values().take(1) }, 'state.a', /it is an iterator\. Use Array\.from/],
  [{ a: new Float16Array(1) }, 'state.a', /Use Float32Array\.from/],
  [{ a: new Date(Number.NaN) }, 'state.a', /invalid Date/],
  [{ a: 1n << 9000n }, 'state.a', /8192 bits/],
  [Object.defineProperty({}, 'a', { get: () => 1, enumerable: true }), 'state.a', /accessor/],
  [Object.defineProperty({}, 'a', { value: 1 }), 'state.a', /not enumerable/],
  [{ a: { [Symbol()]: 1 } }, 'state.a', /keys is a symbol/],
  [cyclic, 'state.list[0]', /contains itself/],
  [nested(600), `state${'[0]'.repeat(512)}`, /512 levels/],
  [{ a: deep, b: nested(300, deep) }, `state.b${'[0]'.repeat(300)}`, /512 levels/],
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
  [`${'{"a":'.repeat(2000)}1${'}'.repeat(2000)}`, 'nested too deeply'],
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
