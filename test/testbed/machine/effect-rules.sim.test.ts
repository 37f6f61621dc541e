/**
 * Proves: rules and `sometimes` see emitted and pending effects and discarded results, with a
 * cluster, in the search and in unit tests, and explanations show them.
 */
import { defineMachine, reject, table, testMachine } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { systemOf, validateConfig } from '../../../packages/testbed/src/config/define.ts';
import { defineScenario, record, scenarioToPlan, subjectOf } from '../../../sim/src/index.ts';
import { listText } from '../../../sim/src/recording/diagnosis/text.ts';
import { withSomeSeed } from '../../tools/seeds.ts';
import { simulate } from '../../tools/struck.ts';
import { search } from '../search/searching.ts';

const PASS = { verdict: 'pass', sentence: null };
const QUICK = { name: 'quick', swarm: 'machine', workload: { for: '2s', clients: 3 } };
const id = z.int().min(1).max(20);
const charge = z.object({ id, round: z.int() });

/** An order whose charge is slow is charged again, unless the machine `isCorrected`. */
const shop = ({ isCorrected = false, onStale = () => reject('STALE') } = {}) =>
  defineMachine({
    state: () => ({ orders: table().index('late', ({ lateAt }) => lateAt), audit: table() }),
    commands: {
      buy: {
        input: id,
        run({ orders, audit }, id, { time, emit }) {
          if (orders.has(id)) return reject('EXISTS');
          orders.set(id, { status: 'paying', round: 1, lateAt: time + 300 });
          for (let line = 0; line < 6; line += 1) audit.set([id, line], true);
          return emit.charge({ id, round: 1 });
        },
      },
      charged: {
        internal: true,
        input: z.object({ input: charge, result: z.enum(['paid', 'declined']) }),
        run({ orders }, { input, result }) {
          const order = orders.get(input.id);
          if (order.round !== input.round) return onStale();
          return void Object.assign(order, { status: result, lateAt: null });
        },
      },
    },
    timers: {
      retry: {
        table: 'orders',
        index: 'late',
        run(_, { key, row }, { emit }) {
          Object.assign(row, { status: 'late', lateAt: null });
          if (!isCorrected) emit.charge({ id: key, round: ++row.round });
        },
      },
    },
    effects: { charge: { input: charge, run: (_, { key }) => key, onResult: 'charged' } },
  });

const ONE_CHARGE = {
  'one charge at a time': ({ emitted, pending }) =>
    emitted.every(({ input }) => !pending.some((other) => other.input.id === input.id)),
};
const NO_LOSS = { 'no payment is lost': ({ discarded }) => discarded?.result !== 'paid' };
const sometimes = {
  'a charge is late': ({ timer }) => timer === 'retry',
  'a result is discarded': ({ discarded }) => discarded !== undefined,
};

function clusterSteps(config, pinned) {
  const own = systemOf(config);
  return withSomeSeed('a failure', pinned, (seed) => {
    const plan = scenarioToPlan(defineScenario(QUICK), `${seed}`, subjectOf(own));
    const { result, recording } = record(plan, { own });
    const steps = recording.header.diagnosis?.steps.map(({ why }) => why).join('\n');
    return result.check === 'MACHINE.rule' && steps;
  });
}

