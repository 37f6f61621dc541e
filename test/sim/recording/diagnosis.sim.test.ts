/**
 * Proves that a failure is described in terms of the user's code, whether that is a state machine
 * class, a `defineMachine` definition or a protocol.
 */
import { checkLinearizability } from 'seedraft/check';
import { describe, expect, test, vi } from 'vitest';
import { CampaignTally } from '../../../packages/testbed/src/campaign/tally.ts';
import { checkVacuity } from '../../../packages/testbed/src/campaign/vacuity.ts';
import {
  defineProtocol,
  expectedOf,
  relevantPast,
  run,
  validateProtocol,
  violation,
} from '../../../sim/src/index.ts';
import { PLAIN_INSPECTOR } from '../../../sim/src/recording/diagnosis/inspector.ts';
import { differencesOf, pathText } from '../../../sim/src/values/compare.ts';
import { copyOf } from '../../../sim/src/values/copy.ts';
import { unitResult } from '../../testbed/unit-results.ts';
import {
  doubleBooking,
  gossipWith,
  overwriting,
  planOf,
  queueModel,
  queueWith,
  recordingOf,
  stack,
  TWO_CRASHES,
} from './mistakes.ts';

const changed = ({ rows }) =>
  rows.filter(({ isChanged }) => isChanged).map(({ path, values }) => [path, ...values]);

describe('a wrong answer', () => {
  test('late in a run is explained without copying the state after each earlier entry', () => {
    using dump = vi.spyOn(PLAIN_INSPECTOR, 'dump');
    const late = queueWith((jobs) => (jobs.length > 15 ? jobs.pop() : jobs.shift()));
    expect(recordingOf(late).header.diagnosis.states).not.toEqual([]);
    // The others are new instances, on which the diagnosis replays the log.
    const ofMembers = dump.mock.calls.filter(([machine]) => machine.constructor !== Object);
    expect(ofMembers.length).toBeGreaterThan(0);
    expect(ofMembers.length).toBeLessThan(12);
  });

  test('of a class has the call, both results, and the step that computed it', () => {
    const { header, events } = recordingOf(stack);
    const { headline, event, states, history } = header.diagnosis;
    const [, actual, expected] = /^`take\(\)` returned (\d+); the model expects (\d+)$/.exec(
      headline,
    );
    expect(Number(expected)).toBeLessThan(Number(actual));
    expect(header.sentence).toContain(`but the model expects ${expected}`);

    expect(event).toBeLessThan(header.violation / 2);
    expect(events[event].did.map(({ type }) => type)).toContain('apply');
    expect(changed(states[0])).toEqual([
      [expect.stringMatching(/^jobs\[\d\]$/), actual, 'nothing'],
    ]);
    expect(history.filter(({ isFailing }) => isFailing)).toMatchObject([
      { text: `take() → ${actual}` },
    ]);
    expect(history.map(({ text }) => text)).toContain(`push({"job":${expected}}) → 1`);
  });

  test('of a definition is decoded', () => {
    const { headline, states } = recordingOf(overwriting).header.diagnosis;
    const [, seat] =
      /^`book\(\{"seat":(\d+),"guest":".*"\}\)` returned true; the model expects false$/.exec(
        headline,
      );
    expect(changed(states[0])[0][0]).toBe(`state.seats.get(${seat})`);
  });

  test('of a protocol has every result that some order allows', () => {
    const protocol = defineProtocol({
      name: 'amnesiac',
      members: 1,
      messages: [],
      member: () => ({
        state: () => null,
        step: ({ request }) => request && { replies: [{ request: request.id, output: 1 }] },
      }),
      workload: () => ({ next: ({ id }) => ({ f: 'push', input: { job: id } }) }),
      model: queueModel,
    });
    const { diagnosis } = recordingOf(
      { protocol },
      { workload: { for: '1s', clients: 1, rate: 5 } },
    ).header;
    expect(diagnosis.headline).toBe('`push({"job":2})` returned 1; the model expects 2');
  });
});

test('a broken invariant has the state before and after its command', () => {
  const recording = recordingOf(doubleBooking);
  const { headline, states } = recording.header.diagnosis;
  const [, seat, guest] = /^book\(\{"seat":(\d+),"guest":(".*")\}\) broke the invariant/.exec(
    headline,
  );
  expect(changed(states[0])).toEqual([[`state.seats.get(${seat})`, 'nothing', guest]]);
  const whys = relevantPast(recording).steps.map(({ why }) => why);
  expect(whys.join().split(`→ ${guest}`)).toHaveLength(3);
  expect(whys.join()).not.toMatch(/leader|vote/);
});

test('an exception of a class has its command and its line', () => {
  const { headline } = recordingOf(queueWith((jobs) => jobs.first.id)).header.diagnosis;
  expect(headline).toMatch(
    /^apply\(\{"op":"take"\}\) threw TypeError: .* \(at diagnosis\.sim\.test\.ts:\d+:\d+\)$/,
  );
});

