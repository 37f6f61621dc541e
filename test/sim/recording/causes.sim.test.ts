/** Proves: a report blames the function that failed, and shows the commands and rows behind it. */
import { defineMachine } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { PLAIN_INSPECTOR } from '../../../sim/src/recording/diagnosis/inspector.ts';
import { storageFaults } from '../../../sim/src/recording/diagnosis/storage-faults.ts';
import { differencesOf, pathText } from '../../../sim/src/values/compare.ts';
import { recordingOf } from './mistakes.ts';

const jobs = defineMachine({
  state: () => ({
    jobs: new Map(),
    first: undefined,
    ...Object.fromEntries([...'abcdefghij'].map((key) => [key, 0])),
  }),
  commands: {
    add: { input: z.int(), run: ({ jobs }, id) => jobs.set(id, { due: 1e12 }).size },
    mark: { input: z.int(), run: (state, id) => void Object.assign(state, { first: id }) },
    purge: { input: z.int(), run: ({ jobs }, id) => jobs.delete(id) },
  },
  timers: { promote: { at: ({ jobs, first }) => first && jobs.get(first).due, run() {} } },
});

test('at() of a timer is blamed, with the command that made the row long ago', () => {
  const script = { 1: 'add', 2: 'mark', 80: 'purge' };
  const workload = () => {
    let count = 0;
    return {
      next() {
        count += 1;
        return script[count] ? { f: script[count], input: 1 } : { f: 'add', input: count };
      },
    };
  };
  const scenario = { workload: { clients: 1, rate: 100, for: '5s' }, liveness: false };
  const { headline, details, steps, states } = recordingOf({ machine: jobs, workload }, scenario)
    .header.diagnosis;

  expect(headline).toMatch(/^at\(\) of the timer promote threw TypeError.*, after purge\(1\)$/);
  expect(details.join()).not.toContain('reject(');
  expect(steps.map(({ why }) => /`(.*?)`/.exec(why)[1])).toEqual(['add(1)', 'purge(1)']);
  expect(states[0].rows.filter(({ isChanged }) => !isChanged)).toHaveLength(4);
});

/** The commands of the steps, for one client that sends `script` and fills the gaps with `add`. */
function commandsBehind(machine, script, faults = []) {
  const workload = () => ({ next: ({ id }) => script[id] ?? { f: 'add', input: id } });
  const scenario = { workload: { clients: 1, rate: 100, for: '2s' }, liveness: false, faults };
  const { steps } = recordingOf({ machine, workload }, scenario).header.diagnosis;
  return steps.map(({ why }) => /`(.*?)`/.exec(why)[1]);
}

test('an item that has moved in its list is followed back to the command that made it', () => {
  const queue = defineMachine({
    state: () => ({ jobs: [] }),
    commands: {
      add: { input: z.int(), run: ({ jobs }, id) => jobs.push({ id, tries: 0 }) },
      drop: { input: z.int(), run: ({ jobs }) => void jobs.shift() },
      retry: {
        input: z.int(),
        run({ jobs }, id) {
          jobs.find((job) => job.id === id).tries += 1;
          throw new Error('no handler');
        },
      },
    },
  });
  const script = { 10: { f: 'drop', input: 0 }, 30: { f: 'retry', input: 5 } };
  expect(commandsBehind(queue, script)).toEqual(['add(5)', 'retry(5)']);
});

test('a command that throws before it changes anything is explained by the row that it names', () => {
  const accounts = defineMachine({
    state: () => ({ owners: new Map() }),
    commands: {
      add: { input: z.int(), run: ({ owners }, id) => owners.set(id, { name: 'ann' }).size },
      close: { input: z.int(), run: ({ owners }, id) => owners.set(id, null).size },
      greet: { input: z.int(), run: ({ owners }, id) => owners.get(id).name },
    },
  });
  const script = { 10: { f: 'close', input: 5 }, 30: { f: 'greet', input: 5 } };
  expect(commandsBehind(accounts, script)).toEqual(['add(5)', 'close(5)', 'greet(5)']);

  // Members that restart run the first two again, which is no news.
  const faults = [{ at: '700ms', 'crash-all': { restart: '50ms' } }];
  const late = { 10: script[10], 80: script[30] };
  expect(commandsBehind(accounts, late, faults)).toEqual(['add(5)', 'close(5)', 'greet(5)']);
});

