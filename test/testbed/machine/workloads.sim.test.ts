/** Proves: inputs are drawn from any usual schema, and own workloads and models see real values. */
import { defineMachine, reject } from 'seedraft';
import { defineModel } from 'seedraft/check';
import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import * as mini from 'zod/mini';
import { z as zod3 } from 'zod/v3';
import { validateConfig } from '../../../packages/testbed/src/config/define.ts';
import { inputsOf } from '../../../packages/testbed/src/machine/inputs/inputs.ts';
import { fixedRandom } from '../../../packages/testbed/src/machine/inputs/pools.ts';
import { shown } from '../../../sim/src/index.ts';
import { runOf, SEATS, seatsWith } from '../../machine/fixtures.ts';

function drawn(input) {
  const below = fixedRandom();
  const draw = { integer: (_, most) => below(most + 1), key: () => `k${below(5)}` };
  const inputs = inputsOf('commands.a', { input });
  return Array.from({ length: 400 }, () => inputs(draw));
}

const tree = z.object({
  name: z.string(),
  get children() {
    return z.array(tree);
  },
});

/** A library that offers nothing but the two standards. */
const standard = (schema, json) => ({
  '~standard': {
    validate: schema['~standard'].validate,
    ...(json && { jsonSchema: { input: () => json } }),
  },
});

test.each([
  ['bounds', z.int().min(1).max(50), [1, 50]],
  ['exclusive bounds', z.int().gt(-7).lt(-2), [-6, -3]],
  ['any integer', z.int(), [0, -1]],
  ['large integers', z.int().min(1e12), [1e12]],
  ['fractions', z.number().gt(0).lt(1), [0.5]],
  ['multiples', z.number().multipleOf(0.25).min(1).max(2), [1, 1.25, 2]],
  ['lengths', z.string().min(2).max(5), ['ax', 'zzzzz']],
  ['any string', z.string(), ['']],
  [
    'formats',
    z.tuple([z.email(), z.uuid(), z.url(), z.iso.datetime(), z.iso.date(), z.ipv4()]),
    [],
  ],
  [
    'formats with patterns',
    z.tuple([z.ulid(), z.nanoid(), z.base64(), z.iso.time(), z.uuidv7()]),
    [],
  ],
  [
    'patterns',
    z.tuple([z.string().regex(/^(ab|c)-[A-Z]{3}\d+$/), z.string().startsWith('x.').min(9)]),
    [],
  ],
  [
    'unions',
    z.union([z.literal(1n), z.enum(['x', 'y']), z.null(), z.undefined()]),
    [1n, 'y', null, undefined],
  ],
  [
    'optional keys',
    z.object({ a: z.boolean().optional(), b: z.int().default(3) }),
    [{}, { a: true }],
  ],
  ['intersections', z.object({ a: z.int() }).and(z.object({ b: z.int() })), [{ a: 1, b: 2 }]],
  ['records', z.record(z.string(), z.int()), [{}, { a: 1 }]],
  ['lists', z.array(z.literal(0)).max(7), [[], [0, 0, 0, 0, 0, 0, 0]]],
  ['recursion', tree, [{ name: 'a', children: [] }]],
  ['any JSON', z.json(), [null]],
  ['refinements', z.object({ from: z.int(), to: z.int() }).refine(({ from, to }) => from < to), []],
  ['transforms', z.string().transform((text) => text.length), ['a']],
  [
    'examples of a field',
    z.object({ code: z.string().meta({ examples: ['X1', 'X2'] }) }),
    [{ code: 'X2' }],
  ],
  ['dates', z.date().min(new Date(7)).max(new Date(9e12)), [new Date(7), new Date(9e12)]],
  [
    'optional dates',
    z.object({ at: z.date().nullish() }),
    [{ at: new Date('2030-01-01') }, { at: null }],
  ],
  [
    'bigints',
    z
      .bigint()
      .min(0n)
      .max(1n << 70n),
    [0n, 1n << 70n],
  ],
  ['sets', z.set(z.int()).min(2), [new Set([1, 2])]],
  ['maps', z.map(z.string(), z.set(z.bigint())), [new Map(), new Map([['a', new Set()]])]],
  ['bytes', z.instanceof(Uint8Array), [new Uint8Array([1])]],
  ['zod/mini', mini.object({ at: mini.date() }), [{ at: new Date('2030-01-01') }]],
  ['another library', standard(z.int(), { type: 'integer', minimum: 4, maximum: 9 }), [4, 9]],
])('draws %s', (_, schema, wanted) => {
  const inputs = drawn(schema);
  expect(inputs.filter((input) => schema['~standard'].validate(input).issues)).toEqual([]);
  expect(new Set(inputs.map((one) => shown(one, Infinity))).size).toBeGreaterThan(1);
  for (const input of wanted) expect(inputs).toContainEqual(input);
});

test('draws from few values, so that operations collide', () => {
  expect(new Set(drawn(z.int().min(0).max(1e9))).size).toBeLessThan(20);
  expect(new Set(drawn(z.uuid())).size).toBeLessThan(20);
});

test('clients use the ids that the machine has returned', () => {
  const machine = defineMachine({
    state: () => ({ next: 0, open: new Set() }),
    commands: {
      open: (state) => [...state.open.add(`job-${++state.next}`)].at(-1),
      close: { input: z.string(), run: ({ open }, id) => open.delete(id) },
    },
  });
  const { verdict, history } = runOf(machine);
  expect(verdict).toBe('pass');
  expect(history).toContainEqual(expect.objectContaining({ f: 'close', output: true }));
});

