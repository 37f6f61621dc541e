/**
 * A campaign runs every scenario with a range of seeds, on all workers. The result covers the
 * longest range of seeds without gaps, so it does not depend on the order of the runs.
 */
import { availableParallelism } from 'node:os';
import { type PlanOptions, scenarioToPlan } from 'seedraft/sim';
import { planOptions } from '../config/define.ts';
import { runBundle } from '../config/load.ts';
import { loadScenario } from '../scenarios.ts';
import { CampaignWorker } from './campaign-worker.ts';
import type { Coverage } from './coverage.ts';
import { CampaignLedger } from './ledger.ts';
import { type Estimate, estimateOf, UnitOrder } from './order.ts';
import { isRunTwice, seedOf, splitUnit } from './runner.ts';
import type { SeedRange } from './seeds.ts';
import type { CampaignTally } from './tally.ts';
import type { CampaignWork, ParsedWork, ScenarioSource } from './task.ts';
import { isFailure, type MeasuredResult, type UnitResult } from './unit.ts';
import { UnitWatch, type WatchOptions } from './watch.ts';

/** Options of `runCampaign`. */
export interface CampaignOptions extends Pick<WatchOptions, 'unitMilliseconds' | 'onLong'> {
  /** The scenarios to run; see `findScenarios`. */
  readonly scenarios: readonly ScenarioSource[];
  /** The bundled config with the system to test. Default: the built-in key-value store. */
  readonly config?: CampaignWork['config'];
  /** A salt for the seeds. Empty by default in `seedraft fuzz`. */
  readonly root: string;
  /** The seeds to run. */
  readonly seeds: SeedRange;
  /**
   * Time limit, or Infinity. The first seed is always completed. Other runs that are under way at
   * the limit are abandoned, unless one seems to hang.
   */
  readonly forMilliseconds: number;
  /** @internal Ends the campaign once this many runs have failed, and the lowest is known. */
  readonly maxFailures?: number;
  /** @internal The campaign leaves time for its caller to run this many failures again. */
  readonly savedFailures?: number;
  /** @internal Called when a run fails for the first time. */
  readonly onFirstFailure?: (result: UnitResult) => void;
  /** Number of worker threads. */
  readonly workers: number;
  /** Ends the campaign at once; the result contains the seeds that are complete. */
  readonly signal: AbortSignal;
  /** Called after each run. */
  readonly onProgress: (progress: CampaignProgress) => void;
  /** Called for each complete seed, in order, with its results for all scenarios. */
  readonly onSeed?: (seed: number, results: readonly UnitResult[]) => void;
  /** Called before any result if the programs of the config do not work even without faults. */
  readonly onBroken?: (result: UnitResult) => void;
  /** Chooses the seed of each unit. Default: the seed number. */
  readonly guide?: Guide;
}

/** Chooses the seeds of a campaign, for `fuzz --learn` and `--steer`. */
export interface Guide {
  /** Returns the seed of a unit. It must not change until the unit has ended. */
  seedOf(unit: number): string;
  /** If present, coverage is measured and passed here. A run that ended in an error has none. */
  take?(result: UnitResult, coverage: Coverage | undefined): void;
}

/** Totals over all finished runs. */
export interface CampaignProgress {
  readonly units: number;
  readonly failed: number;
  readonly events: number;
  readonly simulatedMicros: number;
  readonly wallSeconds: number;
}

export interface CampaignResult {
  readonly tally: CampaignTally;
  /** The complete seeds without gaps; empty if no seed is complete. */
  readonly seeds: SeedRange;
  /** Failures after this range, and runs that timed out. They are reported, but not counted. */
  readonly beyond: readonly UnitResult[];
  /** For programs: their run without faults, which came first. It is not counted. */
  readonly withoutFaults?: UnitResult;
  readonly interrupted: boolean;
  readonly wallSeconds: number;
  readonly workers: number;
}

/** Short runs come first for at most this share of the time, so that long ones get their turn. */
const OPENING_SHARE = 0.2;
/** A failure is run again without a warm compiler, and with observers. */
const SAVING_FACTOR = 2;
/** The first one is also recorded, explained and drawn, by code that has not run before. */
const FIRST_SAVING_MILLISECONDS = 1_000;
/** Inconclusive runs that confirm that a service does not work. */
const FUTILE_RUNS = 4;
const CLOCK_MILLISECONDS = 50;

export const defaultWorkers = (): number => availableParallelism();

