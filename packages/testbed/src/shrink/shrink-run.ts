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
  RunFindings,
  type RunOptions,
  type RunResult,
  run,
  type ScheduleShrink,
  type ShrinkBudget,
  type ShrinkProgress,
  sameFailureAs,
  shrinkPlan,
  shrinkProtocol,
  shrinkSchedule,
  soughtBy,
  startOf,
  subjectOfPlan,
  type UserSystem,
  withEveryCheck,
  withFound,
  withoutClusterFor,
} from '../../../../sim/src/index.ts';
import { runWithStory } from '../reporters/recent-events.ts';
import { type Artifacts, artifactsOf, type Origin } from './artifacts.ts';
import {
  operationsOf,
  shrinkCalls,
  withOperations,
  withoutCluster,
  withSentCalls,
} from './calls.ts';
import { shrunkAlone } from './class-calls.ts';
import { type SeedSample, sampleSearches, sampleSeeds } from './seeds.ts';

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
  /** @internal How many seeds reproduce the failure. Absent for a failure without a cluster. */
  readonly sample?: SeedSample | undefined;
}

export interface ShrinkRunOptions {
  readonly own: RunOptions['own'];
  readonly origin: Origin;
  readonly budget: ShrinkBudget;
  readonly onProgress: (progress: ShrinkProgress) => void;
}

/** The smallest failing plan so far. */
export interface Smallest
  extends Pick<ShrunkRun, 'plan' | 'planEvents' | 'runs' | 'finished' | 'sample'> {
  /** If `plan` was converted to a schedule of steps: the smallest timed plan before that. */
  readonly timed?: Plan | undefined;
}

/**
 * Finds the smallest run that fails in the same way. `raw` is the result of `plan`. Returns null if
 * it did not break a rule.
 */
export function shrinkRun(
  given: Plan,
  raw: RunResult,
  options: ShrinkRunOptions,
): ShrunkRun | null {
  const plan = withFound(given, raw);
  const failure = failureOf(raw);
  if (failure === null) return null;
  const smallest = findSmallest(plan, failure, options);
  let sample: SeedSample | undefined;
  for (sample of samplesFor(smallest, plan, failure, options.own))
    if (options.budget.stop?.()) break;
  return shrunkRunOf({ ...smallest, sample }, raw, options);
}

/** Yields increasingly reliable seed samples for the regression test, or none if it needs none. */
export function samplesFor(
  { plan, timed: shrunk = plan }: Pick<Smallest, 'plan' | 'timed'>,
  original: Plan,
  failure: Failure,
  own: RunOptions['own'],
): Iterable<SeedSample> {
  if (original.search && original.schedule) return sampleSearches(original, failure, own);
  const isTimed = (shrunk.calls ?? shrunk.schedule) === undefined;
  if (!isTimed) return [];
  return sampleSeeds({ shrunk: withSentCalls(shrunk, own as UserSystem), original }, failure, own);
}

type Options = Omit<ShrinkRunOptions, 'origin'>;
type OnSmaller = (smaller: Pick<Smallest, 'plan' | 'planEvents' | 'timed'>) => void;

/** `onSmaller` gets each result that the search would return if it ended then. */
export function findSmallest(
  plan: Plan,
  failure: Failure,
  options: Options,
  onSmaller: OnSmaller = () => {},
): Smallest {
  const { own } = options;
  const runner = withoutClusterFor(plan, own);
  if (runner !== undefined) {
    const { calls, finished } = new RunFindings(soughtBy(own)).during(() => runner.shrink(plan));
    return { plan: { ...plan, calls }, planEvents: 1 + calls.length, runs: 1, finished };
  }
  const user = plan.workload.kind === 'own' ? (own as UserSystem) : undefined;
  if (user === undefined) return smallestInTime(plan, failure, options, onSmaller);

  const start = startOf(withEveryCheck(plan));
  if (user.view === undefined) {
    const few = shrunkAlone(start, failure, user, options.budget);
    if (few !== null) onSmaller(few);
    // Do not go on to delete single calls from the list. That could leave a sequence of calls that
    // the workload would never generate.
    return smallestInTime(few?.plan ?? plan, failure, options, onSmaller);
  }
  const operations = operationsOf(start, user);
  const alone = withoutCluster(start, operations, failure, user);
  if (alone !== null) {
    onSmaller({ plan: alone, planEvents: 1 + alone.calls!.length });
    return findSmallest(alone, failure, options);
  }
  const written = withOperations(start, operations, user);
  const failingRun = sameFailureAs(failure, { own })(written, Infinity);
  if (failingRun === null) return smallestInTime(plan, failure, options, onSmaller);
  return smallestWithCalls(
    { plan: written, planEvents: failingRun.events },
    failure,
    options,
    onSmaller,
  );
}

/**
 * Shrinks calls and faults in turn: fewer calls make each run cheaper, and fewer faults may allow
 * more calls to be removed.
 */
