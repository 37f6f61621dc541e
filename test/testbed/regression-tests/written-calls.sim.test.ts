/**
 * Proves that if a scenario lists commands and queries in `workload.calls`, clients send exactly
 * those, at the listed times, and no random ones.
 */
import { defineMachine, simulate, table } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { readScenario } from '../../../sim/src/index.ts';

const version = (more = {}, notes = () => new Map()) =>
  defineMachine({
    state: () => ({ notes: notes() }),
    commands: {
      note: { input: z.int().max(9), run: ({ notes }, n, { time }) => void notes.set(n, time) },
      ...more,
    },
    queries: { count: ({ notes }) => notes.size },
  });
const run = (config, calls, faults = []) =>
  simulate(config, { name: 'written', workload: { for: '3s', clients: 2, calls }, faults }, 1);
const callsOf = ({ handlers }) =>
  Object.fromEntries(handlers.map((one) => [one.name, one.accepted]));

test.each([
  ['without tables', version()],
  ['with tables', version({}, table)],
])('a machine %s gets each call once, and in order', (_, machine) => {
  const calls = [
    { f: 'note', input: 1 },
    { f: 'note', input: 2 },
    { at: '1500ms', client: 3, f: 'count' },
    { at: '1600ms', f: 'note', input: 3 },
  ];
  // The storm raises the rate of random calls, but must not make scripted calls come early.
  const result = run(machine, calls, [{ at: '1s', 'client-storm': '300%', for: '200ms' }]);
  expect(result).toMatchObject({ verdict: 'pass', faults: { 'client-storm': 1 } });
  expect(callsOf(result).note).toBe(3);
  expect(result.history.find(({ f }) => f === 'count').output).toBe(2);
  expect(result.warnings).toBeUndefined();
});

test('a listed call causes a warning if its input is invalid, or if it is due after the run ends', () => {
  const calls = [
    { f: 'note', input: 10 },
    { f: 'note', input: 1 },
    { at: '4s', f: 'count' },
  ];
  const result = run(version(), calls);
  expect([result.verdict, callsOf(result).note]).toEqual(['pass', 1]);
  expect(result.warnings).toEqual([
    expect.stringMatching(/^workload.calls\[0\] was skipped, since the schema of note refuses 10/),
    'the run has ended before 1 of workload.calls were sent',
  ]);
});

test('during an upgrade, a call of a command that only the new version has waits for that version', () => {
  const config = { machine: version({ clear: ({ notes }) => notes.clear() }), before: version() };
  const result = run(config, [{ f: 'clear' }, { f: 'note', input: 1 }]);
  expect([result.verdict, callsOf(result).clear]).toEqual(['pass', 1]);
});

test.each([
  [{ f: 'nose', input: 1 }, 'the operation nose is gone; the definition has note, count'],
  [{ f: 'note' }, 'Give the input the shape'],
  [{ f: 'note', input: '1' }, 'Give the input the shape'],
  [{ f: 'count', input: 1 }, 'it takes no input'],
  [{ f: 'note', input: { $no: 1 } }, 'workload.calls[0]: '],
])("the scripted call %j is reported as a user's mistake", (call, reason) => {
  expect(run(version(), [call])).toMatchObject({
    verdict: 'mistake',
    reason: expect.stringContaining(reason),
  });
});

test('a scenario that lists calls is refused if its request rate is 0', () => {
  const { problems } = readScenario({
    name: 'idle',
    workload: { rate: 0, calls: [{ f: 'count' }] },
  });
  expect(problems).toMatchObject([{ path: ['workload', 'rate'] }]);
});
