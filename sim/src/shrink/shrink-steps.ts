/**
 * Stage two of shrinking: the schedule. The run is recorded as steps without time. If they still
 * break the same rule, heartbeats, retries and waiting are no longer needed, and delta debugging
 * removes steps until each one is necessary.
 *
 * Failures that depend on time (liveness, leases) or on events without a step cannot be recorded
 * this way; then the plan is the result.
 */

import type { Plan } from '../plan/plan.ts';
import { CALM_RAFT, CALM_SNAPSHOT } from '../scenario/defaults.ts';
import { derived } from '../scenario/plan-common.ts';
import { withSchedule } from '../scenario/plan-schedule.ts';
import { parseStep } from '../steps/parse.ts';
import { formatStep, type ScheduleStep } from '../steps/step.ts';
import { ddmin } from './ddmin.ts';
import { isExpressible, seedEdits, withoutMember } from './edits.ts';
import type { SameFailure } from './same-failure.ts';
import { onlySteps, sendsOf } from './sends.ts';
import type { ShrinkBudget } from './shrink-plan.ts';
import { type RecordedSchedule, recordSchedule } from './steps-of-run.ts';

export interface ScheduleShrink {
  /** The shrunk plan, with its schedule. */
  readonly plan: Plan;
  /** The number of steps before and after. */
  readonly before: number;
  readonly steps: number;
  readonly runs: number;
  /** True if no single step can be removed. */
  readonly finished: boolean;
}

/** Shrinks a plan to a schedule. Returns null if its steps alone do not fail. */
export function shrinkSchedule(
  plan: Plan,
  sameFailure: SameFailure,
  budget: ShrinkBudget,
): ScheduleShrink | null {
  const recorded = recordSchedule(plan);
  let best = withSchedule(plan, []);
  let steps: readonly ScheduleStep[] = [];
  let runs = 0;
  let isSpent = false;

  const take = (edited: Plan, fewer: readonly ScheduleStep[]): boolean => {
    isSpent ||= runs >= budget.runs || budget.stop?.() === true;
    if (isSpent) return false;
    const candidate = derived(edited);
    if (!isExpressible(candidate)) return false;
    runs += 1;
    budget.onRun?.();
    const scheduled = withSteps(candidate, fewer);
    const failingRun = sameFailure(scheduled, Infinity);
    if (failingRun === null) return false;
    budget.onBest?.(scheduled, failingRun.events);
    best = candidate;
    steps = fewer;
    return true;
  };

  /** Tries both ways to remove steps: with and without renumbering later messages. */
  const minimize = (): void => {
    for (let before = Infinity; steps.length < before && !isSpent; ) {
      before = steps.length;
      ddmin(steps, (some) => take(best, some));
      const all = steps;
      isSpent ||= runs >= budget.runs;
      if (isSpent) return;
      const sends = sendsOf(best, all);
      runs += 1;
      budget.onRun?.();
      // Renumbering thousands of steps for each attempt takes minutes, so skip it once the budget
      // is spent.
      const fails = (positions: readonly number[]): boolean =>
        !isSpent && take(best, onlySteps(all, positions, sends));
      ddmin([...all.keys()], fails);
    }
  };

  /** Tries to remove the members at these positions, given in descending order. */
  const removeMembers = (positions: readonly number[]): boolean => {
    let fewer: Plan | null = best;
    let left = steps;
    for (const position of positions) {
      fewer = fewer === null ? null : withoutMember(fewer, position);
      left = stepsWithout(left, position + 1);
    }
    return fewer !== null && left.length > 0 && take(fewer, left);
  };

  /**
   * Smaller clusters have smaller quorums, so two members can often be removed together where one
   * cannot.
   */
  const fewerMembers = (): boolean => {
    let changed = false;
    for (let position = best.members.length - 1; position >= 0; position -= 1) {
      for (let other = position; other >= 0 && position < best.members.length; other -= 1) {
        if (removeMembers(other === position ? [position] : [position, other])) {
          changed = true;
          break;
        }
      }
    }
    return changed;
  };

  const resetSettings = (): boolean => {
    let changed = false;
    for (const apply of SETTING_RESETS) {
      const calm = apply(best);
      if (JSON.stringify(calm) !== JSON.stringify(best) && take(calm, steps)) changed = true;
    }
    return changed;
  };

  if (!startsOf(plan, recorded).some(([start, all]) => take(start, all))) return null;
  for (const without of stepGroups(steps, best)) {
    const fewer = steps.filter((step) => !without(step));
    if (fewer.length < steps.length) take(best, fewer);
  }

  fewerMembers();
  minimize();
  // Each of these may make more steps removable, and fewer steps may free more members and knobs.
  for (let again = true; again && !isSpent; ) {
    again = fewerMembers();
    again = resetSettings() || again;
    if (again) minimize();
  }
  const before = recorded.steps.length;
  return { plan: withSteps(best, steps), before, steps: steps.length, runs, finished: !isSpent };
}

