/**
 * The result of a campaign as an exit code and a message. The worst outcome wins: an internal error
 * is never reported as a violation, and an interruption or inconclusive runs never hide one.
 */
import { NO_SUCCESS } from '#simulator';
import { EXIT } from '#support/exit-codes';
import { brokenRule, compareRules } from '../rules.ts';
import type { CampaignResult } from './campaign.ts';
import type { Tolerated } from './tolerated.ts';
import { ENDLESS, isFinding, kindOf, type UnitResult, type UnitVerdict } from './unit.ts';
import type { Vacuity } from './vacuity.ts';

export interface CampaignVerdict {
  readonly exit: number;
  readonly message: string;
}

/** With a higher share of inconclusive runs, a campaign has not shown much. */
const MAX_INCONCLUSIVE_SHARE = 0.05;

/** Faults can keep all operations of a run from succeeding, so more such runs are allowed. */
const MAX_SHARE_WITHOUT_SUCCESS = 0.5;

const FINDINGS: readonly [UnitVerdict, number, string][] = [
  ['error', EXIT.internal, 'seedraft itself failed in'],
  ['mistake', EXIT.usage, 'the code of your config made a mistake in'],
  ['violation', EXIT.safety, 'safety was violated in'],
  ['liveness', EXIT.liveness, 'liveness was violated in'],
  ['nondeterminism', EXIT.nondeterminism, 'the same seed did not give the same run in'],
  ['unfinished', EXIT.unfinished, '--unit-timeout was exceeded by'],
];

export function campaignVerdict(
  result: Pick<CampaignResult, 'tally' | 'interrupted'>,
  failures: readonly UnitResult[],
  { isEnforced, gaps }: Vacuity,
  failOnUntested = false,
): CampaignVerdict {
  for (const [verdict, exit, prefix] of FINDINGS) {
    const matching = failures.filter((failure) => failure.verdict === verdict);
    if (matching.length === 0) continue;
    return { exit, message: `${specialPrefix(matching) ?? prefix} ${runsAndRules(matching)}` };
  }

  const { units, reasons } = result.tally;
  const withoutSuccess = reasons[NO_SUCCESS] ?? 0;
  const inconclusive = result.tally.inconclusive - withoutSuccess;
  if (result.interrupted) {
    return { exit: EXIT.interrupted, message: 'interrupted: this covers only what had finished' };
  }
  if (units === 0) {
    const message = 'no seed was completed for every scenario';
    return { exit: EXIT.inconclusive, message };
  }
  if (withoutSuccess > MAX_SHARE_WITHOUT_SUCCESS * units) {
    const where = withoutSuccess === units ? '' : ` in ${withoutSuccess} of ${units} runs`;
    return { exit: EXIT.inconclusive, message: `inconclusive: ${NO_SUCCESS}${where}` };
  }
  if (inconclusive > MAX_INCONCLUSIVE_SHARE * units) {
    const share = ((100 * inconclusive) / units).toFixed(1);
    const message = `${share} % of the runs were inconclusive; at most ${100 * MAX_INCONCLUSIVE_SHARE} % are allowed`;
    return { exit: EXIT.inconclusive, message };
  }
  if (isEnforced && gaps.length > 0) {
    const message = `${gaps.length} thing${gaps.length === 1 ? '' : 's'} that should have been exercised never occurred`;
    return { exit: EXIT.vacuity, message };
  }
  const { length } = result.tally.untested;
  const message = passMessage(result.tally);
  if (!failOnUntested || length === 0) return { exit: EXIT.pass, message };
  const parts = `${length} ${length === 1 ? 'part was' : 'parts were'}`;
  return { exit: EXIT.vacuity, message: `${message}, but ${parts} not tested` };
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
