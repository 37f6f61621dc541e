/** Proves which untested parts fail how many seeds, and what a waiver covers. */
import { expect, test } from 'vitest';
import { CampaignTally } from '../../packages/testbed/src/campaign/tally.ts';
import { FAILS_WITHOUT_FAULTS } from '../../packages/testbed/src/campaign/untested.ts';
import { campaignVerdict } from '../../packages/testbed/src/campaign/verdict.ts';
import {
  FULL_SEEDS,
  strictnessOf,
  unusedWaiverNotes,
} from '../../packages/testbed/src/campaign/waivers.ts';
import { validateWaivers } from '../../packages/testbed/src/config/known.ts';
import { unitResult } from './unit-results.ts';

const NO_GAPS = { runs: 0, isEnforced: false, gaps: [] };
const handler = (kind, name, accepted) => ({ kind, name, accepted, rejected: 0 });
const fault = (scenario, id, struck) => {
  return { scenario, id, fault: 'crash', at: id * 1e6, struck, missed: 1 - struck, notDue: 0 };
};
const part = (kind, tested = 0) => ({ kind, name: 'a', sentence: 'never', tested });

function tallyOf(...results) {
  const tally = new CampaignTally();
  for (const [unit, result] of results.entries()) tally.take({ ...unitResult(unit), ...result });
  return tally;
}

function verdictOf(tally, standard, deciding = tally) {
  const whole = { strictness: 'full', scenarios: [{ name: 'a' }], ...standard };
  return campaignVerdict({ tally, interrupted: false }, [], NO_GAPS, whole, deciding);
}

const REDEEM = { handlers: [handler('command', 'add', 1), handler('command', 'redeem', 0)] };

test.each([
  ['one of two commands', REDEEM, 0],
  ['every command', { handlers: [handler('command', 'add', 0), handler('query', 'get', 1)] }, 14],
  ['one of two faults', { writtenFaults: [fault('a', 1, 1), fault('a', 2, 0)] }, 0],
  ['every fault', { writtenFaults: [fault('a', 1, 0)] }, 14],
  ['a moment', { handlers: [handler('moment', 'late', 0)] }, 0],
  ['a branch', { handlers: [handler('branch', 'add.code', 0)] }, 14],
  ['a swarm', { parts: [part('swarm')] }, 0],
  ['a step', { parts: [part('step')] }, 14],
])('if %s is untested', (_, result, ofShort) => {
  const tally = tallyOf(result);
  const exitOf = (seeds, flags, waive) =>
    verdictOf(tally, { strictness: strictnessOf(seeds, [], flags), waive }).exit;
  expect(exitOf(FULL_SEEDS - 1, {})).toBe(ofShort);
  expect(exitOf(FULL_SEEDS, {})).toBe(14);
  expect(verdictOf(tally, { strictness: 'none' }).exit).toBe(0);
  expect(exitOf(1, { failOnUntested: true })).toBe(14);

  const [{ item }] = verdictOf(tally).untested;
  expect(exitOf(FULL_SEEDS, { failOnUntested: true }, { [item]: 'why' })).toBe(0);
  expect(exitOf(FULL_SEEDS, {}, { 'command other': 'why' })).toBe(14);
});

test('a scenario waives its own faults, and a command only together with all others', () => {
  const waive = { 'fault crash at 1s': 'why', 'command redeem': 'why' };
  const tally = tallyOf({ ...REDEEM, writtenFaults: [fault('a', 1, 0), fault('b', 1, 0)] });
  const waivedWith = (other) =>
    verdictOf(tally, { scenarios: [{ name: 'a', waive }, other] }).untested.map(
      (one) => one.waived,
    );
  expect(waivedWith({ name: 'b' })).toEqual(['why', undefined, undefined]);
  expect(waivedWith({ name: 'b', waive })).toEqual(['why', 'why', 'why']);
});

test('the waiver of a fault leaves out a fault of the same time with another target', () => {
  const writtenFaults = ['n1', 'n2'].map((target, id) => ({ ...fault('a', 1, 0), id, target }));
  const waive = { 'fault crash of n1 at 1s': 'why' };
  const { untested } = verdictOf(tallyOf({ writtenFaults }), { waive });
  expect(untested.map(({ waived }) => waived)).toEqual(['why', undefined]);
});

