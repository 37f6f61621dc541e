/**
 * Proves: an application with effects, callers, keys and live queries passes under faults against
 * its model, and the mistakes that effects invite are found and told, with no workload. The first
 * three tests catch most bugs in mutants/planted/applications.ts.
 */
import * as fc from 'fast-check';
import { defineMachine, reject, table, violation } from 'seedraft';
import { machineCommands, runCommands } from 'seedraft/fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { LiveQuery } from '../../../packages/machine/src/index.ts';
import { Quota } from '../../../packages/machine/src/tables/evaluation/quota.ts';
import { systemOf } from '../../../packages/testbed/src/config/define.ts';
import { mayUseKey } from '../../../packages/testbed/src/machine/tables/uses-key.ts';
import { defineScenario, record, scenarioToPlan, subjectOf } from '../../../sim/src/index.ts';
import upgraded from '../../machine/box-office.ts';
import { CHANGING, STRANDED, UPGRADE } from '../../machine/table-scenarios.ts';
import { runDetails } from '../../tools/run-details.ts';
import { withSomeSeed } from '../../tools/seeds.ts';
import { simulate } from '../../tools/struck.ts';

const boxOffice = { machine: upgraded.machine, model: upgraded.model };
const PASS = { verdict: 'pass', sentence: null };
const BRIEF = { name: 'brief', cluster: { voters: 1 }, workload: { rate: 100, for: '1s' } };

test('effects, keys and live queries hold while leaders change', () => {
  const isBusy = (seed) => {
    const result = simulate(boxOffice, CHANGING, seed);
    expect(result).toMatchObject(PASS);
    return Math.min(result.rules.S30, result.rules.S31, result.rules.S32) > 5;
  };
  for (const seed of [1, 2, 3]) withSomeSeed('effects, keys and live queries', seed, isBusy);
});

test('live queries leave a member that is cut off, and paused effects wait', () => {
  for (const seed of [3, 13]) expect(simulate(boxOffice, STRANDED, seed)).toMatchObject(PASS);
});

test('effects that are emitted faster than they end stay within their concurrency', () => {
  const machine = defineMachine({
    state: () => ({ rows: table() }),
    commands: {
      begin(_, __, { emit }) {
        for (let n = 0; n < 3; n += 1) emit.job(n);
      },
    },
    effects: {
      job: { input: z.int(), run: (_, { key }) => never(key), owner: (n) => n, concurrency: 2 },
    },
  });
  const result = simulate({ machine }, { ...BRIEF, liveness: false }, 1);
  expect(result).toMatchObject(PASS);
  expect(result.rules.S30).toBeGreaterThan(2);
});

test('the reference agrees with drawn defaults of effects, and with keys and timers at their limits', () => {
  const input = z.object({
    id: z.string().default(() => crypto.randomUUID()),
    at: z.number().default(() => Date.now()),
  });
  const machine = defineMachine({
    state: () => ({ rows: table(), dueAt: null }),
    commands: {
      begin(state, _, { emit, time }) {
        state.dueAt ??= time + 700;
        emit.job({});
        return 'x'.repeat(45_000);
      },
      done: {
        internal: true,
        input: z.object({ input, result: z.null() }),
        run: ({ rows }, { input }) => void rows.set(input.id, input.at),
      },
    },
    effects: { job: { input, idempotent: true, run: never, onResult: 'done' } },
    timers: {
      grow: {
        at: ({ dueAt }) => dueAt ?? undefined,
        run(state, { time }) {
          state.dueAt = time + 20;
          state.rows.set(time, 'x'.repeat(20_000));
        },
      },
    },
  });
  const refusals = vi.spyOn(Quota.prototype, 'refusalFor');
  onTestFinished(() => refusals.mockRestore());
  const scenario = { ...BRIEF, cluster: { voters: 1, limits: { maxStateBytes: 80_000 } } };
  withSomeSeed('both limits of the state', 6, (seed) => {
    expect(simulate({ machine }, scenario, seed)).toMatchObject(PASS);
    const { calls, results } = refusals.mock;
    const struck = new Set(calls.map(([{ kind }], at) => `${kind} ${results[at].value?.code}`));
    return struck.has('timer STATE_LIMIT') && struck.has('command TOO_MANY_KEYS');
  });
});

