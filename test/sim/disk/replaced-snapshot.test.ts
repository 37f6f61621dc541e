/**
 * Proves that a member deletes a snapshot that its rows have replaced, even if no entry follows.
 */

import { expect, test } from 'vitest';
import { defineScenario, run, scenarioToPlan } from '../../../sim/src/index.ts';
import { withSomeSeed } from '../../tools/seeds.ts';

const QUIET = [
  { at: '0s', campaign: 'n1' },
  { at: '600ms', partition: { around: 'n3' }, for: '1s' },
  // After a whole second of silence, the leader would write the time for the restarted member.
  { at: '1150ms', 'client-storm': '0%', for: '1350ms' },
  { at: '1400ms', snapshot: 'n1' },
  { at: '1600ms', crash: 'n3', when: 'rows-pending', disk: 'kept', restart: '100ms' },
];

test('a start from the rows deletes the snapshot that they have replaced', () => {
  const scenario = defineScenario({
    name: 'quiet',
    cluster: { voters: 3, state: 'disk', snapshot: { keep: 0 }, unbound: false },
    workload: { rate: 100, mix: { put: 1 }, for: '2500ms' },
    faults: QUIET,
    // A crash site is noticed only at a step, so a heartbeat must arrive while the rows are
    // written.
    disk: { fsync: '60ms' },
    liveness: false,
  });
  const { member, replacedSnapshot, applied } = withSomeSeed(
    'a start with a replaced snapshot',
    1,
    (seed) => {
      let start;
      const onBoot = (member, { replacedSnapshot, core }) => {
        start = { member, replacedSnapshot, applied: core.applied };
      };
      const result = run(scenarioToPlan(scenario, seed), { observers: () => [{ onBoot }] });
      expect(result.verdict, result.sentence).toBe('pass');
      return start.replacedSnapshot !== undefined && start;
    },
  );

  expect(member.replica.appliedIndex).toBe(applied);
  expect(member.disk.storedSnapshot).toBeUndefined();
  expect(member.store.snapshots).not.toContain(replacedSnapshot);
});
