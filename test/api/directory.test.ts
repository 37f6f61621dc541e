/**
 * Proves which addresses are given to clients. A restored backup holds the protocol addresses of
 * the old cluster's members, under ids that the new cluster reuses. No client may be sent there.
 */

import { afterEach, expect, test } from 'vitest';
import { type OpenedApi, openApi, type ProtocolName } from '../../packages/api/src/index.ts';
import type { KvValue } from '../../packages/kv/src/index.ts';
import { GatewayDouble, member } from './gateway-double.ts';
import { ask } from './http-client.ts';
import { exchange } from './raftnode-client.ts';

const THERE = '127.0.0.1:9002';
let api: OpenedApi;
afterEach(() => api.stop());

/**
 * Creates a follower of member 2, whose state holds `announced` as that member's address. Id 3 is
 * reserved but unused.
 */
async function following(protocol: ProtocolName, announced: KvValue, incarnation = 'two') {
  const ticket = member(3, '', { name: '', clientAddress: '', role: 'learner' });
  const members = [member(1, 'one'), member(2, incarnation), ticket];
  const gateway = new GatewayDouble((request) => {
    const [verb] = (request.type === 'Query' ? request.query : []) as readonly string[];
    const item = { key: `${protocol}/2`, value: announced };
    const scanned = { status: 'scanned', items: [item], more: false };
    const value = verb === 'scan' ? scanned : { status: 'missing' };
    return { type: 'Ok', index: 1, term: 1, value } as never;
  }, members);
  gateway.leader = 2;
  api = await openApi({ protocol, gateway, listen: { host: '127.0.0.1', port: 0 } });
  return gateway;
}

test.each<[string, KvValue, string?]>([
  ['another cluster, before addresses named theirs', THERE],
  ['another cluster', ['there', 'two', THERE]],
  ['another data directory', ['here', 'before', THERE]],
  ['a member that is bound to nothing yet', ['here', '', THERE], ''],
  ['nothing that is an address', ['here', 'two', 5]],
])(
  'an announcement by %s is ignored, and the request is answered locally',
  async (_, announced, incarnation) => {
    await following('distraft', announced, incarnation);
    expect(await ask(api.address, 'GET', '/k')).toMatchObject({ status: 200, body: { ok: true } });
    const { body } = await ask(api.address, 'GET', '/');
    const { members } = (body as { status: { members: object } }).status;
    expect(Object.keys(members)).toEqual(['n1']);
  },
);

test('an announcement by a member of this cluster is used; an unused id has no address', async () => {
  const gateway = await following('distraft', ['here', 'two', THERE]);
  const { status, headers } = await ask(api.address, 'GET', '/k');
  expect([status, headers.get('location')]).toEqual([302, `http://${THERE}/k`]);
  const { body } = await ask(api.address, 'GET', '/');
  expect(body).toMatchObject({
    status: { members: { n2: ['127.0.0.1', 7002, '127.0.0.1', 9002] } },
  });
  expect((body as { status: { members: object } }).status.members).not.toHaveProperty('n3');
  const put = gateway.asked.find(({ type }) => type === 'Command');
  const own = ['put', '$api', 'distraft/1', ['here', 'one', api.address]];
  expect((put as { command: readonly unknown[] }).command.slice(0, 4)).toEqual(own);
});

test('raftnode omits members that have no address or serve another protocol there', async () => {
  const gateway = await following('raftnode', THERE);
  const port = Number(api.address.split(':')[1]);
  expect(await exchange(port, { type: 'peers' })).toEqual({ type: 'peers', peers: [api.address] });
  gateway.leader = 1;
  expect(await exchange(port, { type: 'peers' })).toEqual({ type: 'peers', peers: [] });
});

test('an unused id has no address when all members serve the protocol on their client port', async () => {
  const gateway = await following('raftnode', null);
  await api.stop();
  const listen = { host: '127.0.0.1', port: 0 };
  api = await openApi({ protocol: 'raftnode', gateway, listen, isClientAddress: true });
  const peers = ['127.0.0.1:8001'];
  const port = Number(api.address.split(':')[1]);
  expect(await exchange(port, { type: 'peers' })).toEqual({ type: 'peers', peers });
});
