/**
 * Proves over real sockets: a backup is complete and consistent under writes, needs the admin role,
 * runs one at a time, and cannot be blocked for long by a client that does not read.
 */

import { once } from 'node:events';
import { createServer } from 'node:net';
import { type Backup, openBackup } from 'seedraft/client';
import { crc32c } from 'seedraft/codec';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { put } from '../../packages/kv/src/index.ts';
import { backupHeaderTuple, encodeClient, WIRE_VERSION } from '../../packages/wire/src/index.ts';
import { command, DEFAULT_TIMES, NodeCluster, type Overrides } from '../tools/members.ts';
import { RawClient } from './raw.ts';

let cluster: NodeCluster;
const raw: RawClient[] = [];
afterEach(async () => {
  for (const client of raw.splice(0)) client.socket.destroy();
  await cluster.stop();
});

const request = { type: 'Backup', mode: 'linearizable' } as const;

async function bytesOf({ chunks }: Backup): Promise<Uint8Array> {
  const all: Uint8Array[] = [];
  for await (const chunk of chunks) {
    expect(chunk.length).toBeLessThanOrEqual(256 * 1024);
    all.push(chunk);
  }
  return Buffer.concat(all);
}

/** `kibibytes` of state, more than sockets buffer. */
async function filled(size: number, kibibytes: number, overrides: Overrides = {}): Promise<void> {
  cluster = await NodeCluster.start(size, overrides);
  const value = 'x'.repeat(512 * 1024);
  for (let i = 0; i < kibibytes / 512; i += 1) await cluster.put(`k${i}`, value);
}

async function asking(address: string, token = ''): Promise<RawClient> {
  const client = new RawClient(address);
  raw.push(client);
  await client.hello(token);
  client.ask(1, request);
  return client;
}

test('a backup of any member is a consistent snapshot while writes continue', async () => {
  await filled(3, 1024, DEFAULT_TIMES);
  await cluster.bound();
  await cluster.converged();
  const leader = await cluster.leader();
  const follower = cluster.running().find(({ id }) => id !== leader.id)!;
  const { stateDigest, appliedIndex } = follower.status();
  // Longer than a timer of Node can be set for.
  const timeout = Infinity;
  const backup = await openBackup({ endpoints: [follower.clientAddress], timeout });
  expect(backup.about).toMatchObject({ clusterId: 'test', member: follower.id, stateDigest });
  expect(backup.about.index).toBe(appliedIndex);
  await cluster.put('k1', 'changed meanwhile');
  // This sends a cluster update to every client in the middle of the backup.
  await leader.request({ type: 'TransferLeadership', target: follower.id });
  const bytes = await bytesOf(backup);
  expect(bytes.length).toBeGreaterThan(1024 * 1024);
  const text = Buffer.from(bytes).toString('latin1');
  expect(text).not.toContain('changed meanwhile');
  const after = await openBackup({ endpoints: [follower.clientAddress] });
  expect(Buffer.from(await bytesOf(after)).toString('latin1')).toContain('changed meanwhile');
});

test('a backup skips members that do not answer, and needs the admin role', async () => {
  const tokens = [
    { token: 'reads', role: 'read' as const },
    { token: 'all', role: 'admin' as const },
  ];
  await filled(1, 512, { security: { clients: { tokens } } });
  const { clientAddress } = cluster.node(1);
  const endpoints = ['127.0.0.1:1', clientAddress];
  const backup = await openBackup({ endpoints, token: 'all' });
  expect(backup.address).toBe(clientAddress);
  await bytesOf(backup);
  const refused = { code: 'UNAUTHORIZED', outcome: 'not applied' };
  await expect(openBackup({ endpoints, token: 'reads' })).rejects.toMatchObject(refused);
  await expect(openBackup({ endpoints, token: 'none' })).rejects.toMatchObject(refused);
  const nobody = openBackup({ endpoints: ['127.0.0.1:1'], timeout: 300 });
  await expect(nobody).rejects.toMatchObject({ code: 'TIMEOUT' });
  const other = openBackup({ endpoints, token: 'all', clusterId: 'another' });
  await expect(other).rejects.toMatchObject({ code: 'WRONG_CLUSTER' });
});

