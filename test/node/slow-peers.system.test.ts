/**
 * Proves that members stay connected while a single message, in either direction, takes longer than
 * the peer timeout. The simulator's swarm does not run this code.
 */
import { expect, onTestFinished, test } from 'vitest';
import { NodeCluster } from '../tools/members.ts';
import { freePort } from './free-ports.ts';
import { bytesPerMs, SlowLink, slowProxy } from './slow-proxy.ts';

const MEGABITS = 2;
const SILENCE = 3000;
const VALUE_BYTES = 1.3 * SILENCE * bytesPerMs(MEGABITS);

test('a forwarded value crosses slow links to the leader and back only once', async () => {
  const cluster = await NodeCluster.start(0);
  onTestFinished(() => cluster.stop());
  const inbound = [1, 2].map(() => new SlowLink(MEGABITS, 0));
  const ports = [await freePort(), await freePort()];
  for (const [n, port] of ports.entries()) {
    const proxy = await slowProxy(port, [inbound[n], new SlowLink(Infinity, 0)]);
    onTestFinished(() => proxy.close());
    cluster.first.push({
      id: n + 1,
      name: `n${n + 1}`,
      peerAddress: proxy.address,
      clientAddress: '',
    });
  }
  for (const { id, peerAddress } of cluster.first) {
    // Only member 1 ever campaigns.
    const electionTimeoutMin = id === 1 ? SILENCE : 3_600_000;
    await cluster.boot(id, {
      peerListen: { host: '127.0.0.1', port: ports[id - 1] },
      advertise: { peer: peerAddress },
      clientListen: null,
      raft: {
        electionTimeoutMin,
        electionTimeoutMax: electionTimeoutMin,
        heartbeatInterval: 200,
        forwardProposals: true,
      },
    });
  }
  await cluster.put('small', '1');
  await cluster.converged();
  const before = cluster.events.length;

  const command = ['put', 'default', 'large', 'x'.repeat(VALUE_BYTES)];
  const request = { type: 'Command', sessionId: 0, sequence: 0, firstIncomplete: 0, command };
  expect(await cluster.node(2).request(request)).toMatchObject({ type: 'Ok' });
  expect(cluster.events.slice(before).filter(({ type }) => type === 'PeerDisconnected')).toEqual(
    [],
  );
  expect(inbound.map(({ bytes }) => Math.round(bytes / VALUE_BYTES))).toEqual([1, 1]);
});
