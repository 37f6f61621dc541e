/** Formats the output that is printed while a campaign is running. */

import { NO_SUCCESS } from '../../../../sim/src/index.ts';
import { commandLine, sanitizeBlock, yellow } from '../../../support/src/index.ts';
import type { CampaignProgress } from '../campaign/campaign.ts';
import type { CampaignWork } from '../campaign/task.ts';
import type { UnitResult } from '../campaign/unit.ts';
import { sourceOf } from '../campaign/unit-numbers.ts';
import { caveatLines, outcomeLines } from './outcomes.ts';

/**
 * Formats the progress line. `runs` is the total, or Infinity in an open-ended campaign. `least` is
 * the number of runs that complete regardless of the time limit.
 */
export function campaignProgress(current: CampaignProgress, runs: number, least: number): string {
  const { units, failed, wallSeconds } = current;
  const atLeast = units < least ? ` of at least ${least}` : '';
  const of = Number.isFinite(runs) ? ` of ${runs}` : atLeast;
  const noun = (of === '' ? units : Number.isFinite(runs) ? runs : least) === 1 ? 'run' : 'runs';
  return `${wallSeconds.toFixed(0)} s: ${units}${of} ${noun}, ${failed} failed`;
}

/** Describes how the user's Node services failed in the trial run, which injects no faults. */
export function brokenText({ rule, sentence, outcomes = [], warnings = [] }: UnitResult): string {
  const [first = ''] = (sentence ?? '').split('\n');
  const what = sanitizeBlock(rule === null ? first : `${first} (rule: ${rule})`);
  const failing = outcomes.filter(({ ok, failed }) => ok === 0 || failed > 0);
  // If this is false, a limit of the simulator or a mistake in the config ended the run.
  const isOfService = rule !== null || sentence === NO_SUCCESS;
  const heading = yellow(
    isOfService
      ? 'The service does not work even without faults:'
      : 'The service cannot be simulated even without faults:',
  );
  return [`${heading} ${what}`, ...outcomeLines(failing, false), ...caveatLines({ warnings })].join(
    '\n',
  );
}

/** Returns the command that repeats a run. */
export function runCommand(
  work: CampaignWork & { readonly words: readonly string[] },
  { unit, seed }: Pick<UnitResult, 'unit' | 'seed'>,
): string {
  return commandLine('run', sourceOf(work, unit).file, '--seed', seed, ...work.words);
}
