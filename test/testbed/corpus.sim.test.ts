/**
 * Proves that results of many machines, merged in any order and any number of times, equal the
 * campaign of one machine. Gaps and disagreements are detected, and a corrupt file is refused with
 * its line number.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import * as fc from 'fast-check';
import { afterAll, describe, expect, test } from 'vitest';
import { missingFrom } from '../../packages/testbed/src/campaign/seeds.ts';
import { CampaignTally } from '../../packages/testbed/src/campaign/tally.ts';
import type { UnitResult } from '../../packages/testbed/src/campaign/unit.ts';
import { CORPUS_FORMAT, identityHash } from '../../packages/testbed/src/corpus/identity.ts';
import { judge } from '../../packages/testbed/src/corpus/judge.ts';
import {
  type CampaignLine,
  type CorpusLine,
  isTorn,
  parseLine,
  type SeedsLine,
} from '../../packages/testbed/src/corpus/line.ts';
import { merge } from '../../packages/testbed/src/corpus/merge.ts';
import { BLOCK, CorpusRecorder } from '../../packages/testbed/src/corpus/recorder.ts';
import { LIMIT_MAY_BE_WHY } from '../../sim/src/index.ts';
import { property } from '../tools/property.ts';
import { unitResult } from './unit-results.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-corpus-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function campaignOf(root = ''): CampaignLine {
  const scenarios = [{ file: 'story', hash: '0123456789abcdef', leavesAllToTheSeed: false }];
  const expected = { faults: ['crash'], rules: ['S1'], messages: [], sometimes: [] };
  const identity = { version: '1', commit: 'c', build: 'b', root, config: null, scenarios };
  const whole = { ...identity, expected };
  const id = identityHash(whole);
  return { corpus: CORPUS_FORMAT, type: 'campaign', id, ...whole, configFile: null };
}
const campaign = campaignOf();

const VERDICTS = ['pass', 'pass', 'pass', 'inconclusive', 'violation'] as const;

/** What seed number `seed` does: always the same. */
const resultOf = (seed: number): UnitResult =>
  unitResult(seed, {
    seed: String(seed),
    verdict: VERDICTS[(seed * 7) % 5]!,
    sentence: `s${seed % 3}`,
    check: 'S22.frame',
  });

const asking = (first: number, last: number, more = {}) => ({
  whole: { first, last },
  index: 1,
  count: 1,
  isOpenEnded: false,
  timeLimit: 2000,
  failOnUntested: false,
  ...more,
});

const linesIn = (file: string) => readFileSync(file, 'utf8').trimEnd().split('\n').map(parseLine);

/** The blocks that a machine writes for these seeds. */
function recorded(name: string, first: number, last: number): SeedsLine[] {
  const file = path.join(folder, name);
  const recorder = new CorpusRecorder(campaign, asking(first, last), file);
  for (let seed = first; seed <= last; seed += 1) recorder.take(seed, [resultOf(seed)]);
  recorder.flush();
  const [head, , ...lines] = linesIn(file);
  expect(head).toEqual(campaign);
  rmSync(file);
  return lines as SeedsLine[];
}

function merged(lines: readonly SeedsLine[]) {
  const { tally } = judge([campaign, ...lines], { scope: 'campaign', words: [] }).result;
  return { ...merge([campaign, ...lines]), tally };
}

