/**
 * A campaign runs every scenario with a range of seeds, on all workers. The result covers the
 * longest range of seeds without gaps. A seed is complete when all scenarios have run with it; its
 * results are then added up and dropped, so memory does not grow with the number of seeds.
 */
import { availableParallelism } from 'node:os';
import { Piscina } from 'piscina';
import type { Coverage } from './coverage.ts';
import { failedUnit, seedOf } from './runner.ts';
import { type SeedRange, seedsIn } from './seeds.ts';
import { CampaignTally } from './tally.ts';
import type {
  CampaignTask,
  CampaignWork,
  ScenarioSource,
  WatchedWork,
  WorkerData,
} from './task.ts';
import { isFailure, type MeasuredResult, type UnitResult } from './unit.ts';
import { UnitWatch, type WatchedTask, type WatchOptions } from './watch.ts';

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
   * Time limit for starting new runs, or Infinity. The first seed is always completed.
   */
  readonly forMilliseconds: number;
  /** @internal Ends the campaign as the time limit does, once this many runs have failed. */
  readonly maxFailures?: number;
  /** Number of worker threads. */
  readonly workers: number;
  /** Ends the campaign at once; the result contains the seeds that are complete. */
  readonly signal: AbortSignal;
  /** Called after each run. */
  readonly onProgress: (progress: CampaignProgress) => void;
  /** Called for each complete seed, in order, with its results for all scenarios. */
  readonly onSeed?: (seed: number, results: readonly UnitResult[]) => void;
  /** Called before the first seed if the programs of the config do not work even without faults. */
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

/**
 * Small, so that all workers stay busy until the end. Above one, so that a unit that runs twice has
 * other runs in between.
 */
