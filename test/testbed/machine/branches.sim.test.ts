/** Proves: each branch of a schema is sent, or reported as not tested. */
import { defineMachine, simulate, table } from 'seedraft';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { fixedDraw, inputsOf } from '../../../packages/testbed/src/machine/inputs/inputs.ts';

const iban = z.string().refine((text) => text === 'DE02120300000000202051', 'no IBAN');
const inputs = (input) => inputsOf('commands.pay', { input, examples: undefined });
const unreached = (input) =>
  inputs(input).unreached.map(({ name }) => name.replace('commands.pay.input', ''));
const Tree = z.object({
  value: z.number(),
  get left() {
    return Tree.optional();
  },
  iban: iban.optional(),
});

test.each([
  [z.object({ iban: iban.optional(), note: z.string().optional() }), ['.iban']],
  [z.object({ iban: iban.nullable() }), ['.iban (option 1)']],
  [
    z.union([z.object({ cash: z.number() }), z.object({ iban, bic: z.string().optional() })]),
    [' (option 2)'],
  ],
  [z.array(z.object({ to: z.object({ iban: iban.optional() }).optional() })), ['[].to.iban']],
  [z.object({ all: z.array(iban), some: z.array(z.int()) }), ['.all[]']],
  [z.object({ a: z.record(z.string(), iban), b: z.record(iban, z.int()) }), ['.a[]', '.b[]']],
  [z.object({ a: z.set(iban), b: z.map(z.string(), iban) }), ['.a[]', '.b[]']],
  [z.tuple([z.int()], iban), ['[]']],
  [z.object({ none: z.array(z.never()), empty: z.record(z.string(), z.never()) }), []],
  [z.array(z.int()).refine(({ length }) => length % 2 === 0), []],
  [
    z.object({ of: z.array(z.int()).refine(({ length }) => length > 1), by: iban.optional() }),
    ['.by'],
  ],
  [Tree, ['.iban']],
  [z.object({ iban: iban.meta({ examples: ['DE02120300000000202051'] }).optional() }), []],
  [z.object({ old: z.never().optional(), any: z.json().optional() }), []],
  [
    z
      .object({ a: z.int().optional(), b: z.int().optional() })
      .refine(({ a, b }) => (a === undefined) === (b === undefined)),
    [],
  ],
])('the branches without a valid value are named: %#', (schema, expected) => {
  expect(unreached(schema)).toEqual(expected);
});

test('a branch whose values are seldom valid is sent often', () => {
  const range = z
    .tuple([z.int(), z.int(), z.int(), z.int()])
    .refine(([a, b, c, d]) => a < b && b < c && c < d);
  const [next, draw] = [inputs(z.object({ range: range.optional() })), fixedDraw()];
  const sent = Array.from({ length: 300 }, () => next(draw)).filter((input) => input.range);
  expect(sent.length).toBeGreaterThan(30);
});

test('a run reports such a branch, with the remedy', () => {
  const machine = defineMachine({
    state: () => ({ payments: table() }),
    commands: { pay: { input: z.object({ iban: iban.optional() }), run: () => true } },
  });
  const { untested } = simulate(machine, { name: 'calm', workload: { for: '1s' } }, 1);
  expect(untested).toMatchObject([
    { kind: 'branch', sentence: expect.stringMatching(/pay.input.iban.*no IBAN.*examples/) },
  ]);
});
