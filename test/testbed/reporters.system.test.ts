/**
 * Proves that JUnit XML is well-formed, and that no text from a run can break out of workflow
 * commands or Markdown.
 */
import { stripVTControlCharacters } from 'node:util';
import * as fc from 'fast-check';
import { XMLParser, XMLValidator } from 'fast-xml-parser';
import { describe, expect, test } from 'vitest';
import {
  sanitize,
  sanitizeBlock,
  sanitizeJson,
  sanitizeLine,
} from '../../packages/support/src/escape.ts';
import type { CampaignProgress } from '../../packages/testbed/src/campaign/campaign.ts';
import type { DetailedFailure } from '../../packages/testbed/src/campaign/failure-detail.ts';
import { CampaignTally } from '../../packages/testbed/src/campaign/tally.ts';
import type { UnitResult } from '../../packages/testbed/src/campaign/unit.ts';
import { Unreached } from '../../packages/testbed/src/campaign/unreached.ts';
import { campaignVerdict } from '../../packages/testbed/src/campaign/verdict.ts';
import { campaignProgress } from '../../packages/testbed/src/reporters/campaign-progress.ts';
import type { CampaignReport } from '../../packages/testbed/src/reporters/campaign-report.ts';
import { campaignText } from '../../packages/testbed/src/reporters/campaign-text.ts';
import { annotations, stepSummary } from '../../packages/testbed/src/reporters/github.ts';
import { junitXml } from '../../packages/testbed/src/reporters/junit.ts';
import { anyCharacter } from '../tools/any-character.ts';
import { property } from '../tools/property.ts';
import { unitResult } from './unit-results.ts';

const EVIL = 'n1 said </failure> ]]> & "so"\u0000\u001b[31m\n::error::x | <b> `';

function reportOf(units: readonly UnitResult[], gaps: readonly string[] = []): CampaignReport {
  const tally = new CampaignTally();
  for (const unit of units) tally.take(unit);
  const result = { tally, interrupted: false, wallSeconds: 2, workers: 1 };
  const vacuity = {
    runs: 99,
    isEnforced: true,
    gaps: gaps.map((sentence) => ({ kind: 'fault', name: 'wipe', sentence })),
  };
  return {
    result,
    failures: tally.failures.map(
      (unit): DetailedFailure => ({
        unit,
        story: ['a'],
        folder: null,
        replay: 'r',
        picture: null,
        note: null,
      }),
    ),
    vacuity,
    verdict: campaignVerdict(result, tally.failures, vacuity, {
      strictness: 'full',
      scenarios: [],
    }),
    scenarios: 2,
    root: '',
    seeds: '1..4',
    missing: null,
    lineOf: () => 'line',
  };
}

const mixed = reportOf([
  unitResult(0),
  unitResult(1, { scenario: 'a/b' }),
  unitResult(2, { verdict: 'violation', rule: 'S5', sentence: EVIL }),
  ...Array.from({ length: 30 }, (_, n) => unitResult(10 + n)),
  unitResult(3, { verdict: 'inconclusive', sentence: 'a quorum was wiped' }),
]);

interface Case {
  readonly name: string;
  readonly failure?: { readonly type: string; readonly message: string; readonly text: string };
  readonly skipped?: unknown;
}
interface Suite {
  readonly name: string;
  readonly tests: string;
  readonly failures: string;
  readonly skipped: string;
  readonly testcase: readonly Case[];
}

function suitesOf(report: CampaignReport): Suite[] {
  const xml = junitXml(report);
  expect(XMLValidator.validate(xml)).toBe(true);
  const parser = new XMLParser({
    ignoreAttributes: false,
    attributeNamePrefix: '',
    textNodeName: 'text',
    isArray: (name) => name === 'testsuite' || name === 'testcase',
  });
  const { testsuites } = parser.parse(xml) as { testsuites: { testsuite: Suite[] } };
  return testsuites.testsuite;
}

