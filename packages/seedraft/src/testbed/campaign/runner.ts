/**
 * Executes units. The result depends only on the campaign and the unit's number, and is the same on
 * any machine. An error of the tool becomes the verdict `error` of that unit, and does not end the
 * campaign.
 */
import {
  type Divergence,
  firstDivergence,
  type Plan,
  type PlanOptions,
  type RunOptions,
  type RunResult,
  run,
  type Scenario,
  scenarioToPlan,
} from 'seedraft/sim';
import { NO_SUCCESS } from '#simulator';
import { parseScenario } from '../scenario-file.ts';
import type { CoverageMeter } from './coverage.ts';
import { seedText } from './seeds.ts';
import type { CampaignWork, ScenarioSource } from './task.ts';
import {
  type MeasuredResult,
  notReproduced,
  type UnitResult,
  type UnitVerdict,
  withUnrepeatableServer,
} from './unit.ts';

/** Each scenario runs twice for one seed in this many. */
const TWICE_EVERY = 32;

/**
 * Selects the units that run twice as a determinism check. They are spread over seeds and
 * scenarios, and include the first unit of a campaign that starts at seed 1.
 */
export function isRunTwice(seedNumber: number, scenario: number): boolean {
  return (seedNumber + 7 * scenario) % TWICE_EVERY === 1;
}

/** Enough for most services to show that they work, in µs. */
const SHORT_RUN = 3_000_000;

type Execute = (plan: Plan, options?: RunOptions) => RunResult;

export class UnitRunner {
  readonly #work: CampaignWork;
  readonly #execute: Execute;
  readonly #options: PlanOptions;
  readonly #meter: CoverageMeter | null;
  readonly #parsed = new Map<ScenarioSource, Scenario>();

  /**
   * `execute` is the simulator, bound to the user's system if there is one. `options` describe that
   * system to the planner.
   */
  constructor(
    work: CampaignWork,
    execute: Execute = run,
    options: PlanOptions = {},
    meter: CoverageMeter | null = null,
  ) {
    this.#work = work;
    this.#execute = execute;
    this.#options = options;
    this.#meter = meter;
  }

