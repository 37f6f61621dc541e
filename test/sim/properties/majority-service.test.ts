/** Proves that S25.majority demands service only of a cluster that can soon elect another leader. */

import { expect, test } from 'vitest';
import { defineScenario, scenarioToPlan } from '../../../sim/src/index.ts';
import { MajorityService } from '../../../sim/src/raft/checkers/majority-service.ts';

test.each([
  [{ voters: 3 }, true],
  [{ voters: 2, learners: 1 }, false],
  [{ raft: { preVote: false } }, false],
  [{ raft: { checkQuorum: false, leaseReads: false } }, false],
  [{ raft: { electionTimeout: [200, 300] } }, true],
  [{ raft: { electionTimeout: [200, 299] } }, false],
])('a crash in the cluster %j is checked: %s', (cluster, isChecked) => {
  const faults = [{ at: '1s', crash: 'leader' }];
  const plan = scenarioToPlan(defineScenario({ name: 'crash', cluster, faults }), '1');
  expect(MajorityService.of({ plan }) !== null).toBe(isChecked);
});
