/**
 * Proves that index constraints hold across deployments. A unique index stays while a voter may
 * declare it, and an index whose function was edited is rebuilt. A new version first checks the
 * existing rows in a dry run. If a duplicate key is written after that check, the cluster must not
 * switch to the new version.
 */
import { defineMachine, table } from 'seedraft';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { TUNING } from '../../packages/machine/src/index.ts';
import { IndexCheck } from '../../packages/machine/src/tables/evaluation/index-check.ts';
import { Alone, handlers } from '../machine/tables/alone.ts';
import { TableCluster } from './table-cluster.ts';

const define = (declare, version = 1) =>
  defineMachine({
    version,
    state: () => ({ users: declare(table()), notes: table() }),
    commands: handlers({
      note: ({ notes }) => notes.set(1, 1).size,
      set({ users }, entries) {
        for (const [key, email] of entries) users.set(key, email);
        return 'set';
      },
    }),
    queries: handlers({ hasAda: ({ users }) => users.by.email.has('ada') }),
  });
const same = (email) => email;
const toLower = (email) => email.toLowerCase();
const uniqueBy = (keyOf, version) => define((users) => users.unique('email', keyOf), version);
const [plain, unique, lower] = [define(same), uniqueBy(same), uniqueBy(toLower)];
const many = (count, from) => Array.from({ length: count }, (_, n) => [from + n, `u${from + n}`]);

function start(definition, entries = [[1, 'Ada']], options = {}) {
  const cluster = new TableCluster(definition, { raft: { maxEntryBytes: 1 << 20 }, ...options });
  expect(cluster.command('set', entries)).toBe('set');
  cluster.settle();
  cluster.takeSteps();
  return cluster;
}

function set(cluster, key, email) {
  const result = cluster.command('set', [[key, email]]);
  return result.rejected ?? result;
}
const targets = (cluster) => cluster.takeSteps('TransferLeadership').map(({ target }) => target);
const hasUnique = (cluster, id) => cluster.evaluation(id).indexes.droppedBy(['users']).length > 0;

