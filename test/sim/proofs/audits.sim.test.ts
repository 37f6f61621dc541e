/** Proves: audits do not change a run, and only faults excuse a drill without a quorum. */

import { afterEach, expect, test, vi } from 'vitest';
import { LogReadBack } from '../../../sim/src/disk/log-read-back.ts';
import { defineScenario, run, scenarioToPlan } from '../../../sim/src/index.ts';
import { StateAudit } from '../../../sim/src/raft/checkers/state-audit.ts';
import { HealthyCluster } from '../../../sim/src/raft/drill/cluster.ts';
import { withSomeSeed } from '../../tools/seeds.ts';

const play = (scenario, seed = '1') =>
  run(scenarioToPlan(defineScenario({ name: 'audited', ...scenario }), seed));

afterEach(() => vi.restoreAllMocks());

test('a run has the same events without the audits', () => {
  const scenario = {
    bytes: true,
    cluster: { state: 'disk', snapshot: { everyEntries: 20 } },
    workload: { rate: 150, keys: 40, for: '1500ms' },
    faults: [{ at: '500ms', partition: { around: 'leader' }, for: '600ms' }],
  };
  const { hash } = play(scenario);
  const audits = [
    vi.spyOn(LogReadBack.prototype, 'onWritten'),
    vi.spyOn(LogReadBack.prototype, 'checkEntries'),
    vi.spyOn(StateAudit.prototype, 'check'),
  ].map((spy) => spy.mockReturnValue());
  expect(play(scenario)).toMatchObject({ verdict: 'pass', hash });
  for (const audit of audits) expect(audit).toHaveBeenCalled();
});

const EXCUSED = { verdict: 'inconclusive', reason: expect.stringContaining('cannot begin') };

test.each([
  ['is inconclusive if their disks are lost', true, EXCUSED],
  ['fails if their disks are intact', false, { verdict: 'liveness', rule: 'L9' }],
])('a drill in which most voters do not start %s', (_, areLost, expected) => {
  const { admit } = HealthyCluster.prototype;
  vi.spyOn(HealthyCluster.prototype, 'admit').mockImplementation(function ([first, ...others]) {
    for (const member of others) {
      this.stop(member);
      if (areLost) this.faults.lose(member);
    }
    admit.call(this, [first]);
  });
  // Skip seeds in which the lost disks held a write's only copies: they break a safety rule first.
  const result = withSomeSeed('a run that loses no write', 1, (seed) => {
    const tried = play({ drill: true, workload: { for: '600ms' } }, seed);
    return tried.verdict !== 'violation' && tried;
  });
  expect(result).toMatchObject(expected);
});
