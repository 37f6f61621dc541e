/** Proves that the simulator judges a timer that runs row by row, also between two of its rows. */
import { defineMachine, table, testMachine } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { withSomeSeed } from '../../tools/seeds.ts';
import { simulate } from '../../tools/struck.ts';
import { search } from '../search/searching.ts';

const SCENARIO = { name: 'rows', swarm: 'machine', workload: { for: '2s', clients: 3 } };
const SEATS = [1, 2, 3, 4, 5];

const expire = ({ holds }, { key }) => void holds.delete(key);
const machineWith = (run = expire, indexOf = (end) => end) =>
  defineMachine({
    state: () => ({ holds: table().index('end', indexOf) }),
    commands: {
      hold: {
        input: z.int().min(1).max(3),
        run({ holds }, row, { time }) {
          for (const seat of SEATS) if (!holds.has([row, seat])) holds.set([row, seat], time + 50);
          return holds.size;
        },
      },
    },
    queries: { size: ({ holds }) => holds.size },
    timers: { expire: { table: 'holds', index: 'end', run } },
  });

const modelWith = (run = ({ holds }, { key }) => void holds.delete(String(key))) => ({
  state: () => ({ holds: new Map() }),
  commands: {
    hold({ holds }, row, { time }) {
      for (const seat of SEATS) holds.getOrInsert(String([row, seat]), time + 50);
      return holds.size;
    },
  },
  queries: { size: ({ holds }) => holds.size },
  timers: { expire: { at: ({ holds }) => Math.min(...holds.values()), run } },
});

test('a correct timer agrees with its model, also when commands run between its rows', () => {
  let isBetweenRows = false;
  const rules = {
    'a timer deletes its own row': ({ f, timer, key, before, after }) => {
      isBetweenRows ||= f === 'hold' && before.holds.size % SEATS.length !== 0;
      return timer === undefined || (before.holds.has(key) && !after.holds.has(key));
    },
  };
  withSomeSeed('a command between two rows', 1, (seed) => {
    const result = simulate({ machine: machineWith(), model: modelWith(), rules }, SCENARIO, seed);
    expect(result).toMatchObject({ verdict: 'pass', sentence: null });
    return isBetweenRows;
  });
});

test.each([
  [
    'leaves its row due',
    { machine: machineWith(() => {}) },
    /timer expire for the row \[\d,1\].*stays due/s,
  ],
  [
    'misses rows of the model',
    {
      machine: machineWith(expire, (end, [, seat]) => (seat === 5 ? null : end)),
      model: modelWith(),
    },
    /missed a row/,
  ],
  [
    'has a model that handles all rows at once',
    { machine: machineWith(), model: modelWith(({ holds }) => holds.clear()) },
    /must handle only that row: run\(state, \{ key \}\)/,
  ],
])('a timer that %s is reported', (_, config, message) => {
  const { sentence, reason } = simulate(config, SCENARIO, 1);
  expect(sentence ?? reason).toMatch(message);
});

test('a finding names the timer without the key of its row, so that it can be set aside', () => {
  const machine = machineWith(() => {
    throw new Error('a bug');
  });
  const { sentence, identity } = simulate({ machine }, SCENARIO, 1);
  expect(sentence).toContain('for the row');
  expect(identity).toMatchObject({ rule: 'MACHINE.exception', operation: 'expire' });
  expect(search({ machine }).diagnosis.test.name).toBe('the timer expire keeps MACHINE.exception');
});

test('a timer that keeps adding rows for the same deadline is reported', () => {
  const app = testMachine(
    machineWith(({ holds }, { key, row }) => {
      holds.delete(key);
      holds.set([key[0], key[1] + SEATS.length], row);
    }),
  );
  app.commands.hold(1);
  expect(() => app.advance(50)).toThrow(/timer expire.*stays due/s);
});

/** Each command adds one row, so only the simulator can pile up a backlog. */
const jobsWith = (timer) =>
  defineMachine({
    state: () => ({ jobs: table().index('at', (at) => at), next: 0, backlog: 0 }),
    commands: {
      add(state, _, { time }) {
        state.jobs.set(state.next++, time + 60_000);
      },
    },
    timers: { work: timer },
    invariants: { 'at most 100 rows are due at once': ({ backlog }) => backlog <= 100 },
  });

const noteBacklog = (state, time) => {
  state.backlog = [...state.jobs.by.at.keys({ to: time, limit: 101 })].length;
};
const BATCH = {
  at: ({ jobs }) => jobs.by.at.first(),
  run(state, { time }) {
    noteBacklog(state, time);
    for (const key of [...state.jobs.by.at.keys({ to: time, limit: 100 })]) state.jobs.delete(key);
  },
};
const ROW_BY_ROW = {
  table: 'jobs',
  index: 'at',
  run(state, { key }, { time }) {
    noteBacklog(state, time);
    state.jobs.delete(key);
  },
};

const BACKLOG = 'at most 100 rows are due at once';

test('the search piles up more due rows than a batch takes', () => {
  withSomeSeed('a backlog', 1, (seed) =>
    search({ machine: jobsWith(BATCH) }, { size: 2000, seed }).sentence?.includes(BACKLOG),
  );
});

test('a cluster piles up as many for a timer that runs row by row', () => {
  withSomeSeed('a backlog', 2, (seed) =>
    simulate({ machine: jobsWith(ROW_BY_ROW) }, 'machine', seed).sentence?.includes(BACKLOG),
  );
});

test.each([
  ['a batch', BATCH],
  ['a timer that runs row by row', ROW_BY_ROW],
])('the real time of %s does not change a run', (_, timer) => {
  const short = { ...SCENARIO, workload: { for: '1s', clients: 1, rate: 20 } };
  const hashes = (milliseconds) => {
    let left = 0;
    const run = (...given) => {
      if (left > 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, left);
      left = 0;
      timer.run(...given);
    };
    const config = { machine: jobsWith({ ...timer, run }) };
    return [() => simulate(config, short, 1), () => search(config, { size: 20 })].map((take) => {
      left = milliseconds;
      const { verdict, hash } = take();
      expect([verdict, left]).toEqual(['pass', 0]);
      return hash;
    });
  };
  // A real member allows 250 ms.
  expect(hashes(400)).toEqual(hashes(0));
});
