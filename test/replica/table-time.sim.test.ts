/**
 * Proves how a cluster with tables determines the current date, and when its timers, effects and
 * live queries run.
 */
import { defineMachine, table } from 'seedraft';
import { describe, expect, test } from 'vitest';
import { encodeRequest } from '../../packages/machine/src/index.ts';
import { MIN_JUMP } from '../../packages/replica/src/index.ts';
import { anything, handlers } from '../machine/tables/alone.ts';
import { CONFIG } from './cluster.ts';
import { command, intervals, NO_SESSION, TableCluster } from './table-cluster.ts';

const HOUR = 3_600_000;

const alarms = (version = 1) =>
  defineMachine({
    version,
    state: () => ({ alarms: table(), rung: [] }),
    effects: { pay: { input: anything, run() {} } },
    commands: handlers({
      stamp: (_, __, { time }) => time,
      pay: (_, __, { emit }) => void emit.pay(1),
      set(state, dates) {
        for (const date of dates) state.alarms.set(date, date);
      },
    }),
    queries: handlers({
      date: (_, __, { time }) => time,
      rung: ({ rung }) => rung,
      size: (state) => state.alarms.size,
    }),
    timers: {
      ring: {
        at: (state) => state.alarms.keys().next().value,
        run(state, { time }) {
          state.alarms.delete(state.alarms.keys().next().value);
          state.rung.push(time);
        },
      },
    },
  });

function start(options) {
  const cluster = new TableCluster(alarms(), options);
  cluster.takeSteps();
  return cluster;
}

function skewOfCommand(cluster, skews) {
  cluster.skews = skews;
  cluster.introduce();
  const { date } = cluster;
  return cluster.command('stamp') - date;
}

describe('the date of a command', () => {
  test.each([
    ["is the leader's if that is near the majority's", 3, { 1: 1999.5 }, 1999],
    ['is at most 2 s ahead of the majority', 3, { 1: HOUR }, 2000],
    ['is at most 2 s behind the majority', 3, { 2: HOUR, 3: 2 * HOUR }, HOUR - 2000],
    ['ignores one follower of two', 3, { 3: HOUR }, 0],
    ['ignores half of the voters', 4, { 2: HOUR, 3: HOUR }, 0],
    ['is that of the only member', 1, { 1: HOUR }, HOUR],
  ])('%s', (_, members, skews, expected) => {
    expect(skewOfCommand(start({ members }), skews)).toBe(expected);
  });

  test('ignores the clock of a learner', () => {
    const cluster = start();
    const changes = [{ type: 'demote', id: 3 }];
    expect(cluster.call(1, { type: 'ChangeMembership', changes, mode: 'single' }).type).toBe('Ok');
    expect(skewOfCommand(cluster, { 2: HOUR, 3: HOUR })).toBe(0);
  });
});

test('a member announces its date to the others every second, as a whole number from 0', () => {
  const cluster = start();
  const sent = [];
  cluster.skews = { 2: 0.5, 3: -2 * cluster.date };
  cluster.watch(({ type, from, to, machine }) => {
    if (type === 'About') sent.push({ from, to, at: cluster.date, ...machine.tables });
  });
  cluster.run(2000);
  const [second, third] = [2, 3].map((id) => sent.filter(({ from }) => from === id));
  expect(second.map(({ to }) => to)).toEqual([1, 3, 1, 3]);
  expect(intervals(second)).toEqual([0, 1000]);
  expect([second[0].date, second[0].isReady, third[0].date]).toEqual([second[0].at, false, 0]);
  expect(cluster.takeSteps('Propose')).toEqual([]);
});

