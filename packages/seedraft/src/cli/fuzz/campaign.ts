/** Runs the campaign of `seedraft fuzz` on worker threads, and shows its progress. */
import { sanitizeLine } from '../../../../support/src/index.ts';
import type { CampaignOptions, CampaignResult, UnitResult } from '../../../../testbed/src/index.ts';
import {
  brokenText,
  campaignProgress,
  DETAILED_FAILURES,
  Driver,
  type FailureSaver,
  isFoundBySearch,
  loadErrands,
  seedOf,
  seedsIn,
  statusLine,
  type Threads,
} from '../../../../testbed/src/index.ts';
import { interruptible } from '../interrupt.ts';
import { note, remark } from '../output.ts';
import type { SeedFiles } from '../shared/seed-files.ts';
import { causeLine, firstLine, machineHint, runLine } from './progress-lines.ts';
import type { Request } from './request.ts';

/** Without --seeds and --for, somebody is waiting for the first bug. */
export const MAX_FAILURES = 10;

/** The time allowed for loading the simulator into the main thread. */
const LOADING_MILLISECONDS = 2_000;

/**
 * In a campaign with a long time limit, the main thread loads the simulator after this time instead
 * of just before the limit. By then, loading adds little to the total time.
 */
const LONG_MILLISECONDS = 30_000;

export function runCampaign(
  request: Request,
  { guide, learning, threads, saver }: SeedFiles & { threads: Threads; saver: FailureSaver },
  onSeed: (seed: number, results: readonly UnitResult[]) => void,
): Promise<CampaignResult> {
  const { flags, seeds, scenarios, bundle } = request;
  const work = {
    ...request,
    ...(bundle && { config: bundle }),
    firstSeed: request.shard.whole.first,
    endsWithSearch: true,
  };
  const runs = request.isOpenEnded ? Infinity : seedsIn(seeds) * scenarios.length;
  const quiet = flags.json === true && !process.stderr.isTTY;
  const status = statusLine(quiet);

  async function campaign(signal: AbortSignal): Promise<CampaignResult> {
    const outline = await threads.ask('outline', work);
    const options: CampaignOptions = {
      ...work,
      // The time limit covers the whole command, from process start until the last run is saved.
      forMilliseconds: request.forMilliseconds - performance.now(),
      savedFailures: DETAILED_FAILURES,
      ...(guide && { guide }),
      ...(request.isOpenEnded && flags.for === undefined && { maxFailures: MAX_FAILURES }),
      signal,
      onProgress: (now) => status.update(() => campaignProgress(now, runs, scenarios.length)),
      onSeed,
      onFirstFailure: async (result, thread) => {
        // Save a failure before printing it, since a CI job may be killed at any time.
        const replay = await saver.saveNow(result, thread);
        const isLast = runs === 1 || isFoundBySearch(result);
        if (quiet || isLast) return;
        status.print(runLine(request, result, `failed (${result.rule ?? result.verdict})`));
        status.print(causeLine(result));
        if (replay !== null) status.print(`  Saved: ${replay}`);
      },
      onBroken: (result) => {
        if (!quiet) remark(brokenText(result));
      },
      onLong: (unit, seconds, exchange) => {
        const seed = guide?.seedOf(unit) ?? seedOf(request, unit);
        status.print(runLine(request, { unit, seed }, `has been running for ${seconds} s`));
        if (exchange) status.print(`  ${sanitizeLine(exchange)}`);
      },
    };
    return await new Driver(options, outline, threads).run();
  }

  return interruptible(async (signal) => {
    if (!quiet) remark(firstLine(request));
    if (!quiet && request.suggestsMachine) remark(machineHint(request));
    const loading = loadBeforeLimit(request);
    try {
      return await campaign(signal);
    } finally {
      status.stop();
      clearTimeout(loading);
      const kept = learning?.finish();
      if (!quiet && learning?.problem === null) note(`seeds kept in ${flags.learn}: ${kept}`);
    }
  });
}

/**
 * Makes the main thread load the simulator before the time limit. Writing the report needs the
 * simulator, and no worker may be left to do it, since busy workers are terminated at the limit.
 */
function loadBeforeLimit({ forMilliseconds }: Request): NodeJS.Timeout | undefined {
  if (forMilliseconds === Infinity) return undefined;
  const latest = forMilliseconds - performance.now() - LOADING_MILLISECONDS;
  return setTimeout(() => void loadErrands(), Math.max(0, Math.min(latest, LONG_MILLISECONDS)));
}