const only = (a) => seatsWith({ a: { run: () => 1, ...a } });
const { book, cancel } = SEATS.commands;

test.each([
  [{ machine: only({ input: zod3.number() }) }, /examples: \[\.\.\.\], or use zod 4/],
  [{ machine: only({ input: standard(z.int()) }) }, /commands\.a, since its library.*examples: \[/],
  [
    { machine: only({ input: z.string().refine((text) => text === 'open sesame') }) },
    /examples: \[/,
  ],
  [{ machine: only({ input: z.array(z.int()).min(1e9) }) }, /examples: \[/],
  [
    { machine: only({ input: z.int(), examples: [1, 'x'] }) },
    /commands\.a\.examples\[1\] is not valid/,
  ],
  [
    { machine: only({ input: z.number().default(() => Date.now()), examples: [undefined] }) },
    /uses the clock/,
  ],
  [{ machine: seatsWith(), before: './old.ts' }, /import before from/],
  [{ machine: seatsWith(), workload: {} }, /workload must be a function/],
  [
    { machine: seatsWith(), model: { state: () => ({}), commands: { book } } },
    /commands\.cancel is missing/,
  ],
  [
    { machine: seatsWith(), model: { state: () => ({}), commands: { book, cancel, b: book } } },
    /has no commands\.b/,
  ],
  [{ machine: seatsWith(), model: { initial: 0 } }, /^model: .*unknown key initial/],
])('a config is refused with a remedy: %#', async (config, message) => {
  expect(await validateConfig(config)).toMatch(message);
});

test('examples replace what is drawn', () => {
  const { history } = runOf(only({ input: standard(z.int()), examples: [77, 78] }));
  const inputs = history.filter(({ f }) => f === 'a').map(({ input }) => input.input);
  expect(new Set(inputs)).toEqual(new Set([77, 78]));
});

test.each([
  [{ f: 'bok' }, /f is one of book, cancel, taken; it returned \{"f":"bok"\}/],
  [{ f: 'cancel', input: 51 }, /cancel\(51\) is not valid/],
])('a mistake in a workload is named: %j', (operation, reason) => {
  expect(
    runOf({ machine: seatsWith(), workload: () => ({ next: () => operation }) }),
  ).toMatchObject({
    verdict: 'mistake',
    reason: expect.stringMatching(reason),
  });
});

describe('dates, maps and timers', () => {
  const expire = ({ until }, time) => {
    for (const [seat, at] of until) if (at.getTime() <= time) until.delete(seat);
  };
  const hold = ({ until }, { seat, ttl }, { time }) =>
    until.has(seat)
      ? reject('HELD', until.get(seat))
      : new Map(until.set(seat, new Date(time + ttl)));
  const holds = (late) =>
    defineMachine({
      state: () => ({ until: new Map() }),
      commands: {
        hold: { input: z.object({ seat: z.bigint(), ttl: z.int().min(1).max(400) }), run: hold },
      },
      timers: {
        expire: {
          at: ({ until }) => Math.min(...until.values()) + late,
          run: (state, { time }) => expire(state, time),
        },
      },
    });

  const inline = {
    state: () => ({ until: new Map() }),
    commands: {
      hold: (state, input, context) => expire(state, context.time) ?? hold(state, input, context),
    },
  };
  const ofCheck = defineModel({
    name: 'holds',
    initial: new Map(),
    operations: {
      hold: {
        apply(before, input) {
          const state = { until: new Map(before) };
          return { output: inline.commands.hold(state, input, input), state: state.until };
        },
      },
    },
  });

  test('pass with nothing more, and histories hold their JSON forms', () => {
    const { verdict, history } = runOf(holds(0));
    expect(verdict).toBe('pass');
    expect(JSON.parse(JSON.stringify(history))).toContainEqual(
      expect.objectContaining({
        input: { input: { seat: { $bigint: '1' }, ttl: 400 }, time: expect.any(Number) },
        output: { $rejected: { code: 'HELD', details: { $date: expect.any(String) } } },
      }),
    );
  });

  test.each([
    ['a simpler machine', { model: inline }],
    ['a model of seedraft/check', { model: ofCheck, timed: true }],
  ])('reach %s, which finds a late timer', (_, config) => {
    expect(runOf({ machine: holds(0), ...config })).toMatchObject({ verdict: 'pass' });
    expect(runOf({ machine: holds(50), ...config })).toMatchObject({ rule: 'LIN' });
  });

  test('reach an own workload, and the check of the settled state', () => {
    const learned = [];
    const input = { seat: 5n, ttl: 100 };
    const workload = () => ({
      next: () => ({ f: 'hold', input }),
      learn: (one) => learned.push(one),
    });
    const settled = ({ state }) => learned.push(state);
    expect(runOf({ machine: holds(0), workload, settles: 1000, settled }).verdict).toBe('pass');

    expect(learned).toContainEqual({ f: 'hold', input, result: new Map([[5n, expect.any(Date)]]) });
    expect(learned).toContainEqual({
      f: 'hold',
      input,
      rejection: reject('HELD', expect.any(Date)),
    });
    expect(learned.at(-1)).toEqual({ until: new Map() });
  });
});
