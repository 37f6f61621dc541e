/**
 * Prints a plan as the shortest scenario that produces it: the full scenario without every part
 * that makes no difference. Each part is tried by reading the rest and drawing the plan again, so
 * no list of defaults is needed that could become outdated.
 */

import { replaceWords } from '../faults/target.ts';
import type { Plan } from '../plan/plan.ts';
import { clusterPlanner, scenarioToPlan } from './draw-plan.ts';
import { planToScenario } from './print.ts';
import { readScenario } from './scenario.ts';
import type { ScenarioInput } from './schema.ts';

type Branch = Record<string, unknown>;

/**
 * With `plan.seed` and `planner`, the scenario produces `plan` again (except for `swarm`, which
 * describes how a plan was drawn). Throws UnprintablePlan.
 */
export function planToBriefScenario(
  plan: Plan,
  story?: string,
  planner = clusterPlanner(plan.workload.kind === 'own' ? {} : undefined),
): ScenarioInput {
  const { scenario: name, calls, expect } = plan;
  // No other setting concerns a run without a cluster.
  if (calls !== undefined && expect === 'pass')
    return { name, ...(story && { story }), calls: [...calls] };
  const wanted = canonical({ ...plan, swarm: [] });
  const whole = deepCopy(planToScenario(plan, story)) as Branch;
  const producesPlan = (): boolean => {
    const read = readScenario(whole);
    if (!read.ok) return false;
    const again = scenarioToPlan(read.scenario, plan.seed, planner);
    return canonical({ ...again, swarm: [] }) === wanted;
  };
  prune(whole, producesPlan, new Set(['name', 'story', 'schedule']));
  return whole as unknown as ScenarioInput;
}

/** Replaces n1, n2, ... by the names that a user's system gives its members. */
export function withNames(scenario: ScenarioInput, names: readonly string[]): ScenarioInput {
  const byNumber = new Map(names.map((name, position) => [`n${position + 1}`, name]));
  const faults = scenario.faults?.map((line) => {
    const named = Object.entries(line).map(([key, value]) => [
      key,
      isBranch(value) ? replaceWords(value, byNumber) : value,
    ]);
    return Object.fromEntries(named) as typeof line;
  });
  const clocks = Object.entries(scenario.clocks ?? {}).map(
    ([name, clock]) => [byNumber.get(name) ?? name, clock] as const,
  );
  return {
    ...scenario,
    ...(scenario.clocks && { clocks: Object.fromEntries(clocks) }),
    ...(faults && { faults }),
  };
}

/** Removes unnecessary parts, whole branches first. */
function prune(branch: Branch, producesPlan: () => boolean, kept: ReadonlySet<string>): void {
  const all = Object.entries(branch);
  const gone = new Set<string>();
  for (const [key, value] of all) {
    if (kept.has(key) || key === 'calls') continue;
    delete branch[key];
    if (producesPlan()) {
      gone.add(key);
      continue;
    }
    branch[key] = value;
    for (const item of [value].flat()) if (isBranch(item)) prune(item, producesPlan, NONE);
  }
  // A key that was put back is now last, so the old order must be restored.
  for (const [key] of all) delete branch[key];
  for (const [key, value] of all) if (!gone.has(key)) branch[key] = value;
}

const NONE: ReadonlySet<string> = new Set();

function deepCopy(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(deepCopy);
  if (!isBranch(value)) return value;
  const branch: Branch = {};
  // Share the list `calls` instead of copying it. Nothing is ever removed from it, and this copy
  // would mishandle a `__proto__` key in a call's input.
  for (const [key, one] of Object.entries(value))
    if (one !== undefined) branch[key] = key === 'calls' ? one : deepCopy(one);
  return branch;
}

function isBranch(value: unknown): value is Branch {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** JSON with sorted keys. */
function canonical(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonical).join(',')}]`;
  if (!isBranch(value)) return JSON.stringify(value) ?? 'null';
  const keys = Object.keys(value).filter((key) => value[key] !== undefined);
  return `{${keys.sort().map((key) => `${JSON.stringify(key)}:${canonical(value[key])}`)}}`;
}
