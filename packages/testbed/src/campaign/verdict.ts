/**
 * The one place that turns results into an exit code and a message, for commands and test runners.
 * The worst outcome wins: an internal error is never reported as a violation, and an interruption
 * or inconclusive runs never hide one. Runs that pass have still failed if they tested too little.
 */
import {
  isBrokenAfterLimit,
  isUndecidedHistory,
  NO_SUCCESS,
  type RunResult,
} from '../../../../sim/src/index.ts';
import { EXIT } from '../../../support/src/index.ts';
import { brokenRule, compareRules } from '../rules.ts';
import type { CampaignResult } from './campaign.ts';
import type { CampaignTally } from './tally.ts';
import type { Tolerated } from './tolerated.ts';
import { ENDLESS, isFinding, kindOf, type UnitResult, type UnitVerdict } from './unit.ts';
import { haveMostlyFailed, MOST_OPERATIONS, type Untested, untestedPart } from './untested.ts';
import type { Vacuity } from './vacuity.ts';
import { failing, judgeParts, type Standard } from './waivers.ts';

export interface CampaignVerdict {
  readonly exit: number;
  readonly message: string;
  /** What the runs did not test. Empty after a failure, which ends a run early. */
  readonly untested: readonly Untested[];
}

type Ending = Omit<CampaignVerdict, 'untested'>;

/** With a higher share of inconclusive runs, a campaign has not shown much. */
const MAX_INCONCLUSIVE_SHARE = 0.05;

/** Faults can keep all operations of a run from succeeding, so more such runs are allowed. */
const MAX_SHARE_WITHOUT_SUCCESS = 0.5;

const FUTILE: Ending = {
  exit: EXIT.inconclusive,
  message: 'inconclusive: a shard gave up, since all its runs were, also the one without faults',
};

const FINDINGS: readonly [UnitVerdict, number, string][] = [
  ['error', EXIT.internal, 'seedraft itself failed in'],
  ['mistake', EXIT.usage, 'the code of your config made a mistake in'],
  ['violation', EXIT.safety, 'safety was violated in'],
  ['liveness', EXIT.liveness, 'liveness was violated in'],
  ['nondeterminism', EXIT.nondeterminism, 'the same seed did not give the same run in'],
  ['unfinished', EXIT.unfinished, '--unit-timeout was exceeded by'],
];

const EXIT_OF_RUN: Readonly<Record<RunResult['verdict'], number>> = {
  pass: EXIT.pass,
  violation: EXIT.safety,
  liveness: EXIT.liveness,
  inconclusive: EXIT.inconclusive,
  mistake: EXIT.usage,
  error: EXIT.internal,
};

/** The exit code of a single run. A replay has no scenario, and so no `untested`. */
export function verdictExit({
  verdict,
  unrepeatable,
  untested = [],
}: Pick<RunResult, 'verdict' | 'unrepeatable'> & {
  readonly untested?: readonly Untested[];
}): number {
  if (verdict === 'pass' && unrepeatable !== undefined) return EXIT.nondeterminism;
  return failing(untested).length > 0 ? EXIT.vacuity : EXIT_OF_RUN[verdict];
}

interface Outcome
  extends Pick<
    CampaignResult,
    'tally' | 'interrupted' | 'isFutile' | 'withoutFaults' | 'uncountedReasons'
  > {
  /** The shards and seeds that a merge has not got. */
  readonly lacks?: readonly string[];
  /** The seeds whose results differ between two files. */
  readonly disagreements?: readonly string[];
}

/**
 * `deciding` covers the seeds that decide whether enough was tested, if those are only the first
 * ones. Failures and undecided histories count in any seed.
 */
export function campaignVerdict(
  result: Outcome,
  failures: readonly UnitResult[],
  vacuity: Vacuity,
  standard: Standard,
  deciding: CampaignTally = result.tally,
): CampaignVerdict {
  const { lacks = [], disagreements = [] } = result;
  if (disagreements.length > 0)
    return { exit: EXIT.nondeterminism, message: disagreements.join('; '), untested: [] };
  for (const [verdict, exit, prefix] of FINDINGS) {
    const matching = failures.filter((failure) => failure.verdict === verdict);
    if (matching.length === 0) continue;
    const message = `${specialPrefix(matching) ?? prefix} ${runsAndRules(matching)}`;
    return { exit, message, untested: [] };
  }

  // Several swarms reach enough runs with fewer seeds.
  const isFull = vacuity.isEnforced && standard.strictness === 'short';
  const applied = isFull ? { ...standard, strictness: 'full' as const } : standard;
  const untested = judgeParts(untestedIn(deciding, vacuity), deciding.exercised, applied);
  if (result.interrupted) {
    const message = 'interrupted: this result covers only the runs that had finished';
    return { exit: EXIT.interrupted, message, untested };
  }
  if (lacks.length > 0) return { exit: EXIT.inconclusive, message: lacks.join('; '), untested };
  const hasShares = standard.strictness !== 'none' || result.isFutile;
  const inconclusive =
    suspectEnding(result) ??
    (hasShares ? inconclusiveEnding(deciding) : null) ??
    (result.isFutile ? FUTILE : null);
  if (inconclusive !== null) return { ...inconclusive, untested };

  const failed = failing(untested);
  if (failed.some(({ item }) => item === MOST_OPERATIONS)) {
    const message = 'inconclusive: most operations failed, also without faults';
    return { exit: EXIT.inconclusive, message, untested };
  }
  const message = passMessage(result.tally);
  if (failed.length === 0) return { exit: EXIT.pass, message, untested };
  const parts = `${failed.length} ${failed.length === 1 ? 'part was' : 'parts were'}`;
  const seeds = deciding.units / standard.scenarios.length;
  const where = deciding.units < result.tally.units ? ` in the first ${seeds} seeds` : '';
  return { exit: EXIT.vacuity, message: `${message}, but ${parts} not tested${where}`, untested };
}

