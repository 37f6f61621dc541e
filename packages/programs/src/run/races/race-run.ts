/**
 * A search for races as a run. It takes the place of the clients' loops, the faults and the user's
 * rules, and restarts programs itself.
 */
import type { Plan } from '../../../../../sim/src/index.ts';
import type { Activity } from '../activity.ts';
import { RACE, type RaceSearch } from './search.ts';

export function raceRun(search: RaceSearch, races: NonNullable<Plan['races']>): Activity {
  return {
    needsCauses: true,
    addClient: (host, module) => search.flows.add(host, module),
    intercept: (host, functions) => search.flows.intercept(host, functions),
    heal: () => search.run(races),
    counts: () => ({ races: search.report(), rules: { [RACE]: search.orders }, sometimes: {} }),
  };
}