test.each([
  [{ seats: new Map([[3, 'a']]) }, { seats: new Map([[3, 'b']]) }, ['seats.get(3)']],
  [new Set([1, 2]), new Set([1]), ['has(2)']],
  [{ order: new Set([1, 2]) }, { order: new Set([2, 1]) }, ['order']],
  [{ at: new Date(1), n: 1n }, { at: new Date(2), n: 1n }, ['at']],
  [[1, 2, 3, 4], [1, 3, 4], ['[1]']],
  [Array(500).fill(0), Array(500).fill(0).with(250, 1), ['[250]']],
  [[['a b', 1]], [['a b', 2]], ['[0][1]']],
])('two states differ at a path: %#', (one, other, paths) => {
  expect(differencesOf(copyOf(one), copyOf(other)).map(({ path }) => pathText('', path))).toEqual(
    paths,
  );
});

describe('a protocol without clients and without a disk', () => {
  const protocol = gossipWith((rumour, own) => rumour >= own);

  test('runs, with a rule that has only an end', () => {
    const { plan, own } = planOf({ protocol }, TWO_CRASHES);
    expect(plan.workload.clients).toBe(0);
    expect(run(plan, { own })).toMatchObject({ verdict: 'pass', rules: { 'all alive': 1 } });
    expect(validateProtocol({ ...protocol, recovers: 100 })).toMatch(
      /^the option recovers of gossip .* add workload/,
    );
  });

  test('is not asked for faults of clients or of writes; one that writes gets the remedy', () => {
    const expected = expectedOf({ ...protocol, without: ['pause'] });
    const never = ['crash:dropped', 'crash:persist-pending'];
    const vacuityWith = (sometimes) => {
      const faults = Object.fromEntries(
        expected.faults.map((name) => [name, +!never.includes(name)]),
      );
      const tally = new CampaignTally();
      tally.take(
        unitResult(0, {
          faults,
          sometimes,
          rules: { 'all alive': 1 },
          messages: { Ping: 1, Ack: 1 },
        }),
      );
      return checkVacuity(1, 1, { ...tally, units: 512 }, expected);
    };
    expect(expected.faults).not.toContain('clients-cut');
    expect(vacuityWith({})).toEqual({ runs: 512, isEnforced: true, gaps: [] });

    const member = () => ({
      state: () => ({}),
      step: ({ type }) => (type === 'Start' ? { persist: { records: { a: 1 } } } : undefined),
    });
    const { plan, own } = planOf({ protocol: { ...protocol, member } });
    expect(vacuityWith(run(plan, { own }).sometimes).remedy).toBe(
      "without: ['pause', 'crash:dropped', 'crash:persist-pending']",
    );
  });

  test('is explained by the changes of its state', () => {
    const { diagnosis } = recordingOf(
      { protocol: gossipWith((rumour, own) => rumour === own) },
      TWO_CRASHES,
    ).header;
    const told = diagnosis.details.join('\n');
    expect(told).toMatch(
      /^`n2` is \{("status":"dead","inc":1|"inc":1,"status":"dead")\} on n\d and \{"status":"alive","inc":0\} on n2/,
    );
    expect(told).toContain('n2 starts again: `n2.inc` 1 → 0');
    expect(told).toMatch(
      /n2 receives \w+ from n\d with `view.n2` \{("status":"dead","inc":1|"inc":1,"status":"dead")\}, and keeps its own/,
    );
  });
});

test('messages are repetitions only if their whole payloads are equal', () => {
  const stepsWith = (versionAt) => {
    const protocol = defineProtocol({
      name: 'long',
      members: 2,
      messages: ['News'],
      member({ name }) {
        let sent = 0;
        const news = () => ({
          type: 'News',
          a: 'x'.repeat(300),
          version: [versionAt(sent++)],
          z: 'x'.repeat(300),
        });
        return {
          state: () => null,
          step: ({ at }) =>
            name === 'n1'
              ? { deadline: at + 100, send: [{ to: 'n2', message: news() }] }
              : undefined,
        };
      },
      rules: [
        {
          name: 'never',
          definition: 'Never.',
          watch: () => ({
            end() {
              throw violation('never', 'it ended');
            },
          }),
        },
      ],
    });
    const { steps } = relevantPast(recordingOf({ protocol }, { workload: { for: '950ms' } }));
    return steps.filter(({ why }) => why.startsWith('n2 receives News')).length;
  };
  expect(stepsWith(() => 0)).toBe(1);
  expect(stepsWith((sent) => Math.floor(sent / 5))).toBe(2);
});

/**
 * Without a limit on states, this check would take minutes and gigabytes. Shrinking would then hang
 * on a single one of the scenarios that it tries.
 */
test('minimizing a counterexample creates a bounded number of states', () => {
  const operationOf = (at, f, input, output) => ({
    process: at,
    f,
    input,
    output,
    invoked: 2 * at,
    returned: 2 * at + 1,
  });
  const pushes = Array.from({ length: 40 }, (_, at) =>
    operationOf(at, 'push', { job: at }, at + 1),
  );
  let calls = 0;
  const step = (state, operation) => {
    calls += 1;
    if (calls > 400_000) throw new Error('the search runs away');
    return queueModel.step(state, operation);
  };
  const history = [...pushes, operationOf(40, 'take', null, 99)];
  expect(checkLinearizability(history, { ...queueModel, step })).toMatchObject({
    verdict: 'illegal',
    expected: [0],
  });
});
