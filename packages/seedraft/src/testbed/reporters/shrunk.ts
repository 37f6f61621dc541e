/**
 * The output of `shrink`: the size before and after, the events, the two created files, and the
 * command that replays the result.
 */
import pc from 'picocolors';
import { sanitizeBlock, sanitizeLine } from '../../support/escape.ts';
import { shellWord } from '../../support/shell.ts';
import { brokenRule, checkJson } from '../rules.ts';
import type { ShrunkRun } from '../shrink/shrink-run.ts';
import { lastEvent } from './last-event.ts';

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
    steps: plan.schedule?.length ?? null,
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

export function shrunkText(report: ShrunkReport): string {
  const { shrunk, raw, folder, replay, picture, seconds } = report;
  const { failure, plan, result, rawEvents, runs, story, artifacts } = shrunk;
  const rule = brokenRule(result);
  const count = (n: number, what: string): string => `${n} ${what}${n === 1 ? '' : 's'}`;
  const subject = plan.workload.kind === 'programs' ? 'machine' : 'member';
  const left =
    plan.schedule === undefined
      ? [
          count(plan.members.length, subject),
          count(plan.workload.clients, 'client'),
          count(plan.faults.length, 'fault'),
        ]
      : [count(plan.members.length, 'member'), count(plan.schedule.length, 'step')];

  const lines = [
    pc.red(
      pc.bold(
        `${sanitizeLine(`${failure.check ?? failure.rule} ${rule?.name ?? ''}`.trim())}, in ${result.events} events (before: ${rawEvents})`,
      ),
    ),
    `${left.join(', ')}; ${count(runs, 'run')} in ${seconds.toFixed(1)} s${earlyStopNote(report)}`,
    '',
    `At ${lastEvent(result)}: ${sanitizeBlock(result.sentence ?? '')}`,
    sanitizeBlock(rule?.definition ?? ''),
  ];
  if (story.length > 0) {
    lines.push('', pc.bold('Events before it:'), ...story.map((line) => `  ${sanitizeLine(line)}`));
  }

  const named = folder === null ? '' : ` (${shellWord(`${folder}/scenario.yaml`)})`;
  lines.push(
    '',
    pc.bold(`As a scenario${named}, which fails in the same way:`),
    `  ${sanitizeBlock(artifacts.scenario.trimEnd())}`,
    '',
  );
  if (folder === null)
    return [...lines, `Run folder before shrinking: ${shellWord(raw)}`].join('\n');

  lines.push(
    `${pc.bold('As a test:')}    ${shellWord(`${folder}/${artifacts.testFile}`)} (vitest; fails until the bug is gone)`,
    `${pc.bold('Run folders:')}  ${shellWord(folder)} (before shrinking: ${shellWord(raw)})`,
    `${pc.bold('Replay it:')}    ${replay}`,
  );
  if (picture !== null) lines.push(`${pc.bold('See both:')}     ${sanitizeLine(picture)}`);
  return lines.join('\n');
}

/** Explains why a smaller run may exist, if that is possible. */
function earlyStopNote({ shrunk, interrupted }: ShrunkReport): string {
  if (shrunk.finished) return '';
  return interrupted
    ? '; interrupted: a smaller run may exist'
    : '; stopped by --runs or --for: a smaller run may exist';
}