function untestedIn(tally: CampaignTally, { isEnforced, gaps }: Vacuity): Untested[] {
  // The run without faults is short, so programs that start slowly may fail only there.
  const parts = tally.untested.filter(
    ({ item }) => item !== MOST_OPERATIONS || haveMostlyFailed(tally.outcomes),
  );
  const isNew = ({ item }: Untested): boolean => !parts.some((part) => part.item === item);
  return [...parts, ...(isEnforced ? gaps.map(untestedPart).filter(isNew) : [])];
}

/**
 * Some inconclusive runs may hold a bug, so that one is too many. Only a history without a likely
 * order is hard to decide.
 */
function suspectEnding({ tally, withoutFaults, uncountedReasons = [] }: Outcome): Ending | null {
  // A run that has ended at a known finding only has a note about its history.
  const others = [
    ...(tally.caveats.warnings ?? []),
    ...uncountedReasons,
    withoutFaults?.sentence ?? '',
  ];
  const runsWith = (isSuspect: (reason: string) => boolean): string | null => {
    const runs = Object.entries(tally.reasons)
      .filter(([reason]) => isSuspect(reason))
      .reduce((sum, [, count]) => sum + count, 0);
    if (runs > 0) return runsText(runs);
    return others.some(isSuspect) ? 'a run' : null;
  };
  const [broken, undecided] = [runsWith(isBrokenAfterLimit), runsWith(isUndecidedHistory)];
  if (broken === null && undecided === null) return null;
  const what =
    broken === null
      ? `the history of ${undecided} could not be decided, and may hold a bug`
      : `a rule was broken in ${broken}, after a program had met a limit of the simulator`;
  return { exit: EXIT.inconclusive, message: `inconclusive: ${what}` };
}

function inconclusiveEnding({ units, reasons, inconclusive }: CampaignTally): Ending | null {
  const exit = EXIT.inconclusive;
  if (units === 0) return { exit, message: 'no seed was completed for every scenario' };
  const withoutSuccess = reasons[NO_SUCCESS] ?? 0;
  if (withoutSuccess > MAX_SHARE_WITHOUT_SUCCESS * units) {
    const where = withoutSuccess === units ? '' : ` in ${withoutSuccess} of ${units} runs`;
    return { exit, message: `inconclusive: ${NO_SUCCESS}${where}` };
  }
  const others = inconclusive - withoutSuccess;
  if (others <= MAX_INCONCLUSIVE_SHARE * units) return null;
  const share = ((100 * others) / units).toFixed(1);
  const message = `${share} % of the runs were inconclusive; at most ${100 * MAX_INCONCLUSIVE_SHARE} % are allowed`;
  return { exit, message };
}

function passMessage({ known, tolerated }: CampaignResult['tally']): string {
  const expected = tolerated.reduce((sum, one) => sum + (one.isExpected ? one.runs : 0), 0);
  const parts = [
    ...(known > 0 ? [`known findings, in ${runsText(known)}${crashesText(tolerated)}`] : []),
    ...(expected > 0 ? [`expected violations, in ${runsText(expected)}`] : []),
  ];
  if (parts.length > 0) return `only ${parts.join(', and ')}`;
  // A search may have hit a known finding and continued, so that no run ended with it.
  return tolerated.length > 0 ? 'only known findings' : 'no rule was violated';
}

function crashesText(tolerated: readonly Tolerated[]): string {
  const sum = (key: 'restarts' | 'cutShort'): number =>
    tolerated.reduce((total, one) => total + (one[key] ?? 0), 0);
  const [restarts, cutShort] = [sum('restarts'), sum('cutShort')];
  if (restarts + cutShort === 0) return '';
  return ` (${restarts} restart${restarts === 1 ? '' : 's'}, ${runsText(cutShort)} cut short)`;
}

const runsText = (count: number): string => `${count} run${count === 1 ? '' : 's'}`;

/** Describes failures for which the usual words of their verdict would be wrong. */
function specialPrefix(failures: readonly UnitResult[]): string | null {
  if (failures[0]!.culprit === ENDLESS) return `${ENDLESS} in`;
  if (failures.every((failure) => brokenRule(failure)?.kind === 'efficiency')) {
    return 'an efficiency check failed in';
  }
  const isUnmet = failures.every(({ rule }) => rule === 'EXPECT');
  return isUnmet ? 'an expected violation did not occur in' : null;
}

/** Returns text like `3 runs (S1, S5), with 2 findings`. */
function runsAndRules(failures: readonly UnitResult[]): string {
  const rules = new Set(failures.flatMap(({ rule }) => (rule === null ? [] : [rule])));
  const named = rules.size === 0 ? '' : ` (${[...rules].sort(compareRules).join(', ')})`;
  const { size } = new Set(failures.filter(isFinding).map(kindOf));
  return `${runsText(failures.length)}${named}${size > 1 ? `, with ${size} findings` : ''}`;
}
