/**
 * What each protocol says of a write whose outcome nobody knows, of a refused one, how fresh a read
 * it asks for, and what uring pushes of members.
 */
import { once } from 'node:events';
import { type OpenedApi, openApi, type ProtocolName } from 'seedraft/api';
import type { ClientReply } from 'seedraft/replica';
import { afterEach, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { GatewayDouble, member } from './gateway-double.ts';
import { ask } from './http-client.ts';
import { exchange } from './launcher.ts';
import { RedisPeer } from './redis-peer.ts';

const UNKNOWN: ClientReply = { type: 'Unknown', index: 0, term: 0 };
const REFUSED: ClientReply = { type: 'Refused', code: 'NO_LEADER', leader: 0 };

let api: OpenedApi;
afterEach(() => api.stop());

async function at(protocol: ProtocolName, reply: ClientReply): Promise<GatewayDouble> {
  const door = new GatewayDouble(() => reply, [member(1, 'one')]);
  const listen = { host: '127.0.0.1', port: 0 };
  api = await openApi({ protocol, door, listen, isClientAddress: true });
  return door;
}

test.each([
  [UNKNOWN, null, 504],
  [REFUSED, false, 503],
])('a write that ends as %o: raftnode says %o, HTTP %i', async (reply, said, status) => {
  const code = reply.type === 'Unknown' ? 'UNKNOWN' : 'NO_LEADER';
  await at('raftnode', reply);
  const put = { type: 'put', key: 'k', value: 1 };
  const answered = await exchange(Number(api.address.split(':')[1]), put);
  expect(answered).toMatchObject({ type: 'put', success: said, data: said, code });
  await api.stop();
  await at('uring', reply);
  expect(await ask(api.address, 'POST', '/kv/k', { value: 1 })).toMatchObject({ status });
  await api.stop();
  await at('raftify', reply);
  expect(await ask(api.address, 'PUT', '/store/k/v')).toMatchObject({ status });
});

test('where the disk is full, no leader is asked for', async () => {
  const sentence = 'The disk is full: the volume of /data has 3 MiB free';
  for (const protocol of ['redis', 'uring'] as const) {
    const door = await at(protocol, REFUSED);
    door.problems = [{ code: 'DISK_FULL', subject: '', since: 0, sentence }];
    const peer = await RedisPeer.connect({ port: Number(api.address.split(':')[1]) });
    const said =
      protocol === 'redis'
        ? await peer.ask('SET', 'k', 'v')
        : JSON.stringify((await ask(api.address, 'POST', '/kv/k', { value: 1 })).body);
    expect(said).toContain(sentence);
    peer.end();
    await api.stop();
  }
});

test('Redis clients learn of a member that cannot read its state what they need to use it', async () => {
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
    door: gateway,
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
  const door = await at('raftify', REFUSED);
  await ask(api.address, 'GET', '/store/k');
  await ask(api.address, 'GET', '/store/k?stale');
  expect(door.asked).toMatchObject([{ mode: 'linearizable' }, { mode: 'stale' }]);
});

test('raftify says of a sketch that it is no value, not that it is missing', async () => {
  const value = { status: 'refused', code: 'WRONG_TYPE', reason: 'the key holds a sketch' };
  await at('raftify', { type: 'Ok', index: 1, term: 1, value } as ClientReply);
  const { status, body } = await ask(api.address, 'GET', '/store/h');
  expect([status, body]).toEqual([400, 'WRONG_TYPE: the key holds a sketch.']);
});

test('uring tells its subscribers of members that come and go, and of changes that were missed', async () => {
  const door = await at('uring', REFUSED);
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
  door.members = [one, two];
  door.notifyRole('leader');
  door.members = [one];
  door.notifyRole('leader');
  door.onLost();
  while (messages.length < 3) await once(socket, 'message');
  expect(messages).toEqual([
    { Msg: { channel: 'uring', msg: { AddNode: { node: 1, new_node: 2 } } } },
    { Msg: { channel: 'uring', msg: { RemoveNode: { node: 1, old_node: 2 } } } },
    { Msg: { channel: 'kv', msg: { Lost: {} } } },
  ]);
  socket.close();
  await once(socket, 'close');
});
