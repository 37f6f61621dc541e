/**
 * Proves: with `raiseLevelAfter` the feature level rises by itself on all members, once all are
 * there.
 */
import { HIGHEST_LEVEL } from 'seedraft/replica';
import { afterEach, expect, test } from 'vitest';
import { NodeCluster } from './cluster.ts';

let cluster: NodeCluster;
afterEach(() => cluster.stop());

test('by itself', async () => {
  cluster = await NodeCluster.start(3, { raiseLevelAfter: 100 });
  const levels = () => cluster.running().map((node) => node.status().level);
  await cluster.until('the level', () => levels().every((level) => level === HIGHEST_LEVEL));
  await cluster.put('after', '1');
  await cluster.converged();
  expect(new Set(cluster.running().map((node) => node.status().stateDigest)).size).toBe(1);
});
