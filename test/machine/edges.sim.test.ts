/**
 * Tests rarely taken branches in the code that handles a state machine's values. It covers size
 * estimates, digests and error messages. It also decodes references to shared objects that were
 * written by version 0.3.0.
 */
import { defineMachine, RejectedError, reject } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { encodeRequest, isRequest } from '../../packages/machine/src/protocol.ts';
import { MeasuredSize } from '../../packages/machine/src/replayed/measured-size.ts';
import { validatedCall } from '../../packages/machine/src/replayed/validation.ts';
import {
  decodeState,
  decodeValue,
  encodeState,
  encodeStateWithFormat,
  encodeValue,
} from '../../packages/machine/src/values/cbor.ts';
import { digestOfState, unorderedDigest } from '../../packages/machine/src/values/digest.ts';
import { fromJson } from '../../packages/machine/src/values/json.ts';
import { sizeOf } from '../../packages/machine/src/values/size.ts';

const range = (length: number) => Array.from({ length }, (_, at) => at);

test.each([
  ['text beyond ASCII', range(100).map((at) => `${'€'.repeat(30)}${at}`)],
  [
    'nested records',
    range(100).map((at) => ({ id: at, tags: { name: 'x'.repeat(50), gone: null } })),
  ],
])('the size of %s is about the length of the encoding', (_, rows) => {
  expect(sizeOf({ rows }).bytes / encodeState({ rows }).length).toBeCloseTo(1, 0);
});

test('each element and each property takes at least a pointer of the heap', () => {
  const growth = (value: object, empty: object) =>
    sizeOf(value).heapBytes - sizeOf(empty).heapBytes;
  expect(growth(range(1000), [])).toBeGreaterThanOrEqual(8 * 1000);
  expect(growth({ ...range(10) }, {})).toBeGreaterThanOrEqual(8 * 10);
});

test.each([digestOfState, unorderedDigest])('%o tells keys, values and types apart', (digest) => {
  const values = [
    {},
    { a: 1 },
    { a: 2 },
    { b: 1 },
    { a: '1' },
    new Map([['a', 1]]),
    new Map([['a', 2]]),
  ];
  expect(new Set(values.map((value) => JSON.stringify(digest({ value })))).size).toBe(
    values.length,
  );
});

test('a digest visits a shared object once, and tells its contents apart', () => {
  const doubled = (leaf: number) => range(60).reduce((part) => [part, part], [leaf]);
  expect(unorderedDigest(doubled(1))).not.toEqual(unorderedDigest(doubled(2)));
});

test('an empty view of another array needs no newer format', () => {
  const bytes = new Uint8Array(8);
  expect(encodeStateWithFormat({ bytes, empty: bytes.subarray(4, 4) }, true).format).toBe(1);
});

test('references that 0.3.0 wrapped are repaired, also behind bytes that look like one', () => {
  const uint32 = (value: number) => [0, value >> 16, (value >> 8) & 255, value & 255];
  const listOf = (count, item) => [[0x9a], uint32(count), range(count).flatMap(item)];
  const reference = (at) => [0xd8, 0x1d, 0x19, ...uint32(at).slice(2)];
  const parts = [
    [0x84, 0x43, 0xd8, 0x1d, 0x00],
    ...listOf(0x2_0000, () => [0xd8, 0x1c, 0x80]),
    // The ids have only 16 bits, so id 0 can mean object 0 or object 65,536. The next list refers
    // to 65,537 consecutive objects, which is just enough to be unambiguous. If it began at object
    // 65,536, it would run past the last object.
    ...listOf(0x1_0001, reference),
    ...listOf(0x2_0000, reference),
  ];
  const [, objects, ...lists] = decodeState(Uint8Array.from(parts.flat()));
  expect(lists.map((list) => list.findIndex((row, at) => row !== objects[at]))).toEqual([-1, -1]);
});

test('the measured size of a state that grows steadily lags by about an eighth', () => {
  const [size, rows] = [new MeasuredSize(), []];
  let worst = 1;
  for (let count = 1; count <= 2000; count += 1) {
    rows.push(new Uint8Array(10_000), ...range(20));
    size.noteChange(0);
    worst = Math.min(worst, size.of(rows).bytes / (10_000 * count));
  }
  expect(worst).toBeGreaterThan(0.85);
});

test("only between versions of Node does the proposer's acceptance of an input count", () => {
  const { spec } = defineMachine({
    version: 2,
    state: () => ({}),
    commands: { add: { input: z.int(), run() {} } },
  });
  const node = Number.parseInt(process.versions.node, 10);
  const callOf = (name, validation) => validatedCall(spec, encodeRequest(name, 'text'), validation);
  expect(callOf('add', `2@${node + 2}`)).toMatchObject({ input: 'text' });
  expect(
    [
      callOf('add', `2@${node}`),
      callOf('add', `1@${node + 2}`),
      callOf('gone', `2@${node + 2}`),
    ].map(({ code }) => code),
  ).toEqual(['INVALID_INPUT', 'INVALID_INPUT', 'UNKNOWN_OPERATION']);
});

test('a value may have a megabyte, and bytes that announce more than they hold are refused', () => {
  const value = 'x'.repeat(1 << 20);
  expect(decodeValue(encodeValue(value, 'input'), 'input')).toHaveLength(value.length);
  expect(() => decodeValue(Uint8Array.of(0x99, 0xff, 0xff), 'input')).toThrow('is not the CBOR');
});

test('a request may lack an input', () => {
  expect([['add'], ['add', 1]].map(isRequest)).toEqual([true, false]);
});

test.each([
  [() => encodeValue(new Map([[1, () => {}]]), 'input'), 'input.get(1) '],
  [() => encodeValue(new Map([[1n, () => {}]]), 'input'), 'input.get(1n) '],
  [() => fromJson({ $undefined: false }, 'input'), 'input: write {"$undefined": true}'],
  [() => fromJson({ $Float32Array: [2 ** 24 + 1] }, 'input'), 'item 0 does not fit'],
  [() => fromJson({ $Float32Array: [0.1, 1e300] }, 'input'), 'item 1 does not fit'],
  [() => fromJson({ $Float32Array: [1e-300] }, 'input'), 'item 0 does not fit'],
  [() => defineMachine({}), 'defineMachine: '],
])('error %# names its cause', (call, message) => {
  expect(call).toThrow(message);
});

test('a rejection shows its details if they are a message', () => {
  const messageOf = (details) => new RejectedError('book', reject('TAKEN', details)).message;
  expect(messageOf('by Ann')).toBe('book was rejected: TAKEN: by Ann');
  expect(messageOf({ by: 'Ann' })).toBe('book was rejected: TAKEN');
});
