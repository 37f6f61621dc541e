/**
 * Proves that a client behind one forwarded port works: it cannot reach the leader, so the member
 * that it reaches forwards its writes.
 */
import { connect } from 'seedraft/client';
import { afterEach, expect, test } from 'vitest';
import { freePort } from '../node/free-ports.ts';
import { NodeCluster } from '../tools/members.ts';

let cluster: NodeCluster;
afterEach(() => cluster.stop());

test('writes and reads go on while a member leads that the client cannot reach', async () => {
  cluster = await NodeCluster.start(0);
  const ports = [await freePort(), await freePort()];
  for (const id of [1, 2]) {
    const peerAddress = `127.0.0.1:${await freePort()}`;
    const clientAddress = id === 1 ? `127.0.0.1:${ports[0]}` : 'inside.invalid:7401';
    cluster.first.push({ id, name: `n${id}`, peerAddress, clientAddress });
  }
  const raft = { forwardProposals: true };
  for (const id of [1, 2]) {
    await cluster.boot(id, { raft, clientListen: { host: '127.0.0.1', port: ports[id - 1]! } });
  }
  await cluster.until('member 2 leads', async () => {
    const leader = await cluster.leader();
    if (leader.id === 2) return true;
    await leader.request({ type: 'TransferLeadership', target: 2 });
    return false;
  });
  const client = await connect({ endpoints: [`127.0.0.1:${ports[0]}`] });
  await client.kv().put('a', '1');
  expect((await client.kv().get('a'))?.value).toBe('1');
  expect(cluster.node(2).status().role).toBe('leader');
  await client.close();
});