/**
 * Returns candidates that may fail as the run did; the first that does is shrunk. A flipped bit is
 * random, and disks hold slightly different bytes without time, so several seeds are tried for real
 * bytes.
 */
function startsOf(
  plan: Plan,
  { steps, timed }: RecordedSchedule,
): (readonly [Plan, readonly ScheduleStep[]])[] {
  const timeless = withSchedule(plan, []);
  const plain = [steps, keeping(steps), timed, keeping(timed)];
  const starts = plain.map((all) => [timeless, all] as const);
  if (!plan.bytes) return starts;
  const whole = { ...timeless, bytes: true };
  const others = seedEdits(whole, 0, DISK_SEEDS).flatMap(({ apply }) => apply(whole) ?? []);
  const torn = [keeping(steps), tearing(steps), keeping(timed), tearing(timed)];
  return [
    ...starts,
    ...[whole, ...others].flatMap((other) => torn.map((all) => [other, all] as const)),
  ];
}
const DISK_SEEDS = 20;

/**
 * Settings that a schedule may not need. PreVote goes last, together with its messages, which are
 * steps too.
 */
const SETTING_RESETS: readonly ((plan: Plan) => Plan)[] = [
  (plan) => ({
    ...plan,
    members: plan.members.map((member) => ({ ...member, clock: { offset: 0, drift: 0 } })),
  }),
  (plan) => ({ ...plan, snapshot: CALM_SNAPSHOT }),
  (plan) => ({ ...plan, raft: { ...CALM_RAFT, preVote: plan.raft.preVote } }),
  ...Object.entries(CALM_RAFT).map(
    ([key, value]) =>
      (plan: Plan): Plan =>
        key === 'preVote' ? plan : { ...plan, raft: { ...plan.raft, [key]: value } },
  ),
  (plan) => ({ ...plan, raft: { ...plan.raft, preVote: false } }),
];

/** Removes the steps of a member. Members after it move down by one. */
function stepsWithout(steps: readonly ScheduleStep[], gone: number): readonly ScheduleStep[] {
  const left: ScheduleStep[] = [];
  for (const step of steps) {
    const text = formatStep(step);
    if (new RegExp(`\\bn${gone}\\b`).test(text)) continue;
    const renamed = text.replaceAll(/\bn([1-9][0-9]*)\b/g, (name, number) =>
      Number(number) > gone ? `n${Number(number) - 1}` : name,
    );
    const parsed = parseStep(renamed);
    if (parsed !== null) left.push(parsed);
  }
  return left;
}

const withSteps = (plan: Plan, steps: readonly ScheduleStep[]): Plan => ({
  ...plan,
  schedule: steps.map(formatStep),
});

/** Makes every crash keep a pending write. The recording does not say whether it did. */
function keeping(steps: readonly ScheduleStep[]): readonly ScheduleStep[] {
  return steps.map((step) => (step.step === 'crash' ? { ...step, kept: 1 } : step));
}

/** Makes every crash tear the pending writes. */
function tearing(steps: readonly ScheduleStep[]): readonly ScheduleStep[] {
  return steps.map((step) =>
    step.step === 'crash' ? { step: 'tear', member: step.member } : step,
  );
}

/** Steps that can be removed as a group: clocks, one member, one client. */
function stepGroups(
  steps: readonly ScheduleStep[],
  plan: Plan,
): ((step: ScheduleStep) => boolean)[] {
  const clients = new Set(steps.flatMap((step) => ('client' in step ? [step.client] : [])));
  return [
    (step) => step.step === 'clock',
    ...plan.members.map(
      ({ name }) =>
        (step: ScheduleStep) =>
          'ordinal' in step ? step.from === name || step.to === name : step.member === name,
    ),
    ...[...clients].map(
      (client) => (step: ScheduleStep) => 'client' in step && step.client === client,
    ),
  ];
}
