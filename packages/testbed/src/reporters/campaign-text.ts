/** The text that `fuzz` prints: progress, then each distinct failure, and the verdict. */

import { identityText, isSoloSeed, VACUITY_RUNS } from '../../../../sim/src/index.ts';
import { bold, EXIT, green, red, sanitizeLine, shellWord } from '../../../support/src/index.ts';
import type { DetailedFailure } from '../campaign/failure-detail.ts';
import { bareCounts } from '../campaign/tally.ts';
import { byFinding, isFinding, isFoundBySearch, kindOf } from '../campaign/unit.ts';
import type { Vacuity } from '../campaign/vacuity.ts';
import type { CampaignReport } from './campaign-report.ts';
import { failureText } from './failure.ts';
import { knownLines, setAsideLine } from './known.ts';
import { number, plural, wrap } from './layout.ts';
import { caveatLines, mostlyFailedLines, oneChunkLines, outcomeLines } from './outcomes.ts';
import { overviewLines, triedLines } from './overview.ts';
import { depthLines } from './search.ts';
import { exercisedLines, untestedLines } from './untested.ts';

const SECONDS_PER_YEAR = 31_557_600;
const REASONS_SHOWN = 5;
const FEW_RUNS = 10;
/** Number of failures that `--verbose` describes in full. */
const FAILURES_IN_FULL = 3;

export function campaignText(report: CampaignReport, isVerbose: boolean): string {
  const { exit, message } = report.verdict;
  const verdict = `${exit === EXIT.pass ? green('PASS') : red('FAIL')} ${sanitizeLine(message)}`;
  const { tally } = report.result;
  const lines = [
    ...(isVerbose ? verboseLines(report) : briefLines(report)),
    ...(exit === EXIT.pass ? bareLines(report) : []),
    ...knownLines(report),
    ...(exit === EXIT.pass ? triedLines(tally) : []),
    ...(report.overview ? overviewLines(tally, report.overview, isVerbose) : []),
    ...(report.failures.length === 0 ? depthLines(tally.exercised) : []),
    ...fewRunsLines(report),
    ...(exit === EXIT.pass ? oneChunkLines(tally.sometimes) : []),
    isVerbose ? `${verdict} (exit ${exit})` : `${verdict}; ${briefCounts(report)}`,
    ...caveatLines(tally.caveats),
    ...(exit === EXIT.pass ? mostlyFailedLines(tally.outcomes) : []),
  ];
  return wrap(lines.join('\n'));
}

function briefLines(report: CampaignReport): string[] {
  const { verdict } = report;
  const blocks = findingBlocks(report);

  // A limit of the simulator is worth a line, however few runs met it.
  const hasUndecided = verdict.exit === EXIT.inconclusive || report.result.withoutFaults;
  return [
    ...blocks,
    ...operationLines(report, false),
    ...(hasUndecided ? undecidedLines(report) : []),
    ...untestedLines(verdict.untested, false),
    ...withoutLines(report),
  ];
}

/** Only a pass without `--seeds` has an overview, so the output of given seeds never varies. */
function fewRunsLines({ overview, result: { tally, interrupted } }: CampaignReport): string[] {
  if (!overview?.isShort || interrupted || tally.units >= FEW_RUNS) return [];
  const warning = `only ${plural(tally.units, 'run')} fit into the time, so this pass shows little. Give a longer --for, or --seeds 100 without --for.`;
  return caveatLines({ warnings: [warning] });
}

function bareLines({ result: { tally } }: CampaignReport): string[] {
  const bare = bareCounts(tally);
  if (bare === null) return [];
  const events = `${number(bare.events)} of all ${plural(tally.events, 'event')}`;
  return [`${bold('Bare cores:')}  ${plural(bare.clusters, 'cluster')}, with ${events}`];
}

function operationLines({ result }: CampaignReport, isVerbose: boolean): string[] {
  const lines = outcomeLines(result.tally.outcomes, isVerbose);
  return lines.length === 0 ? [] : ['Operations:', ...lines];
}

