/**
 * The steps of `seedraft fuzz`: read the request, run the campaign, save its failures, and print
 * the verdict. No file in this folder may import the simulator. Tasks that need the simulator go to
 * a worker.
 */
import { SIMULATOR_FLAGS, setV8Flags } from '../../../../support/src/index.ts';
import type { RemotePrograms, UnitResult } from '../../../../testbed/src/index.ts';
import {
  CorpusRecorder,
  campaignLine,
  type DetailedFailure,
  FailureSaver,
  RunSample,
  sourceOf,
  type Threads,
  Unreached,
} from '../../../../testbed/src/index.ts';
import { interruptible } from '../interrupt.ts';
import { note } from '../output.ts';
import { publish } from '../shared/publish.ts';
import type { SeedFiles } from '../shared/seed-files.ts';
import { runCampaign } from './campaign.ts';
import { failuresOf, shortestFailure, tryShrink } from './failures.ts';
import { type FuzzFlags, type Request, readRequest } from './request.ts';

export async function fuzz(
  names: readonly string[],
  flags: FuzzFlags,
  threads: Threads,
): Promise<number> {
  const request = await readRequest(names, flags, threads);
  const hasFiles = (flags.learn ?? flags.steer) !== undefined;
  const files = hasFiles
    ? await (await import('../shared/seed-files.ts')).openSeedFiles(request, flags)
    : {};
  const recorder = recorderOf(request, files);
  setV8Flags(SIMULATOR_FLAGS);
  if (flags.root === 'random' && flags.learn === undefined)
    note(`root: ${request.root} (repeat with --root ${request.root})`);

  let example: UnitResult | undefined;
  const sample = new RunSample();
  const unreached = new Unreached(request.swarms);
  const saver = new FailureSaver((unit) => sourceOf(request, unit), flags.out, request, threads);
  const ended = await runCampaign(request, { ...files, threads, saver }, (seed, results) => {
    recorder.take(seed, results);
    for (const one of results) if (isBetterExample(one, example)) example = one;
    for (const one of results) unreached.take(one);
    if (request.hasProtocol) for (const one of results) sample.take(one);
  }).finally(() => recorder.flush());
  // An interruption ends the saving, and is remembered so that no shrinking starts after it.
  let isStopped = false;
  const stoppable = <T>(action: (signal: AbortSignal) => Promise<T>): Promise<T> =>
    interruptible((signal) =>
      action(signal).finally(() => {
        isStopped ||= signal.aborted;
      }),
    );
  const detailed = await stoppable((signal) => failuresOf(request, ended, saver, signal));
  const records = recorder.end(
    ended,
    detailed.map(({ unit }) => unit),
  );
  const lost = [recorder.problem, files.learning?.problem].flatMap((problem) => problem ?? []);
  const { uncounted = 0, wallSeconds, workers } = ended;
  const repeated = detailed.length > 0 || ended.interrupted ? [] : sample.runs;
  // A few sampled runs are repeated to see which functions they call. Keep a worker for that, since
  // the runs load the user's config, whose timers could keep the main thread from exiting.
  if (repeated.length > 0) threads.keepOne();
  const conclude = async (details: readonly DetailedFailure[]): Promise<number> => {
    const input = {
      request,
      records,
      effort: { uncounted, wallSeconds, workers },
      details,
      example,
      sample: repeated,
      unreached: unreached.notes,
      columns: process.stdout.columns,
    };
    // The verdict is about to be printed, so an interruption does not stop that.
    return stoppable(async () => publish(await threads.ask('conclude', input), lost));
  };

  const shortest = flags.shrink && !isStopped ? shortestFailure(detailed) : undefined;
  if (shortest === undefined) return await conclude(detailed);
  // JSON is one object that includes the shrunk run. Text shows the failure before shrinking
  // starts.
  if (flags.json) {
    const shrunk = await tryShrink(shortest, request);
    return await conclude(detailed.map((one) => (one === shortest ? { ...one, shrunk } : one)));
  }
  const code = await conclude(detailed);
  if (!isStopped) await tryShrink(shortest, request);
  return code;
}

function recorderOf(request: Request, { learned }: SeedFiles): CorpusRecorder {
  const { shard, isOpenEnded, minSeeds, flags, bundle } = request;
  const failOnUntested = flags.failOnUntested === true;
  const timeLimit = request.forMilliseconds;
  const asked = {
    ...shard,
    isOpenEnded,
    ...(timeLimit < Infinity && { timeLimit }),
    ...(minSeeds && { minSeeds }),
    failOnUntested,
  };
  const programs = bundle?.attachments as RemotePrograms | undefined;
  const campaign = campaignLine(request, flags.results !== undefined, learned);
  return new CorpusRecorder(campaign, asked, flags.results, programs?.filesRead);
}

/** The run to offer for a replay is the one that passed under the most kinds of faults. */
const isBetterExample = ({ verdict, faults }: UnitResult, best?: UnitResult): boolean =>
  verdict === 'pass' &&
  (best === undefined || Object.keys(faults).length > Object.keys(best.faults).length);
