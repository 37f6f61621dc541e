/**
 * Proves that the intuitive shorthands in scenario files work as expected, and that every error
 * message shows a valid example.
 */
import * as fc from 'fast-check';
import { parseScenario } from 'seedraft';
import { describe, expect, test } from 'vitest';
import { exercisedBy } from '../../../packages/testbed/src/campaign/exercised.ts';
import { ExercisedSums } from '../../../packages/testbed/src/campaign/untested.ts';
import { readPlan } from '../../../packages/testbed/src/run-folder/plan-file.ts';
import { FAULTS } from '../../../sim/src/faults/index.ts';
import {
  type Plan,
  readScenario,
  scenarioJsonSchema,
  scenarioToPlan,
} from '../../../sim/src/index.ts';
import { keysOf } from '../../../sim/src/scenario/schema-walk.ts';
import { property } from '../../tools/property.ts';

const fileOf = (lines: string): string =>
  `name: x\ncluster: { voters: 3 }\nworkload: { for: 5s }\nfaults: [${lines}]`;

function scenarioOf(text: string) {
  const parsed = parseScenario(text);
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems));
  return parsed.scenario;
}

const planOf = (lines: string, seed = 1): Plan =>
  scenarioToPlan(scenarioOf(fileOf(lines)), String(seed));

const at = (times: readonly number[], rest: string): string =>
  times.map((time) => `{ at: ${time}s, ${rest} }`).join(', ');

describe('a short form gives the plan of its long form', () => {
  test.each([
    ['{ every: 1s, campaign: n1 }', at([1, 2, 3, 4], 'campaign: n1')],
    ['{ every: 2s, pause: n1, for: 1500ms }', at([2], 'pause: n1, for: 1500ms')],
    ['{ at: 500ms, every: 2s, campaign: n1 }', at([0.5, 2.5, 4.5], 'campaign: n1')],
    ['{ from: 2s, every: 1s, until: 4s, campaign: n1 }', at([2, 3], 'campaign: n1')],
    ['{ every: 1s, times: 2, crash: n1, restart: 1ms }', at([1, 2], 'crash: n1, restart: 1ms')],
    ['{ every: 1s, times: 2, snapshot: { times: 3 } }', at([1, 2], 'snapshot: null, times: 3')],
    ['{ from: 1s, until: 3s, partition: half }', at([1], 'partition: half, for: 2s')],
    ['{ at: 1s..1s, crash: n1 }', at([1], 'crash: n1')],
    ['{ at: 1s, crash: [n1, n2] }', '{ at: 1s, crash: n1 }, { at: 1s, crash: n2 }'],
    [
      '{ at: 1s, slow: { target: [n1, leader] } }',
      '{ at: 1s, slow: n1 }, { at: 1s, slow: leader }',
    ],
    ['{ at: 1s, add: [n4, n5] }', '{ at: 1s, add: n4 }, { at: 1s, add: n5 }'],
    ['{ partition: leader }', '{ partition: { around: leader } }'],
    ['{ partition: n1 }', '{ partition: { around: n1 } }'],
    ['{ partition: [n1] }', '{ partition: { around: n1 } }'],
    ['{ partition: minority }', '{ partition: { around: minority } }'],
    ['{ partition: [n1, n2] }', '{ partition: { groups: [[n1, n2], [n3]] } }'],
    ['{ partition: [[n1, n2]] }', '{ partition: { groups: [[n1, n2], [n3]] } }'],
    ['{ partition: [n1, n2, n3] }', '{ partition: { groups: [[n1], [n2], [n3]] } }'],
    ['{ partition: [[n1], [n2]] }', '{ partition: { groups: [[n1], [n2]] } }'],
    ['{ partition: [n1, [n2, n3]] }', '{ partition: { groups: [[n1], [n2, n3]] } }'],
    ['{ isolate: leader }', '{ partition: { around: leader } }'],
    ['{ isolate: n1, direction: inbound }', '{ partition: { into: n1 } }'],
    ['{ isolate: [n1, n2] }', '{ partition: n1 }, { partition: n2 }'],
    ['{ at: 1s, partition: half }, { at: 3s, heal: true }', at([1], 'partition: half, for: 2s')],
    ['{ at: 3s, heal: all }, { at: 1s, crash: n1 }', at([1], 'crash: n1, for: 2s')],
    ['{ at: 1s, pause: n1, for: 3s }, { at: 2s, heal: null }', at([1], 'pause: n1, for: 1s')],
    ['{ at: 1s, isolate: n1 }, { at: 2s, heal: network }', at([1], 'isolate: n1, for: 1s')],
    [
      '{ at: 1s, isolate: n1 }, { at: 1s, slow: n2 }, { at: 2s, heal: partition }',
      '{ at: 1s, isolate: n1, for: 1s }, { at: 1s, slow: n2 }',
    ],
    [
      '{ at: 1s, pause: [n1, n2] }, { at: 2s, heal: n2 }',
      '{ at: 1s, pause: n1 }, { at: 1s, pause: n2, for: 1s }',
    ],
    [
      '{ at: 1s, every: 2s, isolate: n1 }, { every: 2s, heal: all }',
      at([1, 3], 'isolate: n1, for: 1s'),
    ],
    ['{ at: 1s, crash: leader }, { at: 2s, restart: leader }', at([1], 'crash: leader, for: 1s')],
    ['{ at: 1s, crash: random }, { at: 2s, restart: all }', at([1], 'crash: random, for: 1s')],
    [
      '{ at: 1s, crash: [n1, n2] }, { at: 2s, restart: n1 }, { at: 3s, restart: [n2] }',
      '{ at: 1s, crash: n1, for: 1s }, { at: 1s, crash: n2, for: 2s }',
    ],
    ['{ at: 1s, crash: n1, for: 4s }, { at: 2s, restart: n1 }', at([1], 'crash: n1, for: 1s')],
    [
      '{ at: 1s, crash: n1, restart: 4s }, { at: 2s, restart: all }',
      at([1], 'crash: n1, restart: 4s, for: 1s'),
    ],
    ['{ at: 1s, restart: n1 }', at([1], 'crash: n1, disk: kept, restart: 100ms')],
    [
      '{ network: { latency: 10ms..30ms } }',
      '{ network: { latency: { minimum: 10ms, mean: 20ms } } }',
    ],
  ])('%s', (short, long) => {
    const plan = planOf(short);
    expect(plan).toEqual(planOf(long));
    expect(readPlan(JSON.parse(JSON.stringify(plan)))).toMatchObject({ ok: true });
  });
});

