/** `seedraft shrink`: reduces a failed run to the smallest one that breaks the same rule. */
import path from 'node:path';
import { failureOf, type Plan, type RunResult, run, type ShrinkProgress } from 'seedraft/sim';
import { sanitizeBlock } from '../../support/escape.ts';
import { EXIT, UsageError } from '../../support/exit-codes.ts';
import { commandLine, shownPath } from '../../support/shell.ts';
import { wholeNumber } from '../../support/whole-number.ts';
import { runOptionsOf, systemOf } from '../../testbed/config/define.ts';
import type { ActiveConfig } from '../../testbed/config/load.ts';
import { recordFailure } from '../../testbed/report/record-run.ts';
import { drawFailure } from '../../testbed/report/write.ts';
import { plural } from '../../testbed/reporters/layout.ts';
import { type ShrunkReport, shrunkJson, shrunkText } from '../../testbed/reporters/shrunk.ts';
import { statusLine } from '../../testbed/reporters/status-line.ts';
import { readRunFolder } from '../../testbed/run-folder/read.ts';
import {
  assertWritable,
  SHRUNK,
  unwritable,
  writeRunFolder,
  writeShrunkFolder,
} from '../../testbed/run-folder/write.ts';
import type { Origin } from '../../testbed/shrink/artifacts.ts';
import {
  type ShrinkInWorkerOptions,
  shrinkInWorker,
} from '../../testbed/shrink/shrink-in-worker.ts';
import { shrunkRunOf } from '../../testbed/shrink/shrink-run.ts';
import type { CliCommand } from '../command.ts';
import { interruptible } from '../interrupt.ts';
import { note, out, outObject, warn } from '../output.ts';
import { addScenarioFlags, addVerboseFlag, type ScenarioFlags } from '../shared/scenario-flags.ts';
import {
  addRunArgument,
  compareWithRecorded,
  exitCodeWithoutViolation,
  type SelectedRun,
  type SelectRunFlags,
  selectRun,
} from '../shared/select-run.ts';
import { parseTime } from '../shared/time.ts';
import { verdictExit } from './run.ts';

interface ShrinkFlags extends SelectRunFlags {
  readonly runs: string;
  readonly for: string;
  readonly out: string;
  readonly quiet?: boolean;
}

const DEFAULT_RUNS = '1500';
const DEFAULT_TIME = '45s';

export function addShrink(program: CliCommand): void {
  program
    .command('shrink')
    .description(
      'Removes everything from a failed run that is not needed to break the same rule. Writes the ' +
        'result to shrunk/ in the run folder, with a scenario file and a Vitest test that reproduce it.',
    )
    .use(addRunArgument)
    .option(
      '--runs <count>',
      'try at most this many runs; the same number gives the same result',
      DEFAULT_RUNS,
    )
    .option('--for <time>', 'stop after this much real time', DEFAULT_TIME)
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
  assertSavable(one, flags);
  activeConfig.bundle?.attachments?.prepareServers();

  const record = { choices: true, history: true };
  const result = run(plan, { record, ...runOptionsOf(activeConfig.config) });
  compareWithRecorded(one, result);
  if (failureOf(result) === null) return nothingToShrink(name, one, result);

  const folder =
    one.folder ?? writeRunFolder(flags.out, { ...one, result, bundle: activeConfig.bundle });
  const outcome = await shrinkWithProgress({
    plan,
    result,
    folder,
    activeConfig,
    budget,
    quiet: flags.quiet === true,
  });
  const saved = saveShrunk(outcome, plan, folder, activeConfig);
  printResult(outcome, folder, saved, flags);
  return outcome.interrupted ? EXIT.interrupted : verdictExit(result);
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
  name: string,
  activeConfig: ActiveConfig,
  flags: ScenarioFlags,
): Promise<string | null> {
  const quiet = flags.json === true;
  const { plan } = readRunFolder(name, activeConfig.bundle);
  const result = run(plan, runOptionsOf(activeConfig.config));
  const budget = budgetOf({ runs: DEFAULT_RUNS, for: DEFAULT_TIME });
  const outcome = await shrinkWithProgress({
    plan,
    result,
    folder: name,
    activeConfig,
    budget,
    quiet,
  });
  const saved = saveShrunk(outcome, plan, name, activeConfig);
  if (!quiet) printResult(outcome, name, saved, flags, true);
  else if (saved.note !== null) warn(saved.note);
  return saved.folder;
}