function smallestWithCalls(
  first: Pick<Smallest, 'plan' | 'planEvents'>,
  failure: Failure,
  options: Options,
  onSmaller: OnSmaller,
): Smallest {
  const { own, budget } = options;
  const oracle = sameFailureAs(failure, { own });
  let best = first;
  let runs = 0;
  const take: OnSmaller = (smaller) => {
    best = smaller;
    onSmaller(smaller);
  };
  const fewerCalls = (limit: number): void => {
    const [faults, members] = [best.plan.faults.length, best.plan.members.length];
    options.onProgress({
      runs: Math.max(1, runs),
      events: best.planEvents,
      faults,
      members,
      trying: 'calls',
    });
    runs += shrinkCalls(
      { plan: best.plan, events: best.planEvents },
      (plan, events) => {
        budget.onRun?.();
        return oracle(plan, events);
      },
      (spent) => runs + spent < limit && budget.stop?.() !== true,
      (plan, planEvents) => take({ plan, planEvents }),
    );
  };

  take(first);
  fewerCalls(Math.ceil((3 * budget.runs) / 4));
  const left = { ...options, budget: { ...budget, runs: budget.runs - runs } };
  const { finished, runs: more, ...smaller } = smallestInTime(best.plan, failure, left, take);
  take(smaller);
  runs += more;
  fewerCalls(budget.runs);
  return { ...best, runs, finished: finished && runs < budget.runs };
}

/**
 * Shrinks the plan. If its run can be written as a schedule (an explicit list of steps), then
 * shrinks that list too.
 */
function smallestInTime(
  plan: Plan,
  failure: Failure,
  { own, budget, onProgress }: Options,
  onSmaller: OnSmaller,
): Smallest {
  const oracle = sameFailureAs(failure, { own });
  const onPlan = (best: Plan, planEvents: number): void =>
    onSmaller({ plan: best, planEvents, timed: undefined });
  const subject = subjectOfPlan(plan, own);
  const protocol = subject.kind === 'protocol' ? subject.protocol : null;
  if (protocol !== null && plan.schedule !== undefined) {
    const { events } = run(plan, { own });
    const onBest = (best: Plan): void => onPlan(best, events);
    const left = { ...budget, runs: budget.runs - 1, onBest };
    const steps = shrinkProtocol(startOf(plan), protocol, failure, left);
    if (steps !== null) return { ...steps, planEvents: events, runs: 1 + steps.runs };
  }
  const isExact = protocol !== null || plan.schedule !== undefined;
  const mayHaveSteps = isExact || (failure.verdict !== 'liveness' && !isUnschedulable(plan));
  // Most runs are left to the steps, since those are many, and each of their runs is short.
  const share = mayHaveSteps
    ? Math.min(Math.ceil(budget.runs / 2), isExact ? EXACT_PLAN_RUNS : PLAN_RUNS)
    : budget.runs;
  const shrunk = shrinkPlan(plan, oracle, { ...budget, runs: share, onBest: onPlan }, onProgress);

  const planEvents = shrunk.events;
  const onBest = (best: Plan, events: number): void => {
    if (events <= planEvents) onSmaller({ plan: best, planEvents, timed: shrunk.plan });
  };
  const left = { ...budget, runs: budget.runs - shrunk.runs, onBest };
  const shrinkSteps = (): ScheduleShrink | null =>
    protocol
      ? shrinkProtocol(shrunk.plan, protocol, failure, left)
      : shrinkSchedule(shrunk.plan, failure, left);
  const steps = mayHaveSteps ? shrinkSteps() : null;
  const runs = shrunk.runs + (steps?.runs ?? 0);
  // Fewer steps may be followed by more events after `heal`.
  if (steps !== null && oracle(steps.plan, plan.schedule ? Infinity : planEvents) !== null)
    return { plan: steps.plan, timed: shrunk.plan, planEvents, runs, finished: steps.finished };
  if (shrunk.finished || runs >= budget.runs)
    return { plan: shrunk.plan, planEvents, runs, finished: shrunk.finished };

  const rest = shrinkPlan(
    shrunk.plan,
    oracle,
    { ...budget, runs: budget.runs - runs, onBest: onPlan },
    (progress) => onProgress({ ...progress, runs: runs + progress.runs }),
  );
  return {
    plan: rest.plan,
    planEvents: rest.events,
    runs: runs + rest.runs,
    finished: rest.finished,
  };
}

const PLAN_RUNS = 1_500;
/**
 * The most runs to spend on shrinking a plan whose run can be replayed exactly as a list of steps.
 * It is low, to leave most of the budget for shrinking that list afterwards.
 */
const EXACT_PLAN_RUNS = 40;

/** Runs the smallest plan once more, and creates its files. `raw` must have broken a rule. */
export function shrunkRunOf(
  { timed: _, ...smallest }: Smallest,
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
    artifacts: artifactsOf(smallest.plan, result, origin, own, smallest.sample),
  };
}

/**
 * A Raft run can be rewritten as a schedule (an explicit list of steps) only if it has the
 * key-value workload, and simulates whole members rather than the Raft core alone (`bare`).
 */
const isUnschedulable = ({ workload: { kind }, bare }: Plan): boolean =>
  bare || isUsersSystem(kind) || isBuiltInSystem(kind);
