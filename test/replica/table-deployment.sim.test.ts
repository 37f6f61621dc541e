/**
 * Proves which member leads, evaluates and answers queries while versions of a definition differ.
 */
import { defineMachine, table } from 'seedraft';
import { describe, expect, test, vi } from 'vitest';
import { handlers } from '../machine/tables/alone.ts';
import { CONFIG } from './cluster.ts';
import { command, intervals, TableCluster } from './table-cluster.ts';

function toCents(price, from) {
  if (price < 0) throw new RangeError('a price is negative');
  return from < 2 ? 100 * price : price;
}

const version = (number) =>
  defineMachine({
    version: number,
    state: () => ({ prices: table() }),
    ...(number > 1 && { migrate: { prices: toCents } }),
    commands: handlers({
      set({ prices }, all) {
        for (const [key, price] of all.entries()) prices.set(key, price);
        return `version ${number}`;
      },
    }),
    queries: handlers({ first: ({ prices }) => prices.get(0) }),
  });

function start(prices = [1], options = {}) {
  const cluster = new TableCluster(version(1), options);
  cluster.command('set', prices);
  cluster.settle();
  cluster.takeSteps();
  return cluster;
}

const versionOfRows = (cluster) => cluster.evaluation(cluster.leader()).head().version;
const migrations = (cluster, ...ids) =>
  ids
    .flatMap((id) => [...cluster.replica(id).heldStates()])
    .filter(({ name }) => name === 'migration');
const transfers = (cluster) => cluster.takeSteps('TransferLeadership');

test('a minority with a later version answers queries, and gives the leadership back', () => {
  const cluster = start();
  cluster.deploy(version(2), 2);
  cluster.run(300);
  expect([1, 2].map((id) => cluster.query(id, 'first'))).toEqual([1, 100]);
  expect(transfers(cluster)).toEqual([]);

  cluster.lead(2);
  expect(transfers(cluster).map(({ target }) => target)).toEqual([2, 1]);
  expect(cluster.command('set', [2])).toBe('version 1');
});

test('a majority with a later version takes over, and the earlier version serves no more', () => {
  const cluster = start();
  const followed = cluster.follow(1, 'first');
  cluster.deploy(version(2), 2, 3);
  cluster.run(100);
  expect(transfers(cluster)).toMatchObject([{ member: 1, target: 2 }]);
  expect([versionOfRows(cluster), cluster.query(3, 'first')]).toEqual([2, 100]);
  expect([cluster.query(1, 'first'), followed]).toEqual(['NOT_READY', [1, 'lost']]);
  expect(cluster.replica(1).whyNoQueries).toBe(
    'This member runs version 1 of the machine, and the rows have version 2. Start it with version 2, or ask another member.',
  );

  cluster.lead(1);
  cluster.run(2 * CONFIG.electionTimeoutMax);
  expect([cluster.leader(), cluster.command('set', [2])]).toEqual([3, 'version 2']);
});

test('a dry run and a migration report their progress, and no state remains', () => {
  const cluster = start(Array(1200).fill(1), { raft: { maxEntryBytes: 1 << 18 } });
  cluster.deploy(version(2), 1, 2, 3);
  const seen = new Set();
  cluster.until(() => {
    for (const { progress } of migrations(cluster, 1, 2, 3)) seen.add(progress);
    return seen.has('prices 1000');
  });
  expect([...seen]).toEqual(['dry run 1000', 'prices 500', 'prices 1000']);
  cluster.run(100);
  expect(migrations(cluster, 1, 2, 3)).toEqual([]);
});

const withIndex = defineMachine({
  version: 2,
  state: () => ({ prices: table().unique('price', (price) => price) }),
  commands: handlers({ set: () => null }),
});

test('a second pass of a dry run over the same rows is progress', () => {
  const cluster = start([...Array(2500).keys(), 2499], { raft: { maxEntryBytes: 1 << 18 } });
  cluster.deploy(withIndex, 2);
  const seen = [];
  cluster.until(() => {
    if (cluster.evaluation(2).dryRun()?.rows > 2500) seen.push(...migrations(cluster, 2));
    return cluster.evaluation(2).dryRun()?.status === 'failed';
  });
  expect(new Set(seen.map(({ progress }) => progress)).size).toBeGreaterThan(1);
});

