/**
 * Describes a failed run: the violation, the rule with its definition, the events before it, and
 * the command that replays it.
 */

import pc from 'picocolors';
import type { Divergence } from 'seedraft/sim';
import { sanitizeBlock, sanitizeLine } from '../../support/escape.ts';
import { shellWord } from '../../support/shell.ts';
import { brokenRule } from '../rules.ts';
import { lastEvent } from './last-event.ts';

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

export function failureText(report: FailureReport): string {
  const { scenario, seed, note } = report;
  const definition = brokenRule(report);
  const heading = headingOf(report);
  const lines = [
    pc.red(pc.bold(`${heading}: ${sanitizeLine(`${scenario}, seed ${seed}`)}`)),
    `At ${lastEvent(report)}: ${sanitizeBlock(report.sentence ?? 'no reason was given')}`,
  ];

  if (definition !== undefined) {
    lines.push(
      '',
      `${pc.bold(sanitizeLine(`${definition.id} ${definition.name}`.trim()))}: ${sanitizeBlock(definition.definition)}`,
    );
  }
  if (report.divergence && report.verdict === 'nondeterminism')
    lines.push('', ...divergenceLines(report.divergence));
  if (report.story.length > 0) {
    lines.push('', pc.bold('Events before it:'), ...report.story.map(indented));
  }

  lines.push('');
  if (report.folder !== null) lines.push(`${pc.bold('Run folder:')} ${shellWord(report.folder)}`);
  if (note) lines.push(`${pc.bold('No run folder:')} ${sanitizeBlock(note)}`);
  lines.push(`${pc.bold('Replay it:')}  ${report.replay}`);
  if (report.picture) lines.push(`${pc.bold('See it:')}     ${sanitizeLine(report.picture)}`);
  lines.push(...nextCommands(report));
  return lines.join('\n');
}

const indented = (line: string): string => `  ${sanitizeLine(line)}`;

/** Returns the `explain` and `shrink` commands for the run folder of a broken rule. */
function nextCommands({ folder, verdict, replay }: FailureReport): string[] {
  if (folder === null || (verdict !== 'violation' && verdict !== 'liveness')) return [];
  const line = (command: string): string => replay.replace(' replay ', ` ${command} `);
  return [
    `${pc.bold('Explain it:')} ${line('explain')}`,
    `${pc.bold('Shrink it:')}  ${line('shrink')}`,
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
  return lists.flatMap(([heading, lines]) =>
    lines.length === 0 ? [] : [pc.bold(heading), ...lines],
  );
}

const CONTEXT_LINES = 6;
