/**
 * Proves that three members in one process, over real TCP, elect a leader, commit, transfer
 * leadership, stop and restart without losing acknowledged writes.
 */
import { readFileSync } from 'node:fs';
import { afterEach, expect, test, vi } from 'vitest';
import { get, KvMachine, put } from '../../packages/kv/src/index.ts';
import type { ApplyContext } from '../../packages/replica/src/index.ts';
import { command, DEFAULT_TIMES, NodeCluster } from '../tools/members.ts';

let cluster: NodeCluster | null = null;
afterEach(async () => {
  await cluster?.stop();
  cluster = null;
});

const read = (key: string) =>
  ({ type: 'Query', mode: 'linearizable', query: get('', key) }) as const;

test('three members elect a leader, commit, and answer linearizable reads anywhere', async () => {
  cluster = await NodeCluster.start(3, DEFAULT_TIMES);
  const stored = await cluster.put('a', '1');
  expect(stored).toMatchObject({ type: 'Ok', value: { status: 'stored' } });
  for (const node of cluster.running()) {
    await cluster.until('it knows the leader', () => node.status().leader !== 0);
    expect(await node.request(read('a'))).toMatchObject({
      type: 'Ok',
      value: { status: 'found', item: { value: '1' } },
    });
  }
  await cluster.converged();
});

test('a stopping leader transfers leadership first, and returns as a follower with all data', async () => {
  cluster = await NodeCluster.start(3, DEFAULT_TIMES);
  await cluster.put('a', '1');
  const leader = await cluster.leader();
  const { term } = leader.status();
  await leader.stop();
  expect(await leader.stopped).toMatchObject({ code: 'STOPPED' });
  const next = await cluster.leader();
  // The stopping leader sent TimeoutNow, so nobody had to wait for an election timeout, and the
  // term has risen by exactly one.
  expect(next.status().term).toBe(term + 1);
  await cluster.put('b', '2');
  await cluster.boot(leader.id);
  await cluster.put('c', '3');
  await cluster.converged();
});

test('members that all stop at once do not wait for each other', async () => {
  cluster = await NodeCluster.start(3, {
    raft: { transferTimeout: 60_000 },
    limits: { stop: 600_000 },
  });
  await cluster.put('a', '1');
  await cluster.stop();
  expect(cluster.running()).toEqual([]);
});

test('a follower that was away gets a snapshot while writes go on', async () => {
  const snapshot = { everyEntries: 20, everyBytes: 1e9, keep: 2, storedBytes: 0 };
  const raft = {
    electionTimeoutMin: 150,
    electionTimeoutMax: 300,
    heartbeatInterval: 30,
    snapshotChunkBytes: 2000,
  };
  const three = await NodeCluster.start(3, { snapshot, raft });
  cluster = three;
  const leader = await cluster.leader();
  const away = cluster.running().find((node) => node.id !== leader.id)!;
  await away.stop();
  for (let i = 0; i < 100; i += 1) await cluster.put(`k${i}`, 'v'.repeat(500));
  // Keep writing, because a snapshot that is still due after the last write would not start until
  // the next entry.
  await cluster.until('a compacted log', async () => {
    await three.put('more', 'v');
    return three.running().every((node) => node.status().firstIndex > 50);
  });
  const back = await cluster.boot(away.id);
  for (let i = 0; i < 20; i += 1) await cluster.put(`l${i}`, 'w');
  await cluster.converged();
  expect(back.status().snapshotIndex).toBeGreaterThan(50);
  expect(cluster.events).toContainEqual(
    expect.objectContaining({
      type: 'Raft',
      node: away.id,
      event: expect.objectContaining({ type: 'SnapshotInstalled' }),
    }),
  );
});

test('a store failure stops its member with an error, and the others continue', async () => {
  cluster = await NodeCluster.start(3);
  await cluster.put('a', '1');
  const leader = await cluster.leader();
  cluster.nodes.find(({ id }) => id === leader.id)!.storage.breakDown('the disk is gone');
  expect(await leader.stopped).toEqual({ code: 'STORE_FAILED', sentence: 'the disk is gone' });
  const stopped = await cluster.event('Stopped', ({ node }) => node === leader.id);
  const report = JSON.parse(readFileSync(stopped.report, 'utf8'));
  expect(report).toMatchObject({ code: 'STORE_FAILED', status: { id: leader.id } });
  expect(report.lastMessages.length).toBeGreaterThan(10);
  await cluster.put('b', '2');
});

test('a state machine that breaks its contract stops every member, with a message', async () => {
  class Trap extends KvMachine {
    override apply(value: unknown, context: ApplyContext) {
      if (Array.isArray(value) && value[2] === 'trap') throw new Error('the trap');
      return super.apply(value, context);
    }
  }
  cluster = await NodeCluster.start(1, { machine: () => new Trap() });
  await cluster.put('a', '1');
  const node = cluster.node(1);
  expect(await node.request(command(put('', 'trap', '1')))).toMatchObject({ type: 'Unknown' });
  const { code, sentence } = await node.stopped;
  expect(code).toBe('MACHINE_ERROR');
  expect(sentence).toContain('the trap');
});

test('requests pending at a stop end as unknown (writes) or refused (reads)', async () => {
  const raft = { electionTimeoutMin: 2000, electionTimeoutMax: 4000, heartbeatInterval: 50 };
  cluster = await NodeCluster.start(3, { limits: { stop: 100 }, raft });
  await cluster.put('a', '1');
  const leader = await cluster.leader();
  await Promise.all(cluster.running().map((node) => node !== leader && node.stop()));
  const { lastIndex } = leader.status();
  const write = leader.request(command(put('', 'a', '2')));
  const read = leader.request({ type: 'Query', mode: 'linearizable', query: get('', 'a') });
  await cluster.until('an entry for the write', () => leader.status().lastIndex > lastIndex);
  await leader.stop();
  expect(await write).toMatchObject({ type: 'Unknown' });
  expect(await read).toMatchObject({ type: 'Refused', code: 'NOT_READY' });
});

test('a stop takes no longer than its limit, in virtual time', async () => {
  cluster = await NodeCluster.start(1, { limits: { stop: 600 } });
  await cluster.put('a', '1');
  cluster.nodes[0]!.storage.isStuck = true;
  const now = performance.now();
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  try {
    vi.advanceTimersByTime(Math.ceil(now));
    let isStopped = false;
    void cluster
      .node(1)
      .stop()
      .then(() => {
        isStopped = true;
      });
    await vi.advanceTimersByTimeAsync(500);
    expect(isStopped).toBe(false);
    await vi.advanceTimersByTimeAsync(101);
    expect(isStopped).toBe(true);
  } finally {
    vi.useRealTimers();
  }
});

test('a stop ends even when the disk hangs, and the others elect another leader', async () => {
  cluster = await NodeCluster.start(3, { limits: { stop: 600 } });
  await cluster.put('a', '1');
  const leader = await cluster.leader();
  cluster.nodes.find(({ id }) => id === leader.id)!.storage.isStuck = true;
  await leader.stop();
  expect(await leader.stopped).toMatchObject({ code: 'STOPPED' });
  await cluster.put('b', '2');
});
