/**
 * Proves: interrupting a backup of a state on disk does not affect the member that sends it.
 */
import path from 'node:path';
import { openBackup } from 'seedraft/client';
import { afterEach, expect, test } from 'vitest';
import { put } from '../../../packages/kv/src/index.ts';
import { command, NodeCluster } from '../../tools/members.ts';

let cluster: NodeCluster;
afterEach(() => cluster?.stop());

test('a backup may be interrupted while the member reads its state', async () => {
  cluster = await NodeCluster.start(0);
  const places = { peerAddress: '127.0.0.1:0', clientAddress: '127.0.0.1:0' };
  const members = [{ id: 1, name: 'n1', ...places }];
  const start = { how: 'bootstrap', clusterId: 'test', id: 1, members } as const;
  const directory = path.join(cluster.directory, 'd1');
  const node = await cluster.boot(1, { state: 'disk', storage: undefined, directory, start });
  const value = 'x'.repeat(10_000);
  const write = (key: number) => node.request(command(put('', `k${key}`, value)));
  await Promise.all(Array.from({ length: 300 }, (_, key) => write(key)));

  for (let round = 0; round < 20; round += 1) {
    const backup = await openBackup({ endpoints: [node.clientAddress] });
    backup.close();
    expect(await write(round)).toMatchObject({ type: 'Ok' });
  }
  expect(cluster.running()).toEqual([node]);
});
