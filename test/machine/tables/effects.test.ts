/** Proves: an effect runs after its commit until a run succeeds, and its result is taken once. */
import { defineMachine, table } from 'seedraft';
import { encode } from 'seedraft/codec';
import { afterEach, expect, test, vi } from 'vitest';
import { z } from 'zod';
import { encodeRequest, layoutOf } from '../../../packages/machine/src/index.ts';
import { anything, START } from './alone.ts';
import { definitionOf, Leading } from './leading.ts';

afterEach(() => vi.useRealTimers());

const inputsOf = (runs) => runs.map(({ input }) => input).sort();
const DOWN = { thrown: new Error('down') };

test('only a committed command or timer starts an effect, within its concurrency', () => {
  const leader = new Leading();
  expect(leader.command('refuse')).toMatchObject({ rejected: 'NO' });
  expect(leader.command('emit', [1, {}]).details).toContain('emit.call got an invalid input');
  leader.evaluate([['emit', [1, 2, 3]]]);
  expect(leader.begin()).toEqual([]);
  leader.apply();

  const runs = leader.begin();
  expect([runs.length, leader.begin().length, leader.status.waiting]).toEqual([2, 0, 3]);
  leader.end(runs[0], { result: 'done' });
  runs.push(...leader.begin());
  expect(inputsOf(runs)).toEqual([1, 2, 3]);
  expect(new Set(runs.map(({ key }) => key)).size).toBe(3);
  for (const run of runs.slice(1)) leader.end(run, { result: 'unwanted' });
  expect([leader.query('results'), leader.status.waiting]).toEqual([[[runs[0].input, 'done']], 0]);

  leader.command('alarm', START + 5);
  leader.tick(5);
  expect(inputsOf(leader.begin())).toEqual(['alarm']);
});

test('a timer that only emits stays due, and so emits nothing', () => {
  const leader = new Leading(
    defineMachine({
      state: () => ({ rows: table() }),
      commands: { none() {} },
      effects: { call: { run() {} } },
      timers: { ring: { at: () => START, run: (_, { emit }) => emit.call() } },
    }),
  );
  leader.tick();
  expect([leader.failures, leader.status.waiting]).toEqual([
    [expect.stringContaining('stays due')],
    0,
  ]);
});

test('a run that fails is repeated under its key, at growing intervals of up to five minutes', () => {
  const leader = new Leading();
  leader.command('emit', [1]);
  const [first] = leader.begin();
  const waits = [];
  for (let run = first; waits.length < 12; [run] = leader.begin()) {
    expect([run.key, leader.status.failing]).toEqual([first.key, Number(waits.length >= 3)]);
    leader.end(run, DOWN);
    expect(leader.begin()).toEqual([]);
    waits.push(leader.machine.evaluation.effects.dueAt() - leader.date);
    leader.date += waits.at(-1);
  }
  for (const [at, wait] of waits.entries()) {
    const most = Math.min(1000 * 2 ** at, 300_000);
    expect(wait > 0.75 * most && wait <= most, `${wait} after ${at}`).toBe(true);
  }
  expect(leader.listed).toMatchObject([
    { key: first.key, name: 'call', input: 1, failures: 12, error: 'Error: down' },
  ]);
});

test('of the runs of two leaders, one failure and one result count', () => {
  const leader = new Leading();
  leader.command('emit', [1]);
  const runs = [1, 2, 3, 4].flatMap(() => {
    leader.restart();
    return leader.begin();
  });
  leader.end(runs[0], DOWN);
  leader.end(runs[1], DOWN);
  expect(leader.listed[0].failures).toBe(1);
  leader.end(runs[2], { result: 'first' });
  leader.end(runs[3], { result: 'second' });
  expect(leader.query('results')).toEqual([[1, 'first']]);
});

test('a result is proposed again until it is committed, also in a full state', () => {
  const leader = new Leading();
  leader.command('emit', [1]);
  leader.begin()[0].done({ result: 'kept' });
  leader.proposed.pop().done(undefined);
  leader.date += 100;
  leader.isFull = true;
  expect(leader.begin()).toEqual([]);
  leader.end();
  expect(leader.query('results')).toEqual([[1, 'kept']]);
});

/** Lets the retries fall due, and commits what they deliver. Returns the runs that they start. */
function retry(leader) {
  leader.date += 300_000;
  const runs = leader.begin();
  leader.end();
  return runs;
}

