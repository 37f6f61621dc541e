/**
 * A campaign runs every scenario with a range of seeds, on all workers. This file has the threads
 * and the clock, and carries out what scheduler.ts decides.
 */

import { availableParallelism } from 'node:os';
import { type PlanOptions, scenarioToPlan } from 'seedraft/sim';
import { hasSearch } from '#simulator';
import type { Bundle } from '#support/bundle';
import { planOptions, systemOf } from '../config/define.ts';
import { runBundle } from '../config/load.ts';
import type { RemotePrograms } from '../programs/remote.ts';
import { loadScenario } from '../scenarios.ts';
import { CampaignWorker } from './campaign-worker.ts';
import type { Coverage } from './coverage.ts';
import { type Estimate, estimateOf } from './order.ts';
import { type Job, Scheduler, type SchedulerAction, type SchedulerEvent } from './scheduler.ts';
import type { SeedRange } from './seeds.ts';
import type { CampaignTally } from './tally.ts';
import type { CampaignTask, CampaignWork, ParsedWork, ScenarioSource } from './task.ts';
import { programsThread, simulatorThread, type TaskThread } from './threads.ts';
import type { UnitResult } from './unit.ts';
import { seedOf, splitUnit } from './unit-numbers.ts';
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
  /** @internal Ends the campaign at the first finding of a search without a cluster. */
  readonly endsWithSearch?: boolean;
  /** @internal Called with the first failure of each finding. */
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

const TICK_MILLISECONDS = 50;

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
  const config = options.config && (await runBundle(options.config));
  return await new Driver(options, planOptions(config), config?.known).run();
}

class Driver {
  readonly #began = performance.now();
  readonly #options: CampaignOptions;
  readonly #work: ParsedWork;
  readonly #scheduler: Scheduler;
  readonly #watch: UnitWatch;
  readonly #planned: PlanOptions;
  readonly #workers: CampaignWorker[] = [];
  /** They settle the wait of `run`. */
  #stop = (): void => {};
  #fail = (_error: unknown): void => {};

  constructor(options: CampaignOptions, planned: PlanOptions, known: ParsedWork['known']) {
    const { scenarios, root, config, guide, maxFailures = Infinity, savedFailures = 0 } = options;
    const work = {
      scenarios,
      parsed: scenarios.map(loadScenario),
      root,
      known,
      ...(config && { config: { file: config.file, module: config.module } }),
    };
    this.#options = options;
    this.#work = work;
    this.#scheduler = new Scheduler({
      ...options,
      scenarios: scenarios.length,
      maxFailures,
      savedFailures,
      keepsOrder: guide !== undefined || work.parsed.some((one) => hasSearch(one, planned)),
      hasPrograms: planned.programs !== undefined,
      estimateOf: (unit) => estimateUnit(work, unit, planned),
    });
    this.#watch = new UnitWatch({
      ...options,
      hasHandlers: planned.own === true || planned.protocol !== undefined,
      isOver: () => this.#scheduler.isOutOfTime,
    });
    this.#planned = planned;
  }

  async #startThread(index: number): Promise<TaskThread> {
    const { config, guide } = this.#options;
    const measures = guide?.take !== undefined;
    if (this.#planned.programs === undefined || measures) {
      return await simulatorThread({ campaign: this.#work, measures });
    }
    // The thread that has set the servers up has already loaded its code.
    const prepared = index === 0 ? (config as Bundle).attachments : undefined;
    const programs = prepared ?? systemOf(await runBundle(config!));
    return programsThread(this.#work, this.#planned, programs as RemotePrograms);
  }

  async run(): Promise<CampaignResult> {
    const { signal, seeds, scenarios } = this.#options;
    const tick = (): void => this.#send({ type: 'tick', seemsToHang: this.#watch.hasSuspect });
    const interrupt = (): void => this.#send({ type: 'interrupt' });
    let clock: NodeJS.Timeout | undefined;
    try {
      for (let index = 0; index < this.#scheduler.workers; index += 1) {
        const thread = await this.#startThread(index);
        this.#workers.push(new CampaignWorker(thread, this.#work, this.#watch));
      }
      clock = setInterval(tick, TICK_MILLISECONDS);
      await new Promise<void>((resolve, reject) => {
        [this.#stop, this.#fail] = [resolve, reject];
        signal.addEventListener('abort', interrupt);
        if (signal.aborted) interrupt();
        tick();
      });
    } finally {
      signal.removeEventListener('abort', interrupt);
      clearInterval(clock);
      this.#watch.close();
      await Promise.all(this.#workers.map((worker) => worker.close()));
    }

    const { ledger, withoutFaults, workers } = this.#scheduler;
    return {
      tally: ledger.tally,
      seeds: { first: seeds.first, last: ledger.counted / scenarios.length - 1 },
      beyond: ledger.beyond,
      ...(withoutFaults && { withoutFaults }),
      interrupted: signal.aborted,
      wallSeconds: this.#elapsed() / 1000,
      workers,
    };
  }

  #elapsed(): number {
    return performance.now() - this.#began;
  }

  #send(event: SchedulerEvent): void {
    for (const action of this.#scheduler.step(event, this.#elapsed())) this.#perform(action);
  }

  #perform(action: SchedulerAction): void {
    const { guide, onBroken, onFirstFailure, onProgress, onSeed } = this.#options;
    switch (action.type) {
      case 'run':
        this.#runJob(action.worker, action.job).catch(this.#fail);
        break;
      case 'broken':
        onBroken?.(action.result);
        break;
      case 'first failure':
        onFirstFailure?.(action.result);
        break;
      case 'finished':
        guide?.take?.(action.result, action.coverage);
        break;
      case 'seed':
        onSeed?.(action.seed, action.results);
        break;
      case 'progress':
        onProgress({ ...action.totals, wallSeconds: this.#elapsed() / 1000 });
        break;
      case 'stop':
        this.#stop();
    }
  }

  async #runJob(index: number, job: Job): Promise<void> {
    const worker = this.#workers[index]!;
    const result = await worker.run(this.#taskOf(job));
    if (worker.isClosed) return;
    this.#send({ type: 'done', worker: index, result, milliseconds: worker.milliseconds });
  }

  #taskOf(job: Job): CampaignTask {
    const { unit } = job;
    if (job.kind === 'second run') return { unit, seed: job.first.seed, first: job.first };
    const seed = seedOf(this.#work, unit);
    if (job.kind === 'without faults') return { unit, seed, isWithoutFaults: true };
    return { unit, seed: this.#options.guide?.seedOf(unit) ?? seed };
  }
}

function estimateUnit(work: ParsedWork, unit: number, planned: PlanOptions): Estimate {
  const scenario = work.parsed[splitUnit(work, unit).scenario]!;
  try {
    return estimateOf(scenarioToPlan(scenario, seedOf(work, unit), planned));
  } catch {
    // Its worker will report this.
    return { cost: 0, classes: 0 };
  }
}
