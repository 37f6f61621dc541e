/** Selects the run for a command: a run folder, or a scenario with a seed. */

import { existsSync } from 'node:fs';
import path from 'node:path';
import {
  type FindingIdentity,
  type Plan,
  type RunResult,
  run,
} from '../../../../../sim/src/index.ts';
import { sanitizeBlock, UsageError } from '../../../../support/src/index.ts';
import {
  type ActiveConfig,
  activate,
  assertSameSecrets,
  configNeeded,
  lacksConfig,
  locateConfig,
  RECORD_FILE,
  type RecordedRun,
  readRecordedRun,
  systemOf,
  verdictExit,
} from '../../../../testbed/src/index.ts';
import type { CliCommand } from '../command.ts';
import { assertNoMistake, planFor } from '../commands/run.ts';
import { note } from '../output.ts';
import type { ScenarioFlags } from './scenario-flags.ts';

export interface SelectRunFlags extends ScenarioFlags {
  readonly seed?: string;
}

/** Adds the <run> argument and --seed. `which` describes the seed in the help. */
export function addRunArgument(command: CliCommand, which = 'the seed that fails'): CliCommand {
  return command
    .argument('<run>', "a run folder, a schedule's file, or a scenario with --seed")
    .option('--seed <text>', `for a scenario: ${which}`);
}

export interface SelectedRun {
  readonly activeConfig: ActiveConfig;
  readonly plan: Plan;
  /** The scenario as given to `seedraft run`. */
  readonly source: string;
  /** The run folder, or null if a scenario was given. */
  readonly folder: string | null;
  /** Identifies the bug that the run folder was saved for, since one run may hit several. */
  readonly finding?: FindingIdentity | undefined;
  /** The number of events of the saved run. */
  readonly events?: number;
  /** Set if another build recorded the folder. */
  readonly recordedElsewhere: RecordedRun | null;
}

/** Loads the config for a run. If that fails, a `.env` that the run needs is the likely cause. */
export async function configForRun(
  name: string,
  given: ScenarioFlags['config'],
  command: string,
): Promise<ActiveConfig> {
  const located = await locateConfig(given);
  try {
    return await activate(located);
  } catch (error) {
    assertSameSecrets(name, located.bundle, command);
    throw error;
  }
}

/** Resolves the <run> argument of a command. Throws UsageError. */
export async function selectRun(
  name: string,
  { seed, config }: SelectRunFlags,
  command: 'explain' | 'report' | 'shrink',
): Promise<SelectedRun> {
  const activeConfig = await configForRun(name, config, command);
  if (existsSync(path.join(name, RECORD_FILE))) {
    if (seed !== undefined) {
      throw new UsageError('--seed is for scenarios; a run folder has its own.');
    }
    const recorded = readRecordedRun(name, activeConfig.bundle, command);
    const { plan, record, otherBuild } = recorded;
    const recordedElsewhere = otherBuild === null ? null : recorded;
    if (otherBuild !== null) {
      note(`${name} was recorded by ${otherBuild}: its plan runs with the code of this build.`);
    } else if (lacksConfig(recorded)) {
      const result = run(plan, { own: systemOf(activeConfig.config, record.finding) });
      if (result.hash !== record.hash || result.rule !== record.rule)
        throw configNeeded(name, command, activeConfig.bundle?.file, result);
    } else if (record.config && record.config !== activeConfig.bundle?.hash) {
      note(`${name} was recorded with other code: its plan runs with the current protocol.`);
    }
    return {
      activeConfig,
      plan,
      source: record.source,
      folder: name,
      finding: record.finding,
      events: record.events,
      recordedElsewhere,
    };
  }

  const isSchedule = (): boolean =>
    /\.ya?ml$/.test(name) &&
    existsSync(name) &&
    planFor(name, undefined, activeConfig).plan.schedule !== undefined;
  if (seed === '' || (seed === undefined && !isSchedule())) {
    throw new UsageError(
      `${name} is not a run folder. To ${command === 'report' ? 'draw' : command} a run of a scenario, add its seed, such as --seed 17.`,
    );
  }
  const { plan, source } = planFor(name, seed, activeConfig);
  return { activeConfig, plan, source: source.file, folder: null, recordedElsewhere: null };
}

/** Prints whether a run recorded by another build still breaks the same rule. */
export function compareWithRecorded(
  { recordedElsewhere }: Pick<SelectedRun, 'recordedElsewhere'>,
  { verdict, rule }: Pick<RunResult, 'verdict' | 'rule'>,
): void {
  if (recordedElsewhere === null) return;
  const { record } = recordedElsewhere;
  const before = record.rule === null ? `ended as ${record.verdict}` : `broke ${record.rule}`;
  const now = rule === null ? `ends as ${verdict}` : `breaks ${rule}`;
  const isSame = rule === record.rule && verdict === record.verdict;
  note(`The recorded run ${before}; with this build it ${isSame ? 'does so too' : now}.`);
}

/**
 * Refuses a run that breaks no rule, and returns the exit code. A pass is a usage error, unless
 * another build recorded the folder: then the bug may have been fixed.
 */
export function refuseUnbroken(
  name: string,
  { recordedElsewhere }: SelectedRun,
  result: RunResult,
  action: 'explained' | 'shrunk',
): number {
  assertNoMistake(result);
  const why = result.sentence ?? result.reason;
  const suffix = why === null ? '' : ` (${sanitizeBlock(why)})`;
  const message = `${name}: ${result.verdict}${suffix}. Only a run that breaks a rule can be ${action}.`;
  if (result.verdict === 'pass' && recordedElsewhere === null) throw new UsageError(message);
  note(message);
  return verdictExit(result);
}
