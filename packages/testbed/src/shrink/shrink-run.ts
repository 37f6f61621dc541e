/**
 * Reduces a failed run to the smallest one that fails in the same way, and creates its files as
 * text. Writes nothing to the disk.
 */

import {
  type Failure,
  failureOf,
  isBuiltInSystem,
  isUsersSystem,
  type Plan,
  type PlanShrink,
  type RunOptions,
  type RunResult,
  type SameFailure,
  type ScheduleShrink,
  type ShrinkBudget,
  type ShrinkProgress,
  sameFailureAs,
  shrinkPlan,
  shrinkSchedule,
} from 'seedraft/sim';
import { withoutClusterFor } from '#simulator';
import { runWithStory } from '../reporters/recent-events.ts';
import { type Artifacts, artifactsOf, type Origin } from './artifacts.ts';

export interface ShrunkRun {
  readonly failure: Failure;
  readonly plan: Plan;
  /** Includes choices and history. */
  readonly result: RunResult;
  /** Number of events of the original run, up to the violation. */
  readonly rawEvents: number;
  /** Number of events of the shrunk plan. `result` belongs to its schedule if that fails too. */
  readonly planEvents: number;
  readonly runs: number;
  /** False if the budget ran out before a minimum was reached. */
  readonly finished: boolean;
  readonly story: readonly string[];
  readonly artifacts: Artifacts;
}

export interface ShrinkRunOptions {
  readonly own: RunOptions['own'];
  readonly origin: Origin;
  readonly budget: ShrinkBudget;
  readonly onProgress: (progress: ShrinkProgress) => void;
}

/** The smallest failing plan so far. */
export type Smallest = Pick<ShrunkRun, 'plan' | 'planEvents' | 'runs' | 'finished'>;

/**
 * Finds the smallest run that fails in the same way. `raw` is the result of `plan`. Returns null if
 * it did not break a rule.
 */
export function shrinkRun(plan: Plan, raw: RunResult, options: ShrinkRunOptions): ShrunkRun | null {
  const failure = failureOf(raw);
  if (failure === null) return null;
  return shrunkRunOf(findSmallest(plan, failure, options), raw, options);
}

/** `onSmaller` gets each result that the search would return if it ended then. */
export function findSmallest(
  plan: Plan,
  failure: Failure,
  { own, budget, onProgress }: Omit<ShrinkRunOptions, 'origin'>,
  onSmaller: (smaller: Pick<Smallest, 'plan' | 'planEvents'>) => void = () => {},
): Smallest {
  const calls = withoutClusterFor(plan, own)?.shrink(plan);
  if (calls !== undefined)
    return { plan: { ...plan, calls }, planEvents: 1 + calls.length, runs: 1, finished: true };

  const oracle = sameFailureAs(failure, { own });
  const onPlan = (best: Plan, planEvents: number): void => onSmaller({ plan: best, planEvents });
  const shrunk = shrinkPlan(plan, oracle, { ...budget, onBest: onPlan }, onProgress);

  const planEvents = shrunk.events;
  const onSchedule = (best: Plan, events: number): void => {
    if (events <= planEvents) onPlan(best, planEvents);
  };
  const stepwise =
    failure.verdict === 'liveness' || isUnschedulable(plan)
      ? null
      : shrinkAsSchedule(shrunk, oracle, { ...budget, onBest: onSchedule });
  return {
    plan: stepwise?.plan ?? shrunk.plan,
    planEvents,
    runs: shrunk.runs + (stepwise?.runs ?? 0),
    finished: shrunk.finished && stepwise?.finished !== false,
  };
}

/** Runs the smallest plan once more, and creates its files. `raw` must have broken a rule. */
export function shrunkRunOf(
  smallest: Smallest,
  raw: RunResult,
  { own, origin }: Pick<ShrinkRunOptions, 'own' | 'origin'>,
): ShrunkRun {
  const { result, story } = runWithStory(smallest.plan, own);
  return {
    ...smallest,
    failure: failureOf(raw)!,
    result,
    rawEvents: raw.events,
    story,
    artifacts: artifactsOf(smallest.plan, result, origin, own),
  };
}

/** Schedules support only Raft, with the key-value workload. */
const isUnschedulable = ({ workload: { kind } }: Plan): boolean =>
  isUsersSystem(kind) || isBuiltInSystem(kind);

/**
 * Shrinks a plan further as a schedule. Returns null unless that fails too, with no more events.
 */
function shrinkAsSchedule(
  { plan, events, runs }: PlanShrink,
  oracle: SameFailure,
  budget: ShrinkBudget,
): ScheduleShrink | null {
  const left = { ...budget, runs: SCHEDULES_PER_RUN * Math.max(0, budget.runs - runs) };
  const shrunk = shrinkSchedule(plan, oracle, left);
  if (shrunk === null) return null;
  const trial = oracle(shrunk.plan, Infinity);
  return trial === null || trial.events > events ? null : shrunk;
}

/** A schedule of a few hundred steps runs much faster than a plan. */
const SCHEDULES_PER_RUN = 10;
