import { expect, test, vi } from 'vitest';
import { defineScenario, record, scenarioToPlan } from '../../../sim/src/index.ts';
import { RaftNotes } from '../../../sim/src/recording/recorder/raft-notes.ts';

test('a durable write is compared only with the writes that are pending', () => {
  const { onDurable } = RaftNotes.prototype;
  let comparisons = 0;
  using spy = vi.spyOn(RaftNotes.prototype, 'onDurable').mockImplementation(function (member, seq) {
    const counting = () => {
      comparisons += 1;
      return seq;
    };
    onDurable.call(this, member, { valueOf: counting });
  });

  const workload = { rate: 100, for: '2s' };
  record(scenarioToPlan(defineScenario({ name: 'busy', cluster: { voters: 1 }, workload }), '1'));
  expect(spy.mock.calls.length).toBeGreaterThan(50);
  expect(comparisons).toBeLessThan(3 * spy.mock.calls.length);
});