function briefCounts(report: CampaignReport): string {
  const { units, inconclusive } = report.result.tally;
  if (units === 0 && report.failures.some(({ unit }) => isSoloSeed(unit.seed))) {
    return 'found without a cluster, before the first seed';
  }
  const { search } = report.result.tally.exercised;
  if (search && report.failures.length === 1 && isFoundBySearch(report.failures[0]!.unit))
    return `found without a cluster, after ${plural(search.operations, 'operation')}`;
  const early = earlyEndText(report);
  if (early !== null) return early;
  const undecided = inconclusive === 0 ? '' : ` (${inconclusive} inconclusive)`;
  const { isOpenEnded, scenarios, hasRepeats } = report;
  const share = hasRepeats ? '' : `: ${plural(units / scenarios, 'seed')} of each`;
  const each = isOpenEnded && scenarios > 1 ? `${share} of ${scenarios} scenarios` : '';
  return `${plural(units, 'run')}${undecided}${each}, ${seedsText(report)}`;
}

/**
 * Reports the number of runs after an early stop. The campaign's totals include a seed only when
 * all its scenarios have run. Runs start out of order, so after an early stop most runs may be
 * missing from the totals. After a normal end, the missing runs are not reported: there are few,
 * and their number depends on the workers.
 */
function earlyEndText(report: CampaignReport): string | null {
  const { tally, interrupted, uncounted = 0 } = report.result;
  if (uncounted === 0 || !(interrupted || tally.units < report.failures.length)) return null;
  const counted = tally.units === 0 ? '' : ` (${number(tally.units)} in the totals)`;
  return `${plural(tally.units + uncounted, 'run')}${counted}, ${seedsText(report)}`;
}

/**
 * Formats the findings. One bug may break several rules, so a finding with the same cause as an
 * earlier one is reduced to a single line.
 */
function findingBlocks({ failures, known }: CampaignReport): string[] {
  const byCause = new Map<string, string[]>();
  for (const [first, ...others] of byFinding(failures, ({ unit }) => unit)) {
    const { unit, ...detail } = first;
    const cause = detail.diagnosis?.kind ?? kindOf(unit);
    const setAside =
      known && unit.identity && setAsideLine(unit.identity, known.length + byCause.size > 0);
    const lines = byCause.get(cause);
    if (lines === undefined)
      byCause.set(cause, [
        failureText({ ...unit, ...detail, others: others.length, setAside }, false),
      ]);
    else {
      const text = sanitizeLine(`${kindOf(unit)}, in ${plural(1 + others.length, 'run')}`);
      lines.push(`${bold('Likely the same cause:')} ${text}: ${detail.replay}`);
    }
  }
  return Array.from(byCause.values(), (lines) => `${lines.join('\n')}\n`);
}

function findingLines({ failures, result }: CampaignReport): string[] {
  const line = (label: string, name: string, runs: number): string =>
    `${label} ${sanitizeLine(name)}, in ${plural(runs, 'run')}`;
  const found = failures.filter(({ unit }) => isFinding(unit));
  const expected = result.tally.tolerated.filter(({ isExpected }) => isExpected);
  return [
    ...byFinding(found, ({ unit }) => unit).map((all) =>
      line('finding:', kindOf(all[0].unit), all.length),
    ),
    ...expected.map(({ identity, runs }) => line('expected:', identityText(identity), runs)),
  ];
}

function verboseLines(report: CampaignReport): string[] {
  const { result, failures, vacuity, scenarios } = report;
  return [
    ...failures.map(failureLines),
    ...findingLines(report),
    earlyEndText(report) ??
      `${plural(result.tally.units, 'run')}: ${plural(scenarios, 'scenario')}, ${seedsText(report)}`,
    ...statisticsLines(result, failures.length),
    ...operationLines(report, true),
    ...undecidedLines(report),
    ...vacuityLines(vacuity, report.overview !== undefined),
    ...exercisedLines(result.tally.exercised),
    ...untestedLines(report.verdict.untested, true),
    ...withoutLines(report),
    ...(result.tally.units > 0 ? [`campaign hash ${result.tally.hash}`] : []),
  ];
}

