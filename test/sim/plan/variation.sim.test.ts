/** A variation of a seed is the same run up to some time, and another one from then on. */

import { expect, test } from 'vitest';
import {
  defineScenario,
  type Plan,
  planToScenario,
  run,
  scenarioToPlan,
  variedSeed,
} from '../../../sim/src/index.ts';

const SWARM = defineScenario({ name: 'swarm', swarm: 'all' });
const planOf = (seed: string): Plan => scenarioToPlan(SWARM, seed);

const PAIRS = Array.from({ length: 100 }, (_, n) => {
  const seed = n % 2 === 0 ? `${n}` : variedSeed(`${n}`, 7);
  return [planOf(seed), planOf(variedSeed(seed, n))] as const;
});

/** The time of the first fault that only one of them has; Infinity: none. */
function partingOf(one: Plan, other: Plan): number {
  const texts = [...one.faults, ...other.faults].map((fault) => JSON.stringify(fault));
  const alone = texts.filter((text) => texts.indexOf(text) === texts.lastIndexOf(text));
  return Math.min(...alone.map((text) => JSON.parse(text).at));
}

test('a variation keeps the settings and early faults of its seed, and changes the late faults', () => {
  const settings = ({ seed, faults, bytes, beyondDriftBound, ...rest }: Plan) => rest;
  for (const [plan, varied] of PAIRS) {
    expect(settings(varied)).toEqual(settings(plan));
    expect(new Set(varied.faults.map(({ id }) => id)).size).toBe(varied.faults.length);
  }
  const partings = PAIRS.map(([plan, varied]) => partingOf(plan, varied) / plan.duration);
  expect(partings.filter((share) => share < 0.5).length).toBeGreaterThan(25);
  expect(partings.filter((share) => share > 0.5 && share < 1).length).toBeGreaterThan(15);
});

test('a variation has the events of its seed until their faults diverge', () => {
  const [plan, varied] = PAIRS.findLast(([one, other]) => {
    const parting = partingOf(one, other);
    const isLate = parting < one.duration && one.faults.filter(({ at }) => at < parting).length > 3;
    return isLate && !one.bytes && !other.bytes && one.duration < 8_000_000;
  })!;
  const parting = partingOf(plan, varied);
  const invoked = (one: Plan): number[] => {
    const times: number[] = [];
    run(one, { observers: () => [{ onInvoke: ({ invokedAt }) => void times.push(invokedAt) }] });
    return times;
  };
  const [first, second] = [invoked(plan), invoked(varied)];
  const early = (times: number[]): number[] => times.filter((at) => at < parting);
  expect(early(first).length).toBeGreaterThan(20);
  expect(early(second)).toEqual(early(first));
  expect(second).not.toEqual(first);
});

test('a variation written as a scenario gives the same plan, since scenario faults are never varied', () => {
  for (const [, varied] of PAIRS.slice(0, 10)) {
    const again = scenarioToPlan(defineScenario(planToScenario(varied)), varied.seed);
    expect([again.root, again.faults]).toEqual([varied.root, varied.faults]);
  }
});

test('names stay short however often they are varied', () => {
  const seed = [1, 2, 3, 4, 5, 6].reduce((last, n) => variedSeed(last, n), 'night/17');
  expect(seed).toBe('night/17+vary1+vary2+vary3+vary6');
});