test('a dry run passes while the earlier version keeps moving keys of a new unique index', () => {
  // With this many rows, a full step of the dry run rarely ends between two passes.
  const cluster = start([...Array(2488).keys()], { raft: { maxEntryBytes: 1 << 18 } });
  cluster.deploy(withIndex, 2);
  const dryRun = () => cluster.evaluation(2).dryRun();
  const prices = [...Array(7).keys()];
  cluster.until(() => {
    prices.push(prices.shift());
    cluster.ask(1, command('set', prices));
    return dryRun()?.status === 'passed' || dryRun()?.tests > 50_000;
  });
  // It still has work, since the keys that moved last need a further pass.
  expect(dryRun()).toMatchObject({ status: 'passed', hasWork: true });
});

test('a migration that waits for a retry is no stalled state, although a timer is due', () => {
  let failures = 0;
  const cluster = start(Array(1200).fill(1), { raft: { maxEntryBytes: 1 << 18 } });
  const failing = defineMachine({
    version: 2,
    state: () => ({ prices: table(), dueAt: 0 }),
    migrate: {
      prices(price) {
        if (!cluster.members.some(({ id }) => cluster.evaluation(id).head().version === 2))
          return price;
        failures += 1;
        throw new Error('fails after the switch');
      },
    },
    commands: handlers({ set: () => null }),
    timers: {
      tick: {
        at: ({ dueAt }) => dueAt,
        run: (state, { time }) => void Object.assign(state, { dueAt: time + 100 }),
      },
    },
  });
  cluster.deploy(failing, 1, 2, 3);
  cluster.until(() => failures > 0);
  cluster.run(20);
  const leader = cluster.leader();
  cluster.skews[leader] = 200;
  expect(cluster.evaluation(leader).dueAt()).toBeLessThan(cluster.date + 200);
  expect(migrations(cluster, leader)).toEqual([]);
});

test('rows that cannot be read hide none of the other states', () => {
  const cluster = start();
  cluster.passes = ({ to }) => to !== 3;
  cluster.command('set', [2]);
  vi.spyOn(cluster.evaluation(1), 'dryRun').mockImplementation(() => {
    throw new Error('damaged');
  });
  const seen = [];
  expect(() => {
    for (const { member } of cluster.replica(1).heldStates()) seen.push(member);
  }).toThrow('damaged');
  expect(seen).toContain(3);
});

test('two different later versions are no majority', () => {
  const cluster = start();
  cluster.deploy(version(2), 2);
  cluster.deploy(version(3), 3);
  cluster.run(300);
  expect([transfers(cluster), versionOfRows(cluster)]).toEqual([[], 1]);
});

test.each([
  ['has disconnected', (cluster) => cluster.crash(3)],
  [
    'has not announced itself for 3 s',
    (cluster) => {
      cluster.passes = ({ type, from }) => type !== 'About' || from !== 3;
      cluster.introduce = () => {};
      cluster.run(3001);
    },
  ],
])('a member that %s does not count for the majority', (_, lose) => {
  const cluster = start();
  cluster.deploy(version(2), 3);
  cluster.run(100);
  lose(cluster);
  cluster.deploy(version(2), 2);
  cluster.run(300);
  expect([transfers(cluster), versionOfRows(cluster)]).toEqual([[], 1]);
});

test('a dry run that has failed holds the switch back, and is repeated after 10 s', () => {
  const cluster = start([-1]);
  cluster.deploy(version(2), 2, 3);
  cluster.until(() => cluster.evaluation(2).dryRun()?.status === 'failed');
  const failedAt = cluster.now;
  // MIGRATION_FAILS reports this, and NO_PROGRESS must not.
  expect(migrations(cluster, 2)).toEqual([]);
  expect(cluster.replica(2).whyNoQueries).toBe(
    'This member runs version 2 of the machine, and the rows have version 1. Its dry run of the migration has not passed: ask another member, or see `npx seedraft status`.',
  );
  expect(cluster.command('set', [3])).toBe('version 1');

  cluster.until(() => cluster.replica(2).whyNoQueries === null);
  expect([cluster.now - failedAt, transfers(cluster)]).toEqual([expect.closeTo(10_000, -0.5), []]);
  cluster.run(50);
  expect([versionOfRows(cluster), cluster.query(2, 'first')]).toEqual([2, 300]);
});

test('a dry run takes a step each ms, and announces only its result', () => {
  const cluster = start(Array(1100).fill(1), { raft: { maxEntryBytes: 1 << 18 } });
  cluster.deploy(version(2), 2);
  cluster.until(() => cluster.evaluation(2).dryRun()?.rows > 0);
  const announced = [];
  cluster.watch(({ type, from, to, machine }) => {
    if (type === 'About' && from === 2) announced.push([to, machine.tables.isReady]);
  });
  expect(cluster.until(() => announced.length > 0)).toBeOneOf([1, 2]);
  expect(announced).toEqual([
    [1, true],
    [3, true],
  ]);
});

