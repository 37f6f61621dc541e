/**
 * Proves: a member that joins under constant writes needs one snapshot, since the log after it
 * stays on the leader's disk meanwhile, and it votes only when it has applied what it received.
 */
import path from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { KvMachine, put } from '../../../packages/kv/src/index.ts';
import type { MachineOnDisk, RowStore, SavedState } from '../../../packages/replica/src/index.ts';
import { FrozenRows } from '../../../packages/replica/src/rows/frozen-rows.ts';
import { RowReads } from '../../../packages/replica/src/rows/row-reads.ts';
import { StateOnDisk } from '../../../packages/replica/src/rows/state-on-disk.ts';
import type { Sessions } from '../../../packages/replica/src/sessions/sessions.ts';
import { command, NodeCluster } from '../../tools/members.ts';

let cluster: NodeCluster;
afterEach(() => cluster?.stop());

test('a member that joins while clients write needs one snapshot, and votes when it has read it', async () => {
  const raft = { electionTimeoutMin: 1000, electionTimeoutMax: 2000, heartbeatInterval: 50 };
  const onDisk = {
    state: 'disk',
    storage: undefined,
    raft: { ...raft, snapshotChunkBytes: 4000, maxInflightMessages: 2 },
    snapshot: { everyEntries: 20, keep: 0 },
  } as const;
  cluster = await NodeCluster.start(0);
  const at = (id: number) => ({ ...onDisk, directory: path.join(cluster.directory, `d${id}`) });
  const places = { peerAddress: '127.0.0.1:0', clientAddress: '127.0.0.1:0' };
  const members = [{ id: 1, name: 'n1', ...places }];
  const start = { how: 'bootstrap', clusterId: 'test', id: 1, members } as const;
  const leader = await cluster.boot(1, { ...at(1), start });
  const value = 'x'.repeat(4000);
  let isOver = false;
  let written = 0;
  const write = async (): Promise<void> => {
    while (!isOver) {
      const reply = await leader.request(command(put('', `k${written % 200}`, value)));
      if (reply.type === 'Ok') written += 1;
    }
  };
  const writers = Array.from({ length: 4 }, write);
  await cluster.until('a state of 200 chunks', () => written > 200);

  const appliedAtPromotion: number[] = [];
  cluster.onEvent = (event, node) => {
    if (node !== 1 || event.type !== 'Raft' || event.event.type !== 'ConfigurationInForce') return;
    const joined = event.event.configuration.members.find(({ id }) => id === 2);
    if (joined?.role === 'voter') appliedAtPromotion.push(cluster.node(2).status().appliedIndex);
  };
  const before = leader.status().firstIndex;
  const endpoints = [leader.clientAddress];
  const joiner = await cluster.boot(2, { ...at(2), start: { how: 'join', endpoints } });
  await cluster.until('a voter', () => appliedAtPromotion.length > 0);
  isOver = true;
  await Promise.all(writers);
  await cluster.converged();

  const installed = cluster.events.flatMap((event) =>
    event.type === 'Raft' && event.event.type === 'SnapshotInstalled' ? [event.event.snapshot] : [],
  );
  expect(installed).toHaveLength(1);
  // Its bytes became rows as they arrived, and are stored nowhere else.
  expect(installed[0]!.size).toBe(0);
  expect(appliedAtPromotion[0]).toBeGreaterThan(installed[0]!.lastIncludedIndex);
  // The log in memory was compacted beyond the snapshot during the transfer.
  expect(leader.status().firstIndex).toBeGreaterThan(before + 20);
  expect(joiner.status().stateDigest).toBe(leader.status().stateDigest);
});

test('a long backlog is applied in parts, so that the member answers in between', () => {
  const store = { get: () => undefined, write: () => {} } as unknown as RowStore;
  const policy = { batchBytes: 1000, mostBytes: 100_000 };
  const disk = new StateOnDisk(store, new KvMachine().disk, null, policy);
  const sessions = { takeChanged: () => [] } as unknown as Sessions;
  const endTurn = () =>
    disk.write(
      0,
      sessions,
      () => ({}) as SavedState,
      () => 0,
    );
  const applied = (): number => {
    let entries = 0;
    for (; !disk.isFull; entries += 1) disk.rows.put(`${disk.rows.bytes}`, new Uint8Array(400));
    endTurn();
    return entries;
  };
  expect(applied()).toBe(4);
  expect(disk.isWriting).toBe(true);
  // The disk does not answer. Each turn applies for the same time, until too many writes are
  // pending.
  expect([applied(), applied(), applied()]).toEqual([4, 4, 4]);
  while (applied() > 0);
  expect(disk.rows.bytes).toBeGreaterThanOrEqual(policy.mostBytes);
});

test('the disk reads the next page of a snapshot while one is used, and no further', () => {
  const asked: number[] = [];
  const read = (token: number) => asked.push(token);
  const store = { read, freeze: () => 1, release: () => {} } as unknown as RowStore;
  const reads = new RowReads(store);
  const machine = { encoder: () => (page) => [page.length] } as unknown as MachineOnDisk;
  const saved = { level: 1, clusterTime: 0, dropped: [] } as unknown as SavedState;
  const frozen = new FrozenRows(store, reads, machine, saved);
  const arrive = (rows: number) => {
    const page = Array.from({ length: rows }, (_, i) => ({
      key: `m${i}`,
      value: new Uint8Array(),
    }));
    reads.arrived(asked.at(-1)!, page, rows === 0);
  };

  const header = frozen.next().value;
  expect(header).not.toBeNull();
  arrive(0);
  expect(frozen.next().value).toBeNull();
  expect(asked).toHaveLength(2);
  arrive(1);
  expect(asked).toHaveLength(3);
  arrive(2);
  expect(asked).toHaveLength(3);
  expect([frozen.next().value, frozen.next().value]).not.toContain(null);
  expect(frozen.next().value).toBeNull();
  expect(asked).toHaveLength(4);
});
