/**
 * Executes units. The result depends only on the campaign and the unit's number, and is the same on
 * any machine. An error of the tool becomes the verdict `error` of that unit, and does not end the
 * campaign.
 */
import {
  calmSeed,
  type Divergence,
  firstDivergence,
  NO_SUCCESS,
  notingSharedState,
  type Plan,
  passingKnown,
  patientSeed,
  type RunOptions,
  type RunResult,
  run,
  type Scenario,
  type Subject,
  scenarioToPlan,
  searchPlan,
  subjectOf,
  withCalls,
} from '../../../../sim/src/index.ts';
import type { CoverageMeter } from './coverage.ts';
import { exercisedBy, triedBy } from './exercised.ts';
import type { CampaignTask, ParsedWork } from './task.ts';
import { endsSeed, knownIn, withKnown } from './tolerated.ts';
import {
  type MeasuredResult,
  notReproduced,
  thrownUnit,
  type UnitResult,
  withUnrepeatableServer,
} from './unit.ts';
import { seedOf, splitUnit } from './unit-numbers.ts';
import { withSearch } from './untested.ts';

type Execute = (plan: Plan, options?: RunOptions) => RunResult;
/** Yields each plan to run, and takes its result or its error. */
type Steps<T> = Generator<Plan, T, RunResult>;

export class UnitRunner {
  readonly #work: ParsedWork;
  readonly #execute: Execute;
  readonly #subject: Subject;
  readonly #meter: CoverageMeter | null;

  /**
   * `execute` is the simulator, bound to the user's system if there is one. `subject` is that
   * system to the planner.
   */
  constructor(
    work: ParsedWork,
    execute: Execute = run,
    subject = subjectOf(),
    meter: CoverageMeter | null = null,
  ) {
    this.#work = work;
    this.#execute = execute;
    this.#subject = subject;
    this.#meter = meter;
  }

