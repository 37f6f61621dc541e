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
import { CampaignTally } from '../../packages/testbed/src/campaign/tally.ts';
import type { UnitResult } from '../../packages/testbed/src/campaign/unit.ts';
import {
  BLOCK,
  type CampaignLine,
  CORPUS_FORMAT,
  identityHash,
  isTorn,
  parseLine,
  type SeedsLine,
} from '../../packages/testbed/src/corpus/line.ts';
import { merge, missingFrom } from '../../packages/testbed/src/corpus/merge.ts';
import { CorpusRecorder } from '../../packages/testbed/src/corpus/recorder.ts';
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

/** The lines that a machine writes for these seeds. */
function recorded(name: string, first: number, last: number): SeedsLine[] {
  const file = path.join(folder, name);
  const recorder = new CorpusRecorder(file, campaign);
  for (let seed = first; seed <= last; seed += 1) recorder.take(seed, [resultOf(seed)]);
  recorder.flush();
  const [head, ...lines] = readFileSync(file, 'utf8').trimEnd().split('\n').map(parseLine);
  expect(head).toEqual(campaign);
  rmSync(file);
  return lines as SeedsLine[];
}

function merged(lines: readonly SeedsLine[]) {
  const merging = merge([campaign], lines);
  if (!merging.ok) throw new Error(merging.message);
  return merging.merged;
}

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
      const { tally, covered, sums, disagreements } = merged(all);
      const sorted = ({ simulated, operations, ...rest }: ReturnType<CampaignTally['record']>) => ({
        ...rest,
        simulated: [...simulated].sort((a, b) => a - b),
        operations: [...operations].sort((a, b) => a - b),
      });
      expect(sorted(tally.record())).toEqual(sorted(whole.record()));
      expect(covered).toEqual([{ first, last }]);
      expect(disagreements).toEqual([]);
      const again = merged(sums.map((sum) => parseLine(JSON.stringify(sum)) as SeedsLine));
      expect(sorted(again.tally.record())).toEqual(sorted(whole.record()));
      expect(sums).toHaveLength(1);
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

  test('merged results keep the gaps of their parts', () => {
    const { sums } = merged([...recorded('low', 1, 20), ...recorded('high', 25, 30)]);
    expect(sums.map(({ first, last, tally }) => [first, last, tally.units])).toEqual([
      [1, 20, 20],
      [25, 30, 6],
    ]);
    expect(merged([...sums, ...recorded('hole', 21, 24)]).covered).toEqual([
      { first: 1, last: 30 },
    ]);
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
    expect(merge([campaign], lines)).toMatchObject({
      ok: false,
      message: expect.stringContaining('1..20 and 15..30 overlap in part'),
    });
    expect(merge([campaign, campaignOf('night')], [])).toMatchObject({
      ok: false,
      message: expect.stringContaining('other roots: (default) and night'),
    });
    expect(merge([], [])).toMatchObject({ ok: false });
    const stray = { ...lines[0]!, id: '00000000000000aa' };
    expect(merge([campaign], [stray])).toMatchObject({ ok: false });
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
  const recorder = new CorpusRecorder(file, campaign);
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
      `The file lacks ${2 * BLOCK} seeds, from seed ${BLOCK} on: run them again.`,
  );
  rmSync(file, { recursive: true });
  writeFileSync(file, `${text}{"corpus":1,"ty`);
  take(3 * BLOCK, 3 * BLOCK);
  recorder.flush();
  const lines = readFileSync(file, 'utf8').trimEnd().split('\n').map(parseLine);
  const [, first, torn, last] = lines;
  expect(lines).toHaveLength(4);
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
    new CorpusRecorder(file, campaign);
    const lines = readFileSync(file, 'utf8').trimEnd().split('\n');
    expect(lines.map((text) => 'error' in parseLine(text))).toEqual([false, true, false]);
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
    const recorder = new CorpusRecorder(file, campaign);
    const failed = {
      verdict: 'violation',
      rule: 'agreement',
      definition: 'All decide alike.',
    } as const;
    recorder.take(1, [unitResult(1, failed)]);
    recorder.flush();
    const [, text = ''] = readFileSync(file, 'utf8').split('\n');
    expect(parseLine(text)).toMatchObject({ tally: { failures: [failed] } });
  });

  test.each<[string, unknown, string]>([
    ['no JSON', '{', 'is not JSON'],
    ['something else', { results: 1 }, 'is not a line of a file that `fuzz --results` wrote'],
    ['null', null, 'is not a line'],
    ['a later format', { ...line, corpus: 3 }, 'has format 3; this seedraft reads 2'],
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
