import { expect, onTestFinished, test, vi } from 'vitest';
import { RaiseLevel } from '../../packages/replica/src/membership/raise-level.ts';
import { NodeCluster } from '../tools/members/in-process.ts';

test('a leader reports that the archive waits for an absent member, until that one is back', async () => {
  // The cluster is founded as by 0.9.0, which leaves it at level 1.
  const neverRaises = vi.spyOn(RaiseLevel.prototype, 'dueAt', 'get').mockReturnValue(Infinity);
  const cluster = await NodeCluster.start(3);
  onTestFinished(() => cluster.stop());
  await cluster.put('k', 'v');
  await cluster.converged();
  await Promise.all(cluster.running().map((node) => node.stop()));
  neverRaises.mockRestore();

  const store = { list: async () => ({ names: [], hasMore: false }), write: async () => {} };
  const archive = { interval: 60_000, storeOf: () => store };
  const problems = async () => (await cluster.leader()).status().problems.map(({ code }) => code);
  for (const id of [1, 2]) await cluster.boot(id, { archive });
  await expect.poll(problems).toContain('ARCHIVE_WAITS');
  await cluster.boot(3, { archive });
  await expect.poll(problems).not.toContain('ARCHIVE_WAITS');
});