describe('the merge of a shard', () => {
  /** Returns the verdicts of the shard and of the merge of its file. */
  function verdicts(asked, results, ending = {}, question = {}) {
    const file = path.join(folder, 'shard');
    const recorder = new CorpusRecorder(campaign, asked, file);
    const tally = new CampaignTally();
    for (const [at, one] of results.entries()) {
      const result = unitResult(at + 1, one);
      recorder.take(at + 1, [result]);
      tally.take(result);
    }
    const seeds = { first: 1, last: results.length };
    const own = recorder.end({ tally, seeds, beyond: [], interrupted: false, ...ending }, []);
    const stored = linesIn(file) as CorpusLine[];
    rmSync(file);
    return [
      judge(own, { scope: 'shard', words: [] }).verdict.exit,
      judge(stored, { scope: 'campaign', words: [], ...question }).verdict.exit,
    ];
  }
  const passes = (length: number) => Array.from({ length }, () => ({ verdict: 'pass' }));
  const broken = unitResult(1, { seed: '1+calm', verdict: 'violation', rule: 'paid' });
  const limited = { verdict: 'inconclusive', sentence: `${LIMIT_MAY_BE_WHY} "paid" was broken` };
  const undecided = { verdict: 'inconclusive', sentence: 'too many events' };

  test.each([
    ['ran out of time', {}, [0, 0]],
    ['was interrupted', { interrupted: true }, [130, 13]],
    ['hung', { beyond: [unitResult(4, { verdict: 'unfinished' })] }, [15, 15]],
    ['broke a rule without faults', { beyond: [broken], withoutFaults: broken }, [10, 10]],
    ['did so after a refusal', { withoutFaults: { ...broken, ...limited } }, [13, 13]],
    [
      'broke one after a refusal, in a seed that is not counted',
      { uncountedReasons: [limited.sentence] },
      [13, 13],
    ],
    ['gave up', { isFutile: true }, [13, 13]],
  ])('that %s', (_, ending, exits) => {
    expect(verdicts(asking(1, 9), passes(3), ending)).toEqual(exits);
  });

  test('is made up for by a command that runs its other seeds, and not by any earlier one', () => {
    const recordsOf = (asked, last: number, interrupted = false) => {
      const { first } = asked.whole;
      const recorder = new CorpusRecorder(campaign, asked);
      for (let seed = first; seed <= last; seed += 1) recorder.take(seed, [unitResult(seed)]);
      const tally = new CampaignTally();
      return recorder.end({ tally, seeds: { first, last }, beyond: [], interrupted }, []);
    };
    const stopped = recordsOf(asking(1, 9, { timeLimit: 3_600_000 }), 3, true);
    const exitWith = (other) =>
      judge([...stopped, ...other], { scope: 'campaign', words: [] }).verdict.exit;
    expect(exitWith(recordsOf(asking(4, 9), 9))).toBe(0);
    expect(exitWith(recordsOf(asking(1, 9), 5))).toBe(13);
    expect(exitWith(recordsOf(asking(1, 1e9, { isOpenEnded: true }), 5))).toBe(13);
  });

  test('demands the seeds of --seeds, also after a time limit', () => {
    const seeds = { first: 1, last: 9 };
    expect(verdicts(asking(1, 9), passes(3), {}, { seeds })).toEqual([0, 13]);
  });

  test('fails for one rule that was broken after a refusal, among any number of passes', () => {
    expect(verdicts(asking(1, 100), [undecided, ...passes(99)])).toEqual([0, 0]);
    expect(verdicts(asking(1, 100), [limited, ...passes(99)])).toEqual([13, 13]);
  });

  test('without --seeds, lets only the first seeds decide whether enough was tested', () => {
    const asked = asking(1, 1e9, { isOpenEnded: true, minSeeds: 8 });
    expect(verdicts(asked, [...passes(8), undecided, undecided])).toEqual([0, 0]);
    expect(verdicts(asked, [undecided, ...passes(99)])).toEqual([13, 13]);
  });
});

