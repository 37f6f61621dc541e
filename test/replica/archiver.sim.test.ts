/** Proves what members upload, and when they fork, in cases that seeds seldom reach. */

import { expect, test } from 'vitest';
import {
  decodeSegment,
  formatSegmentName,
  logFolder,
  parseSegmentName,
} from '../../packages/replica/src/index.ts';
import { TestCluster } from './cluster.ts';

const INTERVAL = 101;
const ALL = [1, 2, 3];

/** Clusters with the same requests have the same disks, so two with one `objects` are clones. */
function archiving({ objects = new Map(), pageSize = 1000, raft = {}, everyEntries = 5 } = {}) {
  const store = { objects, downFor: [], writers: [], moved: [], copies: 0, recordedAt: 0 };
  const namesIn = (folder) =>
    [...objects.keys()]
      .filter((key) => key.startsWith(folder))
      .map((key) => key.slice(folder.length))
      .sort();
  const answer = (id, perform) => {
    const replica = cluster.replica(id);
    cluster.later(2, () => {
      if (cluster.replica(id) !== replica) return;
      const result = store.downFor.includes(id) ? { type: 'Failed', message: 'down' } : perform();
      replica.archiveAnswered(cluster.clockOf(cluster.member(id)), result);
      expect(replica.deadline % 1).toBe(0);
      cluster.wake(id);
    });
  };
  const portOf = (id) => ({
    list: (folder, after) =>
      answer(id, () => {
        const names = namesIn(folder).filter((name) => name > after);
        return {
          type: 'Listed',
          names: names.slice(0, pageSize),
          hasMore: names.length > pageSize,
        };
      }),
    write: (key, bytes) =>
      answer(id, () => {
        if (store.refusesWrites) return { type: 'Failed', message: 'denied' };
        objects.set(key, bytes);
        if (bytes.length > 0) store.writers.push(id);
        return { type: 'Written' };
      }),
  });
  const cluster = new TestCluster({
    raft,
    snapshot: { everyEntries, everyBytes: 1e9, keep: 0 },
    own: (id) => ({
      wallClock: () => Math.ceil(cluster.now),
      archive: {
        store: portOf(id),
        interval: INTERVAL,
        // Members whose directory was moved pass `directoryId` instead of `directory`, to test that
        // this option of 0.6.0 still works.
        ...(store.moved.includes(id)
          ? { directoryId: 'moved' }
          : { directory: { id: 'first', copies: store.copies, recordedAt: store.recordedAt } }),
      },
    }),
  });

  const rest = () => cluster.run(10 * INTERVAL);
  const restart = (...ids) => {
    for (const id of ids) cluster.crash(id);
    for (const id of ids) cluster.start(id);
    cluster.introduce();
  };
  const write = (count, to = 'a') => {
    for (let n = 0; n < count; n += 1) expect(cluster.add(cluster.leader(), to, 1).type).toBe('Ok');
  };
  const lead = (target) => {
    cluster.call(cluster.leader(), { type: 'TransferLeadership', target });
    expect(cluster.leader()).toBe(target);
  };
  const leader = () => cluster.replica(cluster.leader());
  const names = () => namesIn(logFolder(leader().history.id)).map(parseSegmentName);
  const missing = () =>
    [...cluster.history.keys()].filter(
      (index) =>
        index > leader().history.firstIndex &&
        !names().some(({ first, last }) => first <= index && index <= last),
    );

  restart(...ALL);
  rest();
  return { cluster, store, rest, restart, write, lead, leader, names, missing };
}

test('a follower fills the hole of a leader that has caught up by a snapshot', () => {
  const { cluster, store, rest, restart, write, lead, missing } = archiving({
    raft: { maxLogBytes: 16_000 },
  });
  const late = cluster.follower();
  cluster.crash(late);
  store.downFor = ALL;
  rest();
  write(20, 'a'.repeat(200));
  restart(late);
  cluster.settle();
  lead(late);
  store.downFor = ALL.filter((id) => id !== late);
  rest();
  expect(store.writers).toContain(late);
  expect(missing()).not.toEqual([]);
  store.downFor = [];
  rest();
  expect(missing()).toEqual([]);
});

test('entries behind a snapshot outlast a restart of all members', () => {
  const { cluster, store, rest, restart, write, missing } = archiving();
  store.downFor = ALL;
  write(20);
  rest();
  for (const { disk } of cluster.members)
    expect(disk.base.lastIncludedIndex).toBeGreaterThan(missing()[10]);
  restart(...ALL);
  store.downFor = [];
  rest();
  expect(missing()).toEqual([]);
});

test('overwritten entries that a repaired log has behind its snapshot are not uploaded', () => {
  const { cluster, store, rest, restart, write, lead, missing } = archiving();
  lead(cluster.follower());
  rest();
  store.downFor = ALL;
  write(20);
  rest();
  const repaired = cluster.follower();
  const { disk } = cluster.member(repaired);
  const recovered = disk.recover();
  const entries = recovered.core.entries
    .filter(({ index }) => index < disk.base.lastIncludedIndex)
    .map((entry) => ({ ...entry, term: entry.term - 1 }));
  const overwritten = missing().filter((index) => entries.some((entry) => entry.index === index));
  expect(overwritten).not.toEqual([]);
  disk.recover = () => ({ ...recovered, core: { ...recovered.core, entries } });
  restart(repaired);
  store.downFor = ALL.filter((id) => id !== repaired);
  rest();
  expect(missing()).toEqual(expect.arrayContaining(overwritten));
});

