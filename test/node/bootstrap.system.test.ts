/**
 * Proves that a new cluster starts only when every initial member has been up once. Until then
 * nobody votes, and the missing members are reported.
 */
import { afterEach, expect, test } from 'vitest';
import { NodeCluster } from '../tools/members.ts';

let cluster: NodeCluster;
afterEach(() => cluster.stop());

test('two of three initial members wait for the third and report it; after bootstrap they run without it', async () => {
  cluster = await NodeCluster.start(3);
  await Promise.all(cluster.running().map((node) => node.stop()));
  for (const { storage } of cluster.nodes) storage.wipe();
  cluster.events.length = 0;

  await cluster.boot(1);
  await cluster.boot(2);
  const waits = /waiting for n3 at 127\.0\.0\.1:\d+\./;
  await cluster.until('both wait for n3', () =>
    cluster.running().every((node) => waits.test(node.status().founding ?? '')),
  );
  // Reported only if it lasts: a normal start logs nothing.
  const reported = await cluster.event('ProblemRaised', ({ sentence }) => waits.test(sentence));
  expect(reported.level).toBe('info');
  expect(cluster.running().map((node) => node.status().term)).toEqual([0, 0]);

  await cluster.boot(3);
  await cluster.put('a', '1');
  for (const id of [1, 2, 3]) await cluster.event('Founded', ({ node }) => node === id);
  for (const node of cluster.running()) expect(node.status().founding).toBeNull();

  await cluster.node(3).stop();
  await cluster.node(1).stop();
  await cluster.boot(1);
  await cluster.put('b', '2');
});

test('all members learn the incarnations, even if the first leader restarted after the bootstrap', async () => {
  const never = { electionTimeoutMin: 600_000, electionTimeoutMax: 700_000, heartbeatInterval: 40 };
  const raft = { ...never, preVote: false, checkQuorum: false };
  cluster = await NodeCluster.start(3, { raft });
  await cluster.until('the bootstrap', () =>
    cluster.running().every((one) => one.status().founding === null),
  );
  expect(cluster.node(1).status().term).toBe(0);
  await cluster.node(1).stop();
  await cluster.boot(1, { raft: { ...raft, electionTimeoutMin: 200, electionTimeoutMax: 400 } });
  await cluster.bound();
  expect(cluster.node(2).status()).toMatchObject({
    leader: 1,
    configuration: cluster.node(1).status().configuration,
  });
});
