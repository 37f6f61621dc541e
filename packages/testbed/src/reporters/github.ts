/**
 * Reports a campaign to GitHub Actions: an annotation for each failure (workflow commands on
 * stderr, which the runner also reads), and a summary in Markdown. Text from scenarios and runs is
 * escaped, so that it can neither end a command nor begin one.
 */

import { EXIT, masked, sanitize } from '../../../support/src/index.ts';
import type { DetailedFailure } from '../campaign/failure-detail.ts';
import { byFinding } from '../campaign/unit.ts';
import { ruleDefinition } from '../rules.ts';
import type { CampaignReport } from './campaign-report.ts';
import { knownCounts, knownText, unusedEntries, unusedText } from './known.ts';
import { number, plural } from './layout.ts';
import { linesOfOutcome } from './outcomes.ts';

/** GitHub shows at most ten annotations per step. */
const MAX_ANNOTATIONS = 10;
const MAX_TABLE_ROWS = 50;

const escapeData = (text: string): string =>
  sanitize(text).replaceAll('%', '%25').replaceAll('\r', '%0D').replaceAll('\n', '%0A');
const escapeProperty = (text: string): string =>
  escapeData(text).replaceAll(':', '%3A').replaceAll(',', '%2C');

export const annotation = (title: string, text: string): string =>
  `::error title=${escapeProperty(title)}::${escapeData(text)}`;

/**
 * Puts the first failure of each finding first, so that a frequent one does not displace others.
 */
function firstsFirst(failures: readonly DetailedFailure[]): DetailedFailure[] {
  const firsts = byFinding(failures, ({ unit }) => unit).map(([first]) => first);
  return [...new Set([...firsts, ...failures])];
}

export function annotations(report: CampaignReport): string[] {
  const { failures, verdict } = report;
  const lines = firstsFirst(failures)
    .slice(0, MAX_ANNOTATIONS)
    .map(({ unit, replay }) => {
      const title = `${unit.rule ?? unit.verdict}: ${unit.scenario}, seed ${unit.seed}`;
      const text = `${unit.sentence ?? 'no reason was given'}\nReplay it: ${replay}`;
      return annotation(title, text);
    });
  if (lines.length > 0) return lines;
  const untested = verdict.untested
    .filter(({ waived }) => !waived)
    .map(({ sentence }) => sentence)
    .join('\n');
  return [
    ...(verdict.exit === EXIT.pass
      ? []
      : [`::error title=seedraft::${escapeData(verdict.message)}`]),
    ...(untested === '' ? [] : [`::warning title=not tested::${escapeData(untested)}`]),
    ...knownTexts(report).map((text) => `::warning title=known finding::${escapeData(text)}`),
  ];
}

const knownTexts = (report: CampaignReport): string[] => [
  ...knownCounts(report).map(knownText),
  ...unusedEntries(report).map(unusedText),
];

const escapeCell = (text: string): string =>
  masked(text)
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('|', '\\|')
    .replaceAll('`', '&#96;')
    .replaceAll(/[\r\n]+/g, ' ');

export function stepSummary(report: CampaignReport): string {
  const { result, failures, verdict, scenarios, seeds } = report;
  const { tally, wallSeconds } = result;
  const lines = [
    `### seedraft: ${verdict.exit === EXIT.pass ? 'passed' : 'FAILED'}`,
    '',
    escapeCell(verdict.message),
    '',
    '| runs | passed | failed | inconclusive | events | simulated | acknowledged operations | wall time |',
    '|---:|---:|---:|---:|---:|---:|---:|---:|',
    `| ${number(tally.units)} | ${number(tally.passed)} | ${number(failures.length)} | ${number(tally.inconclusive)} | ${number(tally.events)} | ${number(tally.simulatedMicros / 1e6)} s | ${number(tally.acknowledged)} | ${number(wallSeconds)} s |`,
    '',
    `${plural(scenarios, 'scenario')}, seeds ${seeds ?? 'none'}, campaign hash ${tally.hash}`,
  ];
  const outcomes = tally.outcomes.slice(0, MAX_TABLE_ROWS);
  if (outcomes.length > 0)
    lines.push(
      '',
      ...outcomes.flatMap((one) =>
        linesOfOutcome(one).map(
          (line, at) => `${at === 0 ? '' : '  '}- ${escapeCell(line.trimStart())}`,
        ),
      ),
    );
  if (failures.length > 0) lines.push('', ...failureTable(failures));
  const known = knownTexts(report).map((text) => `- ${escapeCell(text)}`);
  if (known.length > 0) lines.push('', 'Known findings:', '', ...known);
  const untested = verdict.untested.map(
    ({ sentence, waived }) =>
      `- ${escapeCell(waived ? `${sentence} (waived: ${waived})` : sentence)}`,
  );
  if (untested.length > 0) lines.push('', 'Not tested:', '', ...untested);
  return `${lines.join('\n')}\n`;
}

function failureTable(failures: readonly DetailedFailure[]): string[] {
  const rows = firstsFirst(failures)
    .slice(0, MAX_TABLE_ROWS)
    .map(({ unit, replay }) => {
      const name = unit.rule === null ? '' : (ruleDefinition(unit.rule)?.name ?? '');
      const rule = escapeCell(`${unit.rule ?? unit.verdict} ${name}`.trim());
      const seen = escapeCell(unit.sentence ?? '');
      return `| ${rule} | ${escapeCell(unit.scenario)} | ${escapeCell(unit.seed)} | ${seen} | <code>${escapeCell(replay)}</code> |`;
    });
  const more = failures.length - rows.length;
  return [
    '| rule | scenario | seed | what was seen | replay it |',
    '|---|---|---|---|---|',
    ...rows,
    ...(more > 0 ? ['', `and ${more} more`] : []),
  ];
}