test('a refused result is kept, and only its delivery is retried', () => {
  const outside = { isBroken: true };
  const leader = new Leading(definitionOf({}, outside));
  leader.command('emit', [1]);
  leader.end(leader.begin()[0], { thrown: 'down' });
  leader.end(retry(leader)[0], { result: 'kept' });
  expect([retry(leader), retry(leader), leader.status.failing]).toEqual([[], [], 1]);
  expect(leader.listed).toMatchObject([
    { failures: 4, error: 'the command called failed: Error: a bug' },
  ]);
  outside.isBroken = false;
  expect([retry(leader), leader.listed, leader.status.failing]).toEqual([[], [], 0]);
  expect(leader.query('results')).toEqual([[1, 'kept']]);
});

test.each([
  ['cannot be stored', () => new Response(), 'input.result'],
  ['is too large', () => 'x'.repeat(1 << 20), 'more than 1 MiB'],
  ['does not fit the schema', () => 7, 'does not fit'],
])('an effect whose result %s runs again only after a restart', (_, result, error) => {
  const resultSchema = z.object({ input: z.int(), result: z.string() });
  const leader = new Leading(definitionOf({}, { resultSchema }));
  leader.command('emit', [1]);
  leader.end(leader.begin()[0], { result: result() });
  expect([retry(leader), retry(leader)]).toEqual([[], []]);
  expect(leader.listed).toMatchObject([{ failures: 3, error: expect.stringContaining(error) }]);
  leader.restart();
  leader.end(retry(leader)[0], { result: 'taken' });
  expect(leader.query('results')).toEqual([[1, 'taken']]);
});

test('no further effect of a name starts while its kept results fill their room', () => {
  const leader = new Leading(definitionOf({ concurrency: 40 }, { isBroken: true }));
  leader.maxBytes = 4 << 20;
  leader.command('emit', Array(34).fill(1));
  const result = 'x'.repeat(1_000_000);
  for (const run of leader.begin()) leader.end(run, { result });
  leader.command('emit', [2]);
  leader.command('other');
  expect(leader.begin().map(({ name }) => name)).toEqual(['other']);

  const failed = leader.listed.filter(({ failures }) => failures > 0);
  leader.send({ effects: ['drop', [failed[0].key]] });
  expect(leader.begin().map(({ input }) => input)).toEqual([2]);
});

test('a result waits, and its effect does not run again, while the catalog cannot be recorded', () => {
  const leader = new Leading();
  leader.command('emit', [1]);
  const effects = { call: { input: anything, run() {} } };
  leader.restart(
    defineMachine({ state: () => ({ alarm: table() }), commands: { none() {} }, effects }),
  );
  leader.begin()[0].done({ result: 'kept' });
  const [{ command, done }] = leader.proposed.splice(0);
  leader.evaluate([command]);
  done(leader.pending[0].results[0]);
  expect([leader.failures[0], leader.begin()]).toEqual([
    expect.stringContaining('state.alarm'),
    [],
  ]);
  leader.date += 1000;
  expect([leader.begin(), leader.proposed]).toMatchObject([[], [{ command }]]);
});

test('an operator retries, drops and resumes', () => {
  const leader = new Leading();
  leader.command('emit', [1, 2]);
  const [kept, dropped] = leader.begin();
  leader.end(kept, DOWN);
  expect(leader.send({ effects: ['drop', [dropped.key, 'other']] })).toEqual([dropped.key]);
  leader.end(dropped, { result: 'late' });
  expect([leader.begin(), leader.query('results')]).toEqual([[], []]);

  leader.isRestored = true;
  leader.send({ effects: ['retry', [kept.key]] });
  leader.isRestored = false;
  expect([leader.begin(), leader.status]).toEqual([[], { waiting: 1, failing: 0, isPaused: true }]);
  leader.send({ effects: ['resume'] });
  expect(leader.begin()).toMatchObject([{ key: kept.key }]);
  expect(leader.send({ effects: 'drop' })).toMatchObject({ rejected: 'INVALID_INPUT' });
});