describe('merging', () => {
  property([
    fc.integer({ min: 1, max: 150 }),
    fc.uniqueArray(fc.integer({ min: 1, max: 400 }), { maxLength: 4 }),
    fc.array(fc.nat(), { maxLength: 12 }),
  ])(
    'gives the result of a single machine, in any order and with repeats',
    (first, cuts, shuffle) => {
      const last = first + 400;
      const ends = [...cuts].sort((a, b) => a - b).map((cut) => first + cut - 1);
      const shards: SeedsLine[] = [];
      let next = first;
      for (const end of [...ends, last]) {
        if (end >= next) shards.push(...recorded('shard', next, end));
        next = Math.max(next, end + 1);
      }
      const all = [...shards];
      for (const at of shuffle) all.splice(at % all.length, 0, shards[at % shards.length]!);
      const whole = new CampaignTally();
      for (let seed = first; seed <= last; seed += 1) whole.take(resultOf(seed));
      const { tally, covered, disagreements } = merged(all);
      const sorted = ({ simulated, operations, ...rest }: ReturnType<CampaignTally['record']>) => ({
        ...rest,
        simulated: [...simulated].sort((a, b) => a - b),
        operations: [...operations].sort((a, b) => a - b),
      });
      expect(sorted(tally.record())).toEqual(sorted(whole.record()));
      expect(covered).toEqual([{ first, last }]);
      expect(disagreements).toEqual([]);
    },
  );

  test('blocks end at the same seeds on every machine', () => {
    const lines = recorded('blocks', 10, 3 * BLOCK + 5);
    expect(lines.map(({ first, last }) => [first, last])).toEqual([
      [10, BLOCK - 1],
      [BLOCK, 2 * BLOCK - 1],
      [2 * BLOCK, 3 * BLOCK - 1],
      [3 * BLOCK, 3 * BLOCK + 5],
    ]);
  });

  test('a run that stopped earlier adds nothing to one that continued', () => {
    const part = recorded('part', 1, 30);
    const more = recorded('more', 1, 50);
    expect(merged([...part, ...more]).tally.units).toBe(50);
  });

  test('a failure counts even in a range that lies in another', () => {
    const [outer] = recorded('outer', 1, 50);
    const passing = { ...outer!, tally: { ...outer!.tally, failures: [] } };
    expect(merged([passing, ...recorded('inner', 1, 30)]).failures).toHaveLength(6);
  });

  test('the same seeds with other results are a finding', () => {
    const lines = recorded('one', 1, 20);
    const other = { ...lines[0]!, tally: { ...lines[0]!.tally, hash: 'ffffffffffffffff' } };
    const { disagreements, tally } = merged([...lines, other]);
    expect(disagreements).toHaveLength(1);
    expect(disagreements[0]).toContain('seeds 1..20 gave ');
    expect(tally.units).toBe(20);
  });

  test('inconsistent results are refused: overlaps, other campaigns and stray seeds', () => {
    const lines = [...recorded('a', 1, 20), ...recorded('b', 15, 30)];
    expect(() => merge([campaign, ...lines])).toThrow('1..20 and 15..30 overlap in part');
    expect(() => merge([campaign, campaignOf('night')])).toThrow(
      'other roots: (default) and night',
    );
    expect(() => merge([])).toThrow('hold no results');
    const stray = { ...lines[0]!, id: '00000000000000aa' };
    expect(() => merge([campaign, stray])).toThrow('belong to campaign 00000000000000aa');
  });

  property([fc.uniqueArray(fc.integer({ min: 0, max: 60 }))])(
    'missing seeds are exactly those that no block covers',
    (seeds) => {
      const sorted = [...seeds].sort((a, b) => a - b);
      const covered = sorted.map((seed) => ({ first: seed, last: seed }));
      const missing = missingFrom({ first: 5, last: 50 }, covered);
      const expected = Array.from({ length: 46 }, (_, n) => n + 5).filter(
        (n) => !seeds.includes(n),
      );
      const got = missing.flatMap(({ first, last }) =>
        Array.from({ length: last - first + 1 }, (_, n) => first + n),
      );
      expect(got).toEqual(expected);
    },
  );
});

