/**
 * Describes the steps of Raft to `shrink-steps.ts`. They need no times, so heartbeats, retries and
 * waiting can go. If a failure depends on timing, or on an event without a step, the plan is the
 * result.
 */

import type { Plan } from '../plan/plan.ts';
import { Run } from '../run/run.ts';
import { CALM_RAFT, CALM_SNAPSHOT } from '../scenario/defaults.ts';
import { derived } from '../scenario/plan-common.ts';
import { withSchedule } from '../scenario/plan-schedule.ts';
import { parseSchedule } from '../schedule/parse.ts';
import type { ScheduleStep } from '../schedule/step.ts';
import { withDuplicates } from '../steps/player.ts';
import { StepsSystem } from '../steps/system.ts';
import { isExpressible, seedEdits, withoutMember } from './edits.ts';
import { raftStepsOf } from './raft-recorder.ts';
import { type Failure, isFailure } from './same-failure.ts';
import type { ShrinkBudget } from './shrink-plan.ts';
import {
  planEdit,
  renamed,
  type Schedule,
  type ScheduleShrink,
  shrinkSteps,
  withExactClocks,
} from './shrink-steps.ts';

/** Shrinks a plan to a schedule. Returns null if its steps alone do not fail. */
export function shrinkSchedule(
  given: Plan,
  failure: Failure,
  budget: ShrinkBudget,
): ScheduleShrink | null {
  return shrinkSteps(
    {
      starts: startsOf(given, failure),
      play({ plan, steps }) {
        if (!isExpressible(plan)) return null;
        const system = new StepsSystem(plan, {}, steps);
        const result = new Run(plan, {}, () => system).toEnd();
        if (!isFailure(failure, result)) return null;
        return { steps: withDuplicates(system.player.performed), events: result.events };
      },
      smallerClusters,
      removals: [() => true],
      whenStuck: SETTING_RESETS.map(planEdit),
    },
    budget,
  );
}

/** If a run has failed after `heal`, that step stays only if no steps can stand for it. */
function* startsOf(given: Plan, { verdict }: Failure): Generator<Schedule> {
  const written = given.schedule && parseSchedule(given.schedule, 'raft');
  const isHealed = written?.at(-1)?.step === 'heal';
  if (!written || (isHealed && verdict !== 'liveness'))
    yield* variantsOf(given, raftStepsOf(given));
  if (written) yield* variantsOf(given, written);
}

/**
 * Yields schedules that may fail as the run did. A flipped bit is random, and disks hold slightly
 * different bytes without time, so several seeds are tried for real bytes.
 */
function* variantsOf(given: Plan, timed: readonly ScheduleStep[]): Generator<Schedule> {
  const steps = timed.filter(({ step }) => step !== 'clock');
  const timeless = withSchedule(given, []);
  for (const all of [steps, timed, keeping(steps), keeping(timed)])
    yield { plan: timeless, steps: all };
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

/**
 * Yields the schedule without one member, or without two. Smaller clusters have smaller quorums, so
 * two members can often be removed together where one cannot.
 */
function* smallerClusters(schedule: Schedule): Generator<Schedule> {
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
function withoutMemberAt(schedule: Schedule, position: number): Schedule | null {
  const plan = withoutMember(schedule.plan, position);
  // Members that steps have spawned count too.
  const count = schedule.plan.members.length + schedule.steps.filter(isSpawn).length;
  const all = Array.from({ length: count }, (_, at) => `n${at + 1}`);
  const names = new Map(all.toSpliced(position, 1).map((name, at) => [name, all[at]!]));
  const steps = renamed(schedule.steps, names);
  return plan === null || steps.length === 0 ? null : { plan: derived(plan), steps };
}

const isSpawn = ({ step }: ScheduleStep): boolean => step === 'spawn';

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
