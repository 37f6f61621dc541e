/** Output about known findings: how to list a finding as known, and which have occurred. */

import type { FindingIdentity, KnownFinding, RunResult } from '../../../../sim/src/index.ts';
import { entryFor, identityText, knownEntryOf } from '../../../../sim/src/index.ts';
import { bold, sanitizeLine, yellow } from '../../../support/src/index.ts';
import { type Tolerated, withKnown } from '../campaign/tolerated.ts';
import { sourceOf } from '../machine/findings/source.ts';
import type { CampaignReport } from './campaign-report.ts';
import { plural, unwrapped } from './layout.ts';

type Report = Pick<CampaignReport, 'known' | 'result' | 'failures' | 'lineOf'>;

export interface KnownCount extends Omit<Tolerated, 'isExpected'> {
  readonly reason: string;
}

/** The known findings that have occurred, each with the reason of its entry. */
export function knownCounts({ known, result }: Report): KnownCount[] {
  return result.tally.tolerated.flatMap(({ isExpected, ...count }) =>
    isExpected ? [] : { ...count, reason: knownEntryOf(known, count.identity)?.reason ?? '' },
  );
}

/**
 * The entries of `known` that no run has hit. Empty if any run failed, since that run ended early
 * and might have hit them later.
 */
export function unusedEntries({ known = [], result, failures }: Report): KnownFinding[] {
  if (failures.length > 0 || result.tally.units === 0) return [];
  const met = result.tally.tolerated.filter(({ isExpected }) => !isExpected);
  return known.filter((entry) => !met.some(({ identity }) => knownEntryOf([entry], identity)));
}

export const knownText = ({ identity, runs, reason }: KnownCount): string =>
  `${identityText(identity)}, in ${plural(runs, 'run')}: ${reason}`;

export const unusedText = (entry: KnownFinding): string =>
  `the known finding ${identityText(entry)} did not occur. If it is fixed, remove it from known`;

const entrySource = (identity: FindingIdentity, reason: string): string =>
  sourceOf({ ...entryFor(identity), reason }, () => undefined);

export function knownLines(report: Report): string[] {
  return [
    ...knownCounts(report).flatMap((count) => [
      `${yellow('known:')} ${sanitizeLine(knownText(count))}`,
      ...(count.example ? [`  ${report.lineOf(count.example)}`] : []),
    ]),
    ...unusedEntries(report).map((one) => `${yellow('note:')} ${sanitizeLine(unusedText(one))}`),
  ];
}

/**
 * Tells the user what to add to the config to mark this finding as known. If the config has a
 * `known` list, shows only the entry, since a second `known` key would replace the first.
 */
export function setAsideLine(identity: FindingIdentity, hasList: boolean): string {
  const entry = entrySource(identity, 'not fixed yet');
  return unwrapped(
    `${bold('Set aside:')}  ${hasList ? `add to known: ${entry}` : `known: [${entry}]`}`,
  );
}

/** Notes for the known findings that one run has hit, in its search or as its failure. */
export function knownNotes(
  known: readonly KnownFinding[] | undefined,
  result: Pick<RunResult, 'verdict' | 'rule' | 'identity' | 'known'>,
): string[] {
  return (withKnown(result, result, known).known ?? []).map(
    (one) => `${identityText(one)} is a known finding: ${knownEntryOf(known, one)!.reason}`,
  );
}