  run(unit: number, seed = seedOf(this.#work, unit)): MeasuredResult {
    return this.complete(this.#once(unit, seed));
  }

  /** Runs a unit for the second time, and compares the results. */
  again(first: UnitResult): UnitResult {
    return this.complete(this.#again(first));
  }

  stepsOf({ unit, seed, first, isWithoutFaults }: CampaignTask): Steps<MeasuredResult | null> {
    if (isWithoutFaults) return this.#withoutFaults(unit, seed);
    return first === undefined ? this.#once(unit, seed) : this.#again(first);
  }

  /** Runs the plans in this thread. */
  complete<T>(steps: Steps<T>): T {
    let step = steps.next();
    while (!step.done) {
      let result: RunResult;
      try {
        result = this.#execute(step.value);
      } catch (error) {
        step = steps.throw(error);
        continue;
      }
      step = steps.next(result);
    }
    return step.value;
  }

  /** A second run repeats only the cluster of the first, or the calls that its search has found. */
  *#once(unit: number, seed: string, first?: UnitResult): Steps<MeasuredResult> {
    try {
      const scenario = this.#scenarioOf(unit);
      const search = first ? null : searchPlan(scenario, seed, this.#subject);
      const searched = search && (yield search);
      const isFound = searched !== null && endsSeed(searched, this.#work.known);
      const plan = isFound ? search! : withCalls(this.#planOf(unit, seed), first ?? {});
      const ran = isFound ? searched : yield plan;
      const own = {
        ...unitResultOf(unit, plan, ran),
        ...exercisedBy(scenario, plan, ran, this.#work.known),
      };
      const both = isFound ? own : withSearch(own, searched);
      const result = withKnown(
        both,
        { known: knownIn(isFound ? null : searched, ran) },
        this.#work.known,
        ran.known?.[0],
      );
      return this.#meter === null ? result : { ...result, coverage: this.#meter.take(result) };
    } catch (error) {
      return thrownUnit(this.#work, { unit, seed }, error);
    }
  }

  /**
   * Runs the programs under the workload of a unit, but without faults. Returns null for a scenario
   * that expects a violation.
   */
  *#withoutFaults(unit: number, seed: string): Steps<UnitResult | null> {
    if (this.#scenarioOf(unit).expect !== 'pass') return null;

    const short = yield* this.#runOf(unit, calmSeed(seed));
    const result =
      short.sentence === NO_SUCCESS ? yield* this.#runOf(unit, patientSeed(seed)) : short;
    this.#meter?.reset();
    return result;
  }

  *#runOf(unit: number, seed: string): Steps<UnitResult> {
    try {
      const plan = this.#planOf(unit, seed);
      const ran = yield plan;
      const result = { ...unitResultOf(unit, plan, ran), seed };
      return withKnown(result, ran, this.#work.known, ran.known?.[0]);
    } catch (error) {
      return thrownUnit(this.#work, { unit, seed }, error);
    }
  }

  /** The search for a divergence is rare, and blocks this thread. */
  *#again(first: UnitResult): Steps<UnitResult> {
    const second = yield* this.#once(first.unit, first.seed, first);
    // Only the first run includes the search without a cluster. If that search hit a known finding,
    // the verdicts are `known` and `pass`, which is not nondeterminism.
    const isAlike =
      second.verdict === first.verdict || (first.verdict === 'known' && second.verdict === 'pass');
    if (second.hash === first.hash && isAlike) {
      return { ...first, twice: true };
    }

    const plan = withCalls(this.#planOf(first.unit, first.seed), first);
    const runner = (options: RunOptions): RunResult => this.#execute(plan, options);
    const divergence = firstDivergence(runner, runner);
    this.#meter?.reset();
    const difference = differenceOf(first, second, divergence);
    return { ...notReproduced(first, second, difference), twice: true, divergence };
  }

  #planOf(unit: number, seed: string): Plan {
    return scenarioToPlan(this.#scenarioOf(unit), seed, this.#subject);
  }

  #scenarioOf(unit: number): Scenario {
    return this.#work.parsed[splitUnit(this.#work, unit).scenario]!;
  }
}

/** Returns the runner of a worker. `own` is the user's system, if there is one. */
export function runnerOf(
  work: ParsedWork,
  own: RunOptions['own'],
  meter: CoverageMeter | null = null,
): UnitRunner {
  const passing = passingKnown(own, work.known);
  const execute: Execute = (plan, options) =>
    notingSharedState(passing, (own) => run(plan, { ...options, own }));
  return new UnitRunner(work, execute, subjectOf(own), meter);
}

function differenceOf(first: UnitResult, second: UnitResult, found: Divergence | null): string {
  const hashes = `the same plan gave ${first.hash} and then, after other runs, ${second.hash}`;
  return found === null
    ? `${hashes}; two more runs agreed with each other, so the result depends on what ran before`
    : `${hashes}; they diverge where ${found.sentence}`;
}

export function unitResultOf(unit: number, plan: Plan, result: RunResult): UnitResult {
  const { verdict, rule, check, definition, hash } = result;
  const { events, simulatedMicros } = result.searched ?? result;
  const { faults, rules, messages, sometimes, outcomes, finding, impossible } = result;
  const { limits, sharedChanges, warnings, calls, search, identity } = result;
  const { knownCrashes, testsClients } = result;
  const culprit =
    finding?.invariant ??
    finding?.rule ??
    finding?.location ??
    impossible?.f ??
    (rule === 'LIN' ? finding?.operation.split('(')[0] : undefined);
  const unitResult: UnitResult = {
    unit,
    scenario: plan.scenario,
    seed: plan.seed,
    verdict,
    rule,
    ...(check !== undefined && { check }),
    ...(definition !== undefined && { definition }),
    sentence: result.sentence ?? result.reason,
    ...(culprit !== undefined && { culprit }),
    ...(identity !== undefined && { identity }),
    hash: result.seriesHash ?? hash,
    ...(plan.bare && { bareClusters: result.searched?.runs ?? 1 }),
    events,
    simulatedMicros,
    acknowledged: result.operations.acknowledged,
    faults,
    rules,
    messages,
    sometimes,
    ...(outcomes !== undefined && { outcomes }),
    ...(limits !== undefined && { limits }),
    ...(sharedChanges !== undefined && { sharedChanges }),
    ...(warnings !== undefined && { warnings }),
    ...(knownCrashes && { knownCrashes }),
    ...(testsClients && { testsClients }),
    ...(search && calls && { calls }),
    ...((search ?? calls) === undefined && { tried: triedBy(plan, result) }),
    twice: false,
    divergence: null,
  };
  return withUnrepeatableServer(unitResult, result);
}
