/** Proves: in a cluster with tokens, each protocol grants and refuses access in its own format. */
import { once } from 'node:events';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import type { Access, ProtocolName } from '../../packages/api/src/index.ts';
import { ApiCluster } from '../tools/members.ts';
import { ask } from './http-client.ts';
import { exchange } from './raftnode-client.ts';

const ROLES: Record<string, Access> = { reader: 'read', writer: 'write', boss: 'admin' };
const access = (token: string): Access => ROLES[token] ?? 'none';
let cluster: ApiCluster;
const at = {} as Record<ProtocolName, string>;

beforeAll(async () => {
  cluster = await ApiCluster.start('raftnode', 1, { access });
  const [only] = cluster.members;
  at.raftnode = only!.api.address;
  for (const protocol of ['distraft', 'uring', 'raftify'] as const) {
    at[protocol] = (await cluster.also(only!, protocol, { access })).address;
  }
});
afterAll(() => cluster.stop());

const bearer = (token: string) => ({ authorization: `Bearer ${token}` });

test('raftnode accepts a token in the request object, and does not echo it', async () => {
  const port = Number(at.raftnode.split(':')[1]);
  const put = { type: 'put', key: 'k', value: 1 };
  const get = { type: 'get', key: 'k' };
  expect(await exchange(port, put)).toMatchObject({ success: false, code: 'UNAUTHORIZED' });
  expect(await exchange(port, { ...put, token: 'reader' })).toMatchObject({ success: false });
  expect(await exchange(port, { ...put, token: 'writer' })).toMatchObject({ success: true });
  expect(await exchange(port, { ...get, token: 'reader' })).toEqual({
    type: 'get',
    data: { ...get, value: 1 },
  });
  expect(await exchange(port, get)).toMatchObject({ data: null, code: 'UNAUTHORIZED' });
  expect(await exchange(port, { type: 'ping' })).toMatchObject({ is_alive: true });
});

test.each([
  ['distraft', 'GET', '/k', 'POST', '/k', new URLSearchParams({ value: 'v' }), 200],
  ['uring', 'GET', '/kv/k', 'POST', '/kv/k', '{"value":"v"}', 201],
  ['raftify', 'GET', '/store/k', 'PUT', '/store/k/v', undefined, 200],
] as const)(
  '%s accepts a bearer token in the Authorization header',
  async (name, get, path, write, to, body, done) => {
    const base = at[name];
    expect(await ask(base, write, to, body, bearer('writer'))).toMatchObject({ status: done });
    expect(await ask(base, get, path, undefined, bearer('reader'))).toMatchObject({ status: 200 });
    expect(await ask(base, get, path)).toMatchObject({ status: 401 });
    expect(await ask(base, write, to, body, bearer('reader'))).toMatchObject({ status: 401 });
    expect(await ask(base, write, to, body, bearer('nobody'))).toMatchObject({ status: 401 });
  },
);

test('uring: membership routes need the admin role; a socket has the role of its token', async () => {
  expect(await ask(at.uring, 'POST', '/uring/1', undefined, bearer('writer'))).toMatchObject({
    status: 401,
  });
  expect(await ask(at.uring, 'POST', '/uring/1', undefined, bearer('boss'))).toMatchObject({
    status: 200,
  });
  const socket = new WebSocket(`ws://${at.uring}/uring`, { headers: bearer('reader') });
  await once(socket, 'open');
  const codeOf = async (cmd: unknown): Promise<number> => {
    socket.send(JSON.stringify({ As: { protocol: 'KV', cmd } }));
    return JSON.parse(String((await once(socket, 'message'))[0])).code;
  };
  expect(await codeOf({ Get: { rid: 1, key: 'k' } })).toBe(200);
  expect(await codeOf({ Put: { rid: 1, key: 'k', store: 1 } })).toBe(401);
  socket.close();
  await once(socket, 'close');
});

test("uring: an open socket follows its token's role, and gets no events once it is removed", async () => {
  ROLES.leaked = 'write';
  const socket = new WebSocket(`ws://${at.uring}/uring`, { headers: bearer('leaked') });
  await once(socket, 'open');
  const next = async () => JSON.parse(String((await once(socket, 'message'))[0]));
  const codeOf = async (cmd) => {
    socket.send(JSON.stringify({ As: { protocol: 'KV', cmd } }));
    return (await next()).code;
  };
  const [get, put] = [{ Get: { key: 'own' } }, { Put: { key: 'own', store: 1 } }];
  const change = () => ask(at.uring, 'POST', '/kv/secret', '{"value":"v"}', bearer('writer'));
  expect(await codeOf(put)).toBe(201);

  ROLES.leaked = 'read';
  expect([await codeOf(put), await codeOf(get)]).toEqual([401, 200]);
  socket.send(JSON.stringify({ Subscribe: { rid: 1, channel: 'kv' } }));
  expect(await next()).toMatchObject({ code: 200 });
  expect((await Promise.all([next(), change()]))[0]).toHaveProperty('Msg');

  delete ROLES.leaked;
  expect(await codeOf(get)).toBe(401);
  const ended = Promise.race([next(), once(socket, 'close').then(([code]) => code)]);
  await change();
  expect(await ended).toBe(1008);
});