describe('timers', () => {
  test('run at their dates, in entries of the leader that are at least 10 ms apart', () => {
    const cluster = start();
    const { date } = cluster;
    cluster.command(
      'set',
      [33, 34, 35, 76.5].map((delay) => date + delay),
    );
    cluster.takeSteps();
    cluster.run(200);
    expect(cluster.takeSteps('Propose').map(({ member }) => member)).toEqual([1, 1, 1]);
    expect(cluster.query(2, 'rung').map((at) => at - date)).toEqual([33, 43, 43, 77]);
  });

  test('have one entry in flight', () => {
    const cluster = start();
    cluster.command('set', [cluster.date + 10, cluster.date + 11]);
    cluster.takeSteps();
    cluster.delay = () => 15;
    cluster.run(100);
    expect(intervals(cluster.takeSteps('Propose'))).toEqual([30]);
  });

  test('are tried again each heartbeat interval while the core refuses their entry', () => {
    const cluster = start();
    cluster.command('set', [cluster.date + 10]);
    cluster.takeSteps();
    cluster.passes = ({ type }) => type !== 'TimeoutNow';
    cluster.ask(1, { type: 'TransferLeadership', target: 2 });
    cluster.run(300);
    expect(intervals(cluster.takeSteps('Propose'))).toEqual([CONFIG.heartbeatInterval]);
    expect(cluster.query(1, 'rung')).toHaveLength(1);
  });

  test('that are due by the date of the state do not wait for clocks that were set back', () => {
    const cluster = start({ members: 1 });
    const { date } = cluster.evaluation(1).head();
    cluster.skews = { 1: -HOUR };
    cluster.command('set', [date]);
    cluster.run(20);
    expect(cluster.query(1, 'rung')).toEqual([date]);
  });
});

describe('an effect', () => {
  /**
   * Stubs side effects on the members' current state machine instances. Returns a list that gets an
   * item whenever a member starts an effect. The effect runs until the test calls the item's
   * `done`.
   */
  function watchRuns(cluster) {
    const runs = [];
    for (const { id, machine } of cluster.members) {
      machine.effects.perform = (_, done) =>
        runs.push({ id, at: cluster.date, version: machine.evaluation.head().version, done });
    }
    return runs;
  }

  function withRunningEffect(options) {
    const cluster = start(options);
    const runs = watchRuns(cluster);
    cluster.command('pay');
    cluster.run(1);
    expect(runs).toMatchObject([{ id: 1 }]);
    return { cluster, runs };
  }

  test('runs on each leader, until its result is committed', () => {
    const { cluster, runs } = withRunningEffect();
    cluster.lead(2);
    runs[1].done({ result: 1 });
    cluster.lead(3);
    expect(runs.map(({ id }) => id)).toEqual([1, 2]);
    expect(cluster.evaluation(3).effects.status().waiting).toBe(0);
  });

  test.each([true, false])(
    'delays a later version until it ends, or the grace does: %s',
    (ends) => {
      const { cluster, runs } = withRunningEffect({ effectGrace: 3000 });
      cluster.deploy(alarms(2), 2, 3);
      cluster.run(2000);
      cluster.command('pay');
      cluster.run(100);
      expect([cluster.evaluation(1).head().version, runs.length]).toEqual([1, 1]);
      if (ends) runs[0].done({ result: 1 });
      const later = watchRuns(cluster);
      cluster.run(ends ? 500 : 2500);
      expect(later).toMatchObject(Array(ends ? 1 : 2).fill({ version: 2 }));
    },
  );

  test('that has failed runs again at its date', () => {
    const { cluster, runs } = withRunningEffect();
    runs[0].done({ thrown: new Error('the bank is down') });
    cluster.run(50);
    const dueAt = cluster.evaluation(1).effects.dueAt();
    cluster.until(() => runs.length === 2);
    expect(runs[1].at).toBe(Math.ceil(dueAt));
  });

  test('does not wait for clocks that were set back', () => {
    const cluster = start({ members: 1 });
    const runs = watchRuns(cluster);
    cluster.skews = { 1: -HOUR };
    cluster.command('pay');
    cluster.run(1);
    expect(runs).toHaveLength(1);
  });

  test('runs in a later version only after the switch', () => {
    const { cluster } = withRunningEffect();
    cluster.deploy(alarms(2), 1, 2, 3);
    const runs = watchRuns(cluster);
    cluster.run(500);
    expect(runs).toMatchObject([{ version: 2 }]);
  });

  test('that was due at the backup does not run after a restore, until effects are resumed', () => {
    const { cluster } = withRunningEffect();
    cluster.restore();
    const runs = watchRuns(cluster);
    cluster.run(1500);
    expect(cluster.replica(1).appliedIndex).toBeGreaterThan(MIN_JUMP);
    expect(cluster.evaluation(1).effects.status()).toMatchObject({ waiting: 1, isPaused: true });
    expect(runs).toEqual([]);

    cluster.call(1, { type: 'Command', ...NO_SESSION, command: { effects: ['resume'] } });
    cluster.run(10);
    expect(runs).toHaveLength(1);
  });
});

