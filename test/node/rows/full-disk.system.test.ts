/**
 * Proves: with the state on disk, a full disk does not prevent a backup with every acknowledged
 * change; and a snapshot, which needs the disk, is refused instead of waiting.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { openBackup } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { hexOf } from '../../../packages/codec/src/index.ts';
import { flush, KvMachine, put, remove } from '../../../packages/kv/src/index.ts';
import { startNode } from '../../../packages/node/src/index.ts';
import { ClusterTime, ReplicatedState } from '../../../packages/replica/src/index.ts';
import {
  beginJoin,
  createDirectory,
  openDirectory,
} from '../../../packages/store/src/level/index.ts';
import { command } from '../../tools/members.ts';

async function memberWithDisk(disk: { isFull: boolean }) {
  const directory = mkdtempSync(path.join(tmpdir(), 'seedraft-full-'));
  const members = [{ id: 1, name: 'n1', peerAddress: '127.0.0.1:0', clientAddress: '127.0.0.1:0' }];
  const open = async (events, onFailure) => {
    const opened = await openDirectory({
      directory,
      durability: 'default',
      state: 'disk',
      events,
      onFailure,
    });
    if (opened.outcome !== 'open') return opened;
    const rows = opened.rows!;
    const write = rows.write.bind(rows);
    rows.write = (token, batch) => {
      if (disk.isFull) setImmediate(() => events.rowsFailed(token, 'NO_SPACE'));
      else write(token, batch);
    };
    return opened;
  };

  const started = await startNode({
    directory,
    state: 'disk',
    machine: () => new KvMachine(),
    peerListen: { host: '127.0.0.1', port: 0 },
    clientListen: { host: '127.0.0.1', port: 0 },
    start: { how: 'bootstrap', clusterId: 'full', id: 1, members },
    storage: {
      open,
      beginJoin: (identity) => beginJoin(directory, identity),
      create: (identity, configuration) => createDirectory(directory, identity, configuration),
    },
  });
  if (!started.ok) throw new Error(started.sentence);
  onTestFinished(async () => {
    await started.node.stop();
    rmSync(directory, { recursive: true });
  });
  await expect.poll(() => started.node.status().appliedIndex).toBeGreaterThan(0);
  return started.node;
}

/** Makes a backup, checks that it restores the member's state, and returns its index. */
async function backedUp(address: string, mode: 'linearizable' | 'stale') {
  const { about, chunks } = await openBackup({ endpoints: [address], mode });
  const parts: Uint8Array[] = [];
  for await (const part of chunks) parts.push(part.slice());
  const state = new ReplicatedState(
    new KvMachine(),
    new ClusterTime(0),
    about.configuration,
    undefined,
  );
  const size = parts.reduce((sum, part) => sum + part.length, 0);
  state.restore({ ...state.metadata, size }, parts, 0);
  const { hi, lo } = state.digest();
  expect(hexOf(hi) + hexOf(lo)).toBe(about.stateDigest);
  return about.index;
}

test.each([0, 1500])('a backup from a full disk, with %i keys saved before', async (saved) => {
  const disk = { isFull: saved === 0 };
  const node = await memberWithDisk(disk);
  const batch = async (commands) => {
    const { command: _, ...session } = command(null);
    expect((await node.request({ ...session, type: 'Batch', commands })).type).toBe('Ok');
  };
  const keys = (count: number) => Array.from({ length: count }, (_, i) => `k${1000 + i}`);
  await batch(keys(saved).map((key) => put('kept', key, key)));
  await batch([put('flushed', 'old', 1), put('kept', 'long', 'x'.repeat(50_000))]);
  if (saved > 0) expect((await node.request({ type: 'Snapshot' })).type).toBe('Ok');

  disk.isFull = true;
  // Whole pages of saved rows are gone.
  await batch(keys(1200).map((key) => remove('kept', key)));
  expect(await node.request({ type: 'Snapshot' })).toMatchObject({ code: 'NO_SPACE' });
  await batch([flush('flushed'), put('flushed', 'new', 2), put('kept', 'k2400', 'y'.repeat(9000))]);
  await node.request({ type: 'OpenSession', timeout: 1e9 });

  for (const mode of ['linearizable', 'stale'] as const) {
    const before = node.status().appliedIndex;
    expect(await backedUp(node.clientAddress, mode)).toBeGreaterThanOrEqual(before);
  }
  disk.isFull = false;
  await expect.poll(() => node.request({ type: 'Snapshot' })).toMatchObject({ type: 'Ok' });
  await backedUp(node.clientAddress, 'linearizable');
});
