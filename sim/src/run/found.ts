/** Converts the plan of a search into a plan that replays what the search found. */

import type { RunResult } from '../engine/result.ts';
import type { Plan } from '../plan/plan.ts';
import { withCalls } from '../plan/search.ts';
import { withSchedule } from '../scenario/plan-schedule.ts';

/** Returns the plan that repeats the run of a result without searching again. */
export function withFound(plan: Plan, result: RunResult): Plan {
  if (result.cluster !== undefined) return result.cluster;
  if (result.schedule !== undefined) return withSchedule(plan, result.schedule);
  if (plan.search === undefined || plan.schedule !== undefined) return withCalls(plan, result);
  // The plan asked for a search, but the protocol did not allow one and ran in the ordinary way.
  const { search: _, ...timed } = plan;
  return timed;
}