const UNITS_PER_TASK = 4;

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
  const { scenarios, root, seeds, forMilliseconds, workers, signal, config, guide } = options;
  const work: CampaignWork = { scenarios, root, ...(config && { config }) };
  const began = performance.now();
  const wallSeconds = (): number => (performance.now() - began) / 1000;

  // Units [first, end) are to be run.
  const first = seeds.first * scenarios.length;
  const end = (seeds.last + 1) * scenarios.length;
  const planned = seedsIn(seeds) * scenarios.length;
  const unitsPerTask = Math.max(1, Math.min(UNITS_PER_TASK, Math.floor(planned / workers)));
  const threads = Math.min(workers, Math.ceil(planned / unitsPerTask));

  const tally = new CampaignTally();
  /** Units that have finished, but are not counted yet because an earlier one has not. */
  const finished = new Map<number, UnitResult>();
  /**
   * Units that timed out. One of them ends the campaign: each blocks a worker for the whole time
   * limit, and a state machine that hangs usually does so under every seed.
   */
  const unfinished: UnitResult[] = [];
  const counts = { units: 0, failed: 0, events: 0, simulatedMicros: 0 };
  /** The first unit not yet started, the first not finished, and the first not counted. */
  let [next, contiguous, counted] = [first, first, first];

  let withoutFaults: UnitResult | undefined;

  const isOver = (): boolean => {
    // The campaign needs at least one complete seed.
    const hasOne = next - first >= scenarios.length;
    const isLate = wallSeconds() * 1000 >= forMilliseconds;
    const hasEnough = counts.failed >= (options.maxFailures ?? Infinity);
    // More seeds tell nothing about a service that does not work at all.
    const isFutile =
      withoutFaults?.verdict === 'inconclusive' &&
      tally.units > 0 &&
      tally.inconclusive === tally.units;
    return signal.aborted || (hasOne && (isLate || hasEnough)) || isFutile || unfinished.length > 0;
  };

  const seedFor = (unit: number): string => guide?.seedOf(unit) ?? seedOf(work, unit);
  const pool = new Piscina<WatchedWork, MeasuredResult[]>({
    filename: new URL('./worker.js', import.meta.url).href,
    minThreads: threads,
    maxThreads: threads,
    workerData: { campaign: work, measures: guide?.take !== undefined } satisfies WorkerData,
  });
  const watch = new UnitWatch({ ...options, isOver });

  /** Returns the size of the next task, which shrinks as the time limit approaches. */
  const fittingUnits = (): number => {
    if (counts.units === 0) return unitsPerTask;
    const secondsEach = (wallSeconds() * threads) / counts.units;
    const secondsLeft = forMilliseconds / 1000 - wallSeconds();
    return Math.max(1, Math.min(unitsPerTask, Math.floor(secondsLeft / secondsEach)));
  };

  /**
   * Runs a task on the pool. If its worker dies (out of memory), the task is repeated unit by unit
   * to find the culprit.
   */
  const runTask = async (task: CampaignTask): Promise<readonly MeasuredResult[]> => {
    if (signal.aborted) return [];
    const units = Array.from({ length: task.to - task.from }, (_, index) => task.from + index);
    const seeds = units.map(seedFor);

    const watched = watch.begin(task);
    try {
      const { pulse } = watched;
      return await pool.run({ ...task, pulse, seeds }, { signal: watched.signal });
    } catch (error) {
      if (signal.aborted) return [];
      if (watched.overdue !== null) return await abortOverdue(watched, watched.overdue);
      if (units.length > 1) return await runOneByOne(units);
      const died = { unit: task.from, seed: seeds[0]! };
      return [failedUnit(work, died, `its worker died: ${String(error)}`)];
    } finally {
      watch.end(watched);
    }
  };

  /**
   * Records a unit that timed out. The finished units of its task are run again, because their
   * results were lost with the worker.
   */
  const abortOverdue = (
    { ended, seconds }: WatchedTask,
    unit: number,
  ): Promise<readonly UnitResult[]> => {
    const message = `it had not ended after ${seconds} s of real time, and was aborted`;
    unfinished.push(failedUnit(work, { unit, seed: seedFor(unit) }, message, 'unfinished'));
    counts.failed += 1;
    return runOneByOne(ended);
  };

  /** A run that hangs or kills its worker gives no result: the first seed will report that. */
  const runWithoutFaults = async (): Promise<UnitResult | undefined> => {
    if (config === undefined || signal.aborted) return undefined;
    const task = { from: first, to: first + 1 };
    const watched = watch.begin(task);
    const asked = {
      ...task,
      pulse: watched.pulse,
      seeds: [seedOf(work, first)],
      isWithoutFaults: true,
    };
    const [result] = await pool.run(asked, { signal: watched.signal }).catch(() => []);
    watch.end(watched);
    return result;
  };

  const runOneByOne = async (units: readonly number[]): Promise<readonly UnitResult[]> => {
    const results: UnitResult[] = [];
    for (const unit of units) results.push(...(await runTask({ from: unit, to: unit + 1 })));
    return results;
  };

  const finish = ({ coverage, ...result }: MeasuredResult): void => {
    guide?.take?.(result, coverage);
    finished.set(result.unit, result);
    counts.units += 1;
    counts.events += result.events;
    counts.simulatedMicros += result.simulatedMicros;
    if (isFailure(result)) counts.failed += 1;
  };

  /** Counts the seeds that are now complete. */
  const count = (): void => {
    while (finished.has(contiguous)) contiguous += 1;
    while (contiguous - counted >= scenarios.length) {
      const results = scenarios.map((_, index) => finished.get(counted + index)!);
      for (const result of results) {
        tally.take(result);
        finished.delete(result.unit);
      }
      options.onSeed?.(counted / scenarios.length, results);
      counted += scenarios.length;
    }
  };

  /** Keeps one worker busy. */
  const workerLoop = async (): Promise<void> => {
    while (next < end && !isOver()) {
      const from = next;
      next = Math.min(end, from + fittingUnits());
      for (const result of await runTask({ from, to: next })) finish(result);
      count();
      options.onProgress({ ...counts, wallSeconds: wallSeconds() });
    }
  };

  const interrupt = (): void => watch.interrupt();
  signal.addEventListener('abort', interrupt);
  try {
    withoutFaults = await runWithoutFaults();
    if (withoutFaults && withoutFaults.verdict !== 'pass') options.onBroken?.(withoutFaults);
    await Promise.all(Array.from({ length: threads }, workerLoop));
  } finally {
    signal.removeEventListener('abort', interrupt);
    watch.close();
    await pool.destroy();
  }

  const failed = [...finished.values()].filter(isFailure);
  return {
    tally,
    seeds: { first: seeds.first, last: counted / scenarios.length - 1 },
    beyond: [...failed, ...unfinished].sort((a, b) => a.unit - b.unit),
    ...(withoutFaults && { withoutFaults }),
    interrupted: signal.aborted,
    wallSeconds: wallSeconds(),
    workers: threads,
  };
}