test.each([
  ['happens if they can be migrated', 2, 2],
  ['does not happen if one cannot be migrated', -1, 1],
])('the switch waits for the dry run of the last rows, and %s', (_, price, expected) => {
  const cluster = start();
  cluster.deploy(version(2), 2);
  cluster.run(100);
  // The dry run of member 2 has passed, and now falls behind the writes.
  const dryRun = cluster.evaluation(2).dryRun();
  const step = vi.spyOn(dryRun, 'step').mockImplementation(() => {});
  cluster.command('set', [1, price]);
  cluster.deploy(version(2), 3);
  cluster.run(100);
  expect([cluster.leader(), dryRun.status, dryRun.hasWork]).toEqual([2, 'passed', true]);
  expect([cluster.command('set', []), versionOfRows(cluster)]).toEqual(['NOT_READY', 1]);

  step.mockRestore();
  cluster.run(100);
  expect(cluster.command('set', [])).toBe(`version ${expected}`);
});

describe('if a transfer fails, the next one goes to another member', () => {
  function failedTransfers(cluster) {
    cluster.passes = ({ type }) => type !== 'TimeoutNow';
    cluster.takeSteps();
    cluster.run(1500);
    const all = transfers(cluster).slice(0, 3);
    return { targets: all.map(({ target }) => target), intervals: intervals(all) };
  }

  test('after a pause for clients, if the leader can serve them', () => {
    const cluster = start();
    cluster.deploy(version(2), 2, 3);
    const pause = CONFIG.transferTimeout + 2 * CONFIG.electionTimeoutMax;
    expect(failedTransfers(cluster)).toEqual({ targets: [2, 3, 2], intervals: [pause] });
  });

  test('without a pause, if it cannot', () => {
    const cluster = start();
    cluster.deploy(version(2), 2);
    cluster.run(100);
    cluster.ask(1, { type: 'TransferLeadership', target: 2 });
    expect(failedTransfers(cluster)).toEqual({
      targets: [1, 3, 1],
      intervals: [CONFIG.transferTimeout],
    });
  });
});

test('a leader that cannot evaluate falls back to the earlier version if no switch succeeds', () => {
  const cluster = start([1], { members: 5 });
  cluster.passes = ({ type, to }) => type !== 'TimeoutNow' || to <= 2;
  cluster.deploy(version(3), 2);
  cluster.deploy(version(2), 3, 4, 5);
  cluster.run(300);
  cluster.lead(2);
  expect(cluster.leader()).toBe(2);
  cluster.until(() => cluster.replica(1).raft.role === 'leader');
  cluster.until(() => cluster.command('set', []) === 'version 1');
});

test('sessions expire under a leader that cannot evaluate', () => {
  const cluster = start([-1], { members: 1 });
  cluster.openSession(1000);
  const { clusterTime } = cluster.replica(1);
  cluster.deploy(version(2), 1);
  cluster.run(3000);
  expect([cluster.command('set', []), versionOfRows(cluster)]).toEqual(['NOT_READY', 1]);
  expect(cluster.replica(1).clusterTime).toBeGreaterThanOrEqual(clusterTime + 1000);
});

test.each([
  ['a later', [3]],
  ['the earlier', [1, 2]],
])('a preferred member that alone has %s version does not take the lead', (_, deployed) => {
  const cluster = start();
  cluster.deploy(version(2), ...deployed);
  cluster.run(1000);
  const { configuration, currentTerm } = cluster.replica(1).raft;
  const changes = [{ type: 'update', member: { ...configuration.members[2], priority: 1 } }];
  cluster.call(cluster.leader(), { type: 'ChangeMembership', mode: 'single', changes });
  cluster.run(4 * CONFIG.electionTimeoutMax);
  const heard = cluster.takeSteps('Receive').map(({ rpc }) => rpc.type);
  expect([heard.includes('TimeoutNowReply'), cluster.replica(1).raft.currentTerm]).toEqual([
    true,
    currentTerm,
  ]);

  cluster.deploy(version(2), ...[1, 2, 3].filter((id) => !deployed.includes(id)));
  cluster.until(() => cluster.leader() === 3 && versionOfRows(cluster) === 2);
});
