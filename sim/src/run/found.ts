/** Turns the plan of a search into that of its result. */

import type { RunResult } from '../engine/result.ts';
import type { Plan } from '../plan/plan.ts';
import { withSchedule } from '../scenario/plan-schedule.ts';

/** Returns the plan that repeats the run of a result without searching again. */
export function withFound(
  plan: Plan,
  { calls, schedule }: Pick<RunResult, 'calls' | 'schedule'>,
): Plan {
  if (schedule !== undefined) return withSchedule(plan, schedule);
  return calls === undefined ? plan : { calls, ...plan };
}
