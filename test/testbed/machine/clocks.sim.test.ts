/**
 * Proves that `Date` in a handler shows the member's own skewed clock, that the handler's `time`
 * does not, and that the checks accept both.
 */
import { randomUUIDv7 } from 'node:crypto';
import { defineMachine, parseScenario, simulate, table, testMachine } from 'seedraft';
import { expect, test } from 'vitest';
import { systemOf } from '../../../packages/testbed/src/config/define.ts';
import { defineScenario, record, scenarioToPlan, subjectOf } from '../../../sim/src/index.ts';
import { withSomeSeed } from '../../tools/seeds.ts';

const feed = (stamp: (time: number) => number) =>
  defineMachine({
    state: () => ({ rows: table(), previous: 0, last: 0 }),
    commands: {
      post(state, _, { time }) {
        [state.previous, state.last] = [state.last, stamp(time)];
      },
    },
    invariants: { ordered: ({ previous, last }) => previous <= last },
  });

const step = (at: string, member: string, by: string) => ({ at, 'wall-clock-step': member, by });
const scenarioWith = (voters: number, ...faults: object[]) => ({
  name: 'skew',
  cluster: { voters },
  workload: { for: '2s', rate: 40 },
  faults,
});
const STEPPED = scenarioWith(3, step('900ms', 'leader', '-1500ms'));
const RESTARTED = scenarioWith(1, { at: '1200ms', crash: 'n1', restart: '20ms' });

function diagnosisOf(machine, scenario, seed: string) {
  const own = systemOf({ machine });
  const plan = scenarioToPlan(defineScenario(scenario), seed, subjectOf(own));
  return record(plan, { own }).recording.header.diagnosis;
}

test.each([
  ['Date.now', () => Date.now(), STEPPED],
  [
    'new Date',
    () => Date.parse(new Date().toISOString()),
    scenarioWith(3, { every: '500ms', transfer: 'follower' }),
  ],
  ['Temporal.Now', () => Temporal.Now.zonedDateTimeISO().epochMilliseconds, STEPPED],
  ['a UUID v7', () => Number.parseInt(randomUUIDv7().replace('-', '').slice(0, 12), 16), STEPPED],
  ['performance.now', () => performance.now(), RESTARTED],
  ['hrtime', () => Number(process.hrtime.bigint()), RESTARTED],
])('%s goes back in a cluster and in the search, and time is the remedy', (_, clock, scenario) => {
  for (const suffix of ['', '+search']) {
    const found = withSomeSeed('a clock that goes back', 1, (seed) =>
      diagnosisOf(feed(clock), scenario, seed + suffix),
    );
    expect(found.details.join()).toMatch(/clock skew.*\{ time \}/);
  }
});

test('Temporal.Now shows the date of a handler, in UTC unless it is given a zone', () => {
  const { Now } = Temporal;
  const read = () => [
    new Date().toISOString(),
    Now.timeZoneId(),
    ...[Now.plainDateTimeISO(), Now.plainDateISO('+13:00'), Now.plainTimeISO('+02:00')].map(String),
    Now.instant().epochMilliseconds - Date.now(),
  ];
  const app = testMachine(defineMachine({ state: () => ({ rows: table() }), commands: { read } }));
  expect(app.commands.read()).toEqual([
    '2030-01-01T12:00:00.000Z',
    'UTC',
    '2030-01-01T12:00:00',
    '2030-01-02',
    '14:00:00',
    0,
  ]);
});

test('the printed test has the one skew that matters, and passes with time', () => {
  const { body } = diagnosisOf(
    feed(() => Date.now()),
    STEPPED,
    '1+search',
  ).test;
  const play = (stamp) =>
    new Function('testMachine', 'config', body.join('\n'))(testMachine, feed(stamp));
  expect(body.filter((line) => /skew = [^0]/.test(line))).toHaveLength(1);
  expect(() => play(() => Date.now())).toThrow('ordered');
  play((time) => time);
});

test.each(['1', '1+search'])('skew is not blamed for another bug, with seed %s', (seed) => {
  const { details, calls } = diagnosisOf(
    feed(() => -Date.now()),
    RESTARTED,
    seed,
  );
  expect([details, calls].join()).not.toMatch(/skew|clock/);
});

test.each([
  ['a minority', 3, [step('600ms', 'leader', '1h'), step('1200ms', 'follower', '-1h')]],
  [
    'a majority',
    3,
    [step('0ms', 'n1', '1h'), step('0ms', 'n2', '1h'), step('1500ms', 'n2', '-1h')],
  ],
  ['the only voter', 1, [step('600ms', 'n1', '1h'), step('1200ms', 'n1', '-1h')]],
])('time never goes back when the dates of %s jump', (_, voters, faults) => {
  for (const seed of [1, 2, 3]) {
    const result = simulate(
      feed((time) => time),
      scenarioWith(voters, ...faults),
      seed,
    );
    expect(result).toMatchObject({ sentence: null, verdict: 'pass', missedFaults: [] });
  }
});

test('the reference, the model and live queries get what the handler has read', () => {
  const put = (state) => {
    const at = Date.now();
    state.last = [at, performance.now()];
    return at;
  };
  const age = ({ last }) => [Date.now() - last[0], performance.now() - last[1]];
  const config = {
    machine: defineMachine({
      state: () => ({ rows: table(), last: [0, 0] }),
      commands: { put },
      queries: { age },
    }),
    model: { state: () => ({ last: [0, 0] }), commands: { put }, queries: { age } },
  };
  const passed = (seed: string) => {
    const result = simulate(config, STEPPED, seed);
    expect(result).toMatchObject({ sentence: null, reason: null });
    return result;
  };
  passed('1+search');
  withSomeSeed('live queries', 4, (seed) => passed(seed).rules.S32 > 0);
});

test.each(['clocks: { n1: { offset: -200ms } }', 'faults: [{ clock-step: n1, by: -200ms }]'])(
  '%s is refused with the fault that sets a date back',
  (line) => {
    expect(parseScenario(`name: back\n${line}`).problems[0].message).toContain('wall-clock-step');
  },
);

test('a live result whose order depends on the date is checked with its own reading', () => {
  const machine = defineMachine({
    state: () => ({ rows: table(), dates: [], count: 0 }),
    commands: {
      put(state) {
        state.dates = [...state.dates.slice(-9), Date.now()];
      },
      other(state) {
        state.count += 1;
      },
    },
    queries: {
      order: ({ dates }) => new Map((dates && Date.now() % 2 ? [1, 2] : [2, 1]).map((n) => [n, n])),
    },
  });
  const partition = { at: '700ms', partition: 'isolate-leader', for: '600ms' };
  const scenario = { ...scenarioWith(3, partition), name: 's', workload: { for: '3s', rate: 120 } };
  withSomeSeed('live queries', 4, (seed) => {
    const result = simulate(machine, scenario, seed);
    expect(result).toMatchObject({ sentence: null, reason: null });
    return result.rules.S32 > 0;
  });
});