describe('a unique index', () => {
  test.each([
    ['lacks it', plain],
    ['has it as an ordinary index', define((users) => users.index('email', same))],
    ['has renamed it', define((users) => users.unique('name', (_, key) => key))],
  ])('outlasts a leader that %s, and goes with its last voter', (_, other) => {
    const cluster = start(unique);
    cluster.deploy(other, 2, 3);
    cluster.run(100);
    cluster.lead(3);
    expect([targets(cluster), set(cluster, 2, 'Ada')]).toEqual([[3, 1], 'DUPLICATE_KEY']);

    cluster.deploy(other, 1);
    cluster.run(1000);
    expect([targets(cluster), set(cluster, 2, 'Ada')]).toEqual([[], 'set']);
  });

  test.each([
    ['has stopped', []],
    ['was never heard by the leader', [2, 3]],
  ])('stays for a voter that %s, and after 3 s holds up only its own table', (_, restarted) => {
    const cluster = start(unique);
    cluster.deploy(plain, 2, 3);
    cluster.run(100);
    cluster.crash(1);
    cluster.deploy(plain, ...restarted);
    cluster.run(1500);
    expect([set(cluster, 2, 'Ada'), hasUnique(cluster, 2)]).toEqual(['NOT_READY', true]);
    cluster.run(1700);
    const results = [set(cluster, 2, 'Ada'), cluster.command('note'), hasUnique(cluster, 2)];
    expect(results).toEqual(['TRY_AGAIN', 1, true]);

    cluster.deploy(unique, 1);
    cluster.run(1000);
    expect(set(cluster, 2, 'Ada')).toBe('DUPLICATE_KEY');
  });

  test.each([
    ['returns without it', (cluster) => cluster.deploy(plain, 1)],
    [
      'is removed',
      (cluster) =>
        cluster.call(cluster.leader(), {
          type: 'ChangeMembership',
          mode: 'single',
          changes: [{ type: 'remove', id: 1 }],
        }),
    ],
  ])('goes without a command once its stopped voter %s', (_, release) => {
    const cluster = start(unique);
    cluster.deploy(plain, 2, 3);
    cluster.crash(1);
    cluster.run(5000);
    const { lastIndex } = cluster.replica(2).raft.log;
    cluster.run(1000);
    expect([hasUnique(cluster, 2), cluster.replica(2).raft.log.lastIndex]).toEqual([
      true,
      lastIndex,
    ]);
    release(cluster);
    cluster.run(1500);
    expect([hasUnique(cluster, 2), set(cluster, 2, 'Ada')]).toEqual([false, 'set']);
  });

  const UNABLE = [
    ['has a full disk', (cluster, id) => Object.assign(cluster.member(id).disk, { full: true })],
    [
      'gets no entries',
      (cluster, id) => {
        cluster.passes = ({ type, to }) => type === 'About' || to !== id;
      },
    ],
    [
      'never gets the order to lead',
      (cluster, id) => {
        cluster.passes = ({ type, to }) => type !== 'TimeoutNow' || to !== id;
      },
    ],
  ];

  test.each(UNABLE)('waits for a bounded time for a voter that %s', (_, disable) => {
    const cluster = start(unique);
    cluster.deploy(plain, 2, 3);
    cluster.run(100);
    cluster.ask(1, { type: 'TransferLeadership', target: 2 });
    disable(cluster, 1);
    cluster.run(2900);
    expect([targets(cluster).at(-1), hasUnique(cluster, 2)]).toEqual([1, true]);
    cluster.run(1500);
    expect([cluster.command('note'), set(cluster, 2, 'Ada')]).toEqual([1, 'TRY_AGAIN']);

    cluster.member(1).disk.full = false;
    cluster.heal();
    cluster.deploy(unique, 1);
    cluster.until(() => cluster.leader() === 1);
    expect(hasUnique(cluster, 1)).toBe(true);
  });

  test.each([
    ['waits for a voter that is catching up', 12, true],
    ['waits no more than 30 s for it', 100, false],
  ])('%s', (_, behind, isKept) => {
    const raft = { maxAppendEntries: 1, maxInflightMessages: 1 };
    const cluster = start(unique, undefined, { raft });
    cluster.deploy(plain, 2);
    cluster.run(100);
    let allowed = cluster.replica(3).raft.log.lastIndex;
    cluster.passes = ({ to, entries }) =>
      to !== 3 || !entries?.some(({ index }) => index > allowed);
    for (const [key, email] of many(behind, 2)) set(cluster, key, email);
    cluster.deploy(plain, 1);
    for (let step = 0; step < Math.min(behind + 8, 64); step += 1) {
      allowed += 1;
      cluster.run(500);
    }
    expect([cluster.leader() === 3, cluster.command('note')]).toEqual([isKept, 1]);
    expect(set(cluster, 0, 'Ada')).toBe(isKept ? 'DUPLICATE_KEY' : 'TRY_AGAIN');
  });

  test('is never given up while a majority declares it', () => {
    const cluster = start(unique);
    cluster.deploy(plain, 2);
    cluster.run(100);
    cluster.passes = ({ type, from }) => type !== 'TimeoutNow' || from !== 2;
    cluster.lead(2);
    cluster.run(6000);
    expect([cluster.leader(), hasUnique(cluster, 2)]).toEqual([2, true]);
  });

  test('does not move the leadership between members that each lack one', () => {
    const cluster = start(define((users) => users.unique('email', same).unique('name', same)));
    cluster.deploy(
      define((users) => users.unique('name', same)),
      1,
    );
    cluster.deploy(unique, 2, 3);
    cluster.run(1000);
    expect([targets(cluster), set(cluster, 2, 'Bob')]).toEqual([[], 'set']);
  });
});

