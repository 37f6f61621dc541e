/** Writes a shrunk plan as a scenario that still means the same after the config has changed. */
import {
  type Plan,
  planToBriefScenario,
  type RunOptions,
  type ScenarioInput,
  subjectOf,
  subjectOfPlan,
  withNames,
} from '../../../../sim/src/index.ts';

export function membersOf(own: RunOptions['own']): readonly string[] | undefined {
  const subject = subjectOf(own);
  return subject.kind === 'programs' ? subject.programs.machines : undefined;
}

/**
 * Converts the plan, using host names: the plan's host numbers would shift if a program is added.
 */
export function scenarioOf(plan: Plan, own: RunOptions['own'], story?: string): ScenarioInput {
  const subject = subjectOfPlan(plan, own);
  const scenario = planToBriefScenario(plan, story, subject);
  return subject.kind === 'programs' ? withNames(scenario, subject.programs.machines) : scenario;
}