test('a waiver that names nothing gets a note after a full campaign, or if a part fails', () => {
  const notesOf = (strictness, waive) => {
    const standard = { strictness, waive, scenarios: [{ name: 'a' }] };
    return unusedWaiverNotes(verdictOf(tallyOf(REDEEM), standard), standard);
  };
  const [used, misspelt] = [{ 'command redeem': 'why' }, { 'command redem': 'why' }];
  const note = [expect.stringContaining('the waiver "command redem" names nothing')];
  expect(notesOf('full', { ...used, ...misspelt })).toEqual(note);
  expect(notesOf('strict', misspelt)).toEqual(note);
  expect([notesOf('full', used), notesOf('short', misspelt)]).toEqual([[], []]);
});

test('a shipped scenario among others neither fails nor stands in for the faults of the user', () => {
  const scenarios = [{ name: 'a' }, { name: 'shipped', isOneOfShipped: true }];
  const exitOf = (own, shipped, strictness) => {
    const tally = tallyOf({ writtenFaults: [fault('a', 1, own), fault('shipped', 1, shipped)] });
    return verdictOf(tally, { strictness, scenarios }).exit;
  };
  expect([exitOf(1, 0, 'full'), exitOf(1, 0, 'strict'), exitOf(0, 1, 'short')]).toEqual([
    0, 14, 14,
  ]);
});

test('the swarm of a shipped scenario among others fails only under --fail-on-untested', () => {
  const scenarios = [{ name: 'a', isOneOfShipped: true }];
  const exitOf = (strictness) =>
    verdictOf(tallyOf({ parts: [part('swarm')] }), { strictness, scenarios }).exit;
  expect([exitOf('full'), exitOf('strict')]).toEqual([0, 14]);
});

test('few seeds make a full campaign if their swarms have had enough runs', () => {
  const result = { tally: tallyOf(REDEEM), interrupted: false };
  const standard = { strictness: 'short', scenarios: [{ name: 'a' }] };
  const exitOf = (isEnforced) =>
    campaignVerdict(result, [], { ...NO_GAPS, isEnforced }, standard).exit;
  expect([exitOf(false), exitOf(true)]).toEqual([0, 14]);
});

test('later seeds of a plain campaign fill no gap, but their undecided history counts', () => {
  const redeemed = { handlers: [handler('command', 'redeem', 1)] };
  expect(verdictOf(tallyOf(REDEEM, redeemed)).exit).toBe(0);
  expect(verdictOf(tallyOf(REDEEM, redeemed), {}, tallyOf(REDEEM))).toMatchObject({
    exit: 14,
    message: expect.stringContaining('in the first 1 seeds'),
  });

  const passes = Array(999).fill({});
  const undecided = { verdict: 'inconclusive', sentence: 'linearizability undecided: too long' };
  expect(verdictOf(tallyOf(...passes, undecided), {}, tallyOf(...passes)).exit).toBe(13);
});

test.each([
  [[FAILS_WITHOUT_FAULTS], 3, 13],
  [[FAILS_WITHOUT_FAULTS], 2, 0],
  [[], 3, 0],
])('with %j, and %i failed operations beside 2 others: %i', (parts, failed, exit) => {
  const outcomes = [{ operation: 'pay', ok: 2, failed, open: 0, errors: [] }];
  expect(verdictOf(tallyOf({ parts, outcomes }), { strictness: 'short' }).exit).toBe(exit);
});

test('seeds that search a machine make a full campaign sooner', () => {
  const scenarios = [{ name: 'a' }, { name: 'machine', hasSearch: true }];
  expect([7, 8].map((seeds) => strictnessOf(seeds, scenarios, {}))).toEqual(['short', 'full']);
});

test('a scenario that rare ones replace needs more seeds for a full campaign', () => {
  const scenarios = [{ name: 'a' }, { name: 'mixed', hasRare: true }];
  expect([255, 256].map((seeds) => strictnessOf(seeds, scenarios, {}))).toEqual(['short', 'full']);
});

test('a waiver needs a reason', () => {
  expect(validateWaivers({ 'command redeem': 'why' })).toBeNull();
  expect(validateWaivers(['command redeem'])).toContain('a reason for each name');
  for (const reason of [true, ' '])
    expect(validateWaivers({ 'command redeem': reason })).toContain('needs a reason');
});
