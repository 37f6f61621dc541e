/**
 * Proves that a plan printed as a scenario parses back to the same plan under its seed, so the
 * shrinker's output is exactly what it ran.
 */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { parseScenario } from '../../../packages/testbed/src/scenario-file.ts';
import {
  defineScenario,
  type Plan,
  planToScenario,
  scenarioToPlan,
} from '../../../sim/src/index.ts';
import { property } from '../../tools/property.ts';

const SWARM = defineScenario({ name: 'swarm', swarm: 'all' });

/**
 * A plan holds the concrete settings and faults that a scenario yields for one seed. This prints a
 * plan as a scenario file, and parses that text back into a plan.
 */
function again(plan: Plan): Plan {
  const parsed = parseScenario(stringify(planToScenario(plan)));
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems));
  return scenarioToPlan(parsed.scenario, plan.seed);
}

describe('a printed plan', () => {
  property([fc.string({ minLength: 1, maxLength: 8 })], { numRuns: 60 })('is the plan', (seed) => {
    const plan = scenarioToPlan(SWARM, seed);
    // `plan.swarm` is not printed. It only lists the fault classes from which the faults were
    // chosen, and does not affect the run.
    expect(again(plan)).toEqual({ ...plan, swarm: [] });
  });

  test('is the plan for each of the rare seeds that have one long fault or a wrong state', () => {
    const kinds = new Set<string>();
    for (let seed = 1; seed <= 650; seed += 1) {
      const plan = scenarioToPlan(SWARM, `${seed}`);
      const kind = plan.faults.map(({ fault }) => fault).join();
      if (plan.faults.length > 2 || kinds.has(kind)) continue;
      kinds.add(kind);
      expect(again(plan)).toEqual({ ...plan, swarm: [] });
    }
    expect([...kinds]).toEqual(expect.arrayContaining(['disk-stall', 'wrong-state,transfer']));
  });

  test('keeps the ids of faults when others were dropped', () => {
    const drawn = scenarioToPlan(SWARM, 'seed-7');
    const plan = {
      ...drawn,
      swarm: [],
      faults: drawn.faults.filter((_, place) => place % 3 === 1),
    };
    expect(again(plan)).toEqual(plan);
  });

  test.each(['S16', 'LIN', 'S22.limit', 'MACHINE.module-state'])(
    'says that it expects %s',
    (violation) => {
      const plan: Plan = { ...scenarioToPlan(SWARM, '1'), swarm: [], expect: { violation } };
      expect(planToScenario(plan).expect).toBe(`violation ${violation}`);
      expect(again(plan)).toEqual(plan);
    },
  );
});