test('damage to the disk of a member is named, however many crashes have followed it', () => {
  const faults = ['bit-rot', 'crash', 'crash', 'crash'].map((name, event) => ({
    name,
    sentence: name,
    event,
    members: ['n1'],
  }));
  expect(storageFaults({ faults }, ['n1'])).toEqual([
    'Before that: bit-rot (event #0); crash (event #3).',
  ]);
});

test('a long result that is wrong is explained by the part that differs', () => {
  const receiptWith = (cents) => () => ({
    customer: 'somebody with a long name',
    cents,
    paid: true,
  });
  const state = () => ({});
  const machine = defineMachine({
    state,
    commands: { pay: { input: z.int(), run: receiptWith(9) } },
  });
  const { details } = recordingOf({ machine, model: { state, commands: { pay: receiptWith(10) } } })
    .header.diagnosis;
  expect(details).toContain('`result.cents` is 9, and should be 10.');
});

test('a list of pairs is a list', () => {
  const [before, after] = [0, 1].map((tries) => ({
    queue: [
      [50, 0],
      [90, tries],
    ],
  }));
  expect(differencesOf(before, after).map(({ path }) => pathText('state', path))).toEqual([
    'state.queue[1][1]',
  ]);
});

test("pairs in the snapshot of a class are entries if they are a public Map's", () => {
  const [before, after] = [0, 1].map((n) => {
    const machine = {
      stock: new Map([['a b', n]]),
      snapshot: () => [{ stock: [['a b', n]], queue: [['a b', n]] }].values(),
    };
    return PLAIN_INSPECTOR.dump(machine).get('');
  });
  const paths = differencesOf(before, after).map(({ path }) => pathText('', path));
  expect(paths).toEqual(['stock["a b"]', 'queue[0][1]']);
});

let counter = 0;

test.each([
  ['a result', { apply: () => ++counter, query: () => 0 }],
  ['a query', { apply: () => void ++counter, query: () => counter }],
])('a counter in the module of a class is named as the cause, if %s shows it', (_, methods) => {
  const config = {
    machine: () => ({ ...methods, snapshot: () => [].values(), restore() {} }),
    workload: () => ({
      next: ({ id }) => (id % 3 === 0 ? { f: 'get', query: 0 } : { f: 'add', command: 0 }),
    }),
    model: {
      name: 'counter',
      initial: () => 0,
      step: (state, { f, output }) =>
        f === 'add' ? state + 1 : output === undefined || output === state ? state : null,
      key: String,
      isReadOnly: ({ f }) => f === 'get',
    },
  };
  const causes = recordingOf(config).header.diagnosis.details.filter((line) =>
    line.startsWith('Likely'),
  );
  expect(causes).toEqual([expect.stringMatching(/^Likely cause: module state/)]);
});

test('a class that reads the local hour is blamed for that, and not for its snapshots', () => {
  const machine = () => {
    let count = 0;
    return {
      apply: () => (++count < 60 ? 0 : new Date(0).getHours()),
      query: () => 0,
      snapshot: () => [count].values(),
      restore([chunk]) {
        count = chunk;
      },
    };
  };
  const config = {
    machine,
    workload: () => ({ next: () => ({ f: 'hour', command: 0 }) }),
    model: { name: 'any', initial: () => 0, step: () => 0, key: String, isReadOnly: () => false },
  };
  const { details } = recordingOf(config, {
    cluster: { voters: 3, snapshot: { everyEntries: 10 } },
    workload: { for: '3s', clients: 2, rate: 60 },
    faults: [{ at: '700ms', crash: 'all', restart: '100ms' }],
    liveness: false,
  }).header.diagnosis;
  expect(details.filter((line) => line.startsWith('Likely'))).toEqual([
    expect.stringMatching(/^Likely cause: members differ in time zone/),
  ]);
});