describe('an index whose function was edited', () => {
  test('gives no wrong answer between the start and its rebuild', () => {
    const cluster = start(unique, undefined, { members: 1 });
    cluster.deploy(lower, 1);
    cluster.until(() => cluster.leader() === 1);
    expect(cluster.query(1, 'hasAda')).not.toBe(false);
    expect(set(cluster, 2, 'ADA')).not.toBe('set');
    cluster.run(100);
    expect([cluster.query(1, 'hasAda'), set(cluster, 2, 'ADA')]).toEqual([true, 'DUPLICATE_KEY']);
  });

  test('is rebuilt if only the last row of a large table differs', () => {
    const cluster = start(unique, [...many(2600, 0), [9999, 'Ada']], { members: 1 });
    cluster.call(1, { type: 'Snapshot' });
    cluster.deploy(lower, 1);
    cluster.until(
      () => cluster.leader() === 1 && cluster.evaluation(1).indexes.check()?.isUrgent === false,
    );
    cluster.run(500);
    expect([cluster.query(1, 'hasAda'), set(cluster, 2, 'ADA')]).toEqual([true, 'DUPLICATE_KEY']);
  });

  function sampleFewRows() {
    const usual = { ...TUNING };
    Object.assign(TUNING, { sampledRows: 5, sampledWrites: 5, checkedRows: 5 });
    onTestFinished(() => void Object.assign(TUNING, usual));
  }

  /** Restarts the only member. Its check stalls after the sample, as if the table were large. */
  function startUnchecked(definition) {
    sampleFewRows();
    const cluster = start(unique, [...many(50, 0), [9999, 'Ada']], { members: 1 });
    const { step } = IndexCheck.prototype;
    const stalled = vi.spyOn(IndexCheck.prototype, 'step').mockImplementation(function (budget) {
      if (this.isUrgent) step.call(this, budget);
    });
    onTestFinished(() => stalled.mockRestore());
    cluster.call(1, { type: 'Snapshot' });
    cluster.run(100);
    cluster.deploy(definition, 1);
    cluster.until(() => cluster.leader() === 1);
    cluster.run(50);
    const check = cluster.evaluation(1).indexes.check();
    expect([check.hasWork, check.edited.size]).toEqual([true, 0]);
    return { cluster, resume: () => stalled.mockRestore() };
  }

  test('takes no new key and gives no answer until the last row is checked', () => {
    const { cluster, resume } = startUnchecked(lower);
    expect([set(cluster, -1, 'ADA'), cluster.query(1, 'hasAda').rejected]).toEqual([
      'TRY_AGAIN',
      'TRY_AGAIN',
    ]);
    expect(set(cluster, 1, 'U1')).toBe('set');
    resume();
    cluster.run(500);
    expect([set(cluster, -1, 'ADA'), set(cluster, -1, 'Bob')]).toEqual(['DUPLICATE_KEY', 'set']);
  });

  test('is held for the earlier function too, if a deployment is rolled back before its check', () => {
    const { cluster } = startUnchecked(lower);
    expect(set(cluster, 9999, 'ADA')).toBe('set');
    cluster.call(1, { type: 'Snapshot' });
    cluster.run(100);
    cluster.deploy(unique, 1);
    cluster.until(() => cluster.leader() === 1);
    cluster.run(50);
    expect(set(cluster, -1, 'ADA')).toBe('TRY_AGAIN');
  });

  test('is held only once, and not rebuilt, if its function was only reworded', () => {
    const reworded = uniqueBy((address) => address);
    const { cluster, resume } = startUnchecked(reworded);
    expect(set(cluster, -1, 'Bob')).toBe('TRY_AGAIN');
    resume();
    cluster.until(() => !cluster.evaluation(1).indexes.check().isHolding);
    expect([set(cluster, -1, 'Ada'), set(cluster, -1, 'Bob')]).toEqual(['DUPLICATE_KEY', 'set']);
    cluster.call(1, { type: 'Snapshot' });
    cluster.run(100);
    cluster.deploy(reworded, 1);
    cluster.until(() => cluster.evaluation(1).indexes.check() !== null);
    expect([...cluster.evaluation(1).indexes.check().unchecked()]).toEqual([]);
  });

  test('is noticed by a follower in any later write of a leader with another source', () => {
    sampleFewRows();
    const cluster = start(unique, [], { members: 2 });
    cluster.deploy(lower, 2);
    cluster.run(100);
    cluster.command('set', many(10, 0));
    cluster.run(500);
    expect(cluster.query(2, 'hasAda')).toBe(false);
    set(cluster, -1, 'Ada');
    cluster.lead(2);
    expect([cluster.leader(), set(cluster, -2, 'ADA')]).not.toEqual([2, 'set']);
    cluster.run(1000);
    expect([cluster.leader(), set(cluster, -2, 'ADA')]).toEqual([2, 'DUPLICATE_KEY']);
  });

  test('follows the leader of a rolling deployment, and the other members do not read it', () => {
    const cluster = start(unique, [[1, 'bob']]);
    cluster.deploy(lower, 2);
    cluster.run(200);
    set(cluster, 2, 'Ada');
    const answers = () => [1, 2].map((id) => cluster.query(id, 'hasAda'));
    expect(answers()).toMatchObject([false, { rejected: 'TRY_AGAIN' }]);
    const followed = cluster.follow(2, 'hasAda');

    cluster.lead(2);
    expect([answers(), followed]).toMatchObject([[{ rejected: 'TRY_AGAIN' }, true], [true]]);
    cluster.lead(1);
    expect(answers()).toMatchObject([false, { rejected: 'TRY_AGAIN' }]);
  });

  test.each([
    ['throws', (email) => email.aliases[0]],
    ['returns no key', () => ({})],
    ['returns too long a key', () => 'x'.repeat(100_000)],
  ])('accepts no duplicate if it %s for a stored row, and spares the other indexes', (_, fail) => {
    const withName = (keyOf) =>
      define((users) => users.unique('name', keyOf).index('email', toLower));
    const cluster = start(withName(same), undefined, { members: 1 });
    cluster.deploy(
      withName((email) => (email === 'Ada' ? fail(email) : toLower(email))),
      1,
    );
    cluster.run(500);
    expect([set(cluster, 2, 'ADA'), cluster.query(1, 'hasAda')]).toEqual(['TRY_AGAIN', true]);

    cluster.deploy(withName(toLower), 1);
    cluster.run(500);
    expect(set(cluster, 2, 'ADA')).toBe('DUPLICATE_KEY');
  });

  test('holds commands back until a function that hangs has failed the check', () => {
    const alone = new Alone(unique);
    alone.command('set', [[1, 'Ada']]);
    alone.restart(unique);
    const { executor, evaluation } = alone.machine;
    const hardStop = new Error('a hard stop');
    executor.around = (_, run) => {
      run();
      alone.clock += 1000;
      alone.cpuTime += 1000;
      throw hardStop;
    };
    alone.inTime = (action) => {
      expect(action).toThrow(hardStop);
      return false;
    };
    const check = evaluation.indexes.check();
    while (check.isUrgent && check.edited.size === 0) check.step();
    expect([[...check.edited], alone.clock]).toEqual([['users.email'], 3000]);
  });

  test('is rebuilt each time that only a follower has noticed a change', () => {
    let keyOf = same;
    const impure = uniqueBy((email) => keyOf(email));
    const cluster = start(impure);
    for (const next of [toLower, same]) {
      cluster.run(10_000);
      keyOf = next;
      cluster.deploy(impure, 2);
      cluster.until(() => cluster.evaluation(2).indexes.check()?.edited.size > 0);
      cluster.run(1500);
      expect(cluster.query(2, 'hasAda')).toBe(next === toLower);
    }
  });

  test('is checked again by the leader less and less often while a follower differs', () => {
    const cluster = start(unique, undefined, { members: 2 });
    const recheck = vi.spyOn(cluster.evaluation(1).indexes.check(), 'recheck');
    cluster.deploy(lower, 2);
    cluster.run(29_000);
    expect(recheck.mock.calls).toEqual([['users.email'], ['users.email']]);
  });

  test('is not rebuilt without end if its function is impure', () => {
    let calls = 0;
    const impure = uniqueBy(() => ++calls);
    const cluster = start(impure, many(600, 0), { members: 1 });
    cluster.deploy(impure, 1);
    cluster.run(1000);
    const before = calls;
    cluster.run(1000);
    expect([calls, cluster.query(1, 'hasAda')]).toEqual([before, false]);
  });

  test('costs a follower nothing once it has checked the first writes of its leader', () => {
    const keyOf = vi.fn(same);
    const cluster = start(uniqueBy(vi.fn(same)), [], { members: 2 });
    cluster.deploy(uniqueBy(keyOf), 2);
    cluster.run(100);
    for (let n = 0; n < 100; n += 1)
      cluster.command(
        'set',
        many(100, 0).map(([key]) => [key, `${n} ${key}`]),
      );
    cluster.run(200);
    expect(keyOf).toHaveBeenCalled();
    keyOf.mockClear();
    expect(set(cluster, 1, 'Ada')).toBe('set');
    cluster.run(200);
    expect(keyOf).not.toHaveBeenCalled();
  });
});

