/** The seeds that `shrink` tries for its regression test. */
import { expect, test } from 'vitest';
import { sampleSeeds, WANTED_FAILURES } from '../../packages/testbed/src/shrink/seeds.ts';
import {
  defineProtocol,
  defineScenario,
  failureOf,
  run,
  scenarioToPlan,
  subjectOf,
  violation,
} from '../../sim/src/index.ts';

test('no longer scenario is tried while every seed of the shortest one fails', () => {
  const check = () => {
    throw violation('never', 'it is broken');
  };
  const own = defineProtocol({
    name: 'broken',
    members: 1,
    messages: [],
    member: () => ({ state: () => null, step: () => undefined }),
    rules: [{ name: 'never', definition: 'It never holds.', watch: () => ({ check }) }],
  });
  const plan = scenarioToPlan(defineScenario({ name: 'calm' }), '1', subjectOf(own));
  const failure = failureOf(run(plan, { own }));

  const samples = [...sampleSeeds({ shrunk: plan, original: plan }, failure, own)];
  expect(samples).toHaveLength(WANTED_FAILURES);
  expect(samples.at(-1)).toMatchObject({ failed: WANTED_FAILURES, isOriginal: false });
});
