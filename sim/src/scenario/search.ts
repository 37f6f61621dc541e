/** Which seeds have a search without a cluster. */
import type { Plan } from '../plan/plan.ts';
import { isSearchSeed, SEARCH_SUFFIX } from '../plan/search.ts';
import { type Planner, scenarioToPlan } from './draw-plan.ts';
import type { Scenario } from './schema.ts';

export const hasSearch = ({ swarm, expect }: Scenario, { hasTables }: Planner): boolean =>
  hasTables && swarm.includes('machine') && expect === 'pass';

/** The plan that runs before that of this seed, or null if there is none. */
export function searchPlan(scenario: Scenario, seed: string, planner: Planner): Plan | null {
  if (!hasSearch(scenario, planner) || isSearchSeed(seed)) return null;
  return scenarioToPlan(scenario, seed + SEARCH_SUFFIX, planner);
}
