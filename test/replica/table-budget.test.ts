/**
 * Proves that one budget covers all of the user's code on a member, and that callers take turns.
 */
import { defineMachine, table } from 'seedraft';
import { expect, test, vi } from 'vitest';
import { encodeRequest } from '../../packages/machine/src/index.ts';
import { Budget } from '../../packages/replica/src/evaluation/budget.ts';
import { handlers } from '../machine/tables/alone.ts';
import { CONFIG } from './cluster.ts';
import { command, TableCluster } from './table-cluster.ts';

/** All handlers but `quick` take 80 ms on the supervisor's clock, which earns a pause of 10 ms. */
function start(options) {
  const runs = [];
  let spent = 0;
  const taking = (name, milliseconds) => () => {
    runs.push({ name, at: Math.floor(cluster.now) });
    spent += milliseconds;
    return name;
  };
  const definition = defineMachine({
    state: () => ({ rows: table() }),
    commands: handlers({ slow: taking('slow', 80), quick: taking('quick', 0) }),
    queries: handlers({
      scan: taking('scan', 80),
      board: taking('board', 80),
      one: () => 1,
      time: (_, __, { time }) => time,
    }),
  });
  const cluster = new TableCluster(definition, options);
  for (const { supervisor } of cluster.members) supervisor.now = () => spent;
  return { cluster, runs, names: () => runs.map(({ name }) => name) };
}

const query = (name, mode = 'stale') => ({ type: 'Query', mode, query: encodeRequest(name) });
const times = (count, one) => Array(count).fill(one);

test('commands, queries and live queries take turns, with a pause after each slow one', () => {
  const { cluster, runs, names } = start();
  cluster.follow(1, 'board');
  cluster.askAll(1, [...times(2, command('slow')), ...times(2, query('scan'))]);
  cluster.run(60);
  expect(names()).toEqual(['slow', 'scan', 'board', 'slow', 'scan']);
  expect(runs.map(({ at }) => at - runs[0].at)).toEqual([0, 10, 20, 30, 40]);
});

test.each([1, 2])(
  'a quick command overtakes slow ones that member %i has received, and each runs once',
  (id) => {
    const { cluster, names } = start();
    const ids = cluster.askAll(id, [...times(3, command('slow')), command('quick')]);
    cluster.run(60);
    expect(names()).toEqual(['slow', 'quick', 'slow', 'slow']);
    expect(cluster.answers(ids)).toEqual(['slow', 'slow', 'slow', 'quick']);
  },
);

test.each([
  ['commands', command('slow')],
  ['queries', query('scan', 'linearizable')],
])(
  'slow %s that have waited for an election timeout get TRY_AGAIN, and have not run',
  (_, request) => {
    const { cluster, runs } = start();
    const ids = cluster.askAll(2, times(30, request));
    cluster.run(CONFIG.electionTimeoutMin + 40);
    expect(runs.length).toBeGreaterThanOrEqual(10);
    expect(cluster.answers(ids).map((one) => one.rejected)).toEqual([
      ...times(runs.length, undefined),
      ...times(30 - runs.length, 'TRY_AGAIN'),
    ]);
    expect(runs.length).toBeLessThan(13);
  },
);

test('a member without a leader lets no query wait for the budget', () => {
  const { cluster } = start();
  cluster.passes = () => false;
  cluster.until(() => cluster.replica(2).raft.leader === 0);
  const ids = [cluster.ask(2, query('scan')), cluster.ask(2, query('scan'))];
  expect(cluster.answers(ids)).toMatchObject(['scan', { rejected: 'TRY_AGAIN' }]);
});

test.each(['stale', 'linearizable'])(
  '%s queries that arrive together share one hard stop',
  (mode) => {
    const { cluster } = start({ members: 1 });
    const inTime = vi.spyOn(cluster.member(1).supervisor, 'inTime');
    const ids = cluster.askAll(1, times(20, query('one', mode)));
    cluster.run(5);
    expect([cluster.answers(ids), inTime.mock.calls.length]).toEqual([times(20, 1), 1]);
  },
);

test('the budget refills between runs, and its pause is at most a heartbeat interval', () => {
  let clock = 0;
  const budget = new Budget(
    { electionTimeoutMin: 1000, heartbeatInterval: 200 },
    { now: () => clock, isReloading: () => false },
  );
  const leftAfter = (idle, busy) => {
    let left;
    clock += idle;
    const run = () => {
      clock += busy;
      ({ left } = budget);
    };
    budget.spendOn([{ isDue: () => true, run }], 7);
    return left;
  };
  expect([leftAfter(50, 12), leftAfter(1, 12), leftAfter(0, 60_004), leftAfter(1e6, 1)]).toEqual([
    8,
    4,
    -60_000,
    undefined,
  ]);
  const afterTick = (at) => budget.onTick(at) ?? [budget.isSpent, budget.dueAt];
  expect([7, 206, 207].map(afterTick)).toEqual([
    [true, 207],
    [true, 207],
    [false, Infinity],
  ]);
  expect(leftAfter(0, 0)).toBe(20);
});

test('a read whose tick finds no room is answered at once, also if queries have their turn first', () => {
  const { cluster } = start({ raft: { leaseReads: true, maxUncommittedBytes: 1 << 16 } });
  cluster.command('slow');
  cluster.run(200);
  cluster.passes = () => false;
  for (const size of [20_000, 2_000, 200, 0]) {
    for (let n = 0; n < 12; n += 1) cluster.ask(1, command('quick', new Uint8Array(size)));
  }
  expect(cluster.answers([cluster.ask(1, command('quick'))])).toEqual(['UNCOMMITTED_LIMIT']);
  expect(cluster.answers([cluster.ask(1, query('time', 'lease'))])).toEqual([expect.any(Number)]);
});
