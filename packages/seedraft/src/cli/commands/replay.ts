/**
 * `seedraft replay`: repeats a recorded run, and compares its events and its hash with the
 * recording.
 */

import { withEveryCheck } from '../../../../../sim/src/index.ts';
import {
  commandLine,
  EXIT,
  green,
  red,
  shownPath,
  UsageError,
  wholeNumber,
} from '../../../../support/src/index.ts';
import {
  type ActiveConfig,
  agreementOf,
  configNeeded,
  inOwnTask,
  lacksConfig,
  type RunFolder,
  readRunFolder,
  recordFailure,
  runJson,
  runText,
  SAVED_CONFIG_FILE,
  systemOf,
  testedName,
  verdictExit,
  wrap,
} from '../../../../testbed/src/index.ts';
import type { CliCommand } from '../command.ts';
import { out, outObject } from '../output.ts';
import { awaitDebugger, isInDebugger } from '../shared/debugging.ts';
import { announceFailure, followRun } from '../shared/follow-run.ts';
import { addScenarioFlags, addVerboseFlag, type ScenarioFlags } from '../shared/scenario-flags.ts';
import { configForRun } from '../shared/select-run.ts';
import { assertNoMistake } from './run.ts';

interface ReplayFlags extends ScenarioFlags {
  readonly trace?: boolean;
  readonly breakAt?: string;
}

export function addReplay(program: CliCommand): void {
  program
    .command('replay')
    .description(
      'Reruns a recorded run and compares every event with the recording. Writes nothing. Refuses ' +
        'a folder that is incomplete or comes from another version, build or config. The code of a ' +
        'protocol may have changed.',
    )
    .argument('<folder>', 'a run folder')
    .option('--trace', 'print every event')
    .option('--break-at <event>', 'stop in a debugger before this event')
    .use(addVerboseFlag)
    .use(addScenarioFlags)
    .examples(
      ['replay runs/swarm-seed-17', 'the same failure again, event for event'],
      ['replay runs/swarm-seed-17 --trace > trace.txt', 'all that happened before it'],
    )
    .runs((folder: string, flags: ReplayFlags) => replay(folder, flags));
}

/** Parses `--break-at`, and throws UsageError if the run has no such event. */
function breakpointOf(text: string | undefined, { plan, record }: RunFolder): number | undefined {
  if (text === undefined) return undefined;
  if (plan.workload.kind === 'programs')
    throw new UsageError(
      '--break-at does not work for programs, which run in another thread; leave it out.',
    );
  return wholeNumber('--break-at', text.replace(/^#/, ''), 0, record.events - 1);
}

async function replay(path: string, flags: ReplayFlags): Promise<number> {
  const activeConfig = await configForRun(path, flags.config, 'replay');
  return await inOwnTask(() => replayWith(activeConfig, path, flags));
}

function replayWith(activeConfig: ActiveConfig, path: string, flags: ReplayFlags): number {
  const { config, bundle, words } = activeConfig;
  const kept = readRunFolder(path, bundle);

  const own = systemOf(config, kept.record.finding);
  const breakAt = breakpointOf(flags.breakAt, kept);
  if (breakAt !== undefined) awaitDebugger();
  // For speed, a run may check its rules on only a sample of events, and be repeated with all
  // checks if it fails. In a debugger, enable all checks from the start, so that the run executes
  // once and breakpoints are not hit again.
  const runsOnce = isInDebugger(kept.plan) && kept.record.rule !== null;
  const { result, story } = followRun(
    runsOnce ? withEveryCheck(kept.plan) : kept.plan,
    own,
    flags,
    breakAt,
  );
  const isChanged = Boolean(kept.record.config) && kept.record.config !== bundle?.hash;
  if (isChanged) assertNoMistake(result);
  const { agrees, message } = agreementOf(kept, result, { own, isChanged });
  if (!agrees && lacksConfig(kept)) throw configNeeded(path, 'replay', bundle?.file, result);

  const folder = shownPath(path);
  const again = commandLine('replay', folder, ...words);
  const subject = testedName(activeConfig);
  const report = { plan: kept.plan, subject, result, story, folder, replay: again };
  if (flags.json) outObject({ ...runJson(report), agrees, agreement: message });
  else {
    const isVerbose = flags.verbose === true;
    announceFailure(result);
    const diagnosis = isInDebugger(kept.plan)
      ? undefined
      : recordFailure(kept.plan, result, own)?.header.diagnosis;
    // The user has just named the folder.
    const shown =
      result.verdict === 'pass' ? { ...report, folder: null } : { ...report, diagnosis };
    out(runText(shown, isVerbose));
    if (!agrees) out(wrap(red(`NOT the recorded run: ${message}`)));
    else if (isVerbose || result.verdict !== 'pass') out(wrap(green(`replayed: ${message}`)));
    if (!agrees && isChanged && SAVED_CONFIG_FILE in kept.record.files)
      out(
        `The code has changed. To replay the run with the recorded code: ${commandLine('replay', folder, '--config', `${folder}/${SAVED_CONFIG_FILE}`)}`,
      );
  }
  return agrees ? verdictExit(result) : EXIT.nondeterminism;
}
