/**
 * Proves: the fuzzer reaches seldom accepted commands and far timers, and names what it did not.
 */
import { defineMachine, reject, scenarioTests, simulate } from 'seedraft';
import { afterEach, expect, test, vi } from 'vitest';
import { z } from 'zod';
import { ExercisedSums, untestedOf } from '../../../packages/testbed/src/campaign/untested.ts';
import { SAMPLED, seatsWith } from '../../machine/fixtures.ts';
import { DAY, ledger } from '../../machine/ledger.ts';
import { simulate as struck } from '../../tools/struck.ts';

afterEach(() => void vi.restoreAllMocks());

const CALM = { name: 'calm', workload: { clients: 2, rate: 60, for: '1s' }, liveness: false };
const sentences = ({ untested }) => untested.map(({ sentence }) => sentence);
const counts = ({ handlers }) => Object.fromEntries(handlers.map((one) => [one.name, one]));

test('a ledger gets its captures, refunds and expiries, and the same again from the same seed', () => {
  const scenario = { ...SAMPLED, workload: { for: '1500ms', rate: 400 } };
  const result = simulate(ledger(7 * DAY), scenario, 1);
  expect(result).toMatchObject({ verdict: 'pass', untested: [] });
  const { capture, refund } = counts(result);
  for (const { accepted, rejected } of [capture, refund]) {
    expect(accepted / (accepted + rejected)).toBeGreaterThan(0.04);
  }

  const thorough = simulate(ledger(7 * DAY), { ...scenario, checks: 'all' }, 1);
  expect([thorough.events, thorough.handlers]).toEqual([result.events, result.handlers]);
});

test.each([60_000, DAY, 365 * DAY])('a timer that is %d ms away runs', (lifetime) => {
  const { check, sentence } = simulate(ledger(lifetime, true), SAMPLED, 1);
  expect([check, sentence]).toEqual([
    'MACHINE.invariant',
    expect.stringMatching(/^the timer expire/),
  ]);
});

test('a far timer runs although another is always due before it', () => {
  const every = (key, period) => ({
    at: (state) => state[key],
    run: (state) => void Object.assign(state, { [key]: state[key] + period }),
  });
  const machine = defineMachine({
    state: () => ({ tick: 60_000, nightly: DAY }),
    commands: { nothing: () => null },
    timers: { tick: every('tick', 60_000), nightly: every('nightly', DAY) },
  });
  expect(simulate(machine, SAMPLED, 1)).toMatchObject({ verdict: 'pass', untested: [] });
});

test('an entry counts once, however many members apply it', () => {
  const machine = defineMachine({
    state: () => ({ due: 100 }),
    commands: { nothing: () => null },
    timers: {
      once: { at: ({ due }) => due, run: (state) => void Object.assign(state, { due: undefined }) },
    },
  });
  const faults = [{ at: '600ms', crash: 'follower', restart: '10ms' }];
  const result = struck(machine, { ...CALM, faults }, 1);
  const { writes, open, info } = result.operations;
  expect(counts(result).once.accepted).toBe(1);
  expect(counts(result).nothing.accepted).toBeGreaterThanOrEqual(writes);
  expect(counts(result).nothing.accepted).toBeLessThanOrEqual(writes + open + info);
});

const unreachable = seatsWith(
  { redeem: { input: z.string(), run: () => reject('UNKNOWN_CODE') } },
  { timers: { never: { at: () => undefined, run() {} } } },
);

test('a result names the commands and timers that were not reached', () => {
  expect(sentences(simulate(unreachable, CALM, 1))).toEqual([
    expect.stringMatching(/^the command redeem was never accepted \(\d+ rejected\): UNKNOWN_CODE$/),
    'the timer never never ran',
  ]);
  const workload = () => ({ next: () => ({ f: 'cancel', input: 1 }) });
  expect(sentences(simulate({ machine: seatsWith(), workload }, CALM, 1))).toEqual([
    'the command book was never called',
    'the query taken was never called',
  ]);
});

test('a result names the written faults that never struck, and no drawn ones', () => {
  const faults = [
    { at: '1ms', crash: 'leader' },
    { at: '400ms', crash: 'random', when: 'joint', within: '100ms' },
    { at: '600ms', crash: 'random', when: 'persist-pending', restart: '10ms' },
  ];
  expect(sentences(simulate(seatsWith(), { ...CALM, faults }, 1))).toEqual([
    'the fault crash at 1ms never struck: it had no target, or its moment never came',
    'the fault crash at 400ms never struck: it had no target, or its moment never came',
  ]);
  expect(() => struck(seatsWith(), { ...CALM, faults }, 1)).toThrow(/crash at 1ms never struck/);

  const drawn = simulate(seatsWith(), SAMPLED, 1);
  expect([drawn.missedFaults.length > 0, drawn.untested]).toEqual([true, []]);
});

test('a fault that struck in one scenario does not stand for the same line of another', () => {
  const line = { id: 0, fault: 'crash', at: 1_000_000, notDue: 0 };
  const all = new ExercisedSums();
  all.add({ writtenFaults: [{ ...line, scenario: 'slow', struck: 0, missed: 1 }] });
  all.add({ writtenFaults: [{ ...line, scenario: 'calm', struck: 1, missed: 0 }] });
  expect(sentences({ untested: untestedOf(all.sums, true) })).toEqual([
    'the fault crash at 1s in slow never struck: it had no target, or its moment never came',
  ]);
});

test('test runners warn once all seeds have run, or get a failing test', () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  const options = { config: unreachable, seeds: 2 };
  for (const { run } of scenarioTests(CALM, options)) run();
  expect(warn.mock.calls.flat()).toEqual([
    expect.stringContaining('not tested: the command redeem'),
    expect.stringContaining('not tested: the timer never'),
  ]);

  const last = (config) => scenarioTests(CALM, { config, seeds: 1, failOnUntested: true }).at(-1);
  expect(last(unreachable).run).toThrow(/not tested: the command redeem/);
  expect(last(seatsWith()).run).not.toThrow();
});
