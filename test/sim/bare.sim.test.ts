/**
 * A scenario with `bare: true` simulates only the Raft core, without store, state machine or
 * clients. Proves that this finds planted bugs in the core. One seed may run many clusters, but the
 * one that fails can be replayed, shrunk and recorded alone. Supported faults take effect, and
 * unsupported ones are rejected.
 */
import * as fc from 'fast-check';
import { assertPass, parseScenario, simulate } from 'seedraft';
import { scenarios } from 'seedraft/fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { estimateOf, UnitOrder } from '../../packages/testbed/src/campaign/order.ts';
import { readPlan } from '../../packages/testbed/src/run-folder/plan-file.ts';
import { faultNamed } from '../../sim/src/faults/index.ts';
import { defineScenario, run, scenarioToPlan, subjectOf } from '../../sim/src/index.ts';
import { MUTANTS } from '../mutants/mutants.ts';
import { switchable } from '../mutants/switchable.ts';
import { importWithBug } from '../tools/planted.ts';
import { runDetails } from '../tools/run-details.ts';
import { withSomeSeed } from '../tools/seeds.ts';
import { counters } from './user-machines.ts';

const BARE = { name: 'bare', swarm: 'all', bare: true } as const;
const planOf = (seed, fixed = {}) => scenarioToPlan(defineScenario({ ...BARE, ...fixed }), seed);

describe('with a planted bug', () => {
  const IDS = ['M1', 'M5', 'M11', 'M20', 'M25', 'M26', 'COMPACT-AHEAD', 'LEASE-RESTART'];
  const BUGS = MUTANTS.filter(({ id }) => IDS.includes(id));
  let lab;
  beforeAll(async () => {
    lab = await importWithBug(switchable(BUGS), 'test/mutants/lab.ts');
  });
  afterAll(() => {
    delete globalThis.plantedBug;
  });

  function find(id) {
    globalThis.plantedBug = id;
    const { expectedRule } = BUGS.find((bug) => bug.id === id);
    return withSomeSeed(expectedRule, 1, (seed) => {
      const plan = planOf(seed);
      const result = lab.run(plan);
      return result.rule === expectedRule && { plan, result };
    });
  }

  test.each(IDS)('%s fails in one cluster, which passes without the bug', (id) => {
    const { cluster, rule, hash } = find(id).result;
    expect(planOf(cluster.seed)).toEqual(cluster);
    expect(lab.run(cluster)).toMatchObject({ rule, hash });
    expect(run(cluster).verdict).toBe('pass');
  });

  test.each(['M11', 'M25'])('the recording of %s has only the cluster that failed', (id) => {
    const { plan, result } = find(id);
    const { header, events } = lab.record(plan).recording;
    expect(header).toMatchObject({ seed: result.cluster.seed, hash: result.hash });
    expect(events).toHaveLength(result.events);
  });

  test('a failure shrinks to a scenario of bare cores with few faults', () => {
    const { plan, result } = find('M20');
    const shrunk = lab.shrinkRun(plan, result, {
      own: undefined,
      origin: { scenario: 'bare', seed: plan.seed },
      budget: { runs: 300 },
      onProgress: () => {},
    });
    const { scenario } = parseScenario(shrunk.artifacts.scenario);
    expect(scenario.bare).toBe(true);
    expect(scenario.faults.length).toBeLessThanOrEqual(4);
    expect(lab.run(scenarioToPlan(scenario, shrunk.plan.seed)).rule).toBe('S14');
  });

  test('a property fails, and passes without the bug', async () => {
    globalThis.plantedBug = 'M26';
    const check = (play) =>
      runDetails(
        fc.property(scenarios({ bare: true }), (scenario) => {
          expect(scenario.bare).toBe(true);
          assertPass(play(scenario));
        }),
        { numRuns: 30, endOnFailure: true },
      );
    const failed = await check((scenario) =>
      lab.run(scenarioToPlan(defineScenario(scenario), '1')),
    );
    expect(failed.errorInstance.message).toContain('S16');
    expect((await check((scenario) => simulate(undefined, scenario, 1))).errorInstance).toBeNull();
  });
});