interface ShrinkInput {
  readonly plan: Plan;
  /** The failed result of the plan. */
  readonly result: RunResult;
  /** The run folder of that result. */
  readonly folder: string;
  readonly activeConfig: ActiveConfig;
  readonly budget: Budget;
  readonly quiet: boolean;
}

type Outcome = Pick<ShrunkReport, 'shrunk' | 'seconds' | 'interrupted'>;

/** Shrinks with a progress line. On Ctrl-C or timeout it returns the best result so far. */
function shrinkWithProgress({
  plan,
  result,
  folder,
  activeConfig,
  budget,
  quiet,
}: ShrinkInput): Promise<Outcome> {
  const began = performance.now();
  const status = statusLine(quiet);
  return interruptible(async (signal) => {
    const { bundle, config } = activeConfig;
    const smallest = await shrinkInWorker({
      ...budget,
      plan,
      raw: result,
      config: bundle,
      signal,
      onProgress: (progress) => status.update(() => progressText(progress)),
    }).finally(status.stop);

    const origin = originOf(plan, folder, bundle);
    const shrunk = shrunkRunOf(smallest, result, { own: systemOf(config), origin });
    const interrupted = signal.aborted && !shrunk.finished;
    return { shrunk, seconds: (performance.now() - began) / 1000, interrupted };
  });
}

function originOf(
  { scenario, seed }: Plan,
  folder: string,
  bundle: ActiveConfig['bundle'],
): Origin {
  if (bundle === null) return { scenario, seed };
  return { scenario, seed, config: importPath(path.join(folder, SHRUNK), bundle.file) };
}

/** Returns the specifier with which a module in `folder` imports `file`. */
function importPath(folder: string, file: string): string {
  const relative = path.relative(folder, file).replaceAll(path.sep, '/');
  return relative.startsWith('.') ? relative : `./${relative}`;
}

type Saved = Pick<ShrunkReport, 'folder' | 'replay' | 'picture' | 'note' | 'diagnosis'>;

/** Saves the shrunk run and its page. A write error becomes a note beside the result. */
function saveShrunk(
  { shrunk }: Outcome,
  rawPlan: Plan,
  raw: string,
  { bundle, words, config }: ActiveConfig,
): Saved {
  try {
    const folder = shownPath(writeShrunkFolder(raw, shrunk, bundle));
    const recording = recordFailure(shrunk.plan, shrunk.result, systemOf(config));
    const replay = commandLine('replay', folder, ...words);
    const rawReplay = commandLine('replay', shownPath(raw), ...words);
    const runs = [
      { name: 'shrunk', plan: shrunk.plan, replay, recording },
      { name: 'raw', plan: rawPlan, replay: rawReplay },
    ] as const;
    const picture = drawFailure(raw, runs, shrunk.rawEvents, systemOf(config), words);
    return { folder, replay, picture, note: null, diagnosis: recording?.header.diagnosis };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return { folder: null, replay: null, picture: null, note: error.message };
  }
}

/** `isTold` is true if the cause has been printed already. */
function printResult(
  outcome: Outcome,
  raw: string,
  saved: Saved,
  { json, verbose = false }: ScenarioFlags,
  isTold = false,
): void {
  const report = { ...outcome, ...saved, raw: shownPath(raw) };
  if (json) outObject(shrunkJson(report));
  else out(shrunkText(report, { isVerbose: verbose, isTold }));
  if (saved.note !== null) warn(saved.note);
}

type Budget = Pick<ShrinkInWorkerOptions, 'runs' | 'milliseconds'>;

function budgetOf(flags: Pick<ShrinkFlags, 'runs' | 'for'>): Budget {
  const runs = wholeNumber('--runs', flags.runs, 1);
  return { runs, milliseconds: parseTime('--for', flags.for) };
}

function nothingToShrink(name: string, one: SelectedRun, result: RunResult): number {
  const { verdict, reason, sentence } = result;
  const why = sentence ?? reason;
  const suffix = why === null ? '' : ` (${sanitizeBlock(why)})`;
  note(`${name}: ${verdict}${suffix}. Only a broken rule can be shrunk.`);
  return exitCodeWithoutViolation(one, result);
}

/** Shows no events: a plan with fewer parts may need a few more. */
const progressText = ({ runs, faults, members, trying }: ShrinkProgress): string =>
  `run ${runs}: down to ${plural(members, 'member')} and ${plural(faults, 'fault')}; now changing: ${trying}`;
