/** Writes a shrunk plan as a scenario that still means the same after the config has changed. */
import {
  isPrograms,
  isUsersSystem,
  type Plan,
  type PlanOptions,
  planOptionsOf,
  planToBriefScenario,
  type RunOptions,
  type ScenarioInput,
  withNames,
} from '../../../../sim/src/index.ts';

/** Returns the plan's options. A plan for the built-in system ignores the current config. */
export function planOptionsFor({ workload }: Plan, own: RunOptions['own']): PlanOptions {
  return isUsersSystem(workload.kind) ? planOptionsOf(own) : {};
}

export const membersOf = (own: RunOptions['own']): readonly string[] | undefined =>
  own !== undefined && isPrograms(own) ? own.machines : undefined;

/**
 * Converts the plan, using host names: the plan's host numbers would shift if a program is added.
 */
export function scenarioOf(plan: Plan, own: RunOptions['own'], story?: string): ScenarioInput {
  const scenario = planToBriefScenario(plan, story, planOptionsFor(plan, own));
  const hosts = plan.workload.kind === 'programs' ? membersOf(own) : undefined;
  return hosts === undefined ? scenario : withNames(scenario, hosts);
}
