/** Proves that the shrinker of schedules removes a whole group of steps at once. */
import { expect, test } from 'vitest';
import { shrinkSteps } from '../../sim/src/shrink/shrink-steps.ts';

test('the steps of a group that the failure does not need are removed together', () => {
  const model = {
    starts: [{ plan: {}, steps: ['a1', 'b1', 'a2', 'c1', 'b2'] }],
    format: (step) => step,
    play: ({ steps }) => (steps.includes('a2') ? { steps, events: steps.length } : null),
    groupsOf: (step) => [step[0]],
    smallerClusters: () => [],
    removals: [],
    whenStuck: [],
  };
  expect(shrinkSteps(model, { runs: 100 })).toMatchObject({
    plan: { schedule: ['a1', 'a2'] },
    finished: true,
  });
});
