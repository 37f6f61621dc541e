/** Proves up to which slowness of its disk the rule L10 counts a member as healthy. */
import { expect, test } from 'vitest';
import { Health } from '../../sim/src/raft/steady/health.ts';

test.each([
  [15, true],
  [16, false],
])('with syncs of %i ms and an election timeout of 150 ms: %s', (factor, isHealthy) => {
  const member = {
    id: 1,
    status: 'up',
    slowness: 0,
    handlerFaults: new Set(),
    time: { drift: 0 },
    diskFaults: 'none',
    raft: { configurationIndex: 1 },
  };
  const health = new Health({
    now: 0,
    plan: { raft: { electionTimeoutMin: 150 }, disk: { fsync: { mean: 1000 } } },
    members: [member],
    atlas: { impaired: [] },
    committedConfiguration: { members: [{ id: 1, role: 'voter' }], outgoing: null },
    committedConfigurationIndex: 1,
  });
  health.onDiskFault(member, { kind: 'slow', factor });
  expect(health.majority(1)).toEqual(isHealthy ? [member] : null);
});
