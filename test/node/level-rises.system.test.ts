/**
 * Proves: with `raiseLevelAfter` the feature level rises by itself on all members, once all are
 * there, and a member that has disconnected holds it back until it returns.
 */
import { connect } from 'seedraft/client';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { HIGHEST_LEVEL } from '#replica';
import { DEFAULT_TIMES, NodeCluster } from '../tools/members.ts';

let cluster: NodeCluster;
afterEach(() => cluster.stop());

test('the feature level rises automatically', async () => {
  cluster = await NodeCluster.start(3, { raiseLevelAfter: 100 });
  const levels = () => cluster.running().map((node) => node.status().level);
  await cluster.until('the level', () => levels().every((level) => level === HIGHEST_LEVEL));
  await cluster.put('after', '1');
  await cluster.converged();
  expect(new Set(cluster.running().map((node) => node.status().stateDigest)).size).toBe(1);
});

test('the feature level does not rise while a member that announced its version is disconnected', async () => {
  cluster = await NodeCluster.start(3, DEFAULT_TIMES);
  const leader = await cluster.leader();
  await cluster.until('all announcements', () => leader.status().heldBack === null);
  const client = await connect({ endpoints: [leader.clientAddress] });
  onTestFinished(() => client.close());

  const { id } = cluster.running().find((node) => node !== leader)!;
  await cluster.node(id).stop();
  await cluster.until('the departure', () => leader.status().heldBack !== null);
  await expect(client.raiseLevel()).rejects.toThrow(`LEVEL_HELD_BACK: n${id} is not connected`);
  expect(leader.status().level).toBe(1);

  await cluster.boot(id);
  await cluster.until('the return', () => leader.status().heldBack === null);
  expect(await client.raiseLevel()).toBe(HIGHEST_LEVEL);
});
