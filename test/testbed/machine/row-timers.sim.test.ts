/** Proves that the simulator judges a timer that runs row by row, also between two of its rows. */
import { defineMachine, table, testMachine } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { withSomeSeed } from '../../tools/seeds.ts';
import { simulate } from '../../tools/struck.ts';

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
