/** Proves how the simulator handles messages held for a write, messages to self, and copying. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  decodeOrThrow,
  encode,
  encodedLength,
  tryEncode,
} from '../../../packages/codec/src/index.ts';
import { asReceived, seal } from '../../../sim/src/protocol/carried.ts';
import { play, watching } from './play.ts';

/**
 * n1 writes at its first start, then sends itself a message, and on receiving it sends one to n2.
 */
const relay = (options) => ({
  name: 'relay',
  members: 2,
  messages: ['Own', 'Told'],
  sendsToSelf: true,
  member: ({ name, records }) => ({
    state: () => null,
    step({ type, message }) {
      if (message?.type === 'Own') return { send: [{ to: 'n2', message: { type: 'Told' } }] };
      if (type !== 'Start' || name !== 'n1' || records.size > 0) return undefined;
      return { persist: { records: { a: 1 }, send: [{ to: name, message: { type: 'Own' } }] } };
    },
  }),
  ...options,
});

function stepsOf(schedule) {
  const steps = [];
  const check = (_view, { type, member, input, effects }) => {
    const sent = effects?.send?.map(({ message }) => message.type) ?? [];
    if (type === 'step' && input.type !== 'Start')
      steps.push([member, input.message?.type ?? input.type, ...sent].join(' '));
  };
  const { warnings } = play(relay(watching(check)), { workload: { kind: 'protocol' }, schedule });
  expect(warnings).toBeUndefined();
  return steps;
}

test('rules see a message in persist.send when it leaves, and one to self needs no deliver step', () => {
  expect(stepsOf(['deliver n1->n2 Told#0'])).toEqual([
    'n1 Persisted Own',
    'n1 Own Told',
    'n2 Told',
  ]);
});

test('a crash drops the messages held for a write, even if the write survives', () => {
  expect(stepsOf(['stall n1', 'crash n1 kept 1', 'restart n1'])).toEqual([]);
});

test("a fault's trigger fires when a held message is finally sent", () => {
  const { faults, messages } = play(relay(), {
    workload: { kind: 'protocol', for: '1s' },
    faults: [{ crash: 'self', for: '100ms', trigger: { sent: 'Own' } }],
  });
  expect([faults.crash, messages.Own]).toEqual([1, 1]);
});

test("a receiver's copy of a value equals the result of encoding and decoding it", async () => {
  const key = fc.oneof(fc.constantFrom('__proto__', '10', '9', 'é', 'ab'), fc.string());
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom(null, true, -0, 'é'),
      fc.double({ noNaN: true, noDefaultInfinity: true }),
      fc.uint8Array().map((bytes) => Buffer.from(bytes)),
      fc.array(tie('value'), { maxLength: 3 }),
      fc.dictionary(key, tie('value'), { maxKeys: 4 }),
    ),
  }));
  const property = fc.property(value, (one) => {
    const [copy, decoded] = [asReceived(one), decodeOrThrow(encode(one))];
    expect(copy).toEqual(decoded);
    expect(JSON.stringify(copy)).toBe(JSON.stringify(decoded));
    expect(encodedLength(one)).toBe(encode(one).length);
  });
  await fc.assert(property, { numRuns: 300 });
});

test('seal accepts only what the codec accepts, and never underestimates the size', async () => {
  const odd = { withBigInt: true, withBoxedValues: true, withDate: true, withMap: true };
  const stringUnit = fc.constantFrom('a', '€', '\ud800');
  const property = fc.property(
    fc.anything({ ...odd, stringUnit, withSparseArray: true }),
    (one) => {
      const encoded = tryEncode(one);
      expect(seal(one)).toBeGreaterThanOrEqual(encoded.ok ? encoded.bytes.length : Infinity);
    },
  );
  const nested = (depth) => (depth === 0 ? 0 : [nested(depth - 1)]);
  const cycle = [];
  cycle.push(cycle, cycle);
  await fc.assert(property, { numRuns: 500, examples: [[nested(65)], [cycle]] });
});
