/**
 * A campaign runs every scenario with a range of seeds, on all workers. This file has its options
 * and its result, and driver.ts runs it.
 */

import type { Bundle } from '../../../support/src/index.ts';
import { systemOf } from '../config/define.ts';
import { runBundle } from '../config/load.ts';
import type { RemotePrograms } from '../programs/remote.ts';
import type { Coverage } from './coverage.ts';
import { Driver } from './driver.ts';
import { outlineOf } from './outline.ts';
import type { SeedRange } from './seeds.ts';
import type { CampaignTally } from './tally.ts';
import type { CampaignWork, ScenarioSource } from './task.ts';
import type { TaskThread } from './task-thread.ts';
import { Threads } from './threads.ts';
import type { UnitResult } from './unit.ts';
import type { WatchOptions } from './watch.ts';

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
  /** @internal This many seeds are completed even after the time limit, unless a run fails. */
  readonly minSeeds?: number;
  /** @internal Ends the campaign once this many runs have failed, and the lowest is known. */
  readonly maxFailures?: number;
  /** @internal The campaign leaves time for its caller to run this many failures again. */
  readonly savedFailures?: number;
  /**
   * @internal The first seed of all shards. The runs before a shard's own seeds derive from it, so
   * that they do not depend on how the campaign is cut. Default: the first of `seeds`.
   */
  readonly firstSeed?: number;
  /** @internal Searches without a cluster first (solo.ts), and ends at a finding of any search. */
  readonly endsWithSearch?: boolean;
  /** @internal Called with the first failure of each finding. The worker waits for the callback. */
  readonly onFirstFailure?: (result: UnitResult, thread: TaskThread) => unknown;
  /**
   * @internal A worker's start-up time. Workers are added only if they save more than they cost.
   */
  readonly startMilliseconds?: number;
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
  /** Failures after this range or before it, and runs that timed out: reported, but not counted. */
  readonly beyond: readonly UnitResult[];
  /** @internal The number of runs beyond `seeds` that have a result, failed or not. */
  readonly uncounted?: number;
  /** @internal Why those of them were inconclusive. */
  readonly uncountedReasons?: readonly string[];
  /** For programs: their run without faults, which came first. It is not counted. */
  readonly withoutFaults?: UnitResult;
  /** @internal The runs of solo.ts that have ended at a known finding. They are not counted. */
  readonly knownAlone?: readonly UnitResult[];
  /** @internal The campaign gave up, since its programs do not work even without faults. */
  readonly isFutile?: boolean;
  readonly interrupted: boolean;
  readonly wallSeconds: number;
  readonly workers: number;
}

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
  const { config, guide } = options;
  const outline = await outlineOf(options);
  const threads = new Threads(guide?.take !== undefined);
  if (outline.hasPrograms)
    threads.usePrograms(
      (config as Bundle).attachments ?? (systemOf(await runBundle(config!)) as RemotePrograms),
    );
  try {
    return await new Driver(options, outline, threads).run();
  } finally {
    await threads.close();
  }
}
