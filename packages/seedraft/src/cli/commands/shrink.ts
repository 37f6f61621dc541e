/** `seedraft shrink`: reduces a failed run to the smallest one that has the same finding. */

import {
  type FindingIdentity,
  failureOf,
  isSameFinding,
  type Plan,
  type RunResult,
  run,
  type ShrinkProgress,
  withFound,
} from '../../../../../sim/src/index.ts';
import {
  commandLine,
  EXIT,
  shownPath,
  UsageError,
  wholeNumber,
} from '../../../../support/src/index.ts';
import {
  type ActiveConfig,
  assertWritable,
  drawFailure,
  importPath,
  inOwnTask,
  plural,
  readRunFolder,
  recordFailure,
  reload,
  type ShrinkInWorkerOptions,
  type ShrunkReport,
  type ShrunkRun,
  shrinkInWorker,
  shrunkJson,
  shrunkRunOf,
  shrunkText,
  statusLine,
  systemOf,
  unwritable,
  verdictExit,
  writeRunFolder,
  writeShrunkFolder,
} from '../../../../testbed/src/index.ts';
import type { CliCommand } from '../command.ts';
import { interruptible } from '../interrupt.ts';
import { out, outObject, warn } from '../output.ts';
import { addScenarioFlags, addVerboseFlag, type ScenarioFlags } from '../shared/scenario-flags.ts';
import {
  addRunArgument,
  compareWithRecorded,
  refuseUnbroken,
  type SelectedRun,
  type SelectRunFlags,
  selectRun,
} from '../shared/select-run.ts';
import { parseTime } from '../shared/time.ts';

interface ShrinkFlags extends SelectRunFlags {
  readonly runs: string;
  readonly for: string;
  readonly out: string;
  readonly quiet?: boolean;
}

const DEFAULT_RUNS = '15000';
const DEFAULT_TIME = '45s';

export function addShrink(program: CliCommand): void {
  program
    .command('shrink')
    .description(
      'Removes everything from a failed run that is not needed for the same finding. Writes the ' +
        'result to shrunk/ in the run folder, with a scenario file and a Vitest test that reproduce it.',
    )
    .use(addRunArgument)
    .option(
      '--runs <count>',
      'try at most this many runs; the same number gives the same result',
      DEFAULT_RUNS,
    )
    .option(
      '--for <time>',
      'stop after this much real time; finding seeds for the test may take as long again',
      DEFAULT_TIME,
    )
    .option('--out <dir>', 'for a scenario: directory for its run folder', 'runs')
    .option('--quiet', 'do not show progress')
    .use(addVerboseFlag)
    .use(addScenarioFlags)
    .examples(
      ['shrink runs/swarm-seed-17', 'the smallest run that fails in the same way'],
      ['shrink swarm --seed 17', 'without a run folder'],
    )
    .runs((name: string, flags: ShrinkFlags) => shrink(name, flags));
}

async function shrink(name: string, flags: ShrinkFlags): Promise<number> {
  const budget = budgetOf(flags);
  const one = await selectRun(name, flags, 'shrink');
  const { plan, activeConfig } = one;
  if (plan.races !== undefined) {
    const explain = commandLine(
      'explain',
      name,
      ...(one.folder ? [] : ['--seed', plan.seed]),
      ...activeConfig.words,
    );
    throw new UsageError(
      `A race has two requests and no fault, so there is nothing to shrink. See it with: ${explain}`,
    );
  }
  assertSavable(one, flags);
  activeConfig.bundle?.attachments?.prepareServers();

  const record = { choices: true, history: true };
  const runFor = (finding?: FindingIdentity): Promise<RunResult> =>
    inOwnTask(() => run(plan, { record, own: systemOf(activeConfig.config, finding) }));
  const first = await runFor();
  // A run may hit several bugs, and by default reports the first. If the folder was saved for a
  // different bug, tell the shrinker to look for that one. Otherwise name no bug, so that a plain
  // run of the shrunk scenario still reports the saved one.
  const isHidden = one.finding && first.identity && !isSameFinding(one.finding, first.identity);
  const wanted = isHidden ? one.finding : undefined;
  const result = wanted ? await runFor(wanted) : first;
  compareWithRecorded(one, result);
  if (failureOf(result) === null) return refuseUnbroken(name, one, result, 'shrunk');

  const folder =
    one.folder ?? writeRunFolder(flags.out, { ...one, result, bundle: activeConfig.bundle });
  const raw = { plan: withFound(plan, result), result, folder, activeConfig, wanted };
  const report = await shrinkAndSave(raw, budget, flags.quiet === true);
  if (flags.json) outObject(shrunkJson(report));
  else out(shrunkText(report, { isVerbose: flags.verbose === true, isTold: false }));
  if (report.note !== null) warn(report.note);
  return report.interrupted ? EXIT.interrupted : verdictExit(result);
}

