/** Proves which members the rule L10 counts as healthy, and which as waiting for a bootstrap. */

import { expect, test } from 'vitest';
import { defineScenario, run, scenarioToPlan } from '../../sim/src/index.ts';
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

test('a bootstrap that only some members have finished is no failure', () => {
  const scenario = defineScenario({
    name: 'uneven bootstrap',
    steady: 'none',
    cluster: { voters: 3, unbound: true },
    workload: { for: '2s' },
    // The stall ends just before a sample, at which n3 is healthy and still writing.
    faults: [{ at: '0s', 'disk-stall': 'n3', stall: '299ms' }],
  });
  const { verdict, faults } = run(scenarioToPlan(scenario, '1'));
  expect([verdict, faults['disk-stall']]).toEqual(['pass', 1]);
});
