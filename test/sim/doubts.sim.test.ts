/** Proves that seeds reach each refusal of a write in doubt, and each feature level. */
import { expect, test } from 'vitest';
import { HIGHEST_LEVEL } from '../../packages/replica/src/contract/levels.ts';
import { defineScenario, run, scenarioToPlan } from '../../sim/src/index.ts';
import { REFUSALS_IN_DOUBT } from '../../sim/src/scenario/in-doubt.ts';

const SWARM = { name: 'swarm', swarm: 'all' };
const DOUBTS = { ...SWARM, situation: 'in-doubt' };
const LEVELS = Array.from({ length: HIGHEST_LEVEL }, (_, at) => at + 1);
const plansOf = (scenario, count) =>
  Array.from({ length: count }, (_, at) => scenarioToPlan(defineScenario(scenario), `${at + 1}`));

test('writes in doubt meet each refusal, in clusters at each level, and every run passes', () => {
  const missing = new Set([...REFUSALS_IN_DOUBT.map((code) => `in doubt:${code}`), ...LEVELS]);
  for (const plan of plansOf(DOUBTS, 200)) {
    const onApply = ({ replica }, _entry, result) => {
      if (result?.status !== undefined) missing.delete(replica.level);
    };
    const { verdict, sentence, notes } = run(plan, { observers: () => [{ onApply }] });
    expect(verdict, `seed ${plan.seed}: ${sentence}`).toBe('pass');
    for (const reached of Object.keys(notes)) missing.delete(reached);
    if (missing.size === 0) break;
  }
  expect([...missing]).toEqual([]);
});

test('the swarm has members at each old level, and at a future one', () => {
  const levels = plansOf(SWARM, 400).flatMap(({ mixed = [] }) =>
    mixed.flatMap((one) => one.level ?? []),
  );
  expect(new Set(levels)).toEqual(new Set([1, 2, 3, 4, 5, 7]));
});

test('a situation refuses the settings that it would replace', () => {
  expect(() => defineScenario({ ...DOUBTS, workload: { clients: 2 } })).toThrow(
    'remove workload, or remove situation',
  );
});