test('an input above 256 KiB, and an effect beyond 100,000, are refused', () => {
  const leader = new Leading();
  expect(leader.command('emit', ['x'.repeat(256 << 10)])).toMatchObject({
    rejected: 'LIMIT_EXCEEDED',
  });
  leader.machine.evaluation.write([leader.date, layoutOf('$effects').count, encode(99_999)], 9);
  expect([[1, 2], [1], [2]].map((inputs) => leader.command('emit', inputs)?.rejected)).toEqual([
    'TOO_MANY_EFFECTS',
    undefined,
    'TOO_MANY_EFFECTS',
  ]);
});

test('the backlog of one effect leaves room for another', () => {
  const leader = new Leading();
  leader.machine.evaluation.write([leader.date, layoutOf('$effects').count, encode(99_999)], 9);
  const answers = ['emit', 'other', 'other', 'emit'].map(
    (name) => leader.command(name, [1])?.rejected,
  );
  expect(answers).toEqual([undefined, undefined, undefined, 'TOO_MANY_EFFECTS']);
});

test('a backlog is failing while all its runs fail, although no effect has failed twice', () => {
  const leader = new Leading();
  leader.command('emit', Array(20).fill(1));
  const failAll = () => {
    for (const run of leader.begin()) leader.end(run, run.name === 'call' ? DOWN : { result: 1 });
  };
  failAll();
  failAll();
  expect(leader.status.failing).toBe(0);
  leader.date += 3000;
  leader.command('other');
  failAll();
  leader.command('other');
  leader.restart();
  expect(leader.status).toMatchObject({ waiting: 21, failing: 0 });
  expect(leader.machine.evaluation.builtIn().backlogs).toEqual([
    { name: 'call', waiting: 20, dueAt: START, failedRuns: 6, isFailing: true },
    { name: 'other', waiting: 1, dueAt: leader.date, failedRuns: 0, isFailing: false },
  ]);

  leader.end(leader.begin()[0], { result: 'sent' });
  expect(leader.status.failing).toBe(0);
  expect(leader.machine.evaluation.builtIn().backlogs[0]).toMatchObject({
    waiting: 19,
    failedRuns: 0,
  });
});

/** Emits one effect, whose first run fails. Returns the inputs of both runs and of its command. */
async function inputsSeen(input, given, { ofResult = input, deployed = input } = {}) {
  vi.useFakeTimers();
  const seen = [];
  const run = (one) => {
    if (seen.push(one) === 1) throw new Error('down');
    return 'sent';
  };
  const resultSchema = z.object({ input: ofResult, result: z.string() });
  const leader = new Leading(definitionOf({ input, run }, { resultSchema }), true);
  leader.command('emit', [given]);
  for (let runs = 0; runs < 2; runs += 1) {
    leader.begin();
    await vi.advanceTimersByTimeAsync(1000);
    leader.end();
    leader.date += 1000;
    leader.restart(definitionOf({ input: deployed, run }, { resultSchema }));
  }
  return [...seen, leader.query('results')[0][0]];
}

const id = z.string().default(() => crypto.randomUUID());
const price = z.number().transform((euros) => 100 * euros);
const SOME = expect.anything();

test.each([
  ['a random default', id, undefined, SOME],
  ['a default beside a transform', z.object({ id, price }), { price: 5 }, { id: SOME, price: 500 }],
  ['defaults in a list', z.array(z.object({ id })), [{}, { id: 'a' }], [{ id: SOME }, { id: 'a' }]],
  ['defaults in a Map', z.map(z.int(), id), new Map([[1, undefined]]), new Map([[1, SOME]])],
  ['the date', z.object({ at: z.int().default(() => Date.now()) }).readonly(), {}, { at: SOME }],
  [
    'a transformed default',
    z.object({ id, price: price.prefault(5) }),
    {},
    { id: SOME, price: 500 },
  ],
  ['a renamed default', z.object({ id }).transform((one) => ({ to: one.id })), {}, { to: SOME }],
  ['a transform by the clock', z.int().transform((delay) => Date.now() + delay), 5, SOME],
])(
  'all runs and the result get one input from a schema with %s',
  async (_, schema, given, expected) => {
    const [first, ...others] = await inputsSeen(schema, given);
    expect(first).toEqual(expected);
    expect(others).toEqual([first, first]);
  },
);

