/**
 * Stage two of shrinking: the schedule. The run is recorded as steps. If they still break the same
 * rule, steps and members are removed until each one is necessary.
 *
 * Raft and users' protocols have different kinds of steps. `shrink-raft.ts` and
 * `shrink-protocol.ts` each describe theirs to this search as a `StepModel`.
 */

import type { Plan } from '../plan/plan.ts';
import { derived } from '../scenario/plan-common.ts';
import { ddmin } from './ddmin.ts';
import type { ShrinkBudget } from './shrink-plan.ts';

export interface Schedule<Step> {
  /** The members and settings with which the steps are played. */
  readonly plan: Plan;
  readonly steps: readonly Step[];
}

/** Returns variants of a schedule. The search takes the first that still fails. */
export type ScheduleEdit<Step> = (schedule: Schedule<Step>) => Iterable<Schedule<Step>>;

/** Prepares delta debugging: numbers the steps that may go, and says how to keep only some. */
export type Removal<Step> = (schedule: Schedule<Step>) => {
  readonly numbers: readonly number[];
  /** `current` lacks the steps that were removed since the preparation. */
  keep(numbers: readonly number[], current: readonly Step[]): readonly Step[];
};

export interface StepModel<Step> {
  /** Ways to write the run as a schedule. The first that fails is shrunk. */
  readonly starts: Iterable<Schedule<Step>>;
  format(step: Step): string;
  /** Returns null unless the schedule fails in the same way. May leave out steps without effect. */
  play(schedule: Schedule<Step>): { steps: readonly Step[]; events: number } | null;
  /** Names the groups with which a step may be removed, such as its member or its client. */
  groupsOf(step: Step): readonly string[];
  readonly smallerClusters: ScheduleEdit<Step>;
  readonly removals: readonly Removal<Step>[];
  /** Reorders steps so that some are no longer needed. Tried after the removals. */
  readonly moves?: ScheduleEdit<Step>;
  /** Tried once nothing more can be removed. If one of them succeeds, removing begins again. */
  readonly whenStuck: readonly ScheduleEdit<Step>[];
  /** Tried at the end. They make the schedule easier to read, and need not make it shorter. */
  readonly tidyings?: readonly ScheduleEdit<Step>[];
}

export interface ScheduleShrink {
  /** The shrunk plan, with its schedule. */
  readonly plan: Plan;
  /** How many candidates were played. */
  readonly runs: number;
  /** False if the budget ended the search. */
  readonly finished: boolean;
}

/** Returns null if the steps of the run do not fail as the run did. */
export function shrinkSteps<Step>(
  model: StepModel<Step>,
  budget: ShrinkBudget,
): ScheduleShrink | null {
  let best!: Schedule<Step>;
  let runs = 0;
  let isSpent = false;

  const bestPlan = (): Plan => ({ ...best.plan, schedule: best.steps.map(model.format) });

  /** Makes the candidate the best schedule if it fails in the same way within `maxSteps`. */
  const take = (candidate: Schedule<Step>, maxSteps: number): boolean => {
    isSpent ||= runs >= budget.runs || budget.stop?.() === true;
    if (isSpent) return false;
    runs += 1;
    budget.onRun?.();
    const played = model.play(candidate);
    if (played === null || played.steps.length > maxSteps) return false;
    best = { plan: candidate.plan, steps: played.steps };
    budget.onBest?.(bestPlan(), played.events);
    return true;
  };

  /** A candidate is progress if it has fewer steps, or a simpler plan and no more steps. */
  const takeSmaller = (candidate: Schedule<Step>): boolean =>
    take(candidate, best.steps.length - (candidate.plan === best.plan ? 1 : 0));

  const takeFirst = (candidates: Iterable<Schedule<Step>>, accept = takeSmaller): boolean => {
    for (const candidate of candidates) {
      if (accept(candidate)) return true;
      if (isSpent) break;
    }
    return false;
  };

  /** Nothing is played if the steps to remove are gone already, with steps that they needed. */
  const keepOnly = (steps: readonly Step[]): boolean =>
    steps.length === best.steps.length || takeSmaller({ ...best, steps });

  const removeSteps = (): void => {
    for (const group of new Set(best.steps.flatMap(model.groupsOf)))
      keepOnly(best.steps.filter((step) => !model.groupsOf(step).includes(group)));
    while (takeFirst(model.smallerClusters(best)));
    for (const removal of model.removals) {
      if (isSpent) return;
      const { numbers, keep } = removal(best);
      // Building candidates of thousands of steps takes minutes, so stop once the budget is spent.
      ddmin(numbers, (some) => !isSpent && keepOnly(keep(some, best.steps)));
    }
    while (takeFirst(model.moves?.(best) ?? []));
  };

  if (budget.runs < 1 || !takeFirst(model.starts, (start) => take(start, Infinity))) return null;
  for (let before: Schedule<Step> | undefined; best !== before && !isSpent;) {
    before = best;
    removeSteps();
    if (best === before) for (const edit of model.whenStuck) takeFirst(edit(best));
  }
  for (const edit of model.tidyings ?? [])
    takeFirst(edit(best), (tidy) => take(tidy, best.steps.length));
  return { plan: bestPlan(), runs, finished: !isSpent };
}

/** Creates an edit of the plan alone. It has no candidate if the plan would stay the same. */
export function planEdit<Step>(change: (plan: Plan) => Plan): ScheduleEdit<Step> {
  return ({ plan, steps }) => {
    const changed = change(plan);
    const isSame = JSON.stringify(changed) === JSON.stringify(plan);
    return isSame ? [] : [{ plan: derived(changed), steps }];
  };
}

export const withExactClocks = (plan: Plan): Plan => ({
  ...plan,
  members: plan.members.map((member) => ({ ...member, clock: { offset: 0, drift: 0 } })),
});