describe('JUnit XML', () => {
  test('has a suite for each scenario, a test for each failure, and one for the campaign', () => {
    const [other, story, campaign] = suitesOf(mixed);
    expect(other).toMatchObject({ name: 'a/b', tests: '1', failures: '0' });
    expect(story).toMatchObject({ name: 'story', tests: '3', failures: '1', skipped: '1' });
    expect(story!.testcase.map(({ name }) => name)).toEqual([
      'seeds 1..4: 31 of 33 runs passed',
      'seeds 1..4: 1 inconclusive',
      'seed 3: S5',
    ]);
    expect(campaign).toMatchObject({ name: 'campaign', tests: '1', failures: '0' });
  });

  test("a failed run that a search's finding has replaced does not count as passed", () => {
    const [, story] = suitesOf({ ...mixed, failures: [] });
    expect(story!.testcase[0]!.name).toBe('seeds 1..4: 31 of 33 runs passed');
  });

  test('escapes any text', () => {
    const failure = suitesOf(mixed)[1]!.testcase[2]!.failure!;
    expect(failure.type).toBe('S5');
    expect(failure.message).toContain('n1 said </failure> ]]> & "so"');
    expect(failure.text).toContain('S5 State Machine Safety');
  });

  test('a campaign that fails as a whole is a failed test', () => {
    const report = reportOf([unitResult(0)], ['the fault wipe never occurred']);
    const [, campaign] = suitesOf(report);
    expect(campaign).toMatchObject({ failures: '1' });
    expect(campaign!.testcase[0]!.failure!.text).toMatch(
      /^not tested: the fault wipe never occurred\n.*waive: \{ 'fault wipe': /s,
    );
  });
});

test.each([
  [[], null, '18 runs, no complete seed'],
  [[unitResult(0), unitResult(1)], '1..1', '20 runs (2 in the totals), --seeds 1..1'],
])('after Ctrl-C the verdict counts every finished run (%#)', (units, seeds, text) => {
  const report = reportOf(units);
  const result = { ...report.result, interrupted: true, uncounted: 18 };
  for (const isVerbose of [false, true])
    expect(campaignText({ ...report, result, seeds }, isVerbose).replace(/\s+/g, ' ')).toContain(
      text,
    );
});

test('the progress line has the singular for one run', () => {
  const progress = { units: 1, failed: 0, wallSeconds: 10 } as CampaignProgress;
  expect(campaignProgress(progress, Infinity, 1)).toBe('10 s: 1 run, 0 failed');
  expect(campaignProgress(progress, 5, 1)).toBe('10 s: 1 of 5 runs, 0 failed');
});

describe('text of a pass', () => {
  const linesOf = (report: CampaignReport, isVerbose = false) =>
    stripVTControlCharacters(campaignText(report, isVerbose)).split('\n');

  test('says what was tried, the faults by name, and what no seed reached', () => {
    const tried = { clusters: 9, steps: 102, faults: { crash: 3, pause: 4 }, leaderChanges: 1 };
    const overview = {
      replay: 'again',
      isShort: true,
      gaps: ['the fault wipe never occurred', 'never seen: x'],
    };
    const report = { ...reportOf([unitResult(2, { tried })]), overview };
    expect(linesOf(report).slice(0, 6)).toEqual([
      'Tried:       9 clusters, 102 steps, 7 faults, 1 change of leader',
      'Simulated:   3 seconds, 2 acknowledged operations',
      'Faults:      4 pause, 3 crash',
      'Not reached: 2 kinds of faults, messages, rules and situations (--verbose)',
      'Replay one:  again',
      expect.stringMatching(/^note: only 1 run fit into the time.* a longer --for/),
    ]);
    expect(linesOf(reportOf([unitResult(2)])).join()).not.toContain('fit into the time');
    expect(linesOf(report, true)).toContain('Not reached: the fault wipe never occurred');
  });

  test('speaks of no cluster if there may be none', () => {
    const tried = { clusters: 1, steps: 2, faults: {} };
    expect(linesOf(reportOf([unitResult(2, { tried })]))[0]).toMatch(/^Tried: +1 run, 2 steps/);
  });

  test('does not deny the faults of single messages', () => {
    const unreached = new Unreached(['lossy.yaml']);
    const tried = { clusters: 1, steps: 2, faults: {} };
    unreached.take(unitResult(0, { tried, faults: { drop: 1 } }));
    expect(unreached.notes).toEqual([expect.stringContaining('disturbed only single messages')]);
  });

  test('gives many faults that never struck one line, so that they hide no command', () => {
    const missed = { scenario: 'story', at: 1000, struck: 0, missed: 1, notDue: 0 };
    const writtenFaults = [...'aaaaaaabbbcdefg'].map((fault, id) => ({ ...missed, id, fault }));
    const handlers = [{ kind: 'command' as const, name: 'book', accepted: 0, rejected: 0 }];
    const report = reportOf([unitResult(0, { writtenFaults, handlers })]);
    expect(linesOf(report).slice(0, 2)).toEqual([
      'not tested: 15 written faults never struck: 7 a, 3 b, 1 c, 1 d, 1 e, 2 others (--verbose)',
      'not tested: the command book was never called',
    ]);
    expect(linesOf(report, true).filter((line) => line.includes('never struck'))).toHaveLength(15);
  });
});

describe('text of a run', () => {
  const anything = fc.array(
    fc.oneof(
      fc.string({ unit: anyCharacter }),
      fc.constantFrom('::', '##', '[', '\n', ' ', '\u009b'),
    ),
  );
  /** Text that a CI runner would take as a command, and terminal control codes. */
  const isOrder = (line: string): boolean =>
    /^\s*::|##\[|[\p{Cc}\p{Bidi_Control}\u2028\u2029]/u.test(line);

  property([anything])('cannot inject CI commands, even when it is wrapped', (parts) => {
    const text = parts.join('');
    expect(sanitize(text).split(/[\n ]/).filter(isOrder)).toEqual([]);
    expect(isOrder(sanitizeLine(text))).toBe(false);
    expect(sanitizeBlock(text).split('\n').filter(isOrder)).toEqual([]);
    expect(isOrder(sanitizeJson({ text }))).toBe(false);
    expect(JSON.parse(sanitizeJson({ text }))).toEqual({ text });
  });

  test('is unchanged if it has no CI commands', () => {
    const text = 'n1 says "ä", a::b, c: 7@3 (1-2)\nand more';
    expect(sanitize(text)).toBe(text);
    expect(sanitizeBlock(text)).toBe(text.replace('\n', '\n  '));
    expect(sanitizeLine('\u0007\r\n\t\u001b[31m')).toBe('\\u0007\\r\\n\\t\\u001b[31m');
  });

  test('is escaped in the output of a campaign', () => {
    const shown = stripVTControlCharacters(
      campaignText(mixed, true) + campaignText(mixed, false),
    ).split('\n');
    expect(shown.filter(isOrder)).toEqual([]);
    expect(shown).toContain(
      'At t=3.000 s, event #101: n1 said </failure> ]]> & "so"\\u0000\\u001b[31m',
    );
  });
});

describe('GitHub', () => {
  test('an annotation is one line, whatever it says', () => {
    const lines = annotations(mixed);
    expect(lines).toHaveLength(1);
    expect(lines[0]).toMatch(/^::error title=S5%3A story%2C seed 3::n1 said /);
    expect(lines[0]).not.toContain('\n');
    expect(lines[0]).toContain('%0A\\::error::x');
    expect(lines[0]).toContain('Replay it: r');
  });

  test('annotations are empty on success, and name the campaign if it failed as a whole', () => {
    expect(annotations(reportOf([unitResult(0)]))).toEqual([]);
    const whole = annotations(reportOf([unitResult(0)], ['x']));
    expect(whole).toEqual([
      expect.stringMatching(/^::error title=seedraft::.*1 part was not tested/),
      '::warning title=not tested::x',
    ]);
  });

  test('the summary is a table that text cannot break', () => {
    const summary = stepSummary(mixed);
    const row = summary.split('\n').find((line) => line.includes('n1 said'))!;
    expect(row.split(/(?<!\\)\|/)).toHaveLength(7);
    expect(row).not.toContain('<b>');
    expect(summary).toContain('FAILED');
    expect(summary).toContain(mixed.result.tally.hash);
  });
});

test('the GitHub report shows which of the bugs listed as known occurred, and which did not', () => {
  const known = [
    { rule: 'LIN', reason: 'next week' },
    { rule: 'S5', reason: 'fixed' },
  ];
  const met = { verdict: 'known', known: [{ rule: 'LIN', operation: 'get' }] } as const;
  const report = { ...reportOf([unitResult(0, met), unitResult(1, met), unitResult(2)]), known };
  const texts = ['LIN in get, in 2 runs: next week', 'the known finding S5 did not occur'];
  expect(annotations(report)).toEqual(texts.map((text) => expect.stringContaining(text)));
  for (const text of texts) expect(stepSummary(report)).toContain(`\n- ${text}`);
  expect(stepSummary(mixed)).not.toContain('Known findings');
});
