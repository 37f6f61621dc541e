/**
 * Reports a campaign as JUnit XML for CI systems: a test suite for each scenario, with one test for
 * all runs that passed, one for each failure, and a skipped one for inconclusive runs. A failure's
 * test is named after its finding. Results of the whole campaign have a suite of their own, with a
 * skipped test for each untested part and each known finding.
 */

import { stripVTControlCharacters } from 'node:util';
import { identityText } from '../../../../sim/src/index.ts';
import { EXIT } from '../../../support/src/index.ts';
import type { DetailedFailure } from '../campaign/failure-detail.ts';
import type { ScenarioCounts } from '../campaign/tally.ts';
import { isFinding, kindOf } from '../campaign/unit.ts';
import type { CampaignReport } from './campaign-report.ts';
import { failureText } from './failure.ts';
import { knownCounts, knownText } from './known.ts';
import { wrap } from './layout.ts';
import { untestedText, waiverLines } from './untested.ts';
import { XmlElement } from './xml.ts';

/** Exit codes with which a campaign can fail although no single run failed. */
const CAMPAIGN_FAILURES = [
  EXIT.inconclusive,
  EXIT.vacuity,
  EXIT.interrupted,
  EXIT.nondeterminism,
] as const;

export function junitXml(report: CampaignReport): string {
  const { result, failures } = report;
  const names = new Set([
    ...Object.keys(result.tally.scenarios),
    ...failures.map(({ unit }) => unit.scenario),
  ]);
  const root = new XmlElement('testsuites', {
    name: 'seedraft',
    time: result.wallSeconds.toFixed(3),
  });
  for (const name of [...names].sort()) {
    const failed = failures.filter(({ unit }) => unit.scenario === name);
    addScenarioSuite(root, name, result.tally.scenarios[name], failed, report);
  }
  addCampaignSuite(root, report);
  return root.toDocument();
}

function addScenarioSuite(
  root: XmlElement,
  name: string,
  counts: ScenarioCounts = { runs: 0, inconclusive: 0, simulatedMicros: 0 },
  failed: readonly DetailedFailure[],
  { seeds, result }: CampaignReport,
): void {
  // `failed` may be incomplete, so also count the failures in the campaign's totals. The report
  // omits a failed run if the search without a cluster found the same bug.
  const tallied = result.tally.failures.filter(({ scenario }) => scenario === name).length;
  const counted = Math.min(Math.max(failed.length, tallied), counts.runs);
  const passed = counts.runs - counts.inconclusive - (counts.known ?? 0) - counted;
  const skipped = counts.inconclusive > 0 ? 1 : 0;
  const tests = (passed > 0 ? 1 : 0) + skipped + failed.length;
  const node = root.add('testsuite', { name, tests, failures: failed.length, errors: 0, skipped });

  const test = (title: string): XmlElement =>
    node.add('testcase', { classname: `seedraft.${name}`, name: title });
  if (passed > 0) test(`seeds ${seeds}: ${passed} of ${counts.runs} runs passed`);
  if (skipped > 0) {
    const message = `${counts.inconclusive} runs were inconclusive`;
    test(`seeds ${seeds}: ${counts.inconclusive} inconclusive`).add('skipped', { message });
  }
  for (const failure of failed) {
    const { unit } = failure;
    const type = unit.rule ?? unit.verdict;
    const message = `${type}: ${unit.sentence ?? 'no reason was given'}`;
    const text = stripVTControlCharacters(
      wrap(failureText({ ...unit, ...failure }, true), Infinity),
    );
    const finding = isFinding(unit) ? `: ${kindOf(unit)}` : '';
    test(`seed ${unit.seed}${finding}`).add('failure', { type, message }, text);
  }
}

/** Adds a suite for the campaign itself. Without it, a campaign-level failure would look green. */
function addCampaignSuite(root: XmlElement, report: CampaignReport): void {
  const { verdict, failures, result } = report;
  const hasFailed =
    CAMPAIGN_FAILURES.some((code) => code === verdict.exit) && failures.length === 0;
  const { untested } = verdict;
  const skipped = [
    ...untested.map((part) => ({ name: untestedText(part), message: part.sentence })),
    ...knownCounts(report).map((one) => ({
      name: `known: ${identityText(one.identity)}`,
      message: knownText(one),
    })),
  ];
  const node = root.add('testsuite', {
    name: 'campaign',
    tests: 1 + skipped.length,
    failures: hasFailed ? 1 : 0,
    errors: 0,
    skipped: skipped.length,
  });
  const test = node.add('testcase', {
    classname: 'seedraft.campaign',
    name: `campaign hash ${result.tally.hash}`,
  });
  for (const { name, message } of skipped)
    node.add('testcase', { classname: 'seedraft.campaign', name }).add('skipped', { message });
  if (!hasFailed) return;
  const text = [...untested.map(untestedText), ...waiverLines(untested)].join('\n');
  test.add('failure', { type: `exit ${verdict.exit}`, message: verdict.message }, text);
}
