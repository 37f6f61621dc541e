/**
 * Proves that paused commands and timers stop at the entry that pauses them, stay stopped across
 * elections, restarts and snapshots, and keep each command exactly-once.
 */
import { defineMachine, table } from 'seedraft';
import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { encodeRequest } from '../../packages/machine/src/index.ts';
import { NEVER, TestCluster } from './cluster.ts';
import { command, NO_SESSION, TableCluster } from './table-cluster.ts';

const pause = (...switches) => ({ type: 'Pause' as const, switches });
const resume = (...switches) => ({ type: 'Resume' as const, switches });
const REFUSED = 'COMMANDS_PAUSED';
const REJECTED = { rejected: REFUSED, details: expect.any(String) };

/** `add` sets a timer, which rings 500 ms later. */
const alarm = (state) =>
  defineMachine({
    state: () => ({ ...state(), count: 0, rings: 0, due: Infinity }),
    commands: {
      add(state, _, { time }) {
        state.due = time + 500;
        return ++state.count;
      },
    },
    queries: { counts: ({ count, rings }) => [count, rings] },
    timers: {
      ring: {
        at: ({ due }) => due,
        run(state) {
          state.due = Infinity;
          state.rings += 1;
        },
      },
    },
  });
const withTables = alarm(() => ({ rows: table() }));
const replayed = alarm(() => ({}));

function start(definition, options = {}) {
  const cluster = new TableCluster(definition, options);
  cluster.introduce();
  cluster.run(50);
  return cluster;
}

describe.each([
  ['tables', withTables, REJECTED],
  ['a replayed definition', replayed, REFUSED],
])('with %s', (_, definition, paused) => {
  test('the commands that directly follow a pause in the log do not run', () => {
    const cluster = start(definition);
    const before = cluster.ask(1, command('add'));
    cluster.ask(1, pause('commands'));
    const after = [1, 2].map((id) => cluster.ask(id, command('add')));
    cluster.run(100);
    expect(cluster.answers([before, ...after])).toEqual([1, paused, paused]);
    cluster.run(1000);
    expect(cluster.query(3, 'counts')).toEqual([1, 1]);
    expect(cluster.call(1, resume('commands'))).toMatchObject({ value: [] });
    expect(cluster.command('add')).toBe(2);
  });

  test('a session still repeats its results, and can be kept alive', () => {
    const cluster = start(definition);
    const first = { sessionId: cluster.openSession(), sequence: 1, firstIncomplete: 1 };
    expect(cluster.command('add', undefined, first)).toBe(1);
    cluster.call(1, pause('commands'));
    expect(cluster.command('add', undefined, first)).toBe(1);
    expect(cluster.command('add', undefined, { ...first, sequence: 2 })).toEqual(paused);
    expect(cluster.call(1, { type: 'Batch', ...first, sequence: 3, commands: [] }).type).toBe('Ok');
  });

  test('a pause outlasts a snapshot, restarts and elections, and writes no entries', () => {
    const cluster = start(definition, { snapshot: { ...NEVER, everyEntries: 5, keep: 0 } });
    cluster.crash(3);
    cluster.command('add');
    expect(cluster.call(1, pause('commands', 'timers')).type).toBe('Ok');
    for (let n = 0; n < 20; n += 1) expect(cluster.command('add')).toEqual(paused);
    cluster.start(3);
    cluster.deploy(definition, 1, 2);
    cluster.run(2000);
    cluster.lead(3);
    expect([cluster.leader(), cluster.command('add')]).toEqual([3, paused]);
    const { appliedIndex } = cluster.replica(3);
    cluster.run(2000);
    expect(cluster.replica(3).appliedIndex).toBe(appliedIndex);
    expect(cluster.query(3, 'counts')).toEqual([1, 0]);

    cluster.call(3, resume('commands', 'timers'));
    cluster.run(200);
    expect(cluster.query(1, 'counts', 'stale')).toEqual([1, 1]);
  });
});

test('with tables, a refused pause does not delay later commands', () => {
  const cluster = start(withTables);
  // The core refuses proposals during a leadership transfer. This transfer will time out.
  cluster.crash(3);
  cluster.command('add');
  cluster.ask(1, { type: 'TransferLeadership', target: 3 });
  expect(cluster.call(1, pause('commands'))).toMatchObject({ type: 'Refused' });
  cluster.run(400);
  const leader = cluster.replica(1);
  cluster.ask(1, command('add'));
  cluster.ask(1, command('add'));
  expect(leader.raft.log.lastIndex - leader.appliedIndex).toBe(2);
});

test('only with tables do commands run while timers are paused', () => {
  const tables = start(withTables);
  tables.call(1, pause('timers'));
  tables.command('add');
  tables.run(1000);
  tables.command('add');
  expect(tables.query(1, 'counts')).toEqual([2, 0]);

  const cluster = start(replayed);
  const refusal = { code: 'BAD_REQUEST', reason: expect.stringContaining('name both') };
  expect(cluster.call(1, pause('timers'))).toMatchObject(refusal);
  cluster.call(1, pause('commands', 'timers'));
  expect(cluster.call(1, resume('commands'))).toMatchObject(refusal);
  expect(cluster.call(1, resume('timers'))).toMatchObject({ value: ['commands'] });
});

test('an idempotency key keeps its answer during a pause, and does not keep the refusal', () => {
  const cluster = start(withTables);
  const add = (key) => {
    const command = { call: encodeRequest('add', undefined), key: ['', key] };
    const asked = cluster.ask(1, { type: 'Command', ...NO_SESSION, command });
    cluster.run(50);
    return cluster.answers([asked])[0];
  };
  add('early');
  cluster.call(1, pause('commands'));
  expect([add('early'), add('late')]).toEqual([1, REJECTED]);
  cluster.call(1, resume('commands'));
  expect([add('early'), add('late')]).toEqual([1, 2]);
});

test('the result of a running effect waits for the end of the pause, without another run', () => {
  const cluster = start(
    defineMachine({
      state: () => ({ rows: table() }),
      commands: {
        buy: (_state, _, { emit }) => void emit.charge(1),
        charged: { internal: true, input: z.any(), run: ({ rows }) => void rows.set(1, 'paid') },
      },
      queries: { paid: ({ rows }) => rows.size },
      effects: { charge: { input: z.number(), run() {}, onResult: 'charged' } },
    }),
  );
  const runs = [];
  cluster.member(1).machine.effects.perform = (_, done) => runs.push(done);
  cluster.command('buy');
  cluster.until(() => runs.length === 1);
  cluster.call(1, pause('commands'));
  runs[0]({ result: null });
  cluster.run(3000);
  expect(cluster.query(1, 'paid')).toBe(0);
  cluster.call(1, resume('commands'));
  cluster.run(1500);
  expect([cluster.query(1, 'paid'), runs.length]).toEqual([1, 1]);
});

test('a class pauses its commands', () => {
  const cluster = new TestCluster();
  const leader = cluster.leader();
  cluster.settle();
  const reasonFor = (name) => cluster.call(leader, pause(name)).reason;
  expect(reasonFor('effects')).toMatch('Only a definition with tables');
  expect(reasonFor('timers')).toMatch('name both');
  cluster.member(leader).machine.onTime = undefined;
  expect(reasonFor('timers')).toMatch('no onTime()');

  expect(cluster.call(cluster.follower(), pause('commands'))).toMatchObject({ code: 'NOT_LEADER' });
  cluster.call(leader, pause('commands'));
  expect(cluster.add(leader, 'a', 1)).toMatchObject({ code: REFUSED });
});