test('a block that cannot be written is the only one lost, and is reported', () => {
  const file = path.join(folder, 'lost');
  const recorder = new CorpusRecorder(campaign, asking(1, 999), file);
  const take = (first: number, last: number): void => {
    for (let seed = first; seed <= last; seed += 1) recorder.take(seed, [resultOf(seed)]);
  };
  take(1, BLOCK - 1);
  expect(recorder.problem).toBeNull();
  const text = readFileSync(file, 'utf8');
  rmSync(file);
  mkdirSync(file);
  take(BLOCK, 3 * BLOCK - 1);
  expect(recorder.problem).toBe(
    `--results ${file} cannot be written: it is a folder; name a file. ` +
      'It lacks results: run this command again.',
  );
  rmSync(file, { recursive: true });
  writeFileSync(file, `${text}{"corpus":1,"ty`);
  take(3 * BLOCK, 3 * BLOCK);
  recorder.flush();
  const lines = readFileSync(file, 'utf8').trimEnd().split('\n').map(parseLine);
  const [, , first, torn, last] = lines;
  expect(lines).toHaveLength(5);
  expect([first, torn, last]).toMatchObject([
    { first: 1, last: BLOCK - 1 },
    { error: expect.any(String) },
    { first: 3 * BLOCK },
  ]);
});

describe('a line', () => {
  test('that was cut off ends before the next one begins', () => {
    const file = path.join(folder, 'torn');
    writeFileSync(file, `${JSON.stringify(campaign)}\n{"corpus":2,"type":"se`);
    new CorpusRecorder(campaign, asking(1, 999), file);
    const lines = readFileSync(file, 'utf8').trimEnd().split('\n');
    expect(lines.map((text) => 'error' in parseLine(text))).toEqual([false, true, false, false]);
  });

  const [line] = recorded('line', 1, 5) as [SeedsLine];
  test('that was cut off is distinguished from one that was changed, wherever the cut was', () => {
    for (const text of [campaign, line].map((whole) => JSON.stringify(whole))) {
      expect(isTorn(text)).toBe(false);
      for (let at = 1; at < text.length; at += 1)
        expect(isTorn(text.slice(0, at)), text[at]).toBe(true);
      expect(isTorn(text.replace('"corpus":', '"corpus";'))).toBe(false);
    }
    expect(isTorn('results')).toBe(false);
  });

  test('of a failed protocol is read back with the definition of its rule', () => {
    const file = path.join(folder, 'definition');
    const recorder = new CorpusRecorder(campaign, asking(1, 999), file);
    const failed = {
      verdict: 'violation',
      rule: 'agreement',
      definition: 'All decide alike.',
    } as const;
    recorder.take(1, [unitResult(1, failed)]);
    recorder.flush();
    const [, , text = ''] = readFileSync(file, 'utf8').split('\n');
    expect(parseLine(text)).toMatchObject({ tally: { failures: [failed] } });
  });

  test.each<[string, unknown, string]>([
    ['no JSON', '{', 'is not JSON'],
    ['something else', { results: 1 }, 'is not a line of a file that `fuzz --results` wrote'],
    ['null', null, 'is not a line'],
    ['a later format', { ...line, corpus: 4 }, 'has format 4; this seedraft reads 2 and 3'],
    [
      'a format that does not say what is expected',
      { ...line, corpus: 1 },
      'merge these files with the version that wrote them, or run their seeds again',
    ],
    ['a missing count', { ...line, tally: {} }, 'tally.hash'],
    ['an unknown key', { ...line, more: 1 }, 'is invalid'],
    [
      'a count that was changed',
      { ...line, tally: { ...line.tally, passed: 9 } },
      'does not add up',
    ],
    ['no seeds', { ...line, last: 0 }, 'covers no seed'],
    [
      'a campaign under another id',
      { ...campaign, root: 'x' },
      'an id that does not match its campaign',
    ],
  ])('%s is refused', (_, value, sentence) => {
    const text = typeof value === 'string' ? value : JSON.stringify(value);
    expect(parseLine(text)).toEqual({ error: expect.stringContaining(sentence) });
  });
});
