/**
 * `seedraft fuzz`: runs scenarios on worker threads until the seeds or the time run out. This file
 * must not import the simulator. It hands tasks that need the simulator to a worker.
 */

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { sanitizeLine } from '#support/escape';
import { TOP } from '#support/installation';
import { commandLine, shownPath } from '#support/shell';
import { SIMULATOR_FLAGS } from '#support/simulator-flags';
import { setV8Flags } from '#support/v8-flags';
import type { CampaignOptions, CampaignResult, UnitResult } from '#testbed/exports/campaigns';
import { locateConfig, subjectOf } from '#testbed/exports/config-file';
import {
  assertWritable,
  brokenText,
  CampaignTally,
  campaignProgress,
  DETAILED_FAILURES,
  type DetailedFailure,
  Driver,
  FailureSaver,
  FULL_SEEDS,
  FULL_SEEDS_WITH_SEARCH,
  type FuzzRequest,
  formatSeeds,
  fullSeedsOf,
  isFinding,
  isFoundBySearch,
  loadErrands,
  RunSample,
  runCommand,
  seedOf,
  seedsIn,
  sourceOf,
  Threads,
  Unreached,
  withoutRepeatsOfSearch,
} from '#testbed/exports/driving';
import type { PublishFlags } from '#testbed/exports/fuzzing';
import { plural } from '#testbed/exports/terminal';
import { statusLine } from '#testbed/reporters/status-line';
import type { CliCommand } from '../command.ts';
import { interruptible } from '../interrupt.ts';
import { note, remark, warn } from '../output.ts';
import { parseWorkers, seedRange } from '../shared/arguments.ts';
import { prepareJunit, publish } from '../shared/publish.ts';
import {
  addScenarioFlags,
  addUntestedFlag,
  addVerboseFlag,
  type ScenarioFlags,
  type UntestedFlag,
} from '../shared/scenario-flags.ts';
import type { SeedFiles } from '../shared/seed-files.ts';
import {
  addSteeringFlags,
  assertNoConflicts,
  type SteeringFlags,
} from '../shared/steering-flags.ts';
import { CAMPAIGN_SECONDS, parseTime } from '../shared/time.ts';

interface FuzzFlags extends PublishFlags, ScenarioFlags, SteeringFlags, UntestedFlag {
  readonly seeds?: string;
  readonly for?: string;
  readonly workers?: string;
  readonly unitTimeout: string;
  readonly shard?: string;
  readonly out: string;
  readonly root: string;
  readonly shrink?: boolean;
}

/** The largest run takes a few seconds, or up to two minutes on a very slow machine. */
const DEFAULT_UNIT_TIMEOUT = '5m';
/** Without --seeds and --for, somebody is waiting for the first bug. */
const MAX_FAILURES = 10;
/** The time allowed for loading the simulator into the main thread. */
const LOADING_MILLISECONDS = 2_000;
/**
 * In a campaign with a long time limit, the main thread loads the simulator after this time instead
 * of just before the limit. By then, loading adds little to the total time.
 */
const LONG_MILLISECONDS = 30_000;

