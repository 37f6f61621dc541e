/**
 * Proves that valid flags are parsed correctly, and that the error for an invalid one names the
 * flag and what it accepts.
 */
import { describe, expect, test } from 'vitest';
import { nearest } from '../../../packages/basics/src/nearest.ts';
import { parseWorkers, shardOf } from '../../../packages/seedraft/src/cli/shared/arguments.ts';
import { parseTime } from '../../../packages/seedraft/src/cli/shared/time.ts';
import { UsageError } from '../../../packages/support/src/exit-codes.ts';
import { compareRules, RULE_DEFINITIONS } from '../../../packages/testbed/src/rules.ts';

test.each([
  ['60s', 60_000],
  ['90', 90_000],
  ['1.5s', 1_500],
  ['2m', 120_000],
  ['1h', 3_600_000],
  ['250ms', 250],
  ['1.5d', 129_600_000],
  ['250us', 1],
])('--for %s is parsed', (text, milliseconds) => {
  expect(parseTime('--for', text)).toBe(milliseconds);
});

describe('refused', () => {
  test.each(['-1s', '0s', '0', '', 's', '1m30s', '1min', '1 s s', 'NaN', 'Infinity', '1e3s'])(
    '--for %j',
    (text) => {
      expect(() => parseTime('--for', text)).toThrow(UsageError);
      expect(() => parseTime('--for', text)).toThrow(`--for ${text}: give a time`);
    },
  );
  test.each(['0', '-1', '1.5', '257', 'two', '', '0x2', '1e1'])('--workers %j', (text) => {
    expect(() => parseWorkers(text)).toThrow(`--workers ${text}:`);
  });
  test.each(['0/3', '4/3', '1/0', '1', '1/', '-1/2', 'a/b'])('--shard %j', (text) => {
    expect(() => shardOf('10', text)).toThrow(`--shard ${text}:`);
  });
  test('--shard into more parts than there are seeds', () => {
    expect(() => shardOf(undefined, '1/1000')).toThrow('at most 999 shards');
    expect(() => shardOf('2', '1/3')).toThrow('fewer seeds than shards');
  });
});

test('--workers and --seeds have defaults', () => {
  expect(parseWorkers(undefined)).toBeGreaterThan(0);
  expect(shardOf(undefined, undefined).whole.first).toBe(1);
  expect(shardOf('5..14', '2/2')).toEqual({ whole: { first: 5, last: 14 }, index: 2, count: 2 });
});

test('rules are listed in the order in which users meet them', () => {
  const ids = RULE_DEFINITIONS.map(({ id }) => id);
  expect(ids.slice(0, 2)).toEqual(['S1', 'S2']);
  expect(ids.slice(ids.indexOf('S28')).join(' ')).toMatch(/^S28 S29( S3\d)* LIN L1 /);
  expect(['L1', 'S10', 'LIN', 'S9'].sort(compareRules)).toEqual(['S9', 'S10', 'LIN', 'L1']);
});

test.each([
  ['paper/figre-8', 'paper/figure-8'],
  ['figure-8', 'paper/figure-8'],
  ['figure8', 'paper/figure-8'],
  ['deaf', 'elections/deaf-leader'],
  ['elections/def-leader', 'elections/deaf-leader'],
])('%s is recognised as a misspelling of %s', (written, meant) => {
  const known = ['calm', 'paper/figure-7', 'paper/figure-8', 'elections/deaf-leader'];
  expect(nearest(written, known)).toBe(meant);
  expect(nearest('xyz', known)).toBeNull();
});