/** The first failures are described in full, the others in one line each. */
function failureLines({ unit, ...detail }: DetailedFailure, index: number): string {
  if (index < FAILURES_IN_FULL) return `${failureText({ ...unit, ...detail }, true)}\n`;
  const { rule, check, verdict, scenario, seed } = unit;
  return `${red('also failed:')} ${sanitizeLine(`${check ?? rule ?? verdict} ${scenario}, seed ${seed}`)}: ${detail.replay}`;
}

function seedsText(report: CampaignReport): string {
  const { seeds, missing } = report;
  const flags = (['learn', 'steer', 'root'] as const).map((flag) =>
    report[flag] ? `--${flag} ${shellWord(report[flag])} ` : '',
  );
  const range = seeds === null ? 'no complete seed' : `${flags.join('')}--seeds ${seeds}`;
  const left = missing === null ? '' : ` (not reached: --seeds ${missing})`;
  return range + left;
}

function statisticsLines(result: CampaignReport['result'], failed: number): string[] {
  const { tally, wallSeconds, workers } = result;
  const share = ((100 * tally.inconclusive) / Math.max(1, tally.units)).toFixed(1);
  const perSecond = tally.events / Math.max(wallSeconds, 1e-3);
  const seconds = Math.round(tally.simulatedMicros / 1e6);
  const years = tally.simulatedMicros / 1e6 / SECONDS_PER_YEAR;
  const known = tally.known > 0 ? `, ${tally.known} known` : '';
  const inYears = years < 0.01 ? '' : ` (${years.toFixed(2)} years)`;
  return [
    `${green(`${tally.passed} passed`)}, ${failed > 0 ? red(`${failed} failed`) : '0 failed'}${known}, ${tally.inconclusive} inconclusive (${share} %); ${tally.twice} repeated and compared`,
    `${plural(tally.events, 'event')}, ${number(perSecond)} a second on ${plural(workers, 'worker')}; ` +
      `${plural(seconds, 'simulated second')}${inYears} in ${wallSeconds.toFixed(1)} s; ${plural(tally.acknowledged, 'acknowledged operation')}`,
  ];
}

/** Pass `areListed` if the report's summary (overview.ts) already lists what was not tested. */
function vacuityLines({ isEnforced, gaps, runs }: Vacuity, areListed: boolean): string[] {
  if (isEnforced || gaps.length === 0) return [];
  return [
    `${plural(gaps.length, 'kind')} of faults, rules and messages did not occur; all kinds must occur in campaigns of at least ${VACUITY_RUNS} fully random runs (here ${runs})`,
    ...(areListed ? [] : gaps.map(({ sentence }) => `  ${sanitizeLine(sentence)}`)),
  ];
}

function withoutLines({ vacuity: { remedy }, verdict }: CampaignReport): string[] {
  const lacksFault = verdict.untested.some(
    ({ kind, scenario, fails }) => fails && kind === 'fault' && !scenario,
  );
  if (remedy === undefined || !lacksFault) return [];
  return [
    'If these faults cannot occur in your protocol, give defineProtocol:',
    `  ${sanitizeLine(remedy)}`,
  ];
}

function undecidedLines({ lineOf, result: { tally } }: CampaignReport): string[] {
  const reasons = Object.entries(tally.reasons).sort(([, a], [, b]) => b - a);
  const lines = reasons.slice(0, REASONS_SHOWN).map(([reason, count]) => {
    const example = tally.undecided.find((undecided) => undecided.reason === reason);
    const line = example === undefined ? '' : ` (${lineOf(example)})`;
    return `inconclusive, ${count}x: ${sanitizeLine(reason)}${line}`;
  });
  const more = reasons.length - lines.length;
  return more > 0 ? [...lines, `inconclusive for ${plural(more, 'other reason')} (--json)`] : lines;
}