  /**
   * Runs units [from, to). Those that run twice go first, and again after all others. `mark` is
   * called before and after each run. `seeds` overrides the seed of each unit.
   */
  runAll(
    from: number,
    to: number,
    mark: (unit: number) => void = () => {},
    seeds: readonly string[] = [],
  ): MeasuredResult[] {
    const marked = (unit: number, action: () => UnitResult): UnitResult => {
      mark(unit);
      const result = action();
      mark(unit);
      return result;
    };
    const run = (unit: number): UnitResult =>
      marked(unit, () => this.run(unit, seeds[unit - from]));

    const units = Array.from({ length: to - from }, (_, index) => from + index);
    const twice = units.filter((unit) => this.#isDueTwice(unit)).map(run);
    const once = units.filter((unit) => !this.#isDueTwice(unit)).map(run);
    return [...once, ...twice.map((first) => marked(first.unit, () => this.again(first)))];
  }

  run(unit: number, seed = seedOf(this.#work, unit)): MeasuredResult {
    try {
      const plan = this.#planOf(unit, seed);
      const result = unitResultOf(unit, plan, this.#execute(plan));
      return this.#meter === null ? result : { ...result, coverage: this.#meter.take(result) };
    } catch (error) {
      const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
      return failedUnit(this.#work, { unit, seed }, text);
    }
  }

  /**
   * Runs the programs under the workload of a unit, but without faults. Returns no result for other
   * systems, and for a scenario that expects a violation.
   */
  withoutFaults(unit: number, seed: string): UnitResult[] {
    if (this.#options.programs === undefined) return [];
    const scenario = this.#scenarioOf(this.#sourceOf(unit));
    if (scenario.expect !== 'pass') return [];

    const calm = { ...scenario, swarm: [], faults: [], network: {}, disk: {}, clocks: {} };
    const plan = scenarioToPlan({ ...calm, liveness: false }, seed, this.#options);
    const short = this.#execute({ ...plan, duration: Math.min(plan.duration, SHORT_RUN) });
    // A service may need longer to start.
    const result = short.reason === NO_SUCCESS ? this.#execute({ ...plan, liveness: true }) : short;
    this.#meter?.reset();
    return [unitResultOf(unit, plan, result)];
  }

  /** Runs a unit for the second time, and compares the results. */
  again(first: UnitResult): UnitResult {
    if (first.verdict === 'error' || first.verdict === 'nondeterminism') return first;
    const second = this.run(first.unit, first.seed);
    if (second.hash === first.hash && second.verdict === first.verdict) {
      return { ...first, twice: true };
    }

    const plan = this.#planOf(first.unit, first.seed);
    const runner = (options: RunOptions): RunResult => this.#execute(plan, options);
    const divergence = firstDivergence(runner, runner);
    const difference = differenceOf(first, second, divergence);
    return { ...notReproduced(first, second, difference), twice: true, divergence };
  }

  #isDueTwice(unit: number): boolean {
    const { seed, scenario } = splitUnit(this.#work, unit);
    return isRunTwice(seed, scenario);
  }

  #planOf(unit: number, seed: string): Plan {
    return scenarioToPlan(this.#scenarioOf(this.#sourceOf(unit)), seed, this.#options);
  }

  #sourceOf(unit: number): ScenarioSource {
    return this.#work.scenarios[splitUnit(this.#work, unit).scenario]!;
  }

  #scenarioOf(source: ScenarioSource): Scenario {
    const known = this.#parsed.get(source);
    if (known !== undefined) return known;

    const loaded = parseScenario(source.text, source.members);
    if (!loaded.ok) throw new Error(`${source.file} was valid when the campaign began`);
    this.#parsed.set(source, loaded.scenario);
    // Do not credit the first run with the coverage of loading code and scenarios.
    this.#meter?.reset();
    return loaded.scenario;
  }
}

function differenceOf(first: UnitResult, second: UnitResult, found: Divergence | null): string {
  const hashes = `the same plan gave ${first.hash} and then, after other runs, ${second.hash}`;
  return found === null
    ? `${hashes}; two more runs agreed, so it depends on what ran before`
    : `${hashes}; they diverge where ${found.sentence}`;
}

/** Splits a unit number into its seed number and its scenario index. */
export function splitUnit(work: CampaignWork, unit: number): { seed: number; scenario: number } {
  const count = work.scenarios.length;
  return { seed: Math.floor(unit / count), scenario: unit % count };
}

/** Returns the default seed of a unit. A guide may choose another. */
export const seedOf = (work: CampaignWork, unit: number): string =>
  seedText(work.root, splitUnit(work, unit).seed);

function unitResultOf(unit: number, plan: Plan, result: RunResult): UnitResult {
  const { verdict, rule, check, definition, hash, events, simulatedMicros } = result;
  const { faults, rules, messages, sometimes, outcomes, finding, impossible } = result;
  const { limits, sharedChanges } = result;
  const culprit = finding?.invariant ?? finding?.location ?? impossible?.f;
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
    hash,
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
    twice: false,
    divergence: null,
  };
  return withUnrepeatableServer(unitResult, result);
}

/** Creates the result of a unit that has none, because seedraft failed or the unit timed out. */
export function failedUnit(
  work: CampaignWork,
  { unit, seed }: Pick<UnitResult, 'unit' | 'seed'>,
  message: string,
  verdict: UnitVerdict = 'error',
): UnitResult {
  return {
    unit,
    scenario: work.scenarios[splitUnit(work, unit).scenario]!.file,
    seed,
    verdict,
    rule: null,
    sentence: message,
    hash: '',
    events: 0,
    simulatedMicros: 0,
    acknowledged: 0,
    faults: {},
    rules: {},
    messages: {},
    sometimes: {},
    twice: false,
    divergence: null,
  };
}
