/** Proves: seeds draw every limit of tables and some drills, and written scenarios get neither. */

import { expect, test } from 'vitest';
import { TUNING } from '../../../packages/machine/src/tables/rows/tuning.ts';
import { defineScenario, planToScenario, scenarioToPlan } from '../../../sim/src/index.ts';
import { SEARCH_SUFFIX } from '../../../sim/src/plan/search.ts';
import { clusterPlanner } from '../../../sim/src/scenario/draw-plan.ts';

const planOf = (scenario, seed) =>
  scenarioToPlan(
    defineScenario({ name: 'tables', ...scenario }),
    `${seed}`,
    clusterPlanner({ hasTables: true }),
  );
const plansOf = (scenario) => Array.from({ length: 60 }, (_, seed) => planOf(scenario, seed + 1));

test.each(['all', 'machine'])('swarm: %s draws every limit, the real ones, and drills', (swarm) => {
  const plans = plansOf({ swarm });
  const drawn = new Set(plans.flatMap(({ tables = {} }) => Object.keys(tables)));
  // A timer's row that fails is a finding, so a run never gets to `failedRows`.
  expect([...drawn, 'isAudited', 'failedRows'].sort()).toEqual(Object.keys(TUNING).sort());
  expect(plans.some(({ tables }) => tables === undefined)).toBe(true);
  for (const { snapshot } of plans.filter(({ drill }) => drill))
    expect(snapshot.storedBytes).toBeGreaterThanOrEqual(500_000);

  const { seed, tables } = plans.find((plan) => plan.tables && plan.drill);
  const printed = planToScenario(planOf({ swarm }, seed));
  expect(planOf(printed, seed)).toMatchObject({ tables, drill: true, liveness: true });
  // The plan of a run folder is validated like this, without its config.
  expect(scenarioToPlan(defineScenario(printed), seed)).toMatchObject({ tables, drill: true });
  expect(planOf({ swarm }, seed + SEARCH_SUFFIX).tables).toEqual(tables);
});

test.each([
  { faults: [{ at: '1s', transfer: 'n2' }] },
  { swarm: 'machine', drill: false, cluster: { tables: {} } },
])('%j keeps the real limits, and has no drill', (scenario) => {
  expect(plansOf(scenario).filter(({ tables, drill }) => tables || drill)).toEqual([]);
});
