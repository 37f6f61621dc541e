/**
 * The output of `shrink`: the cause, the size before and after, the created test, and the commands
 * that replay and explain the result.
 */

import {
  bold,
  sanitizeBlock,
  sanitizeLine,
  shellWord,
  yellow,
} from '../../../support/src/index.ts';
import { brokenRule, checkJson } from '../rules.ts';
import { savedTestName } from '../run-folder/write.ts';
import { weaknessOf } from '../shrink/regression-test.ts';
import type { ShrunkRun } from '../shrink/shrink-run.ts';
import { type Cause, causeLines, ruleText, storyLines } from './failure.ts';
import { lastEvent } from './last-event.ts';
import { plural, wrap } from './layout.ts';

export interface ShrunkReport {
  readonly shrunk: ShrunkRun;
  readonly raw: string;
  /** The folder of the shrunk run, or null if it could not be saved. */
  readonly folder: string | null;
  readonly replay: string | null;
  /** A page with both runs, or the command that creates it. */
  readonly picture: string | null;
  /** Explains why there is no folder. */
  readonly note: string | null;
  readonly diagnosis?: Cause | undefined;
  readonly seconds: number;
  /** Ended early by Ctrl-C. */
  readonly interrupted: boolean;
}

export function shrunkJson(report: ShrunkReport): Record<string, unknown> {
  const { shrunk, raw, folder, replay, picture, note, seconds, interrupted } = report;
  const { failure, plan, result, rawEvents, planEvents, runs, finished, story, artifacts } = shrunk;
  return {
    ...failure,
    ...checkJson(result),
    sentence: result.sentence,
    scenario: plan.scenario,
    seed: plan.seed,
    events: { before: rawEvents, plan: planEvents, after: result.events },
    steps: (plan.schedule ?? plan.calls)?.length ?? null,
    faults: plan.faults.length,
    members: plan.members.length,
    clients: plan.workload.clients,
    runs,
    finished,
    interrupted,
    seconds: Math.round(seconds * 100) / 100,
    hash: result.hash,
    story,
    raw,
    folder,
    replay,
    picture,
    note,
    files: artifacts,
  };
}

/** `isTold` leaves out the cause. */
export function shrunkText(
  report: ShrunkReport,
  { isVerbose, isTold }: { readonly isVerbose: boolean; readonly isTold: boolean },
): string {
  const { shrunk, diagnosis, seconds } = report;
  const { result, rawEvents, runs } = shrunk;
  const isSmaller = result.events < rawEvents;
  const lines = [
    ...(isTold ? [''] : causeLines({ sentence: result.sentence, diagnosis })),
    `${isSmaller ? `${bold('Shrunk:')}    ` : bold('Not shrunk:')} ${ruleText(result)}, in ${result.events} events (before: ${rawEvents})`,
    `            ${sizeOf(shrunk)}; ${plural(runs, 'run')} in ${seconds.toFixed(1)} s${earlyStopNote(report)}`,
  ];
  return wrap(
    [...lines, ...(isVerbose ? detailLines(report) : []), ...fileLines(report)].join('\n'),
  );
}

function sizeOf({ plan: { members, workload, faults, schedule, calls } }: ShrunkRun): string {
  if (calls !== undefined) return `${plural(calls.length, 'step')} without a cluster`;
  const who = plural(members.length, workload.kind === 'programs' ? 'host' : 'member');
  if (schedule !== undefined) return `${who}, ${plural(schedule.length, 'step')}`;
  const load = workload.calls
    ? plural(workload.calls.length, 'call')
    : plural(workload.clients, 'client');
  return `${who}, ${load}, ${plural(faults.length, 'fault')}`;
}

function detailLines({ shrunk: { result, story, artifacts }, folder }: ShrunkReport): string[] {
  const named = folder === null ? '' : ` (${shellWord(`${folder}/scenario.yaml`)})`;
  return [
    '',
    `At ${lastEvent(result)}: ${sanitizeBlock(result.sentence ?? '')}`,
    sanitizeBlock(brokenRule(result)?.definition ?? ''),
    ...storyLines(story),
    '',
    bold(`As a scenario${named}, which fails in the same way:`),
    `  ${sanitizeBlock(artifacts.scenario.trimEnd())}`,
    '',
  ];
}

function fileLines({ shrunk, raw, folder, replay, picture }: ShrunkReport): string[] {
  if (folder === null || replay === null) return [`Run folder before shrinking: ${shellWord(raw)}`];
  const weakness = weaknessOf(shrunk.plan, shrunk.sample);
  const test = shellWord(`${folder}/${savedTestName(shrunk.artifacts)}`);
  const copy = shellWord(`./${shrunk.artifacts.testFile}`);
  return [
    `${bold('As a test:')}  ${test} (copy it to ${copy} for vitest; fails until the bug is gone)`,
    ...(weakness === null ? [] : [`${yellow('warning:')} ${weakness}`]),
    `${bold('Replay it:')}  ${replay}`,
    `${bold('Explain it:')} ${replay.replace(' replay ', ' explain ')}`,
    ...(picture === null
      ? []
      : [`${bold('Report:')}     ${sanitizeLine(picture)} (before and after shrinking)`]),
  ];
}

/** Explains why a smaller run may exist, if that is possible. */
function earlyStopNote({ shrunk, interrupted }: ShrunkReport): string {
  if (shrunk.finished) return '';
  if (shrunk.plan.calls !== undefined && !interrupted)
    return '; shrinking gave up: a smaller run may exist';
  return interrupted
    ? '; interrupted: a smaller run may exist'
    : '; stopped by --runs or --for: a smaller run may exist';
}
