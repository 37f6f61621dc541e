/** Proves: effects that a restored cluster emits again keep their keys, and no others share one. */
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { anything, handlers, START } from './alone.ts';
import { Leading } from './leading.ts';

const definition = defineMachine({
  state: () => ({ jobs: table().index('at', ({ at }) => at), queue: [] }),
  effects: {
    call: { input: anything, run() {}, onResult: 'called' },
    next: { input: anything, run() {} },
  },
  commands: {
    ...handlers({
      schedule: ({ jobs }, [key, job]) => void jobs.set(key, { at: START + 10, ...job }),
      enqueue: ({ queue }, input) => void queue.push(input),
    }),
    called: { internal: true, input: anything, run: (_, __, { emit }) => emit.next() },
  },
  timers: {
    byRow: {
      table: 'jobs',
      index: 'at',
      run({ jobs }, { key, row }, { emit, time }) {
        if (row.isReminder) emit.next(jobs.get('order'));
        for (const input of row.inputs ?? [
          { time, dates: [Math.floor(time / 1000), new Date(time), new Date(time).toISOString()] },
        ])
          emit.call(input);
        jobs.delete(key);
      },
    },
    whole: {
      at: ({ queue }) => (queue.length > 0 ? START + 10 : undefined),
      run: ({ queue }, { emit }) => emit.call(queue.shift()),
    },
  },
});

const keysOf = (leader) => leader.listed.map(({ key }) => key);

function scheduled() {
  const leader = new Leading(definition);
  leader.command('schedule', [1, {}]);
  leader.command('schedule', [2, { inputs: ['same', 'same'] }]);
  for (const input of ['same', 'same']) leader.command('enqueue', input);
  return leader;
}

function restored(chunks) {
  const leader = new Leading(definition);
  leader.restore(chunks);
  return leader;
}

test('the effects of timers, and those that follow from their results, keep their keys', () => {
  const original = scheduled();
  const copy = restored(original.chunks());
  const [first, second] = [original, copy].map((leader, at) => {
    leader.tick(10 + 5000 * at);
    const ofTimers = keysOf(leader);
    for (const run of leader.begin()) leader.end(run, { result: at });
    return [...ofTimers, ...keysOf(leader)];
  });
  expect([new Set(first).size, second]).toEqual([10, first]);
  z.array(z.uuidv4()).parse(first);
});

test('unrelated clusters, and rows that are due again with one deadline, get other keys', () => {
  const [one, other] = [scheduled(), scheduled()];
  for (const leader of [one, other]) leader.tick(10);
  for (const key of [1, 2, 2]) one.command('schedule', [key, { inputs: ['same'] }]);
  one.command('enqueue', 'same');
  expect(new Set([...keysOf(one), ...keysOf(other)]).size).toBe(14);
});

test('a run that is about something else after a restore gets another key', () => {
  const original = new Leading(definition);
  original.tick();
  const [first, second] = [original, restored(original.chunks())].map((leader, customer) => {
    leader.command('enqueue', customer);
    leader.command('schedule', [1, { inputs: [customer] }]);
    leader.command('schedule', ['order', { at: null, customer }]);
    leader.command('schedule', [2, { isReminder: true, inputs: [] }]);
    leader.tick(10);
    return keysOf(leader);
  });
  expect(new Set([...first, ...second]).size).toBe(6);
});

test('a row that a result has changed only in the original keeps its key', () => {
  const original = scheduled();
  const [first, second] = [original, restored(original.chunks())].map((leader, paid) => {
    leader.command('schedule', [1, { inputs: ['invoice'], paid }]);
    leader.tick(10);
    return keysOf(leader);
  });
  expect(second).toEqual(first);
});
