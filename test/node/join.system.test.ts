/**
 * Proves that a joiner gets an id from the cluster's log, keeps it after a crash during the join,
 * catches up as a learner and becomes a voter.
 */

import { afterEach, expect, test } from 'vitest';
import { startNode } from '../../packages/node/src/index.ts';
import { HIGHEST_LEVEL } from '../../packages/replica/src/index.ts';
import { TestServer } from '../client/server.ts';
import { NodeCluster } from '../tools/members.ts';
import { MemoryStorage } from './memory-storage.ts';

let cluster: NodeCluster;
afterEach(() => cluster.stop());

const joinAt = (endpoints: readonly string[], more = {}) =>
  ({ start: { how: 'join', endpoints, ...more } }) as const;

const roleOf = (id: number) =>
  cluster
    .running()
    .map((node) => node.status().configuration.members.find((member) => member.id === id)?.role);

test('two empty directories join through a follower, catch up, and become voters', async () => {
  cluster = await NodeCluster.start(3, {
    snapshot: { everyEntries: 20, everyBytes: 1e9, keep: 2 },
  });
  for (let i = 0; i < 50; i += 1) await cluster.put(`k${i}`, `${i}`);
  const leader = await cluster.leader();
  const follower = cluster.running().find(({ id }) => id !== leader.id)!;
  const [four, five] = await Promise.all([
    cluster.boot(4, joinAt([follower.clientAddress], { name: 'late' })),
    cluster.boot(5, joinAt([follower.clientAddress])),
  ]);
  expect([four.id, five.id].sort()).toEqual([4, 5]);
  for (const id of [4, 5]) {
    await cluster.until(`${id} a voter everywhere`, () =>
      roleOf(id).every((role) => role === 'voter'),
    );
  }
  await cluster.put('after', '1');
  await cluster.converged();
  // Ids are never handed out twice: 5 is removed, the next one is 6.
  const last = cluster.running().find(({ id }) => id === 5)!;
  await cluster.until('removed', async () => {
    const chief = await cluster.leader();
    const changes = [{ type: 'remove', id: 5 }] as const;
    const reply = await chief.request({ type: 'ChangeMembership', changes, mode: 'single' });
    return reply.type === 'Ok';
  });
  expect(await last.stopped).toMatchObject({ code: 'MEMBER_REMOVED' });
  // The two joined concurrently, so either may have got the id 5.
  const remaining = last === four ? five : four;
  const six = await cluster.boot(6, joinAt([remaining.clientAddress], { promote: false }));
  expect(six.id).toBe(6);
  await cluster.put('more', '1');
  await cluster.converged();
  expect(new Set(roleOf(6))).toEqual(new Set(['learner']));
});

test('an empty directory that joins at the address of a lost member takes its place, and logs no errors', async () => {
  cluster = await NodeCluster.start(3);
  await cluster.put('a', '1');
  await cluster.node(3).stop();
  const { peerListen, clientListen } = cluster.options(3);
  const endpoints = [cluster.node(1).clientAddress];
  await cluster.boot(4, { ...joinAt(endpoints), peerListen, clientListen });
  const voters = (): number[] =>
    cluster
      .node(1)
      .status()
      .configuration.members.filter(({ role }) => role === 'voter')
      .map(({ id }) => id);
  await cluster.until('three voters again', () => voters().join() === '1,2,4');
  await cluster.put('b', '2');
  await cluster.converged();
  const errors = cluster.events.filter(({ level }) => level === 'error');
  expect(errors).toEqual([]);
});

test('the remedies work for a member that loses its disk while the others are down', async () => {
  cluster = await NodeCluster.start(3);
  await cluster.put('a', '1');
  await cluster.bound();
  const endpoints = [1, 2].map((id) => cluster.node(id).clientAddress);
  const original = cluster.options(3);
  const withJoin = { start: { ...original.start, unlessBegun: { endpoints } } };
  for (const id of [1, 2, 3]) await cluster.node(id).stop();
  cluster.nodes.find(({ id }) => id === 3).storage.wipe();

  const wiped = await cluster.boot(3, withJoin);
  for (const id of [1, 2]) await cluster.boot(id);
  expect(await wiped.stopped).toMatchObject({
    code: 'MEMBER_WIPED',
    sentence: expect.stringContaining('start this member again with the same settings'),
  });
  await cluster.put('b', '2');
  const successor = await cluster.boot(3, withJoin);
  expect(successor.id).toBe(4);
  await successor.stop();

  await expect(cluster.boot(3)).rejects.toThrow(
    'leave out --bootstrap, --cluster, --members and --id',
  );
  expect((await cluster.boot(3, { start: { how: 'existing' } })).id).toBe(4);
});

test('a joiner that wrongly claims the address of a live member does not affect that member', async () => {
  cluster = await NodeCluster.start(3);
  await cluster.put('a', '1');
  const endpoints = [cluster.node(1).clientAddress];
  const advertise = { peer: cluster.node(3).peerAddress };
  const four = await cluster.boot(4, { ...joinAt(endpoints), advertise });
  await cluster.event('PeerRefused', ({ node, id }) => node !== 4 && id === 4);
  const { lastIndex } = cluster.node(3).status();
  await cluster.put('b', '2');
  await cluster.until('member 3 follows', () => cluster.node(3).status().commitIndex > lastIndex);
  expect(roleOf(3).slice(0, 3)).toEqual(['voter', 'voter', 'voter']);
  await four.stop();
});

