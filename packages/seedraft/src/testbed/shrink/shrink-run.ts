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
  run,
  type SameFailure,
  type ScheduleShrink,
  type ShrinkBudget,
  type ShrinkProgress,
  sameFailureAs,
  shrinkPlan,
  shrinkSchedule,
} from 'seedraft/sim';
import { recordStory } from '../reporters/story.ts';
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

/**
 * Finds the smallest run that fails in the same way. `raw` is the result of `plan`. Returns null if
 * it did not break a rule.
 */
export function shrinkRun(plan: Plan, raw: RunResult, options: ShrinkRunOptions): ShrunkRun | null {
  const failure = failureOf(raw);
  if (failure === null) return null;

  const own = options.own === undefined ? {} : { own: options.own };
  const oracle = sameFailureAs(failure, own);
  const shrunk = shrinkPlan(plan, oracle, options.budget, options.onProgress);
  const stepwise =
    failure.verdict === 'liveness' || isUnschedulable(plan)
      ? null
      : shrinkAsSchedule(shrunk, oracle, options.budget);
  const final = stepwise?.plan ?? shrunk.plan;

  const recorder = recordStory();
  const record = { choices: true, history: true };
  const result = run(final, { record, observers: recorder.observers, ...own });
  return {
    failure,
    plan: final,
    result,
    rawEvents: raw.events,
    runs: shrunk.runs + (stepwise?.runs ?? 0),
    planEvents: shrunk.events,
    finished: shrunk.finished && stepwise?.finished !== false,
    story: recorder.lines(),
    artifacts: artifactsOf(final, result, options.origin, options.own),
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
