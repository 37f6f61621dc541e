/** `seedraft run`: runs one scenario with one seed. */

import {
  type Plan,
  type RunResult,
  scenarioToPlan,
  withFound,
} from '../../../../../sim/src/index.ts';
import {
  commandLine,
  EXIT,
  sanitizeBlock,
  shownPath,
  UsageError,
} from '../../../../support/src/index.ts';
import type { ScenarioSource } from '../../../../testbed/src/index.ts';
import {
  type ActiveConfig,
  assertWritable,
  drawFailure,
  findConfig,
  findScenarios,
  inOwnTask,
  type KeptRun,
  knownNotes,
  loadScenario,
  recordFailure,
  runJson,
  runText,
  seedOfShrunk,
  subjectOfConfig,
  systemOf,
  testedName,
  verdictExit,
  warningsOf,
  withUntested,
  withWatchdog,
  writeRunFolder,
} from '../../../../testbed/src/index.ts';
import type { CliCommand } from '../command.ts';
import { interruptible } from '../interrupt.ts';
import { exitWith, out, outObject, warn } from '../output.ts';
import { isInDebugger } from '../shared/debugging.ts';
import { announceFailure, followRun } from '../shared/follow-run.ts';
import {
  addScenarioFlags,
  addUntestedFlag,
  addVerboseFlag,
  type ScenarioFlags,
  type UntestedFlag,
} from '../shared/scenario-flags.ts';

interface RunFlags extends ScenarioFlags, UntestedFlag {
  readonly seed?: string;
  readonly out: string;
  readonly save?: boolean;
  readonly trace?: boolean;
  readonly plan?: boolean;
}

export function addRun(program: CliCommand): void {
  program
    .command('run')
    .description(
      'Derives a plan from the scenario and the seed, runs it, and prints the result. A failure is saved in a run folder.',
    )
    .argument('<scenario>', 'a file, or the name of a shipped scenario')
    .option(
      '--seed <text>',
      'any text; `fuzz` uses numbers (default: the one that the file names, or 1)',
    )
    .option('--trace', 'print every event')
    .option('--plan', 'print the plan of this seed, and do not run it')
    .option('--save', 'write a run folder even when the run passes')
    .option('--out <dir>', 'directory for the run folder', 'runs')
    .use(addUntestedFlag)
    .use(addVerboseFlag)
    .use(addScenarioFlags)
    .examples(
      ['run paper/figure-8 --seed 1 --trace', 'figure 8 of the Raft paper, event by event'],
      ['run swarm --seed 17 --plan', 'what seed 17 would do, without doing it'],
      ['run my/scenario.yaml --seed 3 --save', 'keep the run, to replay it later'],
    )
    .runs((name: string, flags: RunFlags) => runOne(name, flags));
}

/** Reports a mistake in the user's config as a UsageError, if one ended the run. */
export function assertNoMistake(result: RunResult): void {
  const { verdict, reason, limits = [], warnings = [] } = result;
  if (verdict !== 'mistake') return;
  const notes = [...limits, ...warnings].map((text) => `\nnote: ${text}`);
  throw new UsageError(sanitizeBlock(reason!.replace(/\.?$/, '.') + notes.join('')));
}

/** Derives the plan for a scenario and a seed, by default the first that its file names. */
export function planFor(
  name: string,
  seed: string | undefined,
  activeConfig: ActiveConfig,
): { readonly plan: Plan; readonly source: ScenarioSource } {
  const sources = findScenarios([name], activeConfig);
  if (sources.length !== 1) {
    const files = sources.map(({ file }) => file).join(', ');
    throw new UsageError(`${name} names ${sources.length} scenarios; choose one of: ${files}`);
  }
  const source = sources[0]!;
  const scenario = loadScenario(source);
  const subject = subjectOfConfig(activeConfig.config);
  const chosen = seed ?? seedOfShrunk(source.text) ?? scenario.seeds?.[0] ?? '1';
  const plan = scenarioToPlan(scenario, chosen, subject);
  return { plan, source };
}

async function runOne(name: string, flags: RunFlags): Promise<number> {
  if (flags.seed === '') throw new UsageError('--seed: give some text, such as --seed 1.');
  const activeConfig = await findConfig(flags.config);
  const { config, words } = activeConfig;
  const { plan: drawn, source } = planFor(name, flags.seed, activeConfig);
  if (flags.plan) {
    out(JSON.stringify(drawn, null, 2));
    return EXIT.pass;
  }

  assertWritable(flags.out);
  const own = systemOf(config);
  const execute = () => followRun(drawn, own, flags);
  const isMachine = subjectOfConfig(config).kind === 'machine';
  const { result: ran, story } = isMachine ? await withWatchdog(execute) : await inOwnTask(execute);
  const plan = withFound(drawn, ran);
  const warnings = [
    ...warningsOf(config),
    ...(ran.warnings ?? []),
    ...knownNotes(config?.known, ran),
  ];
  const result = withUntested(
    loadScenario(source),
    plan,
    {
      ...ran,
      ...(warnings.length > 0 && { warnings }),
    },
    { ...flags, waive: config?.waive },
  );

  const conclude = (): number => {
    const saved = saveRun(
      { source: source.file, plan, result, bundle: activeConfig.bundle },
      flags,
    );
    const { folder, note } = saved;
    const replay =
      folder === null
        ? commandLine('run', source.file, '--seed', drawn.seed, ...words)
        : commandLine('replay', folder, ...words);
    if (!flags.json) announceFailure(result);
    const recording = isInDebugger(plan) ? undefined : recordFailure(plan, result, own);
    const runs = [{ name: 'raw', plan, replay, recording }] as const;
    const isDrawn = folder !== null && result.rule !== null && !isInDebugger(plan);
    const picture = isDrawn ? drawFailure(folder, runs, result.events, own, words) : null;

    const subject = testedName(activeConfig);
    const report = {
      plan,
      subject,
      result,
      story,
      folder,
      replay,
      picture,
      note,
      diagnosis: recording?.header.diagnosis,
    };
    if (flags.json) outObject(runJson(report));
    else out(runText(report, flags.verbose === true));
    if (note !== null) warn(note);
    return exitWith(verdictExit(result), note !== null);
  };
  // Saving and explaining repeat the run. Ctrl-C must not lose the verdict meanwhile.
  return await interruptible(() => inOwnTask(conclude));
}

/** Saves the run if it failed or --save is set. A write error becomes a note beside the result. */
function saveRun(run: KeptRun, flags: RunFlags): { folder: string | null; note: string | null } {
  const { verdict } = run.result;
  const isUnremarkable = verdict === 'pass' || verdict === 'inconclusive' || verdict === 'mistake';
  if (isUnremarkable && !flags.save) return { folder: null, note: null };
  try {
    return { folder: shownPath(writeRunFolder(flags.out, run)), note: null };
  } catch (error) {
    if (error instanceof UsageError) return { folder: null, note: error.message };
    throw error;
  }
}
