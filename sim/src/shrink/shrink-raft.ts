/**
 * Describes the steps of Raft to `shrink-steps.ts`. They have no times, so heartbeats, retries and
 * waiting can go. Failures that depend on time (liveness, leases) or on events without a step
 * cannot be recorded this way; then the plan is the result.
 */

import type { Plan } from '../plan/plan.ts';
import { CALM_RAFT, CALM_SNAPSHOT } from '../scenario/defaults.ts';
import { derived } from '../scenario/plan-common.ts';
import { withSchedule } from '../scenario/plan-schedule.ts';
import { parseStep } from '../steps/parse.ts';
import { formatStep, type ScheduleStep } from '../steps/step.ts';
import { isExpressible, seedEdits, withoutMember } from './edits.ts';
import type { SameFailure } from './same-failure.ts';
import { onlySteps, sendsOf } from './sends.ts';
import type { ShrinkBudget } from './shrink-plan.ts';
import {
  planEdit,
  type Removal,
  type Schedule,
  type ScheduleShrink,
  shrinkSteps,
  withExactClocks,
} from './shrink-steps.ts';
import { recordSchedule } from './steps-of-run.ts';

type RaftSchedule = Schedule<ScheduleStep>;

/** Shrinks a plan to a schedule. Returns null if its steps alone do not fail. */
export function shrinkSchedule(
  given: Plan,
  sameFailure: SameFailure,
  budget: ShrinkBudget,
): ScheduleShrink | null {
  return shrinkSteps<ScheduleStep>(
    {
      starts: startsOf(given),
      format: formatStep,
      play({ plan, steps }) {
        if (!isExpressible(plan)) return null;
        const failingRun = sameFailure({ ...plan, schedule: steps.map(formatStep) }, Infinity);
        return failingRun && { steps, events: failingRun.events };
      },
      groupsOf,
      smallerClusters,
      removals: [plainRemoval, renumberingRemoval],
      whenStuck: SETTING_RESETS.map(planEdit<ScheduleStep>),
    },
    budget,
  );
}

/**
 * Yields schedules that may fail as the run did. A flipped bit is random, and disks hold slightly
 * different bytes without time, so several seeds are tried for real bytes.
 */
function* startsOf(given: Plan): Generator<RaftSchedule> {
  const { steps, timed } = recordSchedule(given);
  const timeless = withSchedule(given, []);
  for (const all of [steps, keeping(steps), timed, keeping(timed)])
    yield { plan: derived(timeless), steps: all };
  if (!given.bytes) return;
  const whole = { ...timeless, bytes: true };
  const others = seedEdits(whole, 0, DISK_SEEDS).flatMap(({ apply }) => apply(whole) ?? []);
  const torn = [keeping(steps), tearing(steps), keeping(timed), tearing(timed)];
  for (const plan of [whole, ...others])
    for (const all of torn) yield { plan: derived(plan), steps: all };
}
const DISK_SEEDS = 20;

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

function groupsOf(step: ScheduleStep): string[] {
  if ('ordinal' in step) return [step.from, step.to];
  if ('client' in step) return [step.member, `client ${step.client}`];
  return step.step === 'clock' ? ['clock', step.member] : [step.member];
}

/**
 * Yields the schedule without one member, or without two. Smaller clusters have smaller quorums, so
 * two members can often be removed together where one cannot.
 */
function* smallerClusters(schedule: RaftSchedule): Generator<RaftSchedule> {
  for (let position = schedule.plan.members.length - 1; position >= 0; position -= 1) {
    const smaller = withoutMemberAt(schedule, position);
    if (smaller === null) continue;
    yield smaller;
    for (let other = position - 1; other >= 0; other -= 1) {
      const smallest = withoutMemberAt(smaller, other);
      if (smallest !== null) yield smallest;
    }
  }
}

/** Removes a member and its steps. Members after it move down by one. */
function withoutMemberAt(schedule: RaftSchedule, position: number): RaftSchedule | null {
  const plan = withoutMember(schedule.plan, position);
  const gone = position + 1;
  const steps = schedule.steps.map(formatStep).flatMap((text) => {
    if (new RegExp(`\\bn${gone}\\b`).test(text)) return [];
    const renamed = text.replaceAll(/\bn([1-9][0-9]*)\b/g, (name, number) =>
      Number(number) > gone ? `n${Number(number) - 1}` : name,
    );
    return parseStep(renamed) ?? [];
  });
  return plan === null || steps.length === 0 ? null : { plan: derived(plan), steps };
}

const plainRemoval: Removal<ScheduleStep> = ({ steps }) => ({
  numbers: [...steps.keys()],
  keep: (positions) => positions.map((position) => steps[position]!),
});

/** Removes steps together with the messages that they sent, and renumbers later messages. */
const renumberingRemoval: Removal<ScheduleStep> = ({ plan, steps }) => {
  const sends = sendsOf(plan, steps);
  return { numbers: [...steps.keys()], keep: (positions) => onlySteps(steps, positions, sends) };
};

/**
 * Settings that a schedule may not need. PreVote goes last, together with its messages, which are
 * steps too.
 */
const SETTING_RESETS: readonly ((plan: Plan) => Plan)[] = [
  withExactClocks,
  (plan) => ({ ...plan, snapshot: CALM_SNAPSHOT }),
  (plan) => ({ ...plan, raft: { ...CALM_RAFT, preVote: plan.raft.preVote } }),
  ...Object.entries(CALM_RAFT).map(
    ([key, value]) =>
      (plan: Plan): Plan =>
        key === 'preVote' ? plan : { ...plan, raft: { ...plan.raft, [key]: value } },
  ),
  (plan) => ({ ...plan, raft: { ...plan.raft, preVote: false } }),
];
