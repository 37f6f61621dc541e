/**
 * Proves that members redial by themselves after a network failure that drops packets without
 * closing connections. Here, old connections never carry data again. Redialling also shows them
 * that a process has ended.
 */
import { afterEach, expect, test } from 'vitest';
import { NodeCluster, type Overrides } from '../tools/members.ts';
import { freePort } from './free-ports.ts';
import { TcpProxy } from './proxy.ts';

let cluster: NodeCluster;
const proxies: TcpProxy[] = [];
afterEach(async () => {
  await cluster.stop();
  for (const proxy of proxies.splice(0)) proxy.close();
});

const places: Overrides[] = [];

/** Three members, each reached by the others through the proxy in its place. */
async function startBehindProxies(own: (id: number) => Overrides = () => ({})): Promise<void> {
  places.length = 0;
  cluster = await NodeCluster.start(0);
  const ports: number[] = [];
  for (const id of [1, 2, 3]) {
    const port = await freePort();
    const proxy = new TcpProxy(() => port);
    await proxy.listen();
    proxies.push(proxy);
    ports.push(port);
    const peerAddress = `127.0.0.1:${proxy.port}`;
    cluster.first.push({ id, name: `n${id}`, peerAddress, clientAddress: '' });
  }
  for (const { id, peerAddress } of cluster.first) {
    const peerListen = { host: '127.0.0.1', port: ports[id - 1]! };
    const advertise = { peer: peerAddress };
    places.push({ peerListen, advertise, clientListen: null, ...own(id) });
    await cluster.boot(id, places[id - 1]);
  }
}

const followsNobody = (): boolean => cluster.running().every((node) => node.status().leader === 0);

test('members reconnect and follow the leader after a network outage', async () => {
  await startBehindProxies();
  await cluster.put('a', '1');
  for (const proxy of proxies) proxy.lose();
  await cluster.until('nobody leads', followsNobody);
  for (const proxy of proxies) proxy.restore();
  await cluster.put('a', '2');
  await cluster.converged();
});

test('followers reconnect when the leader reports that only their link to it is dead', async () => {
  await startBehindProxies();
  await cluster.put('a', '1');
  const { id } = await cluster.leader();
  proxies[id - 1]!.lose();
  proxies[id - 1]!.restore();
  const isReached = (): boolean =>
    cluster.events.filter((event) => event.type === 'PeerConnected' && event.id === id).length >= 4;
  await cluster.until('both reach it on a second connection', isReached);
  await cluster.put('a', '2');
  await cluster.converged();
  expect(cluster.running()).toHaveLength(3);
});

test('a restarted member is accepted while the connections of its previous process are still open', async () => {
  await startBehindProxies();
  await cluster.put('a', '1');
  const { id } = cluster.running().find((node) => node.status().role !== 'leader')!;
  for (const proxy of proxies) proxy.lose();
  await cluster.node(id).stop();
  for (const proxy of proxies) proxy.restore();
  await cluster.boot(id, places[id - 1]);
  await cluster.put('a', '2');
  await cluster.converged();
  expect(cluster.running()).toHaveLength(3);
});

test('a leader is found dead although its port took the first redial', async () => {
  // Only member 1 ever times out, and it never steps down.
  const eager = { electionTimeoutMin: 300, electionTimeoutMax: 600, checkQuorum: false };
  const patient = { electionTimeoutMin: 3_600_000, electionTimeoutMax: 7_200_000 };
  await startBehindProxies((id) => ({ raft: id === 1 ? eager : patient, limits: { stop: 1 } }));
  await cluster.put('a', '1');
  await cluster.converged();
  for (const node of [2, 3]) {
    await cluster.event('PeerConnected', (event) => event.node === node && event.id === 1);
  }

  // As a dying process does, the proxies accept connections and drop them. No handover gets out.
  const before = cluster.events.length;
  const hasSeen = (type: string, node: number, peer: number): boolean =>
    cluster.events.slice(before).some((event) => {
      const about = 'subject' in event ? Number(event.subject) : 'id' in event && event.id;
      return event.type === type && event.node === node && about === peer;
    });
  for (const proxy of proxies) proxy.cut();
  await cluster.node(1).stop();
  await cluster.until('both have redialled it', () =>
    [2, 3].every((id) => hasSeen('ProblemRaised', id, 1)),
  );
  for (const proxy of proxies.slice(1)) proxy.join();
  await cluster.until(
    'they reach each other',
    () => hasSeen('PeerConnected', 2, 3) && hasSeen('PeerConnected', 3, 2),
  );

  proxies[0]!.close();
  expect((await cluster.leader()).id).not.toBe(1);
});
