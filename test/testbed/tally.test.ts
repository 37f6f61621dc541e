/**
 * Proves that a campaign's counters and hash are independent of order, add up over shards, and
 * change with any run.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { CampaignTally } from '../../packages/testbed/src/campaign/tally.ts';
import type { UnitResult } from '../../packages/testbed/src/campaign/unit.ts';
import { property } from '../tools/property.ts';
import { unitResult } from './unit-results.ts';

function tallyOf(units: readonly UnitResult[]): CampaignTally {
  const tally = new CampaignTally();
  for (const unit of units) tally.take(unit);
  return tally;
}

const sum = (...hashes: string[]): string =>
  BigInt.asUintN(
    64,
    hashes.map((hash) => BigInt(`0x${hash}`)).reduce((a, b) => a + b),
  )
    .toString(16)
    .padStart(16, '0');

const verdicts = fc.constantFrom('pass', 'violation', 'liveness', 'inconclusive', 'error');
const units = fc
  .array(fc.record({ verdict: verdicts, hash: fc.stringMatching(/^[0-9a-f]{16}$/) }), {
    minLength: 1,
    maxLength: 30,
  })
  .map((all) => all.map((over, n) => unitResult(n, over as Partial<UnitResult>)));

property([units, fc.nat()])('order does not matter', (all, turn) => {
  const at = turn % all.length;
  const turned = [...all.slice(at), ...all.slice(0, at)];
  const [a, b] = [tallyOf(all), tallyOf(turned)];
  expect(b.hash).toBe(a.hash);
  expect([b.units, b.passed, b.inconclusive, b.events, b.faults]).toEqual([
    a.units,
    a.passed,
    a.inconclusive,
    a.events,
    a.faults,
  ]);
});

property([units, fc.nat()])('the hashes of two shards add up to that of both', (all, cut) => {
  const at = cut % all.length;
  const whole = tallyOf(all);
  expect(sum(tallyOf(all.slice(0, at)).hash, tallyOf(all.slice(at)).hash)).toBe(whole.hash);
});

property([units, fc.nat()])('one different run changes the hash', (all, place) => {
  const at = place % all.length;
  const other = all.map((unit, n) => (n === at ? { ...unit, hash: 'changed' } : unit));
  expect(tallyOf(other).hash).not.toBe(tallyOf(all).hash);
});

test('a tally has the totals that a campaign reports', () => {
  const tally = tallyOf([
    unitResult(0),
    unitResult(1, { verdict: 'violation', rule: 'S1' }),
    unitResult(2, { verdict: 'inconclusive', sentence: 'majority wiped' }),
    unitResult(3, { twice: true }),
    unitResult(4, { verdict: 'nondeterminism', twice: true }),
  ]);
  expect(tally).toMatchObject({ units: 5, passed: 2, inconclusive: 1, twice: 2, events: 510 });
  expect(tally.failures.map(({ unit }) => unit)).toEqual([1, 4]);
  expect(tally.reasons).toEqual({ 'majority wiped': 1 });
  expect(tally.undecided).toMatchObject([{ unit: 2, seed: '3', reason: 'majority wiped' }]);
  expect(tally.faults).toEqual({ crash: 5 });
  expect(tally.medianSimulatedSeconds).toBe(3);
  expect(tally.medianOperations).toBe(2);
});

test('medians are defined for an even count and for no values', () => {
  expect(tallyOf([unitResult(0), unitResult(3)]).medianSimulatedSeconds).toBe(2.5);
  expect(new CampaignTally().medianOperations).toBe(0);
});

test('medians keep four digits, so that a tally does not grow with its runs', () => {
  const runs = Array.from({ length: 2001 }, (_, n) => unitResult(n, { simulatedMicros: 5e6 + n }));
  const tally = tallyOf(runs);
  expect(new Set(tally.record().simulated)).toEqual(new Set([5e6, 5.001e6, 5.002e6]));
  expect([tally.medianSimulatedSeconds, tally.medianOperations]).toEqual([5.001, 1000]);
});
