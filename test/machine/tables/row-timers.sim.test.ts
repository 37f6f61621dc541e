/** Proves that a timer runs each due row once, and that a row which fails delays no other. */
import * as fc from 'fast-check';
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { TableMachine } from '../../../packages/machine/src/tables/machine.ts';
import { TUNING } from '../../../packages/machine/src/tables/rows/tuning.ts';
import { Alone, handlers, START } from './alone.ts';

/** A job's `does` says how its run ends. `runs` has the key of each run, also of undone ones. */
function start(tuning = {}) {
  const runs = [];
  const actions = {
    finish: (state, key) => state.jobs.delete(key),
    throw: () => JSON.parse('{'),
    stay() {},
    compute(state) {
      alone.clock += 100;
      alone.cpuTime += 100;
      return state.jobs.size;
    },
  };
  const { spec } = defineMachine({
    state: () => ({ jobs: table().index('due', ({ at }) => at), done: table() }),
    commands: handlers({
      add({ jobs }, all) {
        for (const [key, at, does = 'finish'] of all) jobs.set(key, { at, does });
      },
      remove: ({ jobs }, key) => jobs.delete(key),
    }),
    queries: handlers({ left: ({ jobs }) => [...jobs.keys()], done: ({ done }) => [...done] }),
    timers: {
      work: {
        table: 'jobs',
        index: 'due',
        run(state, { key, row }) {
          runs.push(key);
          state.done.set(key, (state.done.get(key) ?? 0) + 1);
          actions[row.does](state, key);
        },
      },
    },
  });
  const alone = new Alone(() => new TableMachine(spec, spec.state(), { ...TUNING, ...tuning }));
  const pass = (milliseconds) => {
    alone.date += milliseconds;
    alone.clock += milliseconds;
    alone.settle();
    return runs.splice(0);
  };
  return { alone, pass };
}

const isRecovered = (alone) =>
  alone.reports.some(({ kind, outcome }) => kind === 'timer' && outcome === 'recovered');

test.each([
  ['throw', /^the row "bad": .*JSON/],
  ['stay', /^the row "bad": .*stays due.*must delete the row/],
  ['compute', /^the row "bad": .*not returned within 100 ms/],
])('a row whose run would %s waits alone, with a backoff, and is named', (does, message) => {
  const { alone, pass } = start();
  alone.command('add', [
    ['bad', START + 1, does],
    ['a', START + 2],
    ['b', START + 9000],
  ]);
  expect(pass(5)).toEqual(['bad', 'a']);
  expect(alone.query('done')).toEqual([['a', 1]]);
  expect(alone.failures).toEqual([expect.stringMatching(message)]);
  expect(alone.reports.find(({ error }) => error).row).toBe('"bad"');

  expect([pass(999), pass(1), pass(1999), pass(1)]).toEqual([[], ['bad'], [], ['bad']]);
  expect(pass(6000)).toEqual(['b', 'bad']);
  expect(isRecovered(alone)).toBe(false);
  alone.command('remove', 'bad');
  expect(isRecovered(alone)).toBe(true);
  expect(alone.machine.evaluation.dueAt()).toBe(Infinity);
});

test('a new leader tries a failing row at once', () => {
  const { alone, pass } = start();
  alone.command('add', [['bad', START + 1, 'throw']]);
  expect([pass(1), pass(1)]).toEqual([['bad'], []]);
  alone.machine.evaluation.resign();
  expect(isRecovered(alone)).toBe(true);
  expect(pass(0)).toEqual(['bad']);
});

test('a run that leaves its row due is undone, also on the dot', () => {
  const { alone, pass } = start();
  alone.command('add', [['punctual', START + 2, 'stay']]);
  expect([pass(2), alone.query('done')]).toEqual([['punctual'], []]);
});

test('a command cannot store a deadline that the timer would not see', () => {
  const { alone } = start();
  expect(alone.command('add', [['text', 'tomorrow']])).toMatchObject({
    details: expect.stringMatching(/deadline of the timer work, so it must be milliseconds/),
  });
});

