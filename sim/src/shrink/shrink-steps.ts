/**
 * Stage two of shrinking: the schedule. The run is recorded as steps. If they still break the same
 * rule, steps and members are removed until each one is necessary.
 *
 * `shrink-raft.ts` and `shrink-protocol.ts` each describe their system to this search as a
 * `StepModel`.
 */

import type { Plan } from '../plan/plan.ts';
import { derived } from '../scenario/plan-common.ts';
import { formatStep, membersIn, type ScheduleStep } from '../schedule/step.ts';
import { ddmin } from './ddmin.ts';
import type { ShrinkBudget } from './shrink-plan.ts';

export interface Schedule {
  /** The members and settings with which the steps are played. */
  readonly plan: Plan;
  readonly steps: readonly ScheduleStep[];
}

/** Returns variants of a schedule. The search takes the first that still fails. */
export type ScheduleEdit = (schedule: Schedule) => Iterable<Schedule>;

export interface StepModel {
  /** Ways to write the run as a schedule. The first that fails is shrunk. */
  readonly starts: Iterable<Schedule>;
  /** Returns null unless the schedule fails in the same way. May leave out steps without effect. */
  play(schedule: Schedule): { steps: readonly ScheduleStep[]; events: number } | null;
  readonly smallerClusters: ScheduleEdit;
  /** Each selects steps of which as many as possible are removed together. */
  readonly removals: readonly ((step: ScheduleStep) => boolean)[];
  /** Reorders steps so that some are no longer needed. Tried after the removals. */
  readonly moves?: ScheduleEdit;
  /** Tried once nothing more can be removed. If one of them succeeds, removing begins again. */
  readonly whenStuck: readonly ScheduleEdit[];
  /** Tried at the end. They make the schedule easier to read, and need not make it shorter. */
  readonly tidyings?: readonly ScheduleEdit[];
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
export function shrinkSteps(model: StepModel, budget: ShrinkBudget): ScheduleShrink | null {
  let best!: Schedule;
  let runs = 0;
  let isSpent = false;

  const bestPlan = (): Plan => ({ ...best.plan, schedule: best.steps.map(formatStep) });

  /** Makes the candidate the best schedule if it fails in the same way within `maxSteps`. */
  const take = (candidate: Schedule, maxSteps: number): boolean => {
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
  const takeSmaller = (candidate: Schedule): boolean =>
    take(candidate, best.steps.length - (candidate.plan === best.plan ? 1 : 0));

  const takeStart = ({ plan, steps }: Schedule): boolean =>
    take({ plan, steps: steps.map((step, id) => ({ ...step, id })) }, Infinity);

  const takeFirst = (candidates: Iterable<Schedule>, accept = takeSmaller): boolean => {
    for (const candidate of candidates) {
      if (accept(candidate)) return true;
      if (isSpent) break;
    }
    return false;
  };

  /** Nothing is played if the steps to remove are gone already, with steps that they needed. */
  const keepOnly = (steps: readonly ScheduleStep[]): boolean =>
    steps.length === best.steps.length || takeSmaller({ ...best, steps });

  /** Goes by the ids of steps, since playing drops other steps too. */
  const removeSome = (mayGo: (step: ScheduleStep) => boolean): void => {
    const keepIds = (ids: ReadonlySet<number>): boolean =>
      keepOnly(best.steps.filter((step) => ids.has(step.id!) || !mayGo(step)));
    const ids = best.steps.filter(mayGo).map(({ id }) => id!);
    // Building candidates of thousands of steps takes minutes, so stop once the budget is spent.
    if (!isSpent) ddmin(ids, (some) => !isSpent && keepIds(new Set(some)));
  };

  const removeSteps = (): void => {
    for (const group of new Set(best.steps.flatMap(groupsOf)))
      keepOnly(best.steps.filter((step) => !groupsOf(step).includes(group)));
    while (takeFirst(model.smallerClusters(best)));
    for (const mayGo of model.removals) removeSome(mayGo);
    while (takeFirst(model.moves?.(best) ?? []));
  };

  if (budget.runs < 1 || !takeFirst(model.starts, takeStart)) return null;
  for (let before: Schedule | undefined; best !== before && !isSpent;) {
    before = best;
    removeSteps();
    if (best === before) for (const edit of model.whenStuck) takeFirst(edit(best));
  }
  for (const edit of model.tidyings ?? [])
    takeFirst(edit(best), (tidy) => take(tidy, best.steps.length));
  return { plan: bestPlan(), runs, finished: !isSpent };
}

/** Names the groups with which a step may be removed, such as its member or its client. */
function groupsOf(one: ScheduleStep): string[] {
  if (!('member' in one)) return [one.step];
  const groups = [one.step, one.member, `${one.step} ${one.member}`];
  if ('from' in one)
    groups.push(`type ${one.type}`, `link ${[one.from, one.member].sort().join()}`);
  if ('client' in one) groups.push(`client ${one.client}`);
  if ('f' in one) groups.push(`f ${one.f}`);
  return groups;
}

/** Renames the members in steps, and leaves out each step that mentions one without a new name. */
export function renamed(
  steps: readonly ScheduleStep[],
  names: ReadonlyMap<string, string>,
): ScheduleStep[] {
  const to = (name: string): string => names.get(name)!;
  return steps
    .filter((step) => membersIn(step).every((name) => names.has(name)))
    .map((step) => ({
      ...step,
      ...('member' in step && { member: to(step.member) }),
      ...('from' in step && { from: to(step.from) }),
      ...('subject' in step && { subject: to(step.subject) }),
      ...('changes' in step && {
        changes: step.changes.map(({ change, subject }) => ({ change, subject: to(subject) })),
      }),
    }));
}

/** Creates an edit of the plan alone. It has no candidate if the plan would stay the same. */
export function planEdit(change: (plan: Plan) => Plan): ScheduleEdit {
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
