/** The output of `run` and `replay`. */

import pc from 'picocolors';
import type { Plan, RunResult } from 'seedraft/sim';
import { sanitizeBlock, sanitizeLine } from '../../support/escape.ts';
import { shellWord } from '../../support/shell.ts';
import { checkJson } from '../rules.ts';
import { failureText } from './failure.ts';

export interface RunReport {
  readonly plan: Plan;
  /** Name of the tested system. */
  readonly subject: string;
  readonly result: RunResult;
  readonly story: readonly string[];
  readonly folder: string | null;
  readonly replay: string;
  /** The report page, or the command that creates it. */
  readonly picture?: string | null;
  /** Explains why a folder is missing. */
  readonly note?: string | null;
}

/** Returns the JSON object of a run, including the trace if it was requested. */
export function runJson({
  plan,
  result,
  folder,
  replay,
  picture = null,
  note = null,
}: RunReport): Record<string, unknown> {
  const { choices: _c, history: _h, checkpoints: _p, subject: _s, summary: _m, ...rest } = result;
  return {
    scenario: plan.scenario,
    seed: plan.seed,
    ...rest,
    ...checkJson(result),
    folder,
    replay,
    picture,
    note,
  };
}

export function runText(report: RunReport): string {
  const { plan, result, story, folder, replay, picture = null, note = null } = report;
  const trace = (result.trace ?? []).map((line) => `${sanitizeLine(line)}\n`).join('');
  if (result.verdict === 'pass') return trace + passText(report);
  const sentence = result.sentence ?? result.reason;
  const { scenario, seed } = plan;
  return (
    trace +
    failureText({ ...result, sentence, scenario, seed, story, folder, replay, picture, note })
  );
}

function passText({ plan, subject, result, folder }: RunReport): string {
  const checks = Object.values(result.rules).reduce((sum, count) => sum + count, 0);
  const lines = [
    `${pc.green('pass')}  ${sanitizeLine(`${plan.scenario}, seed ${plan.seed}, ${subject}`)}: ${result.events} events, ${(result.simulatedMicros / 1e6).toFixed(1)} simulated seconds, ` +
      `${result.operations.acknowledged} acknowledged operations, ${checks.toLocaleString('en')} rule checks`,
  ];
  if (result.sentence !== null) lines.push(sanitizeBlock(result.sentence));
  lines.push(`hash ${result.hash}`);
  if (folder !== null) lines.push(`run folder ${shellWord(folder)}`);
  return lines.join('\n');
}
