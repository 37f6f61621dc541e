/** Proves that a Temporal value, which has no fields, is never taken for an empty object. */
import { defineMachine, table, testMachine } from 'seedraft';
import { connect } from 'seedraft/browser';
import { canonical } from 'seedraft/check';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { encodeState } from '../../packages/machine/src/values/cbor.ts';
import { digestOf } from '../../sim/src/protocol/state-digest.ts';
import { isSame } from '../../sim/src/values/compare.ts';
import { copyOf } from '../../sim/src/values/copy.ts';
import { updatedCopy } from '../../sim/src/values/updated-copy.ts';

const [DAY, NEXT_DAY] = ['2030-01-01', '2030-01-02'].map((day) => Temporal.PlainDate.from(day));
const REFUSAL = /it is a Temporal\.PlainDate\. Use its toString\(\)/;

test.each([
  ['a row', () => ({ rows: table() }), ({ rows }) => void rows.set(1, { DAY }), undefined],
  [
    'a field beside tables',
    () => ({ rows: table(), day: 0 }),
    (state) => void Object.assign(state, { day: DAY }),
  ],
  ['a result', () => ({ rows: table() }), () => DAY],
  ['an input', () => ({ rows: table() }), () => 1, DAY],
])('%s with one is refused, and the error says what to use', (_, state, run, input) => {
  const app = testMachine(defineMachine({ state, commands: { put: { input: z.any(), run } } }));
  expect(() => app.commands.put(input)).toThrow(REFUSAL);
});

test('the state of a replayed definition with one is refused', () => {
  expect(() => encodeState({ DAY })).toThrow(REFUSAL);
});

test('a browser does not send one', async () => {
  const client = connect({ urls: ['/api'] });
  const put = client.commands.put({ DAY }, { signal: AbortSignal.abort() });
  await expect(put).rejects.toThrow(REFUSAL);
});

test("a protocol's state with one is refused", () => {
  expect(() => digestOf({ state: () => ({ due: [DAY] }) })).toThrow('at state().due[0]');
});

test('checkers and reports tell two of them apart', () => {
  expect(canonical({ due: DAY })).not.toBe(canonical({ due: NEXT_DAY }));
  expect(isSame(copyOf([DAY]), copyOf([NEXT_DAY]))).toBe(false);
  expect(updatedCopy(copyOf([DAY]), [NEXT_DAY]).copy).toEqual(['2030-01-02']);
});
