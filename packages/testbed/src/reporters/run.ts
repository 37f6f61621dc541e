/** The output of `run` and `replay`. */

import type { Plan, RunResult } from '../../../../sim/src/index.ts';
import { seriesSeed } from '../../../../sim/src/index.ts';
import {
  EXIT,
  green,
  red,
  sanitizeBlock,
  sanitizeLine,
  shellWord,
} from '../../../support/src/index.ts';
import type { JudgedResult } from '../campaign/untested.ts';
import { verdictExit } from '../campaign/verdict.ts';
import { checkJson } from '../rules.ts';
import { type FailureReport, failureText } from './failure.ts';
import { plural, wrap } from './layout.ts';
import { caveatLines, mostlyFailedLines, outcomeLines } from './outcomes.ts';
import { depthLines, testToKeep } from './search.ts';
import { exercisedLines, untestedLines } from './untested.ts';

export interface RunReport
  extends Pick<FailureReport, 'story' | 'folder' | 'replay' | 'picture' | 'note' | 'diagnosis'> {
  readonly plan: Plan;
  /** Name of the tested system. */
  readonly subject: string;
  /** A replay has no scenario, and so does not know what was left untested. */
  readonly result: RunResult & Partial<JudgedResult>;
}

/** Returns the JSON object of a run, including the trace if it was requested. */
export function runJson({
  plan,
  result,
  folder,
  replay,
  picture = null,
  note = null,
  diagnosis,
  subject,
}: RunReport): Record<string, unknown> {
  const {
    choices: _c,
    history: _h,
    checkpoints: _p,
    subject: _s,
    summary: _m,
    impossible: _i,
    conflict: _e,
    entryHistory: _entryHistory,
    schedule: _l,
    strikes: _f,
    seriesHash: _series,
    leaderChanges: _d,
    ...rest
  } = result;
  return {
    scenario: plan.scenario,
    seed: plan.seed,
    ...rest,
    ...checkJson(result),
    folder,
    replay,
    picture,
    note,
    ...(diagnosis?.test && { test: testToKeep(diagnosis, subject) }),
  };
}

export function runText(report: RunReport, isVerbose: boolean): string {
  const { plan, result, ...rest } = report;
  const trace = (result.trace ?? []).map((line) => `${sanitizeLine(line)}\n`).join('');
  const sentence = result.sentence ?? result.reason;
  const { scenario, seed } = plan;
  const text =
    result.verdict === 'pass'
      ? passText(report, isVerbose)
      : failureText(
          {
            ...result,
            ...rest,
            sentence,
            scenario,
            seed,
            test: testToKeep(report.diagnosis, report.subject),
          },
          isVerbose,
        );
  return wrap([trace + text, ...caveatLines(result)].join('\n'));
}

function passText(report: RunReport, isVerbose: boolean): string {
  const { plan, subject, result, folder } = report;
  const { searched, operations, rules, sentence, hash } = result;
  const { events, simulatedMicros } = searched ?? result;
  const checks = Object.values(rules).reduce((sum, count) => sum + count, 0);
  const seed = result.cluster && searched ? seriesSeed(plan.seed) : plan.seed;
  const runsText = (runs: number): string =>
    plan.bare ? plural(runs, 'cluster') : `${plural(runs, 'run')} of a search by steps`;
  const counts = [
    ...(searched ? [runsText(searched.runs)] : []),
    `${events} events`,
    `${(simulatedMicros / 1e6).toFixed(1)} simulated seconds`,
    `${operations.acknowledged} acknowledged operations`,
    ...(isVerbose ? [plural(checks, 'rule check')] : []),
  ];
  return [
    `${verdictExit(result) === EXIT.pass ? green('PASS') : red('FAIL')} ${sanitizeLine(`${plan.scenario}, seed ${seed}, ${plan.bare ? 'bare cores' : subject}`)}`,
    ...depthLines(result).map((line) => `  ${line}`),
    ...((sentence === null && !result.search) || isVerbose ? [`  ${counts.join(', ')}`] : []),
    ...outcomeLines(result.outcomes ?? [], isVerbose),
    ...(sentence === null ? [] : [`  ${sanitizeBlock(sentence)}`]),
    ...(isVerbose ? exercisedLines(result).map((line) => `  ${line}`) : []),
    ...untestedLines(result.untested ?? [], isVerbose),
    ...(sentence === null ? mostlyFailedLines(result.outcomes) : []),
    ...(isVerbose ? [`hash ${hash}`] : []),
    ...(folder === null ? [] : [`run folder ${shellWord(folder)}`]),
  ].join('\n');
}
