/**
 * Proves that wildcard and loopback addresses, which other hosts cannot use, are refused for a new
 * member and warned of for an existing one.
 */

import { afterEach, describe, expect, test } from 'vitest';
import { type FirstMember, type NodeOptions, startNode } from '../../packages/node/src/index.ts';
import { doubtfulAddresses } from '../../packages/node/src/join/advertised-addresses.ts';
import { NodeCluster } from '../tools/members.ts';
import { MemoryStorage } from './memory-storage.ts';

let cluster: NodeCluster;
afterEach(() => cluster.stop());

const everywhere = { host: '0.0.0.0', port: 0 };

function first(peerAddress: string, clientAddress: string): Partial<NodeOptions> {
  const members: FirstMember[] = [{ id: 1, name: 'n1', peerAddress, clientAddress }];
  return { start: { how: 'bootstrap', clusterId: 'test', id: 1, members } };
}

test('a wildcard without an advertised address prevents bootstrap and join, and both flags are named', async () => {
  cluster = await NodeCluster.start(1);
  const joins = { start: { how: 'join', endpoints: [cluster.node(1).clientAddress] } } as const;
  const wrong: Partial<NodeOptions>[] = [
    first('0.0.0.0:7400', '127.0.0.1:7401'),
    first('127.0.0.1:7400', '[::]:7401'),
    { ...joins, peerListen: everywhere },
    { ...joins, clientListen: everywhere, advertise: { peer: '127.0.0.1:7400' } },
  ];
  for (const options of wrong) {
    const storage = new MemoryStorage();
    const started = await startNode({ ...cluster.options(2), storage, ...options });
    expect(started).toMatchObject({ ok: false, code: 'INVALID_OPTIONS' });
    expect(started.ok ? '' : started.sentence).toMatch(/--peer-advertise .* --client-advertise/);
  }
  expect(cluster.node(1).status().configuration.members).toHaveLength(1);
});

test('an existing member with a wildcard address starts with a warning', async () => {
  cluster = await NodeCluster.start(0);
  await cluster.boot(1, { ...first('127.0.0.1:7400', ''), peerListen: everywhere });
  expect((await cluster.leader()).status().problems).toEqual([]);
  const member = { id: 1, peerAddress: '0.0.0.0:7400' };
  const { configuration } = cluster.node(1).status();
  const change = { type: 'update', member: { ...configuration.members[0]!, ...member } } as const;
  const request = { type: 'ChangeMembership', changes: [change], mode: 'single' } as const;
  expect(await cluster.node(1).request(request)).toMatchObject({ type: 'Ok' });
  await cluster.node(1).stop();
  await cluster.boot(1, { start: { how: 'existing' }, peerListen: { host: '127.0.0.1', port: 0 } });
  const [problem] = cluster.node(1).status().problems ?? [];
  expect(problem).toMatchObject({ code: 'ADDRESS_DOUBTFUL' });
  expect(problem?.sentence).toContain('member 1 has the address 0.0.0.0:7400');
});

describe('loopback', () => {
  const at = (...hosts: string[]) => ({
    members: hosts.map((host, i) => ({
      id: i + 1,
      incarnation: '',
      name: '',
      peerAddress: `${host}:7400`,
      clientAddress: `${host}:7401`,
      role: 'voter' as const,
      priority: 0,
    })),
    outgoing: null,
    autoLeave: false,
    highestId: hosts.length,
  });
  test('a loopback address is accepted in a cluster on one host', () => {
    expect(doubtfulAddresses(at('127.0.0.1', 'localhost', '[::1]'))).toBeNull();
  });
  test('a loopback address is reported in a cluster on several hosts', () => {
    expect(doubtfulAddresses(at('10.0.0.1', 'localhost'))).toMatch(/^member 2 .* localhost:7400/);
  });
});