export function addFuzz(program: CliCommand): void {
  program
    .command('fuzz')
    .description(
      'Runs scenarios under many seeds and checks every rule after every event. Prints the ' +
        'cause of each finding, with the command that replays it. The same seeds give the same campaign hash on ' +
        'every run, with any number of workers.',
    )
    .argument(
      '[scenario...]',
      "files, folders or names of shipped scenarios (default: those of your config, else all shipped ones); `members` tests seedraft's own server in the simulator",
    )
    .option(
      '--seeds <N|A..B>',
      `seed numbers: 1..N, or A..B (default: as many as fit; with a config and no --for under ${CAMPAIGN_SECONDS}s, at least ${FULL_SEEDS}, or ${FULL_SEEDS_WITH_SEARCH} if they search a machine with tables)`,
    )
    .option(
      '--for <time>',
      `time limit; the first seed always completes (default without --seeds: a second for each scenario but at least ${CAMPAIGN_SECONDS}s, or ${MAX_FAILURES} failed runs)`,
    )
    .option('--workers <N>', 'worker threads (default: one per CPU, or fewer in a short campaign)')
    .option(
      '--unit-timeout <time>',
      'real-time limit for a single run, which stops the campaign; 0 disables it',
      DEFAULT_UNIT_TIMEOUT,
    )
    .option('--shard <i/n>', 'run the i-th of n parts of the seed range')
    .option('--root <text>', 'salt for the seeds; "random" picks a salt and prints it', '')
    .use(addSteeringFlags)
    .option('--out <dir>', 'directory for the run folders of failures', 'runs')
    .option('--shrink', 'shrink the shortest failure, as `shrink` does')
    .option('--results <file>', 'append the results as NDJSON, for `corpus merge`')
    .option('--junit <file>', 'also write JUnit XML')
    .use(addUntestedFlag)
    .use(addVerboseFlag)
    .use(addScenarioFlags)
    .examples(
      ['fuzz', 'every shipped scenario, for about three minutes'],
      ['fuzz swarm --seeds 10000', '10,000 clusters with random faults'],
      ['fuzz paper my/scenario.yaml --seeds 500', "the Raft paper's scenarios and one of yours"],
      ['fuzz swarm --seeds 3000 --shard 2/3 --results 2.ndjson', 'one of three machines'],
      ['fuzz members --seeds 20', 'the real server code on simulated sockets and disks'],
      ['fuzz --root random --for 8h', 'fresh seeds, all night'],
      ['fuzz swarm --learn seeds.json --root random --for 1h', 'collect high-coverage seeds'],
      ['fuzz swarm --steer seeds.json', 'run those seeds first'],
    )
    .runs((names: string[], flags: FuzzFlags) => {
      const threads = new Threads(flags.learn !== undefined);
      return fuzz(names, flags, threads).finally(() => threads.close());
    });
}

/** Lets many scenarios, too, reach several seeds. */
const campaignTime = (scenarios: number): string => `${Math.max(CAMPAIGN_SECONDS, scenarios)}s`;

/** The parsed arguments, validated before anything runs. */
interface Request extends FuzzRequest {
  readonly forMilliseconds: number;
  /** For a plain `fuzz` of a user's config: the seeds that run however slow the host is. */
  readonly minSeeds?: number;
  readonly unitMilliseconds: number;
  readonly workers: number;
  readonly startMilliseconds?: number;
  readonly flags: FuzzFlags;
}

/** Given in place of a scenario, this name selects the config that simulates seedraft's server. */
const MEMBERS = 'members';

async function readRequest(
  given: readonly string[],
  flags: FuzzFlags,
  threads: Threads,
): Promise<Request> {
  const began = performance.now();
  assertNoConflicts(flags);
  const isMembers = given[0] === MEMBERS && !existsSync(MEMBERS);
  const names = isMembers ? given.slice(1) : given;
  const members = path.join(TOP, 'packages/chaos/dist/members/config.js');
  const isOpenEnded = flags.seeds === undefined;
  const bundled = await locateConfig(isMembers ? shownPath(members) : flags.config);
  // Start a simulator thread early, unless the config seems to import `seedraft/programs`. Such a
  // config simulates whole Node programs, which need a different kind of thread. A wrong guess only
  // costs time.
  if (!bundled.bundle?.text.includes('seedraft/programs')) threads.at(0);
  const survey = await threads.ask('survey', { ...bundled, names });
  if (survey.bundle?.attachments) threads.usePrograms(survey.bundle.attachments);
  const time = flags.for ?? (isOpenEnded ? campaignTime(survey.scenarios.length) : null);
  // A longer --for is judged alike, so that the verdict of a CI job does not depend on its host.
  const isLong =
    flags.for === undefined || parseTime('--for', flags.for) >= CAMPAIGN_SECONDS * 1000;
  const isPlain = isOpenEnded && isLong && survey.bundle !== null && !isMembers;

  const request = {
    ...survey,
    seeds: seedRange(flags.seeds, flags.shard),
    isOpenEnded,
    forMilliseconds: time === null ? Infinity : parseTime('--for', time),
    ...(isPlain && { minSeeds: fullSeedsOf(survey.judged) }),
    unitMilliseconds:
      flags.unitTimeout === '0' ? Infinity : parseTime('--unit-timeout', flags.unitTimeout),
    workers: parseWorkers(flags.workers),
    ...(flags.workers === undefined && { startMilliseconds: performance.now() - began }),
    root: flags.root === 'random' ? randomBytes(6).toString('hex') : flags.root,
    flags,
  };

  assertWritable(flags.out);
  prepareJunit(flags);
  return request;
}

