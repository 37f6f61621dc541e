/** Proves that the shrinker of schedules removes a whole group of steps at once. */
import { expect, test } from 'vitest';
import { parseSchedule } from '../../sim/src/schedule/parse.ts';
import { shrinkSteps } from '../../sim/src/shrink/shrink-steps.ts';

test('the steps of a group that the failure does not need are removed together', () => {
  const texts = ['tick n1', 'tick n2', 'tick n1', 'crash n1', 'tick n2'];
  const model = {
    starts: [{ plan: {}, steps: parseSchedule(texts, 'raft') }],
    play: ({ steps }) => (steps.some(({ id }) => id === 2) ? { steps, events: 1 } : null),
    smallerClusters: () => [],
    removals: [],
    whenStuck: [],
  };
  expect(shrinkSteps(model, { runs: 100 })).toMatchObject({
    plan: { schedule: ['tick n1', 'tick n1'] },
    finished: true,
  });
});