test('the command for the result parses the emitted input with its own schema', async () => {
  const schema = z.object({ id, price, url: z.string().transform((text) => new URL(text)) });
  const given = { price: 5, url: 'https://shop.example/' };
  const [first, second, loose] = await inputsSeen(schema, given, { ofResult: z.any() });
  expect([second, second.url.host, loose]).toEqual([
    first,
    'shop.example',
    { ...given, id: first.id },
  ]);

  const ofResult = z.strictObject({
    price: z.number().transform((euros) => -euros),
    url: z.string(),
  });
  expect((await inputsSeen(schema, given, { ofResult }))[2]).toEqual({ ...given, price: -5 });
});

test('a later schema can add to the input of a waiting effect, and change its types', async () => {
  const deployed = z.object({
    id,
    price: z.number(),
    tip: z.coerce.string(),
    unit: z.string().default('EUR'),
  });
  const [first, second] = await inputsSeen(
    z.object({ id, price, tip: price }),
    { price: 5, tip: 1 },
    { deployed },
  );
  expect(second).toEqual({ id: first.id, price: 5, tip: '1', unit: 'EUR' });
});

test('a command that meets too many effects leaves its idempotency key unused', () => {
  const leader = new Leading();
  leader.command('emit', [1]);
  const keyed = { call: encodeRequest('emit', [2]), key: ['', 'k'] };
  const answers = [100_000, 1].map((waiting) => {
    leader.machine.evaluation.write([leader.date, layoutOf('$effects').count, encode(waiting)], 9);
    return leader.send(keyed)?.rejected;
  });
  expect(answers).toEqual(['TOO_MANY_EFFECTS', undefined]);
});

test('a handler is aborted at its timeout, and when the member stops', async () => {
  vi.useFakeTimers();
  const signals = [];
  const run = (_, { signal }) => new Promise(() => signals.push(signal));
  const leader = new Leading(definitionOf({ run, timeout: 500 }), true);
  leader.command('emit', [1]);
  leader.begin();
  await vi.advanceTimersByTimeAsync(499);
  expect([signals[0].aborted, leader.proposed]).toEqual([false, []]);
  await vi.advanceTimersByTimeAsync(1);
  leader.end();
  expect([signals[0].aborted, leader.listed[0].error]).toEqual([
    true,
    'TimeoutError: it has not ended within 500 ms',
  ]);

  leader.date += 1000;
  leader.begin();
  await vi.advanceTimersByTimeAsync(1);
  leader.machine.evaluation.effects.stop();
  await vi.advanceTimersByTimeAsync(1000);
  expect([signals[1].aborted, leader.proposed]).toEqual([true, []]);

  leader.restart(defineMachine({ state: () => ({ results: table() }), commands: { none() {} } }));
  leader.begin();
  await vi.advanceTimersByTimeAsync(1);
  leader.end();
  expect(leader.listed[0].error).toContain('this version of the machine has no effect call');
});

test.each([
  [
    { effects: { call: { run() {}, onResult: 'other' } } },
    'effects.call.onResult must be the name of a command',
  ],
  [
    { effects: { call: { run() {}, onResult: 'open' } } },
    'no client may call it: add internal: true',
  ],
  [
    { effects: { call: { run() {}, timeout: 0 } } },
    'effects.call.timeout must be an integer from 1',
  ],
  [{ effects: { call: { run() {}, maxAge: 5 } } }, 'has maxAge, so it can end without a result'],
  [{ effects: { call: { run() {}, cancelBy: () => 1 } } }, 'add onAbandoned'],
  [{ effects: { call: { run() {}, maxAttempts: 0 } } }, 'maxAttempts must be an integer from 1'],
  [{ effects: { call: { run() {}, onAbandoned: 'open' } } }, 'takes the abandonments of'],
  [{ queries: { hidden: { internal: true, run() {} } } }, 'queries.hidden cannot be internal'],
  [{ caller: { fromToken() {} } }, 'caller.schema must be a Standard Schema'],
  [{ state: () => ({ $keys: table() }) }, 'state.$keys has the name of a built-in table'],
  [{ state: () => ({}), effects: { call: { run() {} } } }, 'effects need a definition with tables'],
  [
    { state: () => ({}), caller: { schema: anything, fromToken() {} } },
    'callers need a definition with tables',
  ],
  [
    { state: () => ({}), commands: { one: { internal: true, run() {} } } },
    'internal commands need a definition with tables',
  ],
])('a wrong definition is refused: %#', (part, message) => {
  const base = {
    state: () => ({ rows: table() }),
    commands: { open: { input: anything, run() {} } },
  };
  expect(() => defineMachine({ ...base, ...part })()).toThrow(message);
});
