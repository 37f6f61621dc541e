/**
 * Proves that a value from another JavaScript realm (a `vm` context, such as Jest uses) is treated
 * like one from this realm.
 */
import { runInNewContext, runInThisContext } from 'node:vm';
import { defineMachine, table, testMachine } from 'seedraft';
import { canonical } from 'seedraft/check';
import { encode } from 'seedraft/codec';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { encodeState, encodeValue } from '../../packages/machine/src/values/cbor.ts';
import { digestOfState, unorderedDigest } from '../../packages/machine/src/values/digest.ts';
import { toJson } from '../../packages/machine/src/values/json.ts';
import { sizeOf } from '../../packages/machine/src/values/size.ts';
import { isSame } from '../../sim/src/values/compare.ts';
import { copyOf } from '../../sim/src/values/copy.ts';
import { shown } from '../../sim/src/values/show.ts';

const PLAIN = '({ list: [1, { a: null }], bytes: Uint8Array.of(1, 2) })';
const ALL = `(() => {
  const [shared, bytes] = [new Set([[1]]), new Uint8Array(4)];
  const views = [bytes, bytes.subarray(1), Float64Array.of(0.5)];
  return { plain: ${PLAIN}, map: new Map([[shared, new Date(5)]]), shared, views };
})()`;

test.each(
  Object.entries({
    encodeState,
    encodeValue: (value) => encodeValue(value, 'input'),
    digestOfState,
    unorderedDigest,
    sizeOf,
    toJson: (value) => JSON.stringify(toJson(value)),
    canonical,
    shown: (value) => shown(value, Infinity),
    copyOf: (value) => shown(copyOf(value), Infinity),
    isSame: (value) => isSame(value, runInThisContext(ALL)),
    encode: ({ plain }) => encode(plain),
  }),
)('%s gives the same result in both realms', (_, of) => {
  expect(of(runInNewContext(ALL))).toEqual(of(runInThisContext(ALL)));
});

test.each([
  ['new (class Map {})()', 'an instance of Map'],
  ['new (class Seats extends Set {})()', 'an instance of Seats'],
  ['Object.create({ a: 1 })', 'would lose its class'],
  ['Promise.resolve()', 'it is a promise'],
])('%s of another realm is refused as in this one', (code, reason) => {
  expect(() => encodeState(runInNewContext(code))).toThrow(reason);
});

test('a machine takes, stores, emits and returns values from another realm', () => {
  const machine = defineMachine({
    state: () => ({ rows: table(), last: runInNewContext('[]') }),
    effects: { remind: { input: z.date(), run: async () => {} } },
    commands: {
      put: {
        input: z.any(),
        run(state, input, { emit }) {
          emit.remind(runInNewContext('new Date(5)'));
          state.rows.set(1, runInNewContext(ALL));
          state.last = runInNewContext(ALL);
          return input;
        },
      },
    },
    queries: { get: ({ rows }) => rows.get(1) },
  });
  const { commands, queries } = testMachine(machine);
  expect(commands.put(runInNewContext(PLAIN))).toStrictEqual(runInThisContext(PLAIN));
  expect(queries.get()).toStrictEqual(runInThisContext(ALL));
});