/**
 * Runs scenarios with many seeds on several threads. `seedraft fuzz` uses it too.
 *
 * @example
 * ```ts
 * const { tally, seeds } = await runCampaign({
 *   scenarios: findScenarios(['elections']),
 *   root: '',
 *   seeds: { first: 1, last: 100 },
 *   forMilliseconds: Infinity,
 *   workers: 4,
 *   signal: new AbortController().signal,
 *   onProgress: () => {},
 * });
 * ```
 */
export async function runCampaign(options: CampaignOptions): Promise<CampaignResult> {
  const planned = options.config ? planOptions(await runBundle(options.config)) : {};
  return await new Campaign(options, planned).run();
}

class Campaign {
  readonly #options: CampaignOptions;
  readonly #planned: PlanOptions;
  readonly #work: ParsedWork;
  readonly #began = performance.now();
  readonly #first: number;
  readonly #threads: number;
  readonly #ledger: CampaignLedger;
  readonly #order: UnitOrder;
  readonly #watch: UnitWatch;

  /** Units from here on are not needed. It falls when the campaign has a reason to end. */
  #limit: number;
  #isLate = false;
  #savingMilliseconds = 0;
  #withoutFaults: UnitResult | null = null;
  #stop = (): void => {};

  constructor(options: CampaignOptions, planned: PlanOptions) {
    const { scenarios, root, config, seeds, workers, forMilliseconds, onSeed } = options;
    this.#options = options;
    this.#planned = planned;
    this.#work = {
      scenarios,
      parsed: scenarios.map(loadScenario),
      root,
      ...(config && { config: { file: config.file, module: config.module } }),
    };

    this.#first = seeds.first * scenarios.length;
    this.#limit = (seeds.last + 1) * scenarios.length;
    this.#threads = Math.max(0, Math.min(workers, this.#limit - this.#first));
    this.#ledger = new CampaignLedger(this.#first, scenarios.length, onSeed);