test('backups run one at a time; a client that disconnects or stalls frees the slot', async () => {
  await filled(1, 12 * 1024, { limits: { stall: 700 } });
  const { clientAddress } = cluster.node(1);
  const first = await openBackup({ endpoints: [clientAddress] });
  const second = await asking(clientAddress);
  expect(await second.message()).toMatchObject({ reply: { code: 'OVERLOADED' } });
  // The count would make the member report that its clients make too many calls.
  expect((await cluster.node(1).metrics()).transport.clients.refusedRequests).toBe(0);
  first.close();
  await bytesOf(await openBackup({ endpoints: [clientAddress] }));

  const idle = await asking(clientAddress);
  idle.socket.pause();
  const { slowClients } = (await cluster.node(1).metrics()).transport.clients;
  expect(slowClients).toBe(0);
  // Writes continue, and the member drops the stalled client by itself.
  await cluster.put('meanwhile', 'x');
  await bytesOf(await openBackup({ endpoints: [clientAddress] }));
  expect((await cluster.node(1).metrics()).transport.clients.slowClients).toBe(1);
});

test('after a slowly read backup, the connection answers other requests', async () => {
  await filled(1, 4 * 1024, { limits: { stall: 5000 } });
  const client = await asking(cluster.node(1).clientAddress);
  client.ask(2, command(put('', 'late', '1')));
  let size = 0;
  let checksum = 0;
  let isOver = false;
  for (let answers = 0; answers < 2;) {
    const message = await client.message();
    if (message?.type === 'event' && message.value instanceof Uint8Array) {
      expect(isOver).toBe(false);
      size += message.value.length;
      checksum = crc32c(message.value, checksum);
      await new Promise((resolve) => setImmediate(resolve));
    } else if (message?.type === 'reply') {
      answers += 1;
      if (message.requestId === 2) continue;
      isOver = true;
      expect(message.reply).toMatchObject({ type: 'Ok', value: [size, checksum] });
    }
  }
});

test('a backup fails with an error code if its connection drops or its caller aborts', async () => {
  await filled(1, 12 * 1024, { limits: { stop: 500 } });
  const { clientAddress } = cluster.node(1);
  const abort = new AbortController();
  const aborted = await openBackup({ endpoints: [clientAddress], signal: abort.signal });
  abort.abort();
  await expect(bytesOf(aborted)).rejects.toMatchObject({ code: 'ABORTED' });
  const cut = await openBackup({ endpoints: [clientAddress] });
  await cluster.node(1).stop();
  await expect(bytesOf(cut)).rejects.toMatchObject({ code: 'CONNECTION_LOST' });
});

test('a backup whose member falls silent blames the member, and not a slow link', async () => {
  await filled(1, 0);
  const real = await openBackup({ endpoints: [cluster.node(1).clientAddress] });
  real.close();
  const member = { version: WIRE_VERSION, clusterId: 'c', id: 1, leader: 1, leaderAddress: '' };
  const value = backupHeaderTuple(real.about);
  const silent = createServer((socket) => {
    socket.on('error', () => {}).resume();
    socket.write(encodeClient({ type: 'welcome', ...member, credits: 1 }));
    socket.write(encodeClient({ type: 'event', requestId: 1, index: 1, value }));
  });
  await once(silent.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void silent.close());
  const backup = await openBackup({
    endpoints: [`127.0.0.1:${silent.address().port}`],
    silence: 50,
  });
  await expect(bytesOf(backup)).rejects.toThrow('after 0 bytes: the member does not answer');
});

test('a member that falls silent after its welcome does not use up the whole timeout', async () => {
  await filled(1, 512);
  const welcome = { version: WIRE_VERSION, clusterId: 'test', id: 2, leader: 0, leaderAddress: '' };
  let asked = 0;
  const silent = createServer((socket) => {
    asked += 1;
    socket
      .on('error', () => {})
      .resume()
      .write(encodeClient({ type: 'welcome', ...welcome, credits: 1 }));
  });
  await once(silent.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void silent.close());
  const endpoints = [`127.0.0.1:${silent.address().port}`, cluster.node(1).clientAddress];
  const backup = await openBackup({ endpoints, silence: 50, timeout: 3_600_000 });
  backup.close();
  expect([asked > 0, backup.address]).toEqual([true, endpoints[1]]);
});