test('a live query that keeps its first result fails the run', () => {
  const { take } = LiveQuery.prototype;
  const served = new Set();
  const stuck = vi.spyOn(LiveQuery.prototype, 'take').mockImplementation(function () {
    const taken = served.has(this) ? undefined : take.call(this);
    if (taken !== undefined) served.add(this);
    return taken;
  });
  onTestFinished(() => stuck.mockRestore());
  const attempt = (seed) => simulate(boxOffice, STRANDED, seed).check;
  expect(withSomeSeed('a stale live query', 3, attempt)).toBe('S32.latest');
});

test('effects wait across an upgrade and a rollback', () => {
  const result = simulate(upgraded, UPGRADE, 2);
  expect(result).toMatchObject({ ...PASS, faults: { rollback: expect.any(Number) } });
  expect(result.rules.S30).toBeGreaterThan(20);
});

test('keys hold across the deployment that restricts visitors', () => {
  const till = (version, access) =>
    defineMachine({
      version,
      state: () => ({ payments: table(), count: 0 }),
      commands: {
        pay: { ...access, run: (state) => ++state.count },
        refund: (state) => --state.count,
      },
    });
  const config = { machine: till(2, { access: 'public' }), before: till(1) };
  const scenario = { ...UPGRADE, workload: { clients: 6, rate: 150, for: '4s' } };
  for (const seed of [1, 2, 3]) {
    const result = simulate(config, scenario, seed);
    expect(result).toMatchObject(PASS);
    expect(result.rules.S31).toBeGreaterThan(10);
  }
});

const SEAT = z.int().min(1).max(30);
const SALE = z.object({ seat: SEAT, buyer: z.string() });
const never = () => {
  throw new Error('the simulator has done I/O');
};

/** A hold lasts ten minutes. Without `checksHold`, a payment buys its seat whenever it comes. */
const tickets = ({ checksHold = true, ...charge } = {}) =>
  defineMachine({
    state: () => ({ holds: table().index('until', ({ until }) => until), sales: table() }),
    caller: { schema: z.object({ id: z.string(), age: z.int() }), fromToken: never },
    commands: {
      buy: {
        input: SEAT,
        run({ holds, sales }, seat, { caller, time, emit }) {
          if (!caller) return reject('SIGN_IN');
          if (holds.has(seat) || sales.has(seat)) return reject('TAKEN');
          holds.set(seat, { buyer: caller.id, until: time + 600_000 });
          emit.charge({ seat, buyer: caller.id });
        },
      },
      giveBack: { input: SEAT, run: ({ sales }, seat) => sales.delete(seat) },
      charged: {
        internal: true,
        input: z.object({ input: SALE, result: z.enum(['paid', 'declined']) }),
        run({ holds, sales }, { input: { seat, buyer }, result }) {
          const isHeld = holds.get(seat)?.buyer === buyer;
          if (isHeld) holds.delete(seat);
          if (result === 'paid' && (isHeld || !checksHold))
            sales.set(seat, [...(sales.get(seat) ?? []), buyer]);
        },
      },
    },
    effects: {
      charge: { input: SALE, run: (_, { key }) => never(key), onResult: 'charged', ...charge },
    },
    queries: { mine: (_, __, { caller }) => caller },
    timers: {
      expire: {
        at: ({ holds }) => holds.by.until.first()?.until,
        run: ({ holds }) => void holds.delete([...holds.by.until.keys()][0]),
      },
    },
    invariants: {
      'no seat is sold twice': ({ sales }) =>
        [...sales.values()].every(({ length }) => length === 1),
    },
  });

function stepsOf(machine, scenario, seed) {
  const own = systemOf({ machine });
  const plan = scenarioToPlan(defineScenario(scenario), `${seed}`, subjectOf(own));
  const { result, recording } = record(plan, { own });
  return [result, recording.header.diagnosis?.steps.map(({ why }) => why).join('\n')];
}

