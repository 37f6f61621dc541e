/**
 * Proves how each protocol reports a refused write and one of unknown outcome, which read
 * consistency it requests, and which membership events uring pushes.
 */
import { once } from 'node:events';
import { afterEach, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { type OpenedApi, openApi, type ProtocolName } from '../../packages/api/src/index.ts';
import type { ClientReply } from '../../packages/replica/src/index.ts';
import { GatewayDouble, member } from './gateway-double.ts';
import { ask } from './http-client.ts';
import { exchange } from './raftnode-client.ts';
import { RedisPeer } from './redis-peer.ts';

const UNKNOWN: ClientReply = { type: 'Unknown', index: 0, term: 0 };
const REFUSED: ClientReply = { type: 'Refused', code: 'NO_LEADER', leader: 0 };

let api: OpenedApi;
afterEach(() => api.stop());

async function at(protocol: ProtocolName, reply: ClientReply): Promise<GatewayDouble> {
  const gateway = new GatewayDouble(() => reply, [member(1, 'one')]);
  const listen = { host: '127.0.0.1', port: 0 };
  api = await openApi({ protocol, gateway, listen, isClientAddress: true });
  return gateway;
}

test.each([
  [UNKNOWN, null, 504],
  [REFUSED, false, 503],
])('a write that ends as %o: raftnode says %o, HTTP %i', async (reply, output, status) => {
  const code = reply.type === 'Unknown' ? 'UNKNOWN' : 'NO_LEADER';
  await at('raftnode', reply);
  const put = { type: 'put', key: 'k', value: 1 };
  const answered = await exchange(Number(api.address.split(':')[1]), put);
  expect(answered).toMatchObject({ type: 'put', success: output, data: output, code });
  await api.stop();
  await at('uring', reply);
  expect(await ask(api.address, 'POST', '/kv/k', { value: 1 })).toMatchObject({ status });
  await api.stop();
  await at('raftify', reply);
  expect(await ask(api.address, 'PUT', '/store/k/v')).toMatchObject({ status });
});

test('a full-disk error does not send the client to look for a leader', async () => {
  const message = 'The disk is full: the volume of /data has 3 MiB free';
  for (const protocol of ['redis', 'uring'] as const) {
    const gateway = await at(protocol, REFUSED);
    gateway.problems = [{ code: 'DISK_FULL', subject: '', since: 0, sentence: message }];
    const peer = await RedisPeer.connect({ port: Number(api.address.split(':')[1]) });
    const output =
      protocol === 'redis'
        ? await peer.ask('SET', 'k', 'v')
        : JSON.stringify((await ask(api.address, 'POST', '/kv/k', { value: 1 })).body);
    expect(output).toContain(message);
    peer.end();
    await api.stop();
  }
});

test('a member that cannot read its state still answers the setup commands of Redis clients', async () => {
  await at('redis', REFUSED);
  const peer = await RedisPeer.connect({ port: Number(api.address.split(':')[1]) });
  const info = String(await peer.ask('INFO'));
  expect(info).toMatch(/redis_version:.*role:master.*# Keyspace\s*$/s);
  peer.end();
});

test('a member of uring that has no cluster yet says so without waiting for a leader', async () => {
  const gateway = new GatewayDouble(() => REFUSED, [member(1, 'one')]);
  const reason = { code: 'NOT_JOINED', sentence: 'No cluster yet.', isDefinite: true };
  const membership = { add: async () => null, waiting: () => reason };
  api = await openApi({
    protocol: 'uring',
    gateway,
    listen: { host: '127.0.0.1', port: 0 },
    isClientAddress: true,
    membership,
  });
  for (const [method, path, body] of [
    ['GET', '/kv/k'],
    ['POST', '/data/k', { value: 1 }],
    ['GET', '/mring'],
    ['POST', '/node/3'],
  ] as const) {
    expect(await ask(api.address, method, path, body)).toMatchObject({
      body: { code: 'NOT_JOINED' },
    });
  }
  expect(gateway.asked).toEqual([]);
});

test('raftify reads linearizably, and stale only where it is asked to', async () => {
  const gateway = await at('raftify', REFUSED);
  await ask(api.address, 'GET', '/store/k');
  await ask(api.address, 'GET', '/store/k?stale');
  expect(gateway.asked).toMatchObject([{ mode: 'linearizable' }, { mode: 'stale' }]);
});

test('raftify reports a sketch as the wrong type, not as missing', async () => {
  const value = { status: 'refused', code: 'WRONG_TYPE', reason: 'the key holds a sketch' };
  await at('raftify', { type: 'Ok', index: 1, term: 1, value } as ClientReply);
  const { status, body } = await ask(api.address, 'GET', '/store/h');
  expect([status, body]).toEqual([400, 'WRONG_TYPE: the key holds a sketch.']);
});

test('uring notifies subscribers of added and removed members, and of missed changes', async () => {
  const gateway = await at('uring', REFUSED);
  const socket = new WebSocket(`ws://${api.address}/uring`);
  await once(socket, 'open');
  const messages: unknown[] = [];
  socket.on('message', (data) => messages.push(JSON.parse(String(data))));
  for (const channel of ['kv', 'uring']) {
    socket.send(JSON.stringify({ Subscribe: { rid: 1, channel } }));
    await once(socket, 'message');
  }
  messages.length = 0;
  const [one, two] = [member(1, 'one'), member(2, 'two')];
  gateway.members = [one, two];
  gateway.notifyRole('leader');
  gateway.members = [one];
  gateway.notifyRole('leader');
  gateway.onLost();
  while (messages.length < 3) await once(socket, 'message');
  expect(messages).toEqual([
    { Msg: { channel: 'uring', msg: { AddNode: { node: 1, new_node: 2 } } } },
    { Msg: { channel: 'uring', msg: { RemoveNode: { node: 1, old_node: 2 } } } },
    { Msg: { channel: 'kv', msg: { Lost: {} } } },
  ]);
  socket.close();
  await once(socket, 'close');
});