test('a seed counts all its clusters, and reaches every rule and rare situations', () => {
  const { verdict, searched, events, rules, sometimes } = run(planOf('1'));
  expect(verdict).toBe('pass');
  expect(searched.runs).toBeGreaterThan(10);
  expect(searched.events).toBeGreaterThan(events);
  const reached = Object.keys(rules).filter((id) => rules[id] > 0);
  expect(reached.filter((id) => id.startsWith('S'))).toHaveLength(24);
  expect(reached).toEqual(expect.arrayContaining(['L1', 'L2', 'L3', 'L5']));
  for (const point of [
    'a joint configuration was left',
    'a read was served by a follower',
    'a lease read was served',
    'a snapshot was installed',
    'a crash lost writes under way',
  ])
    expect(sometimes[point], point).toBeGreaterThan(0);
});

test.each([
  {},
  { swarm: ['partition', 'clock'] },
  { cluster: { voters: 2, raft: { checkQuorum: false, electionTimeout: [20, 40] } } },
  { workload: { reads: { lease: 1 }, for: '777us' } },
  { faults: [{ at: '1s..9s', crash: 'leader', for: '1s' }] },
])('a run folder can hold each cluster that is drawn for %j', (fixed) => {
  for (let number = 1; number <= 25; number += 1) {
    const plan = planOf(`1+cluster${number}`, fixed);
    expect(readPlan(JSON.parse(JSON.stringify(plan)))).toEqual({ ok: true, plan });
  }
});

test('every cluster of a seed is checked with only the chosen rules', () => {
  const { rules } = run(planOf('1', { liveness: false }), { rules: ['S1'] });
  expect(Object.keys(rules).filter((id) => rules[id] > 0)).toEqual(['S1']);
});

test('each read is answered once, also if it waits for its member to apply entries', () => {
  const workload = { rate: 200, mix: { get: 1, put: 1 }, for: '2s' };
  const reads = [];
  const observer = {
    onInvoke: (operation) => operation.readOnly && reads.push(operation),
  };
  // Followers fall behind, since they get one entry in each round trip.
  const cluster = { raft: { maxAppendEntries: 1, maxInflightMessages: 1 } };
  const result = run(planOf('1', { swarm: 'none', cluster, workload, liveness: false }), {
    observers: () => [observer],
  });
  assertPass(result);
  const unanswered = reads.filter(
    ({ outcome, invokedAt }) => outcome === 'open' && invokedAt < 1.5e6,
  );
  expect(unanswered).toEqual([]);
  expect(result.operations.reads).toBeGreaterThan(100);
  expect(result.operations.reads).toBe(reads.filter(({ outcome }) => outcome === 'ok').length);
});

test('a cluster with the default settings may end under steady writes', () => {
  const fixed = { swarm: 'none', workload: { for: '1s' } };
  withSomeSeed('L10', 1, (seed) => {
    const result = run(planOf(seed, fixed));
    assertPass(result);
    return result.rules.L10 === 1;
  });
});

test('reads that still wait at the end of a run are no leak', () => {
  const workload = { rate: 2_000, mix: { get: 1 }, for: '1s' };
  const faults = [{ at: '850ms', partition: 'isolate-leader' }];
  const result = run(planOf('1', { swarm: 'none', workload, faults }));
  assertPass(result);
  expect(result.operations.open).toBeGreaterThan(200);
});

test('a member that is added takes no snapshot before it knows a configuration', () => {
  const cluster = { raft: { maxAppendEntries: 1 } };
  const snapshots = Array.from({ length: 60 }, (_, n) => ({
    at: `${1_001 + n}ms`,
    snapshot: 'n6',
  }));
  const faults = [{ at: '1s', add: 'n6' }, ...snapshots];
  const result = run(planOf('1', { swarm: 'none', cluster, workload: { for: '2s' }, faults }));
  assertPass(result);
  expect(result.faults.snapshot).toBe(60);
});

test('a crash drops the writes in progress if no fate has a weight', () => {
  const disk = { crash: { kept: 0, dropped: 0, torn: 0 } };
  const faults = [{ at: '1s', crash: 'leader', when: 'persist-pending', restart: '1ms' }];
  const result = run(planOf('1', { swarm: 'none', disk, workload: { for: '2s' }, faults }));
  assertPass(result);
  expect(result.sometimes['a crash lost writes under way']).toBe(1);
});