test.each([2, 5, 9])('a clone of the disks with %i entries of its own forks', (count) => {
  const original = archiving();
  const clone = archiving({ objects: original.store.objects });
  const { id } = original.leader().history;
  expect(clone.leader().history.id).toBe(id);
  original.write(5);
  original.rest();
  const before = original.names();
  clone.write(count, 'b');
  clone.rest();
  clone.write(1);
  clone.rest();
  expect(clone.leader().history.parent).toBe(id);
  expect(clone.missing()).toEqual([]);
  expect(original.names()).toEqual(before);
});

test.each([
  ['says that it is the original', 0, false],
  ['says that it is a copy', 1, true],
  ['is younger than the history', 0, true],
])(
  "if the archive has no owner markers, a possible copy starts a new history: the directory's record %s",
  (_, copies, forks) => {
    const { store, rest, restart, write, leader } = archiving();
    const { id } = leader().history;
    write(3);
    rest();
    for (const key of store.objects.keys())
      if (key.includes('/members/')) store.objects.delete(key);
    Object.assign(store, { copies, recordedAt: forks ? leader().raft.log.lastIndex : 0 });
    restart(...ALL);
    rest();
    expect(leader().history).toMatchObject(forks ? { parent: id } : { id });
    expect(leader().archiveStatus(0)).toMatchObject({ mayWrite: true, pendingEntries: 0 });
  },
);

test('entries stay pending while the store refuses only writes', () => {
  const { store, rest, write, leader, missing } = archiving();
  store.refusesWrites = true;
  write(10);
  rest();
  expect(missing().length).toBeGreaterThanOrEqual(10);
  expect(leader().archiveStatus(0)).toMatchObject({ failure: 'denied' });
  store.refusesWrites = false;
  rest();
  expect(missing()).toEqual([]);
});

test('forkHistory begins one new history on a leader, and does nothing on a follower', () => {
  const { cluster, rest, lead, leader } = archiving();
  const { id } = leader().history;
  const follower = cluster.follower();
  cluster.replica(follower).forkHistory();
  lead(follower);
  rest();
  expect(leader().history.id).toBe(id);
  leader().forkHistory();
  rest();
  expect(leader().history.parent).toBe(id);
});

test('a moved follower causes no fork, and uploads when it leads', () => {
  const { cluster, store, rest, restart, write, lead, leader, missing } = archiving();
  const { history } = leader();
  const moved = cluster.follower();
  store.moved = [moved];
  restart(moved);
  rest();
  expect(cluster.replica(moved).archiveStatus(0).mayWrite).toBe(false);
  write(3);
  rest();
  lead(moved);
  rest();
  expect([leader().history, missing(), store.writers.at(-1)]).toEqual([history, [], moved]);
});

test("a deposed leader that sees its successor's segments causes no fork", () => {
  const { cluster, store, rest, write, lead, leader, missing } = archiving({
    raft: { checkQuorum: false, leaseReads: false },
  });
  const { history } = leader();
  const deposed = cluster.leader();
  store.downFor = [deposed];
  write(2);
  cluster.passes = ({ from, to }) => from !== deposed && to !== deposed;
  rest();
  write(3);
  rest();
  store.downFor = [];
  rest();
  expect(cluster.replica(deposed).archiveStatus(0).mayWrite).toBe(false);
  cluster.heal();
  rest();
  lead(deposed);
  rest();
  expect([leader().history, missing()]).toEqual([history, []]);
});

test.each([true, false])(
  'expired entries are uploaded again only without the marker: %s',
  (hasMarker) => {
    const { cluster, store, rest, write, leader, names } = archiving();
    store.downFor = [cluster.follower()];
    write(3);
    rest();
    const folder = logFolder(leader().history.id);
    const marker = { ...names().at(-1), first: 0, fingerprint: 0, kind: 'expired' };
    for (const name of names()) store.objects.delete(folder + formatSegmentName(name));
    if (hasMarker) store.objects.set(folder + formatSegmentName(marker), new Uint8Array(0));
    store.downFor = [];
    rest();
    expect(names().map(({ kind }) => kind)).toEqual([hasMarker ? 'expired' : 'segment']);
  },
);

test('followers upload nothing that is on a later page of the listing', () => {
  const { cluster, store, rest, write } = archiving({ pageSize: 1 });
  for (let round = 0; round < 3; round += 1) {
    write(1);
    rest();
  }
  expect(store.writers).toEqual(Array(3).fill(cluster.leader()));
});

test('a command that a restarted leader takes before it has applied its log is not dated early', () => {
  const { cluster, store, rest, restart, write, leader, names } = archiving({ everyEntries: 1000 });
  write(1);
  rest();
  restart(...ALL);
  while (!ALL.some((id) => cluster.replica(id).raft.role === 'leader')) cluster.run(0.25);
  expect(leader().appliedIndex).toBe(0);
  const sentAt = cluster.now;
  write(1);
  rest();
  const [{ id }, name] = [leader().history, names().at(-1)];
  const { entries } = decodeSegment(
    id,
    name,
    store.objects.get(logFolder(id) + formatSegmentName(name)),
  );
  expect(entries.at(-1).date).toBeGreaterThanOrEqual(sentAt);
});