test('a joiner that crashed after it got its id gets the same one again', async () => {
  cluster = await NodeCluster.start(1);
  const leader = await cluster.leader();
  const storage = new MemoryStorage();
  // The directory cannot be made at first: the id was given, and the joiner starts again.
  const create = storage.create.bind(storage);
  storage.create = () => {
    const sentence = 'The disk is full.';
    return Promise.resolve({ outcome: 'refused', code: 'DIRECTORY_UNUSABLE', sentence });
  };
  const options = { ...cluster.options(2, joinAt([leader.clientAddress])), storage };
  expect(await startNode(options)).toMatchObject({ ok: false, code: 'DIRECTORY_UNUSABLE' });
  const named = leader.status().configuration.members;
  expect(named.map(({ id }) => id)).toEqual([1, 2]);
  storage.create = create;
  const again = await startNode(options);
  if (!again.ok) throw new Error(again.sentence);
  expect(again.node.id).toBe(2);
  expect(leader.status().configuration.members).toHaveLength(2);
  await cluster.until('a voter', () => roleOf(2)[0] === 'voter');
  await cluster.put('a', '1');
  await again.node.stop();
});

test('a reserved id can be claimed by only one data directory', async () => {
  cluster = await NodeCluster.start(1);
  const leader = await cluster.leader();
  const address = '127.0.0.1:1';
  const places = { name: 'late', peerAddress: address, clientAddress: address, priority: 0 };
  const member = { ...places, id: 7, incarnation: '', role: 'learner' } as const;
  const changes = [{ type: 'add', member }] as const;
  await cluster.until('recorded', async () => {
    const reply = await leader.request({ type: 'ChangeMembership', changes, mode: 'single' });
    return reply.type === 'Ok';
  });
  const seven = await cluster.boot(2, joinAt([leader.clientAddress], { id: 7 }));
  expect(seven.id).toBe(7);
  const recorded = leader.status().configuration.members.find(({ id }) => id === 7);
  expect(recorded).toMatchObject({ name: 'late', peerAddress: seven.peerAddress });
  await cluster.until('a voter', () => roleOf(7)[0] === 'voter');
  const more = (id: number) => ({ ...joinAt([leader.clientAddress], { id }) });
  const second = { ...cluster.options(3, more(7)), storage: new MemoryStorage() };
  expect(await startNode(second)).toMatchObject({
    ok: false,
    sentence: expect.stringMatching(/TICKET_TAKEN/),
  });
  const stranger = { ...cluster.options(4, more(9)), storage: new MemoryStorage() };
  expect(await startNode(stranger)).toMatchObject({
    ok: false,
    sentence: expect.stringMatching(/NO_TICKET/),
  });
});

test('a join without a reachable member or a sufficient token is refused with the reason', async () => {
  const tokens = [
    { token: 'reader', role: 'read' },
    { token: 'operator', role: 'admin' },
  ] as const;
  cluster = await NodeCluster.start(1, { security: { clients: { tokens } } });
  const leader = await cluster.leader();
  const attempt = (endpoint: string, token: string, within = 1000) =>
    startNode({
      ...cluster.options(2, joinAt([endpoint], { within, token })),
      storage: new MemoryStorage(),
    });
  expect(await attempt('127.0.0.1:1', 'operator')).toMatchObject({
    ok: false,
    code: 'JOIN_FAILED',
    sentence: expect.stringContaining('nothing listens there'),
    cause: { code: 'CONNECTION_LOST', address: '127.0.0.1:1' },
  });
  cluster.events.length = 0;
  expect(await attempt(leader.peerAddress, 'operator')).toMatchObject({
    ok: false,
    sentence: expect.stringMatching(/port for members; give the client address of a member/),
    cause: { code: 'WRONG_PORT', address: leader.peerAddress },
  });
  // However often it asked.
  expect(cluster.events.filter(({ type }) => type === 'Joining')).toHaveLength(1);
  expect(await attempt(leader.clientAddress, 'reader')).toMatchObject({
    ok: false,
    code: 'JOIN_FAILED',
    sentence: expect.stringMatching(/UNAUTHORIZED.*SEEDRAFT_TOKEN/),
    cause: { code: 'UNAUTHORIZED', address: leader.clientAddress },
  });
  const joined = await attempt(leader.clientAddress, 'operator', 60_000);
  expect(joined).toMatchObject({ ok: true });
  if (joined.ok) await joined.node.stop();
});

test('a member that is stopped while opening its directory ends and releases the directory', async () => {
  cluster = await NodeCluster.start(0);
  const start = { how: 'bootstrap', clusterId: 'test', id: 1, members: [] } as const;
  const members = [{ id: 1, name: 'n1', peerAddress: 'p:1', clientAddress: 'c:1' }];
  const storage = new MemoryStorage();
  const options = { ...cluster.options(1), start: { ...start, members }, storage };
  const controller = new AbortController();
  const starting = startNode({ ...options, signal: controller.signal });
  controller.abort();
  expect(await starting).toMatchObject({ ok: false, code: 'INTERRUPTED' });
  const again = await startNode(options);
  expect(again).toMatchObject({ ok: true });
  if (again.ok) await again.node.stop();
});

test('a join is refused at an unsupported feature level, and the error names the required version', async () => {
  const newer = await TestServer.start();
  cluster = await NodeCluster.start(0);
  const leader = { role: 'leader', clusterId: 'c', version: '9.1.0', level: HIGHEST_LEVEL + 1 };
  newer.fault = () => ({ type: 'Ok', index: 1, value: leader });
  try {
    const refused = cluster.boot(1, joinAt([newer.address]));
    await expect(refused).rejects.toThrow(
      /feature level 7, .* supports only 6: install version 9\.1\.0/,
    );
    expect(newer.requests.map(({ type }) => type)).not.toContain('ChangeMembership');
  } finally {
    await newer.stop();
  }
});