/** Checks before shrinking that the result can be saved. Throws UsageError if not. */
function assertSavable({ folder }: SelectedRun, flags: ShrinkFlags): void {
  if (folder === null) {
    assertWritable(flags.out);
    return;
  }
  const problem = unwritable(folder);
  if (problem === null) return;
  throw new UsageError(
    `the shrunk run goes into the run folder, and ${problem}. Copy the folder to where you can write, and shrink the copy.`,
  );
}

/**
 * Shrinks the failed run in a folder with the default budget, and prints the result unless it goes
 * into JSON. Returns the new folder as shown to the user, or null (with a warning) if it could not
 * be saved.
 */
export async function shrinkFolder(
  folder: string,
  bundled: Omit<ActiveConfig, 'config'>,
  { json = false, verbose = false }: ScenarioFlags,
): Promise<string | null> {
  const activeConfig = await reload(bundled);
  const { plan } = readRunFolder(folder, activeConfig.bundle);
  const result = await inOwnTask(() => run(plan, { own: systemOf(activeConfig.config) }));
  const budget = budgetOf({ runs: DEFAULT_RUNS, for: DEFAULT_TIME });
  const report = await shrinkAndSave({ plan, result, folder, activeConfig }, budget, json);
  if (!json) out(shrunkText(report, { isVerbose: verbose, isTold: true }));
  if (report.note !== null) warn(report.note);
  return report.folder;
}

/** A failed run before shrinking. */
interface RawRun {
  readonly plan: Plan;
  readonly result: RunResult;
  readonly folder: string;
  readonly activeConfig: ActiveConfig;
  readonly wanted?: FindingIdentity | undefined;
}

/** Shrinks with a progress line. On Ctrl-C or timeout it saves the best result so far. */
async function shrinkAndSave(raw: RawRun, budget: Budget, quiet: boolean): Promise<ShrunkReport> {
  const { plan, result, folder, activeConfig, wanted } = raw;
  const { bundle, config } = activeConfig;
  const began = performance.now();
  const status = statusLine(quiet);
  const outcome = await interruptible(async (signal) => {
    const smallest = await shrinkInWorker({
      ...budget,
      plan,
      raw: result,
      config: bundle,
      wanted,
      signal,
      onProgress: (progress) => status.update(() => progressText(progress)),
    }).finally(status.stop);

    const imported = bundle && { config: importPath('.', bundle.file) };
    const origin = { scenario: plan.scenario, seed: plan.seed, ...imported };
    const shrunk = await inOwnTask(() =>
      shrunkRunOf(smallest, result, { own: systemOf(config, wanted), origin }),
    );
    const interrupted = signal.aborted && !shrunk.finished;
    return { shrunk, seconds: (performance.now() - began) / 1000, interrupted };
  });
  const saved = await inOwnTask(() => saveShrunk(outcome.shrunk, raw));
  return { ...outcome, ...saved, raw: shownPath(folder) };
}

type Saved = Pick<ShrunkReport, 'folder' | 'replay' | 'picture' | 'note' | 'diagnosis'>;

/** Saves the shrunk run and its page. A write error becomes a note beside the result. */
function saveShrunk(shrunk: ShrunkRun, raw: RawRun): Saved {
  const { bundle, words, config } = raw.activeConfig;
  const own = systemOf(config, raw.wanted);
  try {
    const folder = shownPath(writeShrunkFolder(raw.folder, shrunk, bundle));
    const recording = recordFailure(shrunk.plan, shrunk.result, own);
    const replay = commandLine('replay', folder, ...words);
    const rawReplay = commandLine('replay', shownPath(raw.folder), ...words);
    const runs = [
      { name: 'shrunk', plan: shrunk.plan, replay, recording },
      { name: 'raw', plan: raw.plan, replay: rawReplay },
    ] as const;
    const picture = drawFailure(raw.folder, runs, shrunk.rawEvents, own, words);
    return { folder, replay, picture, note: null, diagnosis: recording?.header.diagnosis };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return { folder: null, replay: null, picture: null, note: error.message };
  }
}

type Budget = Pick<ShrinkInWorkerOptions, 'runs' | 'milliseconds'>;

function budgetOf(flags: Pick<ShrinkFlags, 'runs' | 'for'>): Budget {
  const runs = wholeNumber('--runs', flags.runs, 1);
  return { runs, milliseconds: parseTime('--for', flags.for) };
}

/** Shows no events: a plan with fewer parts may need a few more. */
const progressText = ({ runs, faults, members, trying }: ShrinkProgress): string =>
  `run ${runs}: down to ${plural(members, 'member')} and ${plural(faults, 'fault')}; now changing: ${trying}`;
