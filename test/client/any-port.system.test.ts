/**
 * Proves that a client keeps the address it was given, and does not crash, when a member announces
 * port 0.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { connect } from 'seedraft/client';
import { expect, test } from 'vitest';
import { KvMachine } from '../../packages/kv/src/index.ts';
import { startNode } from '../../packages/node/src/index.ts';

test('writes reach a member whose configuration names port 0', async () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'seedraft-any-port-'));
  const anyPort = { host: '127.0.0.1', port: 0 };
  const addresses = { peerAddress: '127.0.0.1:0', clientAddress: '127.0.0.1:0' };
  const members = [{ id: 1, name: 'n1', ...addresses }];
  const started = await startNode({
    directory,
    machine: () => new KvMachine(),
    peerListen: anyPort,
    clientListen: anyPort,
    start: { how: 'bootstrap', clusterId: 'one', id: 1, members },
    log: () => {},
  });
  if (!started.ok) throw new Error(started.sentence);
  const client = await connect({ endpoints: [started.node.clientAddress] });
  try {
    expect(await client.kv('default').put('k', 'v')).toMatchObject({ status: 'stored' });
    expect((await client.status()).leaderAddress).toBe('127.0.0.1:0');
    expect(await client.kv('default').get('k')).toMatchObject({ value: 'v' });
  } finally {
    await client.close();
    await started.node.stop();
    rmSync(directory, { recursive: true, force: true });
  }
});
