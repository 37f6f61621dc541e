/**
 * Reports a campaign as JUnit XML for CI systems: a test suite for each scenario, with one test for
 * all runs that passed, one for each failure, and a skipped one for inconclusive runs. A failure's
 * test is named after its finding. Results of the whole campaign have a suite of their own, with a
 * skipped test for each untested part and each known finding.
 */

import { stripVTControlCharacters } from 'node:util';
import { create, type XMLElement } from 'xmlbuilder';
import { identityText } from '#simulator';
import { EXIT } from '#support/exit-codes';
import { masked } from '#support/secrets/masked';
import type { DetailedFailure } from '../campaign/failure-detail.ts';
import type { ScenarioCounts } from '../campaign/tally.ts';
import { isFinding, kindOf } from '../campaign/unit.ts';
import type { CampaignReport } from './campaign-report.ts';
import { failureText } from './failure.ts';
import { knownCounts, knownText } from './known.ts';
import { wrap } from './layout.ts';
import { untestedText, waiverLines } from './untested.ts';

/** Exit codes with which a campaign can fail although no single run failed. */
const CAMPAIGN_FAILURES = [
  EXIT.inconclusive,
  EXIT.vacuity,
  EXIT.interrupted,
  EXIT.nondeterminism,
] as const;

const NOT_IN_XML = /[^\t\n\r -\uD7FF\uE000-\uFFFD\u{10000}-\u{10FFFF}]/gu;

/** Methods of xmlbuilder's stringifier. */
type Escapes = Record<'textEscape' | 'attEscape', (text: string) => string>;

export function testSuites(): XMLElement {
  // With half a surrogate pair, xmlbuilder's `invalidCharReplacement` also replaces the character
  // before it, which may be the semicolon of an entity.
  const assertLegalChar = (text: string): string => text.replace(NOT_IN_XML, '\uFFFD');
  // Secrets are masked before they are escaped.
  const stringify = {
    assertLegalChar,
    text(this: Escapes, value: unknown): string {
      return assertLegalChar(this.textEscape(masked(String(value))));
    },
    attValue(this: Escapes, value: unknown): string {
      return assertLegalChar(this.attEscape(masked(String(value))));
    },
  };
  const options: object = { stringify };
  return create('testsuites', { encoding: 'UTF-8' }, {}, options).att({ name: 'seedraft' });
}

export function junitXml(report: CampaignReport): string {
  const { result, failures } = report;
  const names = new Set([
    ...Object.keys(result.tally.scenarios),
    ...failures.map(({ unit }) => unit.scenario),
  ]);
  const root = testSuites().att({ time: result.wallSeconds.toFixed(3) });
  for (const name of [...names].sort()) {
    const failed = failures.filter(({ unit }) => unit.scenario === name);
    addScenarioSuite(root, name, result.tally.scenarios[name], failed, report);
  }
  addCampaignSuite(root, report);
  return `${root.end({ pretty: true })}\n`;
}

function addScenarioSuite(
  root: XMLElement,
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
  const node = root.ele('testsuite', { name, tests, failures: failed.length, errors: 0, skipped });

  const test = (title: string): XMLElement =>
    node.ele('testcase', { classname: `seedraft.${name}`, name: title });
  if (passed > 0) test(`seeds ${seeds}: ${passed} of ${counts.runs} runs passed`);
  if (skipped > 0) {
    const message = `${counts.inconclusive} runs were inconclusive`;
    test(`seeds ${seeds}: ${counts.inconclusive} inconclusive`).ele('skipped', { message });
  }
  for (const failure of failed) {
    const { unit } = failure;
    const type = unit.rule ?? unit.verdict;
    const message = `${type}: ${unit.sentence ?? 'no reason was given'}`;
    const text = stripVTControlCharacters(
      wrap(failureText({ ...unit, ...failure }, true), Infinity),
    );
    const finding = isFinding(unit) ? `: ${kindOf(unit)}` : '';
    test(`seed ${unit.seed}${finding}`).ele('failure', { type, message }, text);
  }
}

/** Adds a suite for the campaign itself. Without it, a campaign-level failure would look green. */
function addCampaignSuite(root: XMLElement, report: CampaignReport): void {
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
  const node = root.ele('testsuite', {
    name: 'campaign',
    tests: 1 + skipped.length,
    failures: hasFailed ? 1 : 0,
    errors: 0,
    skipped: skipped.length,
  });
  const test = node.ele('testcase', {
    classname: 'seedraft.campaign',
    name: `campaign hash ${result.tally.hash}`,
  });
  for (const { name, message } of skipped)
    node.ele('testcase', { classname: 'seedraft.campaign', name }).ele('skipped', { message });
  if (!hasFailed) return;
  const text = [...untested.map(untestedText), ...waiverLines(untested)].join('\n');
  test.ele('failure', { type: `exit ${verdict.exit}`, message: verdict.message }, text);
}