    // A guide has an order of its own, and under a time limit a unit that waits holds up the count.
    const endsTogether = options.guide === undefined && forMilliseconds === Infinity;
    this.#order = new UnitOrder({
      first: this.#first,
      scenarios: scenarios.length,
      workers: endsTogether ? this.#threads : 1,
      estimateOf: (unit) => this.#estimateOf(unit),
    });
    if (options.guide !== undefined) this.#order.endOpening();
    this.#watch = new UnitWatch({
      ...options,
      hasHandlers: planned.own === true || planned.protocol !== undefined,
      isOver: () => this.#isLate,
    });
  }

  async run(): Promise<CampaignResult> {
    const { signal, guide, seeds, scenarios } = this.#options;
    const data = { campaign: this.#work, measures: guide?.take !== undefined };
    const workers = Array.from(
      { length: this.#threads },
      () => new CampaignWorker(data, this.#watch),
    );
    const stopped = new Promise<void>((resolve) => {
      this.#stop = resolve;
    });
    const review = (): void => this.#review();
    const clock = setInterval(review, CLOCK_MILLISECONDS);
    signal.addEventListener('abort', review);

    try {
      review();
      const probed = this.#runWithoutFaults(workers[0]);
      const loops = workers.map(async (worker, index) => {
        if (index === 0) await probed;
        await this.#keepBusy(worker, probed);
      });
      await Promise.race([stopped, Promise.all(loops)]);
    } finally {
      signal.removeEventListener('abort', review);
      clearInterval(clock);
      this.#watch.close();
      await Promise.all(workers.map((worker) => worker.close()));
    }

    const { tally, counted, beyond } = this.#ledger;
    return {
      tally,
      seeds: { first: seeds.first, last: counted / scenarios.length - 1 },
      beyond,
      ...(this.#withoutFaults && { withoutFaults: this.#withoutFaults }),
      interrupted: signal.aborted,
      wallSeconds: this.#milliseconds / 1000,
      workers: this.#threads,
    };
  }

  get #milliseconds(): number {
    return performance.now() - this.#began;
  }

  get #isOpeningOver(): boolean {
    return this.#milliseconds >= OPENING_SHARE * this.#options.forMilliseconds;
  }

  #estimateOf(unit: number): Estimate {
    const scenario = this.#work.parsed[splitUnit(this.#work, unit).scenario]!;
    try {
      return estimateOf(scenarioToPlan(scenario, seedOf(this.#work, unit), this.#planned));
    } catch {
      // Its worker will report this.
      return { cost: 0, classes: 0 };
    }
  }

  /** A run that hangs or kills its worker gives no result: the first seed will report that. */
  async #runWithoutFaults(worker: CampaignWorker | undefined): Promise<void> {
    if (this.#planned.programs === undefined) return;
    const unit = this.#first;
    const result = await worker?.run({
      unit,
      seed: seedOf(this.#work, unit),
      isWithoutFaults: true,
    });
    if (!result || result.verdict === 'error' || result.verdict === 'unfinished') return;

    this.#withoutFaults = result;
    if (result.verdict === 'pass') return;
    this.#order.endOpening();
    this.#options.onBroken?.(result);
  }

  /**
   * A unit that runs twice does so on the same worker, with another run in between if there is one.
   */
  async #keepBusy(worker: CampaignWorker, probed: Promise<void>): Promise<void> {
    let waiting: MeasuredResult | null = null;
    for (;;) {
      const unit = this.#order.take(this.#limit);
      const result = unit === undefined ? null : await this.#runUnit(worker, unit, probed);
      const isDueTwice = result !== null && this.#isDueTwice(result);
      if (result !== null && !isDueTwice) this.#finish(result);

      if (waiting !== null) await this.#runAgain(worker, waiting);
      if (result === null) return;
      waiting = isDueTwice ? result : null;

      // A short campaign has no time for a run in between, since it must complete its first seed.
      if (waiting !== null && this.#isOpeningOver && this.#ledger.tally.units === 0) {
        await this.#runAgain(worker, waiting);
        waiting = null;
      }
    }
  }

  async #runUnit(
    worker: CampaignWorker,
    unit: number,
    probed: Promise<void>,
  ): Promise<MeasuredResult | null> {
    const { guide, savedFailures = 0 } = this.#options;
    const result = await worker.run({
      unit,
      seed: guide?.seedOf(unit) ?? seedOf(this.#work, unit),
    });
    await probed;
    if (result === null || !isFailure(result)) return result;

    const { failed } = this.#ledger.totals;
    if (failed < savedFailures) {
      if (failed === 0) this.#savingMilliseconds = FIRST_SAVING_MILLISECONDS;
      this.#savingMilliseconds += SAVING_FACTOR * worker.milliseconds;
    }
    this.#fail(result);
    return result;
  }

  #isDueTwice({ unit, verdict }: UnitResult): boolean {
    const { seed, scenario } = splitUnit(this.#work, unit);
    const canDiffer = !['error', 'nondeterminism', 'unfinished'].includes(verdict);
    return canDiffer && isRunTwice(seed, scenario);
  }

  async #runAgain(worker: CampaignWorker, { coverage, ...first }: MeasuredResult): Promise<void> {
    const result = await worker.run({ unit: first.unit, seed: first.seed, first });
    if (result === null) return;
    if (isFailure(result)) this.#fail(result);
    this.#finish({ ...result, ...(coverage && { coverage }) });
  }

  #fail({ coverage: _, ...result }: MeasuredResult): void {
    if (this.#ledger.totals.failed === 0) this.#options.onFirstFailure?.(result);
    this.#ledger.fail(result);
    this.#order.endOpening();
  }

  #finish({ coverage, ...result }: MeasuredResult): void {
    const { guide, onProgress } = this.#options;
    guide?.take?.(result, coverage);
    this.#ledger.finish(result);
    onProgress({ ...this.#ledger.totals, wallSeconds: this.#milliseconds / 1000 });
    this.#review();
  }

  /**
   * Lowers the limit if there is a reason to end, and stops once all units below it have finished.
   */
  #review(): void {
    const { forMilliseconds, maxFailures = Infinity, scenarios, signal } = this.#options;
    const { totals, tally, firstFailed, unfinished, contiguous } = this.#ledger;
    const endOfSeed = (unit: number): number => unit - (unit % scenarios.length) + scenarios.length;
    const lower = (limit: number): void => {
      this.#limit = Math.min(this.#limit, limit);
    };

    if (this.#isOpeningOver) this.#order.endOpening();
    this.#isLate = this.#milliseconds + this.#savingMilliseconds >= forMilliseconds;
    if (this.#isLate) lower(unfinished === null ? endOfSeed(this.#first) : this.#first);

    // The units before a failure still run, so that the first one reported is always the same.
    if (totals.failed >= maxFailures) lower(endOfSeed(firstFailed));
    // A state machine that hangs usually does so under many seeds, and each would block a worker.
    if (unfinished !== null) lower(unfinished.unit);
    // More seeds tell nothing about a service that does not work at all.
    const isBroken = this.#withoutFaults?.verdict === 'inconclusive';
    if (isBroken && tally.units >= FUTILE_RUNS && tally.inconclusive === tally.units)
      lower(this.#first);
    if (signal.aborted) lower(this.#first);

    const awaitsSuspect = totals.failed === 0 && !signal.aborted && this.#watch.hasSuspect;
    if (contiguous >= this.#limit && !awaitsSuspect) this.#stop();
  }
}