describe('a time range such as 1s..3s', () => {
  const seeds = Array.from({ length: 40 }, (_, seed) => seed);

  test('gives each seed its own value within the bounds', () => {
    const line = '{ at: 1..3s, crash: n1, for: 1s .. 2s, restart: 100ms..200ms }';
    const faults = seeds.map((seed) => planOf(line, seed).faults[0]!);
    for (const [values, least, most] of [
      [faults.map((one) => one.at), 1e6, 3e6],
      [faults.map((one) => one.duration), 1e6, 2e6],
      [faults.map((one) => Number(one.parameters.restart)), 1e5, 2e5],
    ] as const) {
      expect(new Set(values).size).toBeGreaterThan(20);
      expect(values.filter((value) => value < least || value > most)).toEqual([]);
    }
    expect(planOf(line, 7)).toEqual(planOf(line, 7));
    expect(readPlan(planOf(line, 7))).toMatchObject({ ok: true });
  });

  test('may start a fault that a later heal step ends', () => {
    for (const seed of seeds) {
      const [fault] = planOf('{ at: 1s..2s, isolate: n1 }, { at: 3s, heal: all }', seed).faults;
      expect(fault!.at + fault!.duration).toBe(3e6);
    }
  });

  test('works as a repeat interval, and a campaign counts each fault once', () => {
    const scenario = scenarioOf(
      fileOf('{ every: 1s..2s, campaign: n1 }, { at: 1s..2s, slow: n2 }'),
    );
    const sums = new ExercisedSums();
    const counts = seeds.map((seed) => {
      const plan = scenarioToPlan(scenario, String(seed));
      sums.add(exercisedBy(scenario, plan, { verdict: 'pass' }));
      expect(plan.faults.at(-2)!.at).toBeGreaterThanOrEqual(3e6);
      return plan.faults.length;
    });
    expect(new Set(counts).size).toBeGreaterThan(1);
    expect(sums.sums.writtenFaults!.filter(({ fault }) => fault === 'slow')).toHaveLength(1);
  });
});

