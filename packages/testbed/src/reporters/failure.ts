/**
 * Describes a failed run: its cause, and the commands that replay and explain it. The verbose form
 * adds the rule's own message, its definition and the events before it.
 */

import type { Diagnosis, Divergence, OperationOutcomes } from '../../../../sim/src/index.ts';
import { bold, red, sanitizeBlock, sanitizeLine, shellWord } from '../../../support/src/index.ts';
import { isFinding } from '../campaign/unit.ts';
import { brokenRule } from '../rules.ts';
import { lastEvent } from './last-event.ts';
import { plural, unwrapped, withCode } from './layout.ts';
import { outcomeLines } from './outcomes.ts';

export type Cause = Pick<Diagnosis, 'headline' | 'details' | 'kind' | 'calls' | 'test'>;

export interface FailureReport {
  readonly scenario: string;
  readonly seed: string;
  readonly verdict: string;
  readonly rule: string | null;
  /** The sub-id of the failed check, if it has one. */
  readonly check?: string;
  /** The definition of the rule, if it belongs to the user's protocol. */
  readonly definition?: string;
  readonly sentence: string | null;
  readonly simulatedMicros: number;
  readonly events: number;
  readonly outcomes?: readonly OperationOutcomes[];
  /** Events before the failure in plain English, oldest first. */
  readonly story: readonly string[];
  /** The run folder, or null if none was written. */
  readonly folder: string | null;
  readonly replay: string;
  /** The report page, or the command that creates it. */
  readonly picture?: string | null;
  readonly divergence?: Divergence | null;
  /** Explains why there is no run folder. */
  readonly note?: string | null;
  readonly diagnosis?: Cause | undefined;
  /** A test file that fails in the same way. */
  readonly test?: string | null;
  /** The line that says how to list this finding as known, if the user has a config. */
  readonly setAside?: string | undefined;
  /** How many other runs have the same finding. */
  readonly others?: number;
}

const HEADINGS: Record<string, string> = {
  violation: 'SAFETY VIOLATION',
  liveness: 'LIVENESS VIOLATION',
  nondeterminism: 'NOT DETERMINISTIC',
  unfinished: 'DID NOT END',
  inconclusive: 'INCONCLUSIVE',
  mistake: 'MISTAKE IN YOUR CONFIG (not a finding about your machine)',
  error: 'SEEDRAFT ITSELF FAILED (not a finding about your cluster)',
};

function headingOf(report: FailureReport): string {
  if (report.rule === 'EXPECT') return 'NOT AS EXPECTED';
  if (brokenRule(report)?.kind === 'efficiency') return 'EFFICIENCY VIOLATION';
  return HEADINGS[report.verdict] ?? report.verdict;
}

export function failureText(report: FailureReport, isVerbose: boolean): string {
  const { verdict, folder, note, picture } = report;
  const hasCause = isFinding(report);
  const lines = hasCause ? causeLines(report) : [];
  if (isVerbose) lines.push(...(hasCause ? [''] : []), ...detailLines(report), '');
  else if (hasCause) lines.push(`${bold('Rule:')}       ${ruleText(report)}, in ${runsOf(report)}`);
  else lines.push(headingLine(report), `  ${sanitizeBlock(report.sentence ?? NO_REASON)}`);
  if (verdict === 'inconclusive') lines.push(...outcomeLines(report.outcomes ?? [], isVerbose));

  if (isVerbose && folder !== null) lines.push(`${bold('Run folder:')} ${shellWord(folder)}`);
  if (note) lines.push(`${bold('No run folder:')} ${sanitizeBlock(note)}`);
  lines.push(`${bold('Replay it:')}  ${report.replay}`, ...nextCommands(report));
  if (picture) lines.push(`${bold('See it:')}     ${sanitizeLine(picture)}`);
  if (hasCause && report.setAside) lines.push(report.setAside);
  if (report.test) lines.push('', bold('Keep it as a test:'), '', unwrapped(report.test.trimEnd()));
  return lines.join('\n');
}

const NO_REASON = 'no reason was given';

/** Says what went wrong: by the diagnosis if there is one, and else by the rule's message. */
export function causeLines({
  sentence,
  diagnosis,
}: Pick<FailureReport, 'sentence' | 'diagnosis'>): string[] {
  const { headline = sentence ?? NO_REASON, details = [], calls = [] } = diagnosis ?? {};
  // The message of a user's rule keeps its backticks.
  const first =
    headline === sentence ? sanitizeBlock(headline) : withCode(sanitizeBlock(headline), sentence);
  return [
    `${red(bold('FAIL'))} ${first}`,
    ...calls.map(indented),
    ...details.map((detail) => `  ${withCode(sanitizeBlock(detail), sentence)}`),
  ];
}

export function ruleText(report: Parameters<typeof brokenRule>[0]): string {
  const { id = report.rule, name = '' } = brokenRule(report) ?? {};
  return sanitizeLine(`${id} ${name}`.trim());
}

function runsOf({ scenario, seed, others = 0 }: FailureReport): string {
  const more = others === 0 ? '' : `, and ${plural(others, 'more run')}`;
  return sanitizeLine(`${scenario}, seed ${seed}${more}`);
}

const headingLine = (report: FailureReport): string =>
  red(bold(`${headingOf(report)}: ${runsOf(report)}`));

function detailLines(report: FailureReport): string[] {
  const { sentence, divergence, verdict, story } = report;
  const definition = brokenRule(report);
  const lines = [
    headingLine(report),
    `At ${lastEvent(report)}: ${sanitizeBlock(sentence ?? NO_REASON)}`,
  ];
  if (definition !== undefined) {
    lines.push('', `${bold(ruleText(report))}: ${sanitizeBlock(definition.definition)}`);
  }
  if (divergence && verdict === 'nondeterminism') lines.push('', ...divergenceLines(divergence));
  return [...lines, ...storyLines(story)];
}

export const storyLines = (story: readonly string[]): string[] =>
  story.length === 0 ? [] : ['', bold('Events before it:'), ...story.map(indented)];

const indented = (line: string): string => `  ${sanitizeLine(line)}`;

/** Returns the `explain` and `shrink` commands for the run folder of a broken rule. */
function nextCommands({ folder, verdict, replay, rule, diagnosis }: FailureReport): string[] {
  // The calls of a search are shrunk and shown already.
  if (diagnosis?.calls !== undefined) return [];
  if (folder === null || (verdict !== 'violation' && verdict !== 'liveness')) return [];
  const line = (command: string): string => replay.replace(' replay ', ` ${command} `);
  return [
    `${bold('Explain it:')} ${line('explain')}`,
    // A race has two requests and no fault.
    ...(rule === 'RACE' ? [] : [`${bold('Shrink it:')}  ${line('shrink')}`]),
  ];
}

/** Lists the last events that both runs share, then the first ones that differ. */
function divergenceLines({ traces: [first, second] }: Divergence): string[] {
  let same = 0;
  while (same < first.length && first[same] === second[same]) same += 1;
  const side = (trace: readonly string[]): string[] =>
    trace.slice(same, same + CONTEXT_LINES).map(indented);
  const lists: readonly (readonly [heading: string, lines: readonly string[]])[] = [
    ['The same in both runs:', first.slice(Math.max(0, same - CONTEXT_LINES), same).map(indented)],
    ['then in one:', side(first)],
    ['and in the other:', side(second)],
  ];
  return lists.flatMap(([heading, lines]) => (lines.length === 0 ? [] : [bold(heading), ...lines]));
}

const CONTEXT_LINES = 6;