test('after a discarded entry, the search past many failed rows is spread over entries', () => {
  const { alone, pass } = start();
  alone.command(
    'add',
    Array.from({ length: 2500 }, (_, key) => [key, START + 1, 'stay']),
  );
  alone.command('add', [['good', START + 2]]);
  expect(pass(1).length).toBe(2500);
  alone.discard(0);
  alone.tick(1);
  expect(alone.query('done')).toEqual([]);
  expect(pass(0)).toEqual(['good']);
});

test('a backlog shares entries, and commands go on between them', () => {
  const { alone, pass } = start();
  alone.command(
    'add',
    Array.from({ length: 1000 }, (_, key) => [key, START + 1]),
  );
  alone.date += 1;
  expect(alone.command('remove', 999)).toBe(true);
  expect(alone.query('done').length).toBeGreaterThan(100);
  expect(alone.settle()).toBeLessThan(10);
  expect(pass(0)).toEqual(Array.from({ length: 999 }, (_, key) => key));
});

test('failing rows beyond those with a backoff delay no other, and are retried each minute', () => {
  const { alone, pass } = start({ failedRows: 1 });
  alone.command('add', [
    [1, START + 1, 'throw'],
    [2, START + 1, 'throw'],
    [3, START + 1],
  ]);
  expect([pass(1), pass(1000), pass(59_000)]).toEqual([[1, 2, 3], [1], [1, 2]]);
});

test('whatever is added, removed or discarded, each good row that is due has run once', async () => {
  const job = fc.tuple(fc.nat(7), fc.integer({ min: -3, max: 3 }), fc.boolean());
  const step = fc.record({
    job,
    removes: fc.option(fc.nat(7), { freq: 2 }),
    wait: fc.constantFrom(0, 1, 2, 1000),
    isDiscarded: fc.nat(4).map((n) => n === 0),
  });
  const property = fc.property(
    fc.array(step, { minLength: 10 }),
    fc.constantFrom(1, 100),
    (steps, failedRows) => {
      const { alone, pass } = start({ failedRows, timerWork: 30 });
      const [jobs, done] = [new Map(), new Map()];
      alone.tick();
      for (const {
        job: [key, offset, isBad],
        removes,
        wait,
        isDiscarded,
      } of steps) {
        const at = alone.date + offset;
        const command =
          removes === null ? ['add', [[key, at, isBad ? 'throw' : 'finish']]] : ['remove', removes];
        alone.evaluate([command]);
        if (isDiscarded) alone.discard(0);
        else if (removes === null) jobs.set(key, { at, isBad });
        else jobs.delete(removes);
        alone.apply();
        // Otherwise a good row could wait for the backoff of the bad one that it has replaced.
        pass(isBad || !jobs.has(key) ? wait : 60_000);

        for (const [one, { at: deadline, isBad: fails }] of jobs) {
          if (fails || deadline > alone.date) continue;
          done.set(one, (done.get(one) ?? 0) + 1);
          jobs.delete(one);
        }
        expect(new Map(alone.query('done'))).toEqual(done);
        expect(new Set(alone.query('left'))).toEqual(new Set(jobs.keys()));
      }
    },
  );
  await fc.assert(property, { numRuns: 40 });
});

test.each([
  [{ table: 'job', index: 'due' }, 'timers.t.table must name a table of the state: jobs'],
  [{ table: 'jobs', index: 'at' }, /timers\.t\.index .* jobs lacks.*or use one of due/],
  [{ table: 'jobs' }, 'timers.t needs the names of a table and of its index'],
  [{ table: 'jobs', index: 'due', at() {} }, 'remove at'],
  [{ table: 'jobs', index: 'due', state: () => ({}) }, 'names a table, but the state has none'],
])('the timer %j is refused', ({ state, ...timer }, message) => {
  const definition = {
    state: state ?? (() => ({ jobs: table().index('due', ({ at }) => at) })),
    commands: { nothing() {} },
    timers: { t: { ...timer, run() {} } },
  };
  expect(() => defineMachine(definition)()).toThrow(message);
});
