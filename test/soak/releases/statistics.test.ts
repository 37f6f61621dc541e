/**
 * Proves that the comparison of releases computes failure rates and outages correctly, and
 * distinguishes a real regression from noise.
 */
import seedrandom from 'seedrandom';
import { expect, test } from 'vitest';
import { MEASURES } from './measures.ts';
import { LOAD_BEGINS, RUN_ENDS, timeoutOf } from './setting.ts';
import { isWorse, leastPairs, pValue } from './statistics.ts';

const differing = (candidate) => ({ baseline: candidate.map(() => 0), candidate, margin: 1 });

test.each([
  [[1, 2, 3], 1 / 8],
  [[-1, 2, 3], 2 / 8],
  [[1, 2, -3], 5 / 8],
  [[0, 0, 50], 1 / 2],
  [[-1, -2], 1],
])('the differences %j have the p-value %d', (differences, expected) => {
  expect(pValue(differing(differences))).toBe(expected);
});

test('a finding needs enough pairs for the number of suspects, and exceeds the margin', () => {
  const judge = (pairs, by) => isWorse(differing(Array(pairs).fill(by)), 20);
  expect(judge(leastPairs(20), 2)).toBe(true);
  expect(judge(leastPairs(20) - 1, 2)).toBe(false);
  expect(judge(100, 0.9)).toBe(false);
});

test('rare long outages on both sides are noise, and more frequent ones are a finding', () => {
  const random = seedrandom('outages');
  const outages = (share) =>
    Array.from({ length: 30 }, () => random() + (random() < share ? 8 : 1));
  const findings = (trials, share) =>
    Array.from({ length: trials }).filter(() =>
      isWorse({ baseline: outages(0.2), candidate: outages(share), margin: 1 }, 1),
    ).length;
  expect(findings(200, 0.2)).toBeLessThanOrEqual(5);
  expect(findings(20, 0.8)).toBeGreaterThanOrEqual(18);
});

test('a late or missing answer is a failure, and an outage may last to the end of the run', () => {
  const began = LOAD_BEGINS;
  const operations = [
    { outcome: 'ok', began, ended: began + 1000 },
    { outcome: 'ok', began, ended: began + timeoutOf('write') + 1 },
    { outcome: 'failed', began, ended: began + 2000 },
    { outcome: 'open', began: began + 3000, ended: null },
  ];
  const seconds = (RUN_ENDS - LOAD_BEGINS) / 1000;
  expect(MEASURES.map(({ of }) => of(operations))).toEqual([75, seconds - 3]);
  expect(MEASURES.map(({ of }) => of(operations.slice(0, 2)))).toEqual([50, 1]);
  expect(MEASURES.map(({ of }) => of([]))).toEqual([100, seconds]);
});