test('a cluster finds the second charge, and shows where each charge was emitted', () => {
  const steps = clusterSteps({ machine: shop(), rules: ONE_CHARGE }, 2);
  expect(steps).toMatch(
    /emits the effect \w{8}, charge\(\{"id":(\d+),"round":1.*emits the effect \w{8}, charge\(\{"id":\1,"round":2/s,
  );
});

test('a cluster finds the discarded payment, and shows its end', () => {
  const steps = clusterSteps({ machine: shop(), rules: NO_LOSS }, 2);
  expect(steps).toMatch(/is discarded by charged \(rejected: STALE\)/);
});

test.each([
  ['rejects', undefined],
  ['ignores', () => {}],
])('the search finds a payment that its command %s, and hides no effect', (_, onStale) => {
  const config = { machine: shop({ onStale }), rules: NO_LOSS };
  const found = search(config, { size: 300 });
  const lines = found.diagnosis.calls.join('\n');
  expect(lines).toMatch(/more changes\n +emits charge.*"round":1.*emits charge.*"round":2/s);
  expect(lines).toMatch(/returns "paid".*\n +discards the result$/);
  expect(() => found.test(config)).toThrow('no payment is lost');
});

test('the corrected machine passes, and a moment that never comes is not tested', () => {
  const config = { machine: shop({ isCorrected: true }), rules: { ...ONE_CHARGE, ...NO_LOSS } };
  const searched = search({ ...config, sometimes }, { size: 300 });
  expect(searched).toMatchObject(PASS);
  const reached = searched.handlers.filter(({ kind }) => kind === 'moment');
  expect(reached.map(({ accepted }) => accepted > 0)).toEqual([true, false]);

  withSomeSeed('a late charge', 2, (seed) => {
    const result = simulate({ ...config, sometimes }, QUICK, seed);
    expect(result).toMatchObject(PASS);
    const items = result.untested.map(({ item }) => item);
    expect(items).toContain('moment a result is discarded');
    return !items.includes('moment a charge is late');
  });
});

test('a moment is waived as `moment NAME`', () => {
  const config = { machine: shop(), sometimes: { 'pigs fly': () => false } };
  const waivedBy = (name) => {
    const { untested } = simulate({ ...config, waive: { [name]: 'why' } }, QUICK, 1);
    return untested.find(({ item }) => item === 'moment pigs fly').waived;
  };
  expect(['moment pigs fly', 'sometimes pigs fly'].map(waivedBy)).toEqual(['why', undefined]);
});

test('an explanation counts the effects of the commands that it leaves out', () => {
  const ran = [1, 0, 0, 2, 3].map((effects, at) => ({ text: `buy(${at})`, effects }));
  expect(listText(ran)).toBe('`buy(0)` and `buy(1)` and `buy(2)` and 2 more (emitting 5 effects)');
  expect(listText(ran.slice(0, 2))).toBe('`buy(0)` and `buy(1)`');
});

test('in a unit test, a rule sees what each step has to do with effects', () => {
  const steps = [];
  const rounds = (effects) => effects.map(({ input }) => input.round);
  const note = ({ f, timer, emitted, pending, discarded }) =>
    steps.push([f ?? timer, rounds(emitted), rounds(pending), discarded]) > 0;
  const app = testMachine({ machine: shop(), rules: { note } });
  app.commands.buy(1);
  app.advance(300);
  const [first, second] = app.effects('charge');
  first.resolve('paid');
  second.resolve('paid');
  expect(steps).toEqual([
    ['buy', [1], [], undefined],
    ['retry', [2], [1], undefined],
    ['charged', [], [2], { name: 'charge', input: first.input, key: first.key, result: 'paid' }],
    ['charged', [], [], undefined],
  ]);
});

test('a step that emits many effects shows each name, in the order of the calls', () => {
  const machine = defineMachine({
    state: () => ({ rows: table() }),
    commands: {
      send(_, __, { emit }) {
        for (let to = 0; to < 50; to += 1) emit.mail(to);
        emit.charge();
      },
    },
    effects: { mail: { input: z.int(), run() {} }, charge: { run() {} } },
  });
  let inputs;
  const fails = ({ emitted }) => {
    inputs = emitted.map(({ input }) => input);
    return false;
  };
  const { calls } = search({ machine, rules: { fails } }).diagnosis;
  expect(calls.slice(-3).map((line) => line.trim())).toEqual([
    'emits mail(9)',
    'emits mail 40 more times',
    'emits charge()',
  ]);
  expect(inputs).toEqual([...Array(50).keys(), undefined]);
});

test.each([
  [({ discarded }) => discarded.result === 'paid', 'the moment "wrong" for buy(1) threw'],
  [async () => false, 'it returned a promise'],
])('a moment that is itself wrong is a finding: %#', (wrong, message) => {
  const app = testMachine({ machine: shop(), sometimes: { wrong } });
  expect(() => app.commands.buy(1)).toThrow(message);
});

test.each([
  [{ sometimes: { late: true } }, 'sometimes must have a function for each name'],
  [
    { sometimes, machine: defineMachine({ state: () => ({}), commands: { a() {} } }) },
    'sometimes needs a definition with tables',
  ],
])('a wrong config is refused: %#', async (config, message) => {
  expect(await validateConfig({ machine: shop(), ...config })).toContain(message);
});