/** The first run that fails, with its steps and its seed. */
const failingRun = (machine, scenario, pinned) =>
  withSomeSeed('a failure', pinned, (seed) => {
    const [result, steps] = stepsOf(machine, scenario, seed);
    return result.verdict !== 'pass' && [result, steps, seed];
  });

const QUICK = { name: 'quick', swarm: 'machine', workload: { for: '2s', clients: 6 } };

test('a payment without its key is found, with the story of its two runs', () => {
  const [result, steps, seed] = failingRun(tickets({ run: (sale) => never(sale) }), QUICK, 2);
  expect(result.check).toBe('MACHINE.idempotent');
  expect(steps).toMatch(
    /buy\(\d+\) by \{"id":.* emits the effect (\w{8}).*runs the effect \1, and reaches.*runs the effect \1 again/s,
  );
  expect(simulate(tickets({ run: never, idempotent: true }), QUICK, seed)).toMatchObject(PASS);
});

test('a seat that is sold twice after a late result is found, and its correction passes', () => {
  const [result, steps, seed] = failingRun(tickets({ checksHold: false }), QUICK, 21);
  expect(result).toMatchObject({
    check: 'MACHINE.invariant',
    sentence: expect.stringMatching(/^charged\(/),
  });
  expect(steps).toMatch(/emits the effect.*the timer expire.*charged\(/s);
  expect(simulate(tickets(), QUICK, seed)).toMatchObject({ ...PASS, untested: [] });
});

test.each([
  ['() => 1', false],
  ['async (input) => input.key', false],
  ['(input, { signal }) => signal', false],
  ['(input, { signal } = {}) => signal', false],
  ['({ async run(input) {} }).run', false],
  ['(input, context) => 1', false],
  ['(input, context) => fetch(input.context, { context: context.signal })', false],
  ['(input, context = {}) => { const { signal } = context; }', false],
  ['(input, context) => { const { key } = context; }', true],
  ['(input, context) => () => context?.key', true],
  ['(input, context) => context[input]', true],
  ['(input, context) => send({ context })', true],
  ['(input, context, key = context.key) => key', true],
  ['(input, { key: id }) => id', true],
  ["(input, { 'key': id }) => id", true],
  ["(input, { ['k' + 'ey']: id }) => id", true],
  ['(input, { signal, ...rest }) => rest', true],
  ['(...all) => all', true],
  ['(input, ...rest) => rest', true],
  ['(function () { return arguments[1]; })', true],
  ['((input) => 1).bind(null)', true],
])('whether %s may use the key is %s', (source, expected) => {
  expect(mayUseKey(new Function(`return ${source}`)())).toBe(expected);
});

test('an id keeps its fields, some clients have no caller, and none sends an internal command', () => {
  const { history } = simulate(
    tickets(),
    { ...BRIEF, workload: { ...BRIEF.workload, clients: 24 } },
    1,
  );
  const callers = history.filter(({ process }) => process >= 0).map(({ input }) => input.caller);
  const distinct = (all) => new Set(all.map((one) => JSON.stringify(one))).size;
  expect(callers).toContain(undefined);
  expect(distinct(callers)).toBeGreaterThan(2);
  expect(distinct(callers)).toBe(distinct(callers.map((one) => one?.id)));
  const results = history.filter(({ f }) => f === 'charged');
  expect(new Set(results.map(({ process }) => process < 0))).toEqual(new Set([true]));
});

test('a workload gives its own callers, and cannot send an internal command', () => {
  const sending = (call) =>
    simulate({ machine: tickets(), workload: () => ({ next: () => call }) }, BRIEF, 1);
  const caller = { id: 'zoe', age: 3 };
  const result = sending({ f: 'mine', caller });
  expect(result.history[0].output).toEqual(caller);
  expect(result.untested.map(({ sentence }) => sentence)).toContain(
    'the effect charge was never emitted',
  );
  expect(sending({ f: 'mine', caller: {} }).reason).toMatch(/caller \{\} is not valid: .* id/);
  expect(sending({ f: 'charged' }).reason).toMatch(/one of buy, giveBack, mine;/);
});

const SHORTER = { ...BRIEF, workload: { rate: 300, for: '300ms' } };

const whoAmI = defineMachine({
  state: () => ({ rows: table() }),
  caller: { schema: z.object({ id: z.string() }), fromToken: never },
  commands: { who: (_, __, { caller }) => caller?.id ?? null },
});
const CROWD = { ...BRIEF, workload: { rate: 400, for: '500ms', clients: 8 } };

test('callers use the same keys, and each gets its own answer', () => {
  const keyed = simulate({ machine: whoAmI }, CROWD, 1).history.filter(({ input }) => input.key);
  const ids = keyed.map(({ input }) => input.caller?.id ?? null);
  const isShared = ({ input }, at) =>
    keyed.some((one, other) => one.input.key === input.key && ids[other] !== ids[at]);
  expect(keyed.some(isShared)).toBe(true);
  expect(keyed.map(({ output }) => output)).toEqual(ids);
});

test('the clients of a workload that names no caller get drawn ones', () => {
  const workload = () => ({ next: () => ({ f: 'who' }) });
  const { history } = simulate({ machine: whoAmI, workload }, SHORTER, 1);
  expect(new Set(history.map(({ output }) => output)).size).toBeGreaterThan(1);
});

test('a command that finds its entry full leaves its key free', () => {
  const fill = (state, due) => Object.assign(state, { due, text: `${due}`.padEnd(3000) });
  const machine = defineMachine({
    state: () => ({ rows: table(), due: null, text: '' }),
    commands: { put: (state, _, { time }) => void fill(state, time + 1) },
    timers: { clear: { at: ({ due }) => due ?? undefined, run: (state) => fill(state, null) } },
  });
  const cluster = { voters: 1, raft: { maxEntryBytes: 10_000 } };
  const result = simulate({ machine }, { ...SHORTER, cluster }, 1);
  expect(result).toMatchObject(PASS);
  const putOff = result.history.filter(({ output }) => output?.$rejected?.code === 'TRY_AGAIN');
  expect(putOff.some(({ input }) => input.key)).toBe(true);
});

/** Emits `job` with each of `inputs` once. */
const jobs = (inputs, done, more = {}) =>
  defineMachine({
    ...more,
    state: () => ({ rows: table().unique('value', (row) => row), count: 0 }),
    commands: {
      next(state, _, { emit }) {
        if (state.count < inputs.length) emit.job(inputs[state.count++]);
      },
      done: { internal: true, run() {}, ...done },
    },
    effects: { job: { input: z.int(), run: (_, { key }) => never(key), onResult: 'done' } },
  });

test('a command that takes another result for each input gets one that fits', () => {
  const inputs = Array.from({ length: 20 }, (_, n) => n);
  const input = z.union(inputs.map((n) => z.object({ input: z.literal(n), result: z.literal(n) })));
  const result = simulate({ machine: jobs(inputs, { input }) }, SHORTER, 1);
  expect([result, result.rules.S30 >= 20]).toMatchObject([PASS, true]);
});

test('the runs of an effect get different results', () => {
  const input = z.object({ input: z.int(), result: z.enum(['paid', 'declined']) });
  const { history } = simulate({ machine: jobs(Array(12).fill(1), { input }) }, SHORTER, 1);
  const results = history.filter(({ f }) => f === 'done').map(({ input }) => input.input.result);
  expect(new Set(results)).toEqual(new Set(['paid', 'declined']));
});

test('a result that meets a unique index is noted, since its effect never ends', () => {
  const input = z.object({ input: z.int(), result: z.null() });
  const run = ({ rows }, { input }) => void rows.set(input, 'same');
  const machine = jobs([1, 2], { input, run });
  const attempt = (seed) => simulate({ machine }, { ...SHORTER, liveness: false }, seed).warnings;
  expect(withSomeSeed('a warning', 1, attempt)).toEqual([
    expect.stringMatching(
      /^the command done fails with DUPLICATE_KEY .* the effect job is retried/,
    ),
  ]);
});

test('a result that a unique index still refuses when the clients have ended is a finding', () => {
  const input = z.object({ input: z.int(), result: z.null() });
  const run = ({ rows }, { input }) => void rows.set(input, 'same');
  const attempt = (seed) =>
    simulate({ machine: jobs([1, 2], { input, run }) }, SHORTER, seed).check;
  expect(withSomeSeed('a finding', 1, attempt)).toBe('MACHINE.effect');
});

test('such a result is not tested if a timer may yet remove the row', () => {
  const input = z.object({ input: z.int(), result: z.null() });
  const run = ({ rows }, { input }) => void rows.set(input, 'same');
  const timers = { sweep: { at: () => Date.UTC(2090, 0), run() {} } };
  const machine = jobs([1, 2], { input, run }, { timers });
  const attempt = (seed) =>
    simulate({ machine }, SHORTER, seed).untested.find(({ kind }) => kind === 'check');
  expect(withSomeSeed('an open result', 1, attempt).item).toBe('check result of job');
});

test('a result that keeps being refused is delivered again without another run', () => {
  const input = z.object({ input: z.int(), result: z.null() });
  const run = ({ rows }, { input }) => void rows.set(input, 'same');
  const scenario = { ...SHORTER, workload: { clients: 1, rate: 5, for: '8s' }, liveness: false };
  expect(simulate({ machine: jobs([1, 2], { input, run }) }, scenario, 1)).toMatchObject({
    ...PASS,
    warnings: [expect.stringContaining('DUPLICATE_KEY')],
  });
});

test('settled is called once no effect waits', () => {
  const settled = ({ state }) => {
    if (state.holds.size > 0) throw violation('waits', 'a payment has no result');
  };
  const result = simulate({ machine: tickets({ concurrency: 1 }), settled }, BRIEF, 2);
  expect(result).toMatchObject({ ...PASS, rules: { settled: 1 } });
});

test('settled also waits for the effects that timers emit while the machine settles', () => {
  // Every 500 ms, a chain of effects begins that takes about half of that time.
  const machine = defineMachine({
    state: () => ({ rows: table(), due: 0, open: 0 }),
    commands: {
      none() {},
      done: { internal: true, input: z.object({}), run: (state) => void state.open-- },
    },
    effects: { job: { run: (_, { key }) => never(key), onResult: 'done', concurrency: 1 } },
    timers: {
      begin: {
        at: ({ due }) => due,
        run(state, { time, emit }) {
          state.due = time + 500;
          if (state.open === 0) for (; state.open < 20; state.open += 1) emit.job();
        },
      },
    },
  });
  const settled = ({ state }) => {
    if (state.open > 0) throw violation('waits', 'a job has no result');
  };
  for (const settles of [300, 550]) {
    const result = simulate(
      { machine, settles, settled },
      { ...BRIEF, workload: { for: '50ms' } },
      1,
    );
    expect(result).toMatchObject({ ...PASS, rules: { settled: 1 } });
  }
});

test('without a cluster, effects run and a model follows their results', async () => {
  const failureOf = async (config) =>
    (
      await runDetails(
        fc.property(machineCommands(), (all) => void runCommands(config, all)),
        { numRuns: 30, seed: 1, endOnFailure: true },
      )
    ).errorInstance?.message;
  expect(await failureOf(boxOffice)).toBeUndefined();
  expect(await failureOf(tickets())).toBeUndefined();
  expect(await failureOf(tickets({ run: never }))).toMatch(
    /^The external system received the effect/,
  );
});

test('a model that ignores the results of effects is contradicted', () => {
  const { machine, model } = boxOffice;
  const deaf = { ...model, commands: { ...model.commands, charged() {} } };
  expect(simulate({ machine, model: deaf }, BRIEF, 1).rule).toBe('LIN');
});

test('live queries stay current once all read sets together are at their limit', () => {
  const cluster = { ...CHANGING.cluster, tables: { allLiveReads: 1, fewLiveReads: 1 } };
  const result = simulate(boxOffice, { ...CHANGING, cluster }, 1);
  expect(result).toMatchObject(PASS);
  expect(result.rules.S32).toBeGreaterThan(0);
});
