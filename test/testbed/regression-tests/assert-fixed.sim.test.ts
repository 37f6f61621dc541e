/**
 * Proves that a generated regression test passes only if its calls ran unchanged and broke no rule.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { assertFixed, defineMachine, reject, simulate, table, testMachine } from 'seedraft';
import { counter } from 'seedraft/check';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { z } from 'zod';
import { withoutFile } from '../without-file.ts';

// Work in a temporary folder, since each failing run saves its files in the working directory.
const [before, place] = [process.cwd(), mkdtempSync(path.join(tmpdir(), 'seedraft-fixed-'))];
beforeAll(() => process.chdir(place));
afterAll(() => {
  process.chdir(before);
  rmSync(place, { recursive: true });
});
afterEach(() => vi.restoreAllMocks());
const notes = () => vi.spyOn(console, 'warn').mockImplementation(() => {}).mock.calls;

const ORDER = z.object({ price: z.int(), discount: z.int().optional() });
const shop = ({
  input = ORDER,
  caller = z.object({ id: z.string().min(1) }),
  invariants = {},
} = {}) =>
  withoutFile(
    defineMachine({
      state: () => ({ orders: table(), total: 0 }),
      caller: { schema: caller, fromToken() {} },
      commands: {
        buy: { input, run: (state) => void state.total++ },
        deny: () => reject('NO'),
      },
      invariants,
    }),
  );

const CALL = { f: 'buy', input: { price: 1, discount: 2 }, caller: { id: 'ann' } };
const KEPT = { rule: 'MACHINE.invariant', invariant: 'no debt', operation: 'buy' };
const OTHER = { ...KEPT, invariant: 'closed' };
const scenario = (calls, time = '1s') => ({
  name: 'kept',
  cluster: { voters: 1 },
  workload: { for: time, calls },
});
const FORMS = {
  assertFixed: (config) =>
    assertFixed({ config, finding: KEPT, runs: [{ scenario: scenario([CALL]), seeds: 1 }] }),
  replay: (config) =>
    testMachine(config).replay((app) => app.as(CALL.caller).commands.buy(CALL.input)),
};
const RENAMED = { price: z.int(), rebate: z.int().optional() };

test.each(
  Object.keys(FORMS).flatMap((form) =>
    [
      [
        'a renamed optional field',
        { input: z.object(RENAMED) },
        'the field discount of buy is gone',
      ],
      [
        'a renamed field of a strict object',
        { input: z.strictObject(RENAMED) },
        'the shape that buy takes',
      ],
      [
        'a renamed field in a union',
        { input: z.union([z.object({ cost: z.int() }), z.string()]) },
        'the shape that buy takes',
      ],
      [
        'a further field of callers',
        { caller: z.object({ id: z.string().min(1), role: z.string() }) },
        'Give the caller the shape',
      ],
    ].map((one) => [form, ...one]),
  ),
)('%s fails after %s', (form, _, change, message) => {
  expect(() => FORMS[form](shop(change))).toThrow(message);
});

test.each(Object.keys(FORMS))(
  '%s does not mistake a schema transform for a removed field',
  (form) => {
    const printed = notes();
    const input = ORDER.transform(({ price, discount = 0 }) => ({ net: price - discount }));
    const caller = z.object({ sub: z.string().min(1) }).transform(({ sub }) => ({ id: sub }));
    FORMS[form](shop({ input, caller }));
    expect(printed).toEqual([]);
  },
);

test('replay prints no note for a call that the original run also rejected', () => {
  const printed = notes();
  const calls = (app) => [app.replay((app) => app.commands.deny()), app.commands.buy(CALL.input)];
  const config = shop({ invariants: { closed: ({ total }) => total === 0 } });
  expect(() => testMachine(config).replay(calls)).toThrow('"closed"');
  expect(printed).toEqual([]);
});

test('a different finding fails the test, unless it is tolerated and some run passes', () => {
  const printed = notes();
  const machine = shop({ invariants: { closed: ({ total }) => total === 0 } });
  const failing = { scenario: scenario([CALL]), seed: 'a' };
  const runs = [failing, { scenario: scenario([]), seeds: 1 }];
  const withKnown = (entry) => withoutFile({ machine, known: [{ ...entry, reason: 'r' }] });

  const remedy = `others: [${JSON.stringify(OTHER)}]`;
  expect(() => assertFixed({ config: machine, finding: KEPT, runs })).toThrow(remedy);
  assertFixed({ config: machine, finding: KEPT, others: [OTHER], runs });
  assertFixed({ config: withKnown(OTHER), finding: KEPT, runs });
  expect(printed.flat()).toEqual(
    Array(2).fill(expect.stringContaining('another bug: MACHINE.invariant "closed"')),
  );

  expect(() =>
    assertFixed({ config: withKnown({ operation: 'buy' }), finding: KEPT, runs }),
  ).toThrow(remedy);
  expect(() => assertFixed({ config: withKnown(OTHER), finding: OTHER, runs })).toThrow(
    'broke the invariant',
  );
  expect(() => assertFixed({ config: withKnown(OTHER), finding: KEPT, runs: [failing] })).toThrow(
    '1 of 1 runs ended before',
  );
  assertFixed({ config: withKnown(OTHER), finding: KEPT, mutesKnown: true, runs: [failing] });
});

test.each([
  [{ function: 'run' }, {}],
  [{}, { function: 'run' }],
])('a test for the exception %j fails although it is known as %j', (kept, listed) => {
  const thrown = { rule: 'MACHINE.exception', error: 'TypeError', operation: 'buy' };
  const machine = defineMachine({
    state: () => ({ total: 0 }),
    commands: { buy: { run: (state) => state.missing.field } },
  });
  const config = withoutFile({ machine, known: [{ ...thrown, ...listed, reason: 'r' }] });
  const runs = [[{ f: 'buy' }], []].map((calls) => ({ scenario: scenario(calls), seeds: 1 }));
  const assertGone = () => assertFixed({ config, finding: { ...thrown, ...kept }, runs });
  expect(assertGone).toThrow(/^(?!.*another bug).*TypeError/s);
});

test('assertFixed fails if most runs end before their calls are sent', () => {
  const late = { scenario: scenario([{ ...CALL, at: '2s' }]), seeds: 2 };
  const whole = { scenario: scenario([CALL]), seeds: 1 };
  expect(() => assertFixed({ config: shop(), finding: KEPT, runs: [late, whole] })).toThrow(
    /may still be there: 2 of 3 runs .* before 1 of workload.calls were sent/,
  );
});

test('the commands of a class are told apart by the names that its workload gives them', () => {
  const operationOf = (broken) => {
    const machine = () => ({
      apply: (command) => (command.name === broken ? command.missing.field : null),
      query: () => null,
      snapshot: () => [].values(),
      restore() {},
    });
    const workload = () => ({
      next(draw) {
        const name = draw.pick(['pay', 'ship']);
        return { f: name, command: { name } };
      },
    });
    return simulate({ machine, workload, model: counter() }, scenario(undefined), 1).identity;
  };
  expect(['pay', 'ship'].map(operationOf)).toMatchObject([
    { error: 'TypeError', operation: 'pay' },
    { error: 'TypeError', operation: 'ship' },
  ]);
});
