/** `seedraft fuzz`: runs scenarios on worker threads until the seeds or the time run out. */

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { type UserSystem, vacuityGaps } from 'seedraft/sim';
import { sanitizeLine } from '#support/escape';
import { EXIT } from '#support/exit-codes';
import { TOP } from '#support/installation';
import { commandLine, shownPath } from '#support/shell';
import {
  type CampaignResult,
  formatSeeds,
  isFinding,
  isFoundBySearch,
  runCampaign,
  type ScenarioSource,
  type SeedRange,
  seedOf,
  seedsIn,
  splitUnit,
  type UnitResult,
  withoutRepeatsOfSearch,
} from '#testbed/exports/campaigns';
import {
  type ActiveConfig,
  findConfig,
  findScenarios,
  loadScenario,
  planOptions,
  prefersSwarm,
  runBundle,
  subjectOf,
  systemOf,
  warningsOf,
} from '#testbed/exports/config';
import {
  brokenText,
  type CampaignReport,
  CorpusRecorder,
  campaignLine,
  campaignProgress,
  campaignVerdict,
  checkVacuity,
  DETAILED_FAILURES,
  type DetailedFailure,
  expectedFrom,
  FailureSaver,
  isFullyRandom,
  Learning,
  Steering,
  searchWithoutCluster,
} from '#testbed/exports/fuzzing';
import { assertWritable } from '#testbed/exports/runs';
import { plural } from '#testbed/exports/terminal';
import { statusLine } from '#testbed/reporters/status-line';
import type { CliCommand } from '../command.ts';
import { interruptible } from '../interrupt.ts';
import { note, remark, warn } from '../output.ts';
import { parseWorkers, seedRange } from '../shared/arguments.ts';
import { type PublishFlags, prepareJunit, publish } from '../shared/publish.ts';
import {
  addScenarioFlags,
  addUntestedFlag,
  addVerboseFlag,
  type ScenarioFlags,
  type UntestedFlag,
} from '../shared/scenario-flags.ts';
import {
  addSteeringFlags,
  assertNoConflicts,
  guideOf,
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

export function addFuzz(program: CliCommand): void {
  program
    .command('fuzz')
    .description(
      'Runs scenarios under many seeds and checks every rule after every event. Prints the ' +
        'cause of each finding, with the command that replays it. The same seeds give the same campaign hash on ' +
        'any machine, with any number of workers.',
    )
    .argument(
      '[scenario...]',
      "files, folders or names of shipped scenarios (default: those of your config, else all shipped ones); `members` tests seedraft's own server in the simulator",
    )
    .option('--seeds <N|A..B>', 'seed numbers: 1..N, or A..B (default: as many as fit)')
    .option(
      '--for <time>',
      `time limit; the first seed always completes (default without --seeds: a second for each scenario but at least ${CAMPAIGN_SECONDS}s, or ${MAX_FAILURES} failed runs)`,
    )
    .option('--workers <N>', 'worker threads (default: one per CPU)')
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
    .runs((names: string[], flags: FuzzFlags) => fuzz(names, flags));
}

/** Lets many scenarios, too, reach several seeds. */
const campaignTime = (scenarios: number): string => `${Math.max(CAMPAIGN_SECONDS, scenarios)}s`;

/** The parsed arguments, validated before anything runs. */
interface Request {
  readonly scenarios: readonly ScenarioSource[];
  readonly root: string;
  readonly seeds: SeedRange;
  readonly isOpenEnded: boolean;
  readonly suggestsMachine: boolean;
  readonly forMilliseconds: number;
  readonly unitMilliseconds: number;
  readonly workers: number;
  readonly activeConfig: ActiveConfig;
  readonly guide: Learning | Steering | null;
  readonly flags: FuzzFlags;
}

/** Given in place of a scenario, this name selects the config that simulates seedraft's server. */
const MEMBERS = 'members';

async function readRequest(given: readonly string[], flags: FuzzFlags): Promise<Request> {
  assertNoConflicts(flags);
  const isMembers = given[0] === MEMBERS && !existsSync(MEMBERS);
  const names = isMembers ? given.slice(1) : given;
  const members = path.join(TOP, 'packages/chaos/dist/members/config.js');
  const isOpenEnded = flags.seeds === undefined;
  const activeConfig = await findConfig(isMembers ? shownPath(members) : flags.config);
  activeConfig.bundle?.attachments?.prepareServers();

  const scenarios = findScenarios(names, activeConfig);
  const time = flags.for ?? (isOpenEnded ? campaignTime(scenarios.length) : null);

  const request = {
    activeConfig,
    seeds: seedRange(flags.seeds, flags.shard),
    isOpenEnded,
    suggestsMachine: names.length === 0 && prefersSwarm(activeConfig.config),
    forMilliseconds: time === null ? Infinity : parseTime('--for', time),
    unitMilliseconds:
      flags.unitTimeout === '0' ? Infinity : parseTime('--unit-timeout', flags.unitTimeout),
    workers: parseWorkers(flags.workers),
    root: flags.root === 'random' ? randomBytes(6).toString('hex') : flags.root,
    scenarios,
    flags,
  };

  assertWritable(flags.out);
  prepareJunit(flags);
  return { ...request, guide: guideOf(flags, request, planOptions(activeConfig.config)) };
}

async function fuzz(names: readonly string[], flags: FuzzFlags): Promise<number> {
  const request = await readRequest(names, flags);
  if (flags.root === 'random' && flags.learn === undefined)
    note(`root: ${request.root} (repeat with --root ${request.root})`);

  const recorder = recorderFor(request);
  const learning = request.guide instanceof Learning ? request.guide : null;
  let example: UnitResult | undefined;
  const saver = new FailureSaver(
    (unit) => sourceOf(request, unit),
    flags.out,
    request.activeConfig,
  );
  const result = await execute(request, learning, saver, (seed, results) => {
    recorder?.take(seed, results);
    for (const one of results) if (isBetterExample(one, example)) example = one;
  }).finally(() => recorder?.flush());
  const lost = [recorder?.problem, learning?.problem].flatMap((problem) => problem ?? []);
  result.tally.warn(warningsOf(request.activeConfig.config));
  const report = reportOf(request, result, saver, example);

  const shortest = flags.shrink ? shortestFailure(report) : undefined;
  if (shortest === undefined) return await publish(report, flags, lost);
  // JSON is one object that includes the shrunk run. Text shows the failure before shrinking
  // starts.
  if (flags.json) {
    const shrunk = await tryShrink(shortest, request);
    const failures = report.failures.map((one) => (one === shortest ? { ...one, shrunk } : one));
    return await publish({ ...report, failures }, flags, lost);
  }
  const code = await publish(report, flags, lost);
  await tryShrink(shortest, request);
  return code;
}

/** The run to offer for a replay is the one that passed under the most kinds of faults. */
const isBetterExample = ({ verdict, faults }: UnitResult, best?: UnitResult): boolean =>
  verdict === 'pass' &&
  (best === undefined || Object.keys(faults).length > Object.keys(best.faults).length);

type SavedFailure = DetailedFailure & { readonly folder: string };

/** Returns the shrinkable failure with the fewest events, among those that have a run folder. */
function shortestFailure({ failures }: CampaignReport): SavedFailure | undefined {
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
async function tryShrink(
  { folder }: SavedFailure,
  { flags, activeConfig }: Request,
): Promise<string | null> {
  try {
    const { shrinkFolder } = await import('./shrink.ts');
    return await shrinkFolder(folder, activeConfig, flags);
  } catch (error) {
    warn(`${folder} could not be shrunk: ${error instanceof Error ? error.message : error}`);
    return null;
  }
}

function execute(
  request: Request,
  learning: Learning | null,
  saver: FailureSaver,
  onSeed: (seed: number, results: readonly UnitResult[]) => void,
): Promise<CampaignResult> {
  const { guide, ...options } = request;
  const { flags, seeds, scenarios, activeConfig } = request;
  const runs = request.isOpenEnded ? Infinity : seedsIn(seeds) * scenarios.length;
  const quiet = flags.json === true && !process.stderr.isTTY;
  const status = statusLine(quiet);

  return interruptible(async (signal) => {
    if (!quiet) remark(firstLine(request));
    if (!quiet && request.suggestsMachine) remark(machineHint(activeConfig));
    try {
      // A file of results has a line for each seed, and no place for another failure.
      const known: UnitResult[] = [];
      const early =
        flags.results === undefined
          ? await withoutCluster(request, (one) => known.push(one))
          : null;
      const result =
        early ??
        (await runCampaign({
          ...options,
          // The limit is that of the whole command, from its start to its last run folder.
          forMilliseconds: options.forMilliseconds - performance.now(),
          savedFailures: DETAILED_FAILURES,
          endsWithSearch: flags.results === undefined,
          ...(activeConfig.bundle && { config: activeConfig.bundle }),
          ...(guide && { guide }),
          ...(request.isOpenEnded && flags.for === undefined && { maxFailures: MAX_FAILURES }),
          signal,
          onProgress: (now) => status.update(() => campaignProgress(now, runs, scenarios.length)),
          onSeed,
          onFirstFailure: (result) => {
            // Save a failure before printing it, since a CI job may be killed at any time.
            const replay = saver.saveNow(result);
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
        }));
      for (const one of known) result.tally.tolerate(one);
      return result;
    } finally {
      status.stop();
      await saver.close();
      const kept = learning?.finish();
      if (!quiet && learning?.problem === null) note(`seeds kept in ${flags.learn}: ${kept}`);
    }
  });
}

function firstLine(request: Request): string {
  const { scenarios, seeds, isOpenEnded, forMilliseconds: limit, activeConfig } = request;
  const { length } = scenarios;
  const count = isOpenEnded ? 'as many seeds as fit' : `seeds ${formatSeeds(seeds)}`;
  const time = limit === Infinity ? '' : `, for ${limit / 1000} s`;
  const least = time && length > 1 ? `, but at least the first seed (${length} runs)` : '';
  return `testing ${subjectOf(activeConfig)}: ${plural(length, 'scenario')}, ${count}${time}${least}`;
}

/** A bug that needs no cluster ends the campaign, since most seeds would only find it again. */
async function withoutCluster(
  request: Request,
  onKnown: (result: UnitResult) => void,
): Promise<CampaignResult | null> {
  const { config, bundle } = request.activeConfig;
  if (config === null || bundle === null || !('machine' in config)) return null;
  // With tables, each seed has a search of its own.
  if (planOptions(config).hasTables) return null;
  // A run folder replays only if no earlier run has changed the variables of the module.
  const load = async () => systemOf(await runBundle(bundle, 'solo')) as UserSystem;
  return await searchWithoutCluster({ ...request, known: config.known, onKnown }, load);
}

const machineHint = ({ words }: ActiveConfig): string =>
  `tip: ${commandLine('fuzz', 'machine', ...words)} tests your machine faster than swarm`;

const sourceOf = (request: Request, unit: number): ScenarioSource =>
  request.scenarios[splitUnit(request, unit).scenario]!;

/** Tells of a run while the campaign goes on, with the command that repeats it. */
function runLine(
  request: Request,
  { unit, seed }: Pick<UnitResult, 'unit' | 'seed'>,
  what: string,
): string {
  const { file } = sourceOf(request, unit);
  return `${sanitizeLine(`${file}, seed ${seed} ${what}`)}: ${runCommand(request, { unit, seed })}`;
}

function runCommand(request: Request, { unit, seed }: Pick<UnitResult, 'unit' | 'seed'>): string {
  const { file } = sourceOf(request, unit);
  return commandLine('run', file, '--seed', seed, ...request.activeConfig.words);
}

const CAUSE_LENGTH = 300;

/** The full report needs another run, and waits for the end of the campaign. */
function causeLine({ sentence }: UnitResult): string {
  const characters = [...(sentence ?? 'no reason was given').split('\n')[0]!];
  const rest = characters.length > CAUSE_LENGTH ? ' …' : '';
  return `  ${sanitizeLine(characters.slice(0, CAUSE_LENGTH).join(''))}${rest}`;
}

function recorderFor(request: Request): CorpusRecorder | null {
  const { flags, scenarios, root, activeConfig, guide } = request;
  if (flags.results === undefined) return null;
  const learned = guide instanceof Steering ? guide.learned : [];
  const campaign = campaignLine(scenarios, root, activeConfig, learned);
  return new CorpusRecorder(flags.results, campaign, warningsOf(activeConfig.config));
}

function reportOf(
  request: Request,
  result: CampaignResult,
  saver: FailureSaver,
  example?: UnitResult,
): CampaignReport {
  const { scenarios, flags, activeConfig, root, seeds } = request;
  const all = [...result.tally.failures, ...result.beyond];
  const units = flags.results === undefined ? withoutRepeatsOfSearch(all, scenarios.length) : all;
  // Programs run again for their folders, which takes long enough to look like a hang.
  const isSlow = units.length > 0 && activeConfig.bundle?.attachments !== undefined;
  if (isSlow && flags.json !== true) note('saving the failed runs');
  const hasTime = (): boolean => performance.now() < request.forMilliseconds;
  const failures = saver.detail(units, hasTime);

  const free = scenarios.filter((source) => isFullyRandom(loadScenario(source))).length;
  const expected = expectedFrom(systemOf(activeConfig.config));
  const vacuity = checkVacuity(free, scenarios.length, result.tally, expected);
  const verdict = campaignVerdict(
    result,
    failures.map(({ unit }) => unit),
    vacuity,
    flags.failOnUntested,
  );

  const overview = request.isOpenEnded &&
    verdict.exit === EXIT.pass &&
    example && {
      replay: runCommand(request, example),
      gaps: free > 0 ? vacuityGaps(result.tally, expected) : [],
    };

  const rest = { first: result.seeds.last + 1, last: seeds.last };
  return {
    result,
    failures,
    ...(activeConfig.config && { known: activeConfig.config.known ?? [] }),
    vacuity,
    verdict,
    scenarios: scenarios.length,
    root,
    ...(flags.learn !== undefined && { learn: flags.learn }),
    ...(flags.steer !== undefined && { steer: flags.steer }),
    seeds: formatSeeds(result.seeds),
    // Without --seeds no range was requested, so none is missing.
    missing: request.isOpenEnded ? null : formatSeeds(rest),
    isOpenEnded: request.isOpenEnded,
    ...(overview && { overview }),
    lineOf: (run) => runCommand(request, run),
  };
}
