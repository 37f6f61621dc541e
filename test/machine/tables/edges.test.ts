/**
 * Proves the less common methods of tables, and that misuse gets an error which names its place.
 */
import { defineMachine, reject, table } from 'seedraft';
import { expect, test, vi } from 'vitest';
import {
  checkInvariants,
  encodeImport,
  encodeRequest,
  fromJson,
  tryMigration,
  UNSUPERVISED,
} from '../../../packages/machine/src/index.ts';
import { tryAgain } from '../../../packages/machine/src/protocol.ts';
import { sendUntilRun } from '../../../packages/machine/src/retries.ts';
import { callTask } from '../../../packages/machine/src/tables/evaluation/calls.ts';
import { MemoryStorage } from '../../../packages/machine/src/tables/rows/memory-storage.ts';
import { timeLimit } from '../../../packages/support/src/time-limit.ts';
import { TableCluster } from '../../replica/table-cluster.ts';
import { Alone, anything, handlers, resultOf } from './alone.ts';

const ages = () =>
  table()
    .index('age', (age) => age)
    .set('ada', 36)
    .set('bob', 20);
const people = (more) =>
  defineMachine({
    state: () => ({ ages: ages(), count: 2 }),
    commands: { nothing() {}, spoil: (state) => void Object.assign(state, { count: ages }) },
    queries: handlers({ count: ({ count }) => count }),
    ...more,
  });

function started(more) {
  const alone = new Alone(people(more));
  alone.tick();
  return alone;
}

test('a table and an index can be read like a Map', () => {
  const read = ({ ages }) => {
    const visited = [];
    ages.forEach((age, name, own) => void visited.push([name, age, own === ages]));
    return { visited, byAge: [...ages.by.age], found: [36, 30].map((age) => ages.by.age.get(age)) };
  };
  expect(started({ queries: { read } }).query('read')).toEqual({
    visited: [
      ['ada', 36, true],
      ['bob', 20, true],
    ],
    byAge: [
      ['bob', 20],
      ['ada', 36],
    ],
    found: [36, undefined],
  });
});

test('a value that cannot be stored is named in an initial row, a field and a migrated field', () => {
  const state = () => ({ rows: table().set('a', { ages }) });
  expect(() => people({ state })()).toThrow('state.rows.get("a").ages');
  const alone = started();
  expect(alone.command('spoil').details).toContain('state.count');
  alone.restart(people({ version: 2, migrate: { count: () => ages } }));
  expect([alone.dryRun(), alone.failures.at(-1)]).toEqual([
    'failed',
    expect.stringContaining('state.count'),
  ]);
});

test.each([
  ['throws', (token) => Promise.reject(new Error(`bad ${token}`)), 'bad <token>'],
  ['returns a function', () => ({ id: 1, ages }), 'caller.ages'],
])('a fromToken that %s is reported without the token', async (_, fromToken, text) => {
  const alone = started({ caller: { schema: anything, fromToken } });
  expect(await alone.machine.callers.of('hunter2')).toMatchObject({ code: 'UNAUTHORIZED' });
  expect(alone.failures).toEqual([expect.stringContaining(text)]);
  expect(JSON.stringify(alone.reports)).not.toContain('hunter2');
});

test('the cause of a TRY_AGAIN from fromToken is logged without the token, and not sent to the client', async () => {
  const fromToken = (token) => reject('TRY_AGAIN', new Error(`no key for ${token}`));
  const alone = started({ caller: { schema: anything, fromToken } });
  expect(await alone.machine.callers.of('hunter2')).toEqual({
    code: 'TOKEN_UNCHECKED',
    reason: expect.not.stringContaining('no key'),
  });
  expect(alone.failures).toEqual([expect.stringContaining('no key for <token>')]);
});

test('an import into an unknown table lists the tables', () => {
  expect(started().send(encodeImport({ table: 'age', rows: [] }))).toEqual({
    rejected: 'INVALID_INPUT',
    details: 'the machine has the tables: ages',
  });
});

