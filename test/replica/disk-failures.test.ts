/**
 * Proves when a member stops because of its disk or its memory, and what it reads on a full disk.
 */
import { expect, test, vi } from 'vitest';
import { Backlog } from '../../packages/replica/src/backlog.ts';
import { UnsavedRows } from '../../packages/replica/src/rows/unsaved-rows.ts';
import { TestCluster } from './cluster.ts';

test.each([
  ['NO_SPACE', null],
  ['EIO', expect.objectContaining({ code: 'EIO' })],
])('a bootstrap write is repeated only if the disk was full: %s', (code, death) => {
  const cluster = new TestCluster({ unbound: true });
  const member = cluster.member(1);
  member.disk.failNext = { what: 'bootstrap', code };
  cluster.run(500);
  expect([member.disk.failNext, member.death]).toEqual([null, death]);
  if (death === null) expect(member.replica.bootstrap).toBeNull();
});

function restartedFromSnapshot(options) {
  const cluster = new TestCluster({ members: 1, own: () => options });
  cluster.add(cluster.leader(), 'a', 1);
  cluster.call(1, { type: 'Snapshot' });
  cluster.crash(1);
  cluster.start(1);
  return cluster;
}

test('a member stops before it loads a state that exceeds its memory', () => {
  const start = () => {
    const cluster = restartedFromSnapshot({ capacity: { bytes: 1, heapBytes: 1 } });
    cluster.run(50);
    throw cluster.member(1).death;
  };
  expect(start).toThrow(/more than the 0 MiB of memory .* Start the member with more memory/);
});

test('unreadable rows stop a member with its state in memory only while it loads that state', () => {
  const fail = (cluster) => () => cluster.replica(1).rowsFailed(0, 1, 'EIO');
  expect(fail(restartedFromSnapshot())).toThrow('cannot read its state from the disk (EIO)');
  const loaded = restartedFromSnapshot();
  loaded.run(50);
  expect(fail(loaded)).not.toThrow();
});

test('an entry that cannot be read back stops the member, unless a snapshot has replaced it', () => {
  const failAt = (applied) => {
    const state = { index: 4 };
    const backlog = new Backlog({
      id: 1,
      state,
      config: {},
      raft: { log: { entryAt() {} } },
      store: { readEntries() {} },
    });
    backlog.add([{ index: 9 }]);
    expect([...backlog]).toEqual([]);
    state.index = applied;
    return backlog.arrived(5, []);
  };
  expect(() => failAt(4)).toThrow('member 1 cannot read entry 5 back from its log');
  expect(failAt(7)).toBe(true);
});

test('pages of rows include the changes that a full disk has refused, and none is empty', () => {
  const pending = [];
  const reads = { read: (_, from, __, arrive) => pending.push({ from, arrive }), forget: vi.fn() };
  const changes = { e: { key: 'e' }, a: null, b: { key: 'b' } };
  const rows = new UnsavedRows(reads, new Map(Object.entries(changes)));
  const take = vi.fn();
  rows.read(1, '', 'z', take);
  pending[0].arrive([{ key: 'a' }], false);
  pending[1].arrive([{ key: 'c' }], false);
  expect(pending[1].from).toBe('a\0');
  expect(take.mock.calls).toEqual([[[{ key: 'b' }, { key: 'c' }], false]]);
  rows.forget();
  expect(reads.forget).toHaveBeenCalledWith(2);
});