/** Returns the errors for a scenario's text, after checking that the example in each is valid. */
function refusalOf(text: string): string {
  const parsed = parseScenario(text);
  if (parsed.ok) return 'accepted';
  for (const { example = '', path } of parsed.problems) {
    const whole = /^(\{|name:)/.test(example) ? example : `name: x\n${example}`;
    expect(parseScenario(whole), `${path}: ${example}`).toMatchObject({ ok: true });
    expect(example, path).not.toMatch(/^$|undefined/);
  }
  return parsed.problems.map(({ message, example }) => `${message} | ${example}`).join('\n');
}

describe('a scenario error shows a valid example', () => {
  test.each([
    ['{ every: 1us, crash: n1 }', /at most 1000 faults.*every: 1s, times: 3/],
    ['{ every: 1us, times: 9007199254740991, heal: all }', /at most 1000 faults/],
    ['{ every: 0, crash: n1 }', /above 0/],
    ['{ every: 1, crash: n1 }', /with its unit.*every: 1s/],
    ['{ every: 2s, times: 9, crash: n1 }', /^this fault begins at 6 s[^\n]*$/],
    ['{ times: 3, crash: n1 }', /add every/],
    ['{ repeat: 3, crash: n1 }', /no parameter repeat.*times: 3/],
    ['{ at: 3s..1s, crash: n1 }', /lower end: write 1s\.\.3s/],
    ['{ at: 1..3, crash: n1 }', /range of durations.*at: 1s\.\.2s/],
    ['{ at: 1s-3s, crash: n1 }', /at: 1s\.\.2s/],
    ['{ at: [1s, 3s], crash: n1 }', /at: 1s\.\.2s/],
    ['{ at: 1s..9s, crash: n1 }', /this fault begins at 9 s/],
    ['{ at: 2s, until: 1s, pause: n1 }', /after the fault begins/],
    ['{ until: 2s, for: 1s, pause: n1 }', /remove one/],
    ['{ pause: n1, duration: 1s }', /no parameter duration.*for: 1s/],
    ['{ partition: n1, heal: 2s }', /no parameter heal.*for: 1s/],
    ['{ id: 4, crash: [n1, n2] }', /remove its id/],
    ['{ crash: [] }', /crash: \[n1, n2\]/],
    ['{ crash: [n1, n9] }', /no member n9/],
    ['{ crash: "n1, n2" }', /expected a member/],
    ['{ crash: 2 }', /crash: leader/],
    ['{ down: leader }', /no fault down.*crash: leader/],
    ['{ client-storm: heavy }', /client-storm: 300%/],
    ['{ drop: 10% }', /network: true, drop: 20%/],
    ['{ partition: [leader, follower] }', /expected a member.*\[\[n1\], \[n2, n3\]\]/],
    ['{ partition: [] }', /\[\[n1\], \[n2, n3\]\]/],
    ['{ partition: [others, n1] }', /only one group/],
    ['{ partition: n1|n2 }', /partition: leader/],
    ['{ at: 1s, heal: all }', /no fault is in force at 1 s/],
    ['{ at: 1s..3s, isolate: n1 }, { at: 2s, heal: all }', /no fault is in force at 2 s/],
    ['{ at: 1s, crash: leader }, { at: 2s, restart: n1 }', /the same target as the earlier crash/],
    ['{ at: 1s, restart: 500ms }', /expected a member.*restart: leader/],
    ['{ at: 1s, restart: n1, for: 1s }', /takes no for/],
    ['{ every: 10s, until: 60s, crash: n1 }', /raise workload.for/],
    ['{ at: 1s, restart: n7 }', /no member n7/],
    ['crash leader', /expected object.*crash: leader/],
  ])('for the invalid fault %s', (lines, expected) => {
    expect(refusalOf(fileOf(lines))).toMatch(expected);
  });

  test.each([
    ['cluster: 3', /voters: 3/],
    ['cluster: { nodes: 3 }', /voters: 3/],
    ['cluster: { raft: { electionTimeout: 150ms } }', /\[150, 300\]/],
    ['cluster: { raft: { electionTimeout: 150ms..300ms } }', /^accepted$/],
    ['duration: 5s', /workload: \{ for: 3s \}/],
    ['workload: { for: 5 }', /for: 5s/],
    ['workload: { mix: [get, put] }', /mix: \{ get: 5/],
    ['workload: { mix: { read: 1 } }', /no operation read.*get, put/],
    ['workload: { mix: { get: 50% } }', /mix: \{ get: 5/],
    ['network: { latency: 10 }', /latency: 500ms/],
    ['swarm: network', /swarm: \[network/],
    ['seeds: 10', /seeds: \[3, 17\]/],
    ['faults: { crash: leader }', /expected a list.*faults: \[/],
    ['faults: [', /name: failover/],
  ])('for the invalid setting %s', (text, expected) => {
    expect(refusalOf(`name: x\n${text}`)).toMatch(expected);
  });

  test('for a wrong value in any parameter of any fault', () => {
    for (const { name, schema } of FAULTS)
      for (const key of [...keysOf(schema), 'nonsense'])
        expect(refusalOf(fileOf(`{ ${name}: { ${key}: { a: 1 } } }`))).toContain(`${name}: `);
  });

  test('for a wrong value in any setting', () => {
    const visit = ({ properties = {} }, wrap: (inner: string) => string): void => {
      for (const [key, field] of Object.entries(properties)) {
        const text = (inner: string): string => wrap(`{ ${key}: ${inner} }`);
        expect(refusalOf(text('[[[-1]]]'))).not.toBe('accepted');
        visit(field, text);
      }
    };
    visit(scenarioJsonSchema(), (inner) => inner.replace(/^\{ (?!name)/, '{ name: x, '));
  });

  const word = fc.constantFrom(
    ...['at', 'for', 'every', 'until', 'times', 'from', 'crash', 'restart', 'heal', 'isolate'],
    ...['partition', 'target', 'constructor', 'toString'],
  );
  const value = fc.constantFrom(
    ...['1s', '2s', '1s..4s', 0, 2, 'n1', 'all', 'leader', 'others', true, null, [], ['n1', 'n2']],
    ...[[['n1'], ['others']], { toString: 1 }],
  );
  property([fc.array(fc.dictionary(word, value, { maxKeys: 3 }), { maxLength: 3 })])(
    'of any mixture of the short forms, unless it has a plan that can be saved',
    (faults) => {
      const read = readScenario({ name: 'x', faults });
      if (!read.ok) refusalOf(JSON.stringify({ name: 'x', faults }));
      else expect(readPlan(scenarioToPlan(read.scenario, '1'))).toMatchObject({ ok: true });
    },
  );
});