test.each([
  ['a duplicate of a row that it has tried', plain, [[[2, 'Ada']]], 1],
  ['a duplicate that only the later function sees', unique, [[[2, 'ADA']]], 1],
  ['two new rows with one key, among many', plain, [many(1500, 2), [[0, 'u1400']]], 1],
  ['a key that moves to another row', plain, [[[1, 'Bob']], [[2, 'Ada']]], 2],
  [
    'a key that moves, and is then taken again',
    plain,
    [[[1, 'Bob']], [[2, 'Ada']], [[1, 'Ada']]],
    1,
  ],
])('behind the dry run: %s', (_, earlier, commands, version) => {
  const cluster = start(earlier);
  cluster.deploy(uniqueBy(toLower, 2), 2);
  cluster.until(() => cluster.evaluation(2).dryRun()?.status === 'passed');
  for (const entries of commands) {
    expect(cluster.command('set', entries)).toBe('set');
    cluster.run(100);
  }
  cluster.deploy(uniqueBy(toLower, 2), 3);
  cluster.run(300);
  expect([cluster.evaluation(2).head().version, set(cluster, -1, 'Cy')]).toEqual([version, 'set']);
});

test('commands wait for half a second of a slow check of the indexes, and not for all of it', () => {
  let spent = 0;
  const slow = (email) => {
    spent += 100;
    return email;
  };
  const cluster = start(uniqueBy(slow), many(200, 1), { members: 1 });
  spent = 0;
  cluster.deploy(uniqueBy(slow), 1);
  Object.assign(cluster.member(1).supervisor, { now: () => spent, cpuTime: () => spent });
  cluster.until(() => spent >= 400);
  expect(cluster.evaluation(1).indexes.check().isUrgent).toBe(true);
  expect(set(cluster, 0, 'u1')).toBe('DUPLICATE_KEY');
  expect(spent).toBeLessThan(2000);
});