test('a query that reads the date causes an entry only if the last one is over 100 ms old', () => {
  const cluster = start({ members: 1 });
  const date = cluster.command('stamp');
  const readAt = (age) => {
    cluster.skews = { 1: date + age - cluster.date };
    return cluster.query(1, 'date') - date;
  };
  expect([100, 101].map(readAt)).toEqual([0, 101]);
});

describe('a live query', () => {
  test('on a follower gets each result before the next heartbeat', () => {
    const cluster = start();
    const results = cluster.follow(2, 'size');
    for (const size of [1, 2, 3]) {
      cluster.run(7);
      cluster.command('set', [cluster.date + HOUR]);
      expect(cluster.until(() => results.at(-1) === size)).toBeLessThan(8);
    }
    cluster.takeSteps();
    cluster.run(1500);
    expect([results, cluster.takeSteps('Propose')]).toEqual([[0, 1, 2, 3], []]);
  });

  test.each([1, 2])('that reads the date on member %i causes an entry each second', (id) => {
    const cluster = start();
    cluster.run(150);
    const results = cluster.follow(id, 'date');
    cluster.run(2100);
    expect(results.at(-1) - results.at(-2)).toBe(1000);
    expect(intervals(cluster.takeSteps('Propose'))).toEqual([1000]);
  });

  test('that reads the date causes no entry while commands keep the date current', () => {
    const cluster = start();
    cluster.command('stamp');
    cluster.run(30);
    cluster.follow(2, 'date');
    for (let count = 0; count < 15; count += 1) {
      cluster.ask(1, command('stamp'));
      cluster.run(80);
    }
    expect(cluster.takeSteps('Propose')).toHaveLength(1 + 15);
  });

  test.each([
    ['hears nobody', ({ to }) => to !== 2],
    ['is heard by nobody', ({ from }) => from !== 2],
  ])('outlasts a change of leader, but ends on a member that %s', (_, passes) => {
    const cluster = start();
    const results = cluster.follow(2, 'size');
    cluster.lead(3);
    cluster.run(500);
    expect(results).toEqual([0]);
    cluster.passes = passes;
    cluster.run(1500);
    expect(results).toEqual([0, 'lost']);
  });

  test('ends on a member whose disk is full', () => {
    const cluster = start();
    const results = cluster.follow(2, 'size');
    cluster.member(2).disk.full = true;
    cluster.command('stamp');
    expect(results).toEqual([0, 'lost']);
  });
});

test('a read that joins an older tick keeps its own, higher index', () => {
  const indexes = [];
  const tracer = () => ({ onRead: (_id, _mode, readIndex) => indexes.push(readIndex) });
  const cluster = new TableCluster(alarms(), { tracer });
  const read = () =>
    cluster.ask(2, {
      type: 'Query',
      mode: 'linearizable',
      query: encodeRequest('date', undefined),
    });
  let tick = 0;
  cluster.watch(({ type, outcome }) => {
    const isConfirmation = type === 'ForwardProposalReply';
    if (isConfirmation) tick = outcome.index;
    cluster.delay = () => (isConfirmation ? 300 : 1);
  });

  cluster.run(200);
  const first = read();
  cluster.until(() => tick > 0);
  cluster.command('stamp');
  // The time of that command has to be too old for the second read.
  cluster.run(150);
  const second = read();
  cluster.run(50);
  expect(cluster.answers([first, second])).toEqual([undefined, undefined]);
  cluster.until(() => cluster.replies.has(second));
  expect(indexes).toEqual([tick, tick + 1]);
});