async function fuzz(names: readonly string[], flags: FuzzFlags, threads: Threads): Promise<number> {
  const request = await readRequest(names, flags, threads);
  const hasFiles = (flags.learn ?? flags.steer ?? flags.results) !== undefined;
  const files = hasFiles
    ? await (await import('../shared/seed-files.ts')).openSeedFiles(request, flags)
    : {};
  setV8Flags(SIMULATOR_FLAGS);
  if (flags.root === 'random' && flags.learn === undefined)
    note(`root: ${request.root} (repeat with --root ${request.root})`);

  const { recorder, learning } = files;
  let example: UnitResult | undefined;
  const deciding = new CampaignTally();
  const sample = new RunSample();
  const unreached = new Unreached(request.swarms);
  const saver = new FailureSaver((unit) => sourceOf(request, unit), flags.out, request, threads);
  const ended = await execute(request, { ...files, threads, saver }, (seed, results) => {
    recorder?.take(seed, results);
    if (seed <= (request.minSeeds ?? -1)) for (const one of results) deciding.take(one);
    for (const one of results) if (isBetterExample(one, example)) example = one;
    for (const one of results) unreached.take(one);
    if (request.hasProtocol) for (const one of results) sample.take(one);
  }).finally(() => recorder?.flush());
  const lost = [recorder?.problem, learning?.problem].flatMap((problem) => problem ?? []);
  // An interruption ends the saving, and is remembered so that no shrinking starts after it.
  let isStopped = false;
  const stoppable = <T>(action: (signal: AbortSignal) => Promise<T>): Promise<T> =>
    interruptible((signal) =>
      action(signal).finally(() => {
        isStopped ||= signal.aborted;
      }),
    );
  const detailed = await stoppable((signal) => failuresOf(request, ended, saver, signal));
  const result = { ...ended, tally: ended.tally.record() };
  const repeated = detailed.length > 0 || ended.interrupted ? [] : sample.runs;
  // A few sampled runs are repeated to see which functions they call. Keep a worker for that, since
  // the runs load the user's config, whose timers could keep the main thread from exiting.
  if (repeated.length > 0) threads.keepOne();
  const conclude = async (failures: readonly DetailedFailure[]): Promise<number> => {
    const input = {
      request,
      result,
      deciding: request.minSeeds === undefined ? undefined : deciding.record(),
      failures,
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

function failuresOf(
  { scenarios, flags, bundle, forMilliseconds }: Request,
  { tally, beyond }: CampaignResult,
  saver: FailureSaver,
  signal: AbortSignal,
): Promise<DetailedFailure[]> {
  const all = [...tally.failures, ...beyond];
  const units = flags.results === undefined ? withoutRepeatsOfSearch(all, scenarios.length) : all;
  // Saving a failed run means running it again. When whole Node programs are simulated, that takes
  // long enough to look like a hang.
  const isSlow = units.length > 0 && bundle?.attachments !== undefined;
  if (isSlow && flags.json !== true) note('saving the failed runs');
  return saver.detail(units, () => performance.now() < forMilliseconds, signal);
}

/** The run to offer for a replay is the one that passed under the most kinds of faults. */
const isBetterExample = ({ verdict, faults }: UnitResult, best?: UnitResult): boolean =>
  verdict === 'pass' &&
  (best === undefined || Object.keys(faults).length > Object.keys(best.faults).length);

type SavedFailure = DetailedFailure & { readonly folder: string };

/** Returns the shrinkable failure with the fewest events, among those that have a run folder. */
function shortestFailure(failures: readonly DetailedFailure[]): SavedFailure | undefined {
  return failures
    .filter(
      (failure): failure is SavedFailure => failure.folder !== null && isFinding(failure.unit),
    )
    .sort((one, other) => one.unit.events - other.unit.events)[0];
}

/**
 * Shrinks a failure and returns the new folder. If shrinking fails, it warns and returns null, so
 * that the failure itself is still reported.
 */
async function tryShrink({ folder }: SavedFailure, request: Request): Promise<string | null> {
  try {
    const { shrinkFolder } = await import('./shrink.ts');
    return await shrinkFolder(folder, request, request.flags);
  } catch (error) {
    warn(`${folder} could not be shrunk: ${error instanceof Error ? error.message : error}`);
    return null;
  }
}

function execute(
  request: Request,
  { guide, learning, threads, saver }: SeedFiles & { threads: Threads; saver: FailureSaver },
  onSeed: (seed: number, results: readonly UnitResult[]) => void,
): Promise<CampaignResult> {
  const { flags, seeds, scenarios, bundle } = request;
  const work = { ...request, ...(bundle && { config: bundle }) };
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
      endsWithSearch: flags.results === undefined,
      ...(guide && { guide }),
      ...(request.isOpenEnded && flags.for === undefined && { maxFailures: MAX_FAILURES }),
      signal,
      onProgress: (now) => status.update(() => campaignProgress(now, runs, scenarios.length)),
      onSeed,
      onFirstFailure: async (result, thread) => {
        // Save a failure before printing it, since a CI job may be killed at any time.
        const replay = await saver.saveNow(result, thread);
        const isLast = runs === 1 || (isFoundBySearch(result) && flags.results === undefined);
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
      // First test the state machine without a cluster. A bug found there ends the campaign, since
      // most seeds would only find it again. Skip this with --results, whose file can only list
      // seeds.
      const early = flags.results === undefined ? await threads.ask('searchAlone', work) : null;
      const result = early?.ended
        ? { ...early.ended, tally: new CampaignTally() }
        : await campaign(signal);
      for (const one of early?.known ?? []) result.tally.tolerate(one);
      return result;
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

function firstLine(request: Request): string {
  const { scenarios, seeds, isOpenEnded, minSeeds, forMilliseconds: limit } = request;
  const { length } = scenarios;
  const count = isOpenEnded ? 'as many seeds as fit' : `seeds ${formatSeeds(seeds)}`;
  const time = limit === Infinity ? '' : `, for ${limit / 1000} s`;
  const first = time && length > 1 ? `, but at least the first seed (${length} runs)` : '';
  const least = minSeeds === undefined ? first : `, but at least ${minSeeds} seeds`;
  const subject = request.hasOnlyBareCores ? 'bare cores' : subjectOf(request);
  return `testing ${subject}: ${plural(length, 'scenario')}, ${count}${time}${least}`;
}

const machineHint = ({ words }: Request): string =>
  `tip: this command tests your state machine faster than the swarm scenario: ${commandLine('fuzz', 'machine', ...words)}`;

/** Tells of a run while the campaign goes on, with the command that repeats it. */
function runLine(
  request: Request,
  { unit, seed }: Pick<UnitResult, 'unit' | 'seed'>,
  what: string,
): string {
  const { file } = sourceOf(request, unit);
  return `${sanitizeLine(`${file}, seed ${seed} ${what}`)}: ${runCommand(request, { unit, seed })}`;
}

const CAUSE_LENGTH = 300;

/** The full report needs another run, and waits for the end of the campaign. */
function causeLine({ sentence }: UnitResult): string {
  const characters = [...(sentence ?? 'no reason was given').split('\n')[0]!];
  const rest = characters.length > CAUSE_LENGTH ? ' …' : '';
  return `  ${sanitizeLine(characters.slice(0, CAUSE_LENGTH).join(''))}${rest}`;
}