test.each([['none'], [['clock']]])(
  'a seed that achieves nothing is no pass (swarm: %j)',
  (swarm) => {
    const plan = planOf('1', { swarm, network: { drop: '100%' }, workload: { for: '1s' } });
    expect(run(plan).verdict).toBe('inconclusive');
  },
);

test('a cluster whose faults prevent every success passes with a note', () => {
  const faults = [{ at: '1ms', network: { drop: '100%' } }];
  const result = run(planOf('1', { swarm: 'none', faults, workload: { for: '1s' } }));
  expect(result).toMatchObject({
    verdict: 'pass',
    warnings: [expect.stringMatching(/no request/)],
  });
});

test.each([
  ['a member restarts with a longer timeout, and answers an old leader', '1441+cluster22'],
  ['one step answers a lease read, and then promotes a learner', '2985+cluster17'],
])('S16 holds when %s', (_, seed) => {
  const result = run(planOf(`second-hour/${seed}`));
  assertPass(result);
  expect(result.sometimes['a lease read was served']).toBeGreaterThan(0);
});

test.each([
  ['probes', '459+cluster15'],
  ['sends it from the start', '1250+cluster8'],
])('a leader that could not read its snapshot breaks no rule when it %s', (_, seed) => {
  let failedReads = 0;
  const onStep = ({ raft }, { type }) => {
    if (type === 'SnapshotUnavailable' && raft.role === 'leader') failedReads += 1;
  };
  assertPass(run(planOf(`wide-0.9.0/${seed}`), { observers: () => [{ onStep }] }));
  expect(failedReads).toBeGreaterThan(0);
});

test.each([
  ['a snapshot gives it all that it lacks', 'wide-0.9.0/1228+cluster13'],
  ['its repair begins after it got its own log back', 'wide-0.9.0/462+cluster23'],
])('a member with an old copy breaks no rule when %s', (_, seed) => {
  const result = run(planOf(seed));
  assertPass(result);
  expect(result.faults['old-copy']).toBeGreaterThan(0);
});

test('late refusals of a learner that was catching up cause no storm of resends', () => {
  let late = 0;
  const onStep = ({ raft }, { rpc }) => {
    if (rpc?.type !== 'AppendEntriesReply' || rpc.success) return;
    const follower = raft.status().followers.find(({ id }) => id === rpc.from);
    if (follower?.state === 'replicate' && rpc.conflictIndex >= rpc.rejectedIndex) late += 1;
  };
  assertPass(run(planOf('last-0.9.0/778+cluster4'), { observers: () => [{ onStep }] }));
  expect(late).toBeGreaterThan(0);
});

test('clocks drift even if the settings are not drawn', () => {
  const plan = planOf('1+cluster1', { swarm: ['clock'] });
  expect(JSON.stringify(plan.members)).toMatch(/"drift":-?200000/);
  assertPass(run(plan));
});

test('what a scenario fixes is not drawn', () => {
  const fixed = { cluster: { voters: 7, learners: 0 }, network: { drop: '1%' } };
  const { members, network, faults } = planOf('1', { ...fixed, swarm: ['cluster', 'network'] });
  expect([members.length, network.drop]).toEqual([7, 10_000]);
  expect(faults.filter(({ fault }) => faultNamed(fault).group !== 'network')).toEqual([]);
});

test.each([
  { faults: [{ at: '1s', 'bit-rot': 'leader' }] },
  { search: 'steps' },
  { bytes: true },
  { cluster: { turn: '1ms' } },
  { workload: { kind: 'locks' } },
])('%j is refused', (fixed) => {
  expect(() => planOf('1', fixed)).toThrow('remove "bare: true"');
});

test("a user's state machine is refused", () => {
  const own = counters();
  const plan = scenarioToPlan(defineScenario(BARE), '1', subjectOf(own));
  expect(run(plan, { own }).reason).toContain('--no-config');
  expect(() => scenarios({ bare: true, config: own })).toThrow('only the Raft core');
});

test('bare cores have their share from the start of a campaign', () => {
  const estimate = (unit) => estimateOf(planOf(`${unit}`, { bare: unit % 3 === 0 }));
  const order = new UnitOrder({ first: 0, scenarios: 3, workers: 1, estimateOf: estimate });
  const units = Array.from({ length: 9 }, () => order.take(1_000));
  expect(units.filter((unit) => unit % 3 === 0)).toEqual([0, 3, 6]);
});