test('a migration and an index that finish within one entry are reported, and dateOf keeps a date', () => {
  const cluster = new TableCluster(people(), { members: 1 });
  const state = () => ({ ages: ages().index('half', (age) => age / 2), count: 0 });
  const migrate = { ages: (age) => age, count: (count, _, { dateOf }) => dateOf(count) };
  cluster.deploy(people({ version: 2, state, migrate }), 1);
  const finished = [];
  cluster.member(1).supervisor.onMigration = (work = []) => finished.push(...work);
  cluster.run(500);
  expect(finished).toEqual([{ table: 'ages' }, { table: 'ages', index: 'half' }]);
  expect(cluster.query(1, 'count')).toBe(2);
});

test('the tools for backups notice a dropped field, and an invariant that a field breaks', () => {
  const [chunks, limit] = [started().chunks(), timeLimit(60_000)];
  const smaller = people({ version: 2, state: () => ({ ages: ages() }) });
  expect(tryMigration(smaller(), () => chunks.values(), 10_000, limit).dropped).toEqual(['count']);
  const strict = people({ invariants: { few: ({ count }) => count < 2 } });
  expect(checkInvariants(strict(), chunks, [], limit)).toMatchObject([
    { outcome: 'broken', rows: [] },
  ]);
});

test('a call that is aborted does not wait for the delay of its next attempt', async () => {
  const send = vi.fn().mockResolvedValueOnce(tryAgain(3_600_000)).mockRejectedValue('aborted');
  await expect(sendUntilRun(send, { signal: AbortSignal.abort() }, Infinity)).rejects.toBe(
    'aborted',
  );
});

test.each([
  ['only as the leader of a cluster', () => people()().apply()],
  ['a frozen view cannot be changed', () => new MemoryStorage().freeze().delete('a')],
  ['{"$key": 1}', () => fromJson({ $object: 1 }, 'input')],
])('misuse is refused with: %s', (message, misuse) => {
  expect(misuse).toThrow(message);
});

test('the task of a query reads the time only on demand', () => {
  const time = vi.fn(() => 5);
  const context = Object.defineProperty({}, 'time', { get: time });
  const task = callTask(people()().executor.spec, 'query', encodeRequest('count'), context);
  expect(time).not.toHaveBeenCalled();
  expect(task.time).toBe(5);
});

test('a machine without a member serves a live query, and runs an effect without recording it', () => {
  const alone = started({
    effects: handlers({ mail() {} }),
    commands: { send: (_, __, { emit }) => emit.mail(1) },
  });
  const { evaluation, effects } = alone.machine;
  evaluation.supervise(UNSUPERVISED);
  const results = [];
  const call = encodeRequest('count', undefined);
  alone.machine.watch({ call, after: 0 }, (_, answer) => results.push(resultOf(answer)));
  evaluation.live.run(1);
  expect(results).toEqual([2]);

  alone.command('send');
  const before = alone.chunks();
  effects.perform = vi.fn((_, done) => done({ result: null }));
  evaluation.effects.start(alone.date);
  evaluation.effects.start(alone.date);
  expect(effects.perform).toHaveBeenCalledOnce();
  expect(alone.chunks()).toEqual(before);
});

test('the status names a new index until it is built', () => {
  const alone = started();
  const state = () => ({ ages: ages().index('half', (age) => age / 2), count: 0 });
  alone.restart(people({ version: 2, state }));
  alone.dryRun();
  alone.command('nothing');
  expect(alone.machine.evaluation.tables()).toMatchObject([{ unbuiltIndexes: ['half'] }]);
  alone.settle();
  expect(alone.machine.evaluation.tables()).toMatchObject([{ unbuiltIndexes: [] }]);
});

test('the context of a query can be spread and extended', () => {
  const queries = {
    all: (_, __, context) => [{ ...context }, Object.create(context).time, Object.keys(context)],
  };
  const alone = new Alone(people({ queries }));
  alone.tick();
  expect(alone.query('all')).toStrictEqual([
    { time: alone.date, caller: undefined },
    alone.date,
    ['time', 'caller'],
  ]);
});
