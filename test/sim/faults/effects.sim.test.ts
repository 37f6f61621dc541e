/**
 * Proves that every fault class takes effect in a real run: injected into a small cluster, it finds
 * its target, is counted under its class and breaks no rule. The engine's tests check its exact
 * effect, and the mutants show that it can do harm.
 */

import { describe, expect, test } from 'vitest';
import {
  CLUSTER_FAULTS,
  classesOf,
  defineScenario,
  type FaultPlan,
  type Plan,
  Randomness,
  run,
  scenarioToPlan,
} from '../../../sim/src/index.ts';

/** The preparation for fault classes that need an earlier event. */
const PREPARED: Readonly<Record<string, Partial<FaultPlan>>> = {
  'crash:joint': { fault: 'joint-change', parameters: { add: ['new'], remove: [], demote: [] } },
  'crash:behind-snapshot': {
    fault: 'partition',
    duration: 600_000,
    parameters: { shape: 'isolate', target: 'n3', direction: 'symmetric', clients: false },
  },
  'crash:unapplied': {
    fault: 'disk-slow',
    duration: 1_000_000,
    parameters: { target: 'n3', factor: 100 },
  },
  'crash:elected': { fault: 'transfer', parameters: { to: 'follower' } },
  'crash:candidate': { fault: 'transfer', parameters: { to: 'follower' } },
};

const SMALL = defineScenario({
  name: 'bite',
  cluster: { voters: 4, learners: 1, snapshot: { everyEntries: 10, keep: 0 } },
  workload: { clients: 4, rate: 40, for: '3s', sessionTimeout: '60s' },
  network: { latency: '2ms' },
  liveness: false,
});

/** One strike of this class after a second, and what prepares it a little before. */
function planOf(name: string, seed: string): Plan {
  const [fault = '', variant] = name.split(':');
  const found = CLUSTER_FAULTS.find((one) => one.name === fault);
  if (found === undefined) throw new Error(`no fault ${fault}`);
  const plan = scenarioToPlan(SMALL, seed);
  const draw = new Randomness(plan.root).draw('bite', 0);
  const strike: FaultPlan = {
    id: 1,
    at: 1_000_000,
    duration: found.window === undefined ? 0 : 1_000_000,
    fault,
    parameters: found.draw(draw, variant),
  };
  const bytes = found.group === 'disk';
  const before = PREPARED[name];
  const prepared = { id: 0, at: 1_200_000, duration: 0, fault: '', parameters: {}, ...before };
  const state = /^(state-rot|old-store)/.test(name) && { state: 'disk' as const };
  const faults = before === undefined ? [strike] : [strike, prepared];
  return { ...plan, ...state, bytes, faults, beyondDriftBound: found.group === 'clock' };
}

describe('every fault class takes effect', () => {
  test.each(CLUSTER_FAULTS.flatMap(classesOf))('%s', (name) => {
    // A drawn target may be absent under one seed: three seeds are enough for any that can be there
    // at all.
    for (let seed = 1; ; seed += 1) {
      const result = run(planOf(name, `bite ${seed}`));
      expect([result.verdict, result.rule, result.sentence ?? result.reason]).toEqual([
        'pass',
        null,
        null,
      ]);
      if ((result.faults[name] ?? 0) > 0) return;
      expect(
        seed,
        `${name} was never counted; seen: ${JSON.stringify(result.faults)}`,
      ).toBeLessThan(4);
    }
  });
});

test('a written fault that belongs to no variant is counted under its name', () => {
  const scenario = defineScenario({
    name: 'plain',
    cluster: { voters: 3 },
    workload: { for: '100ms' },
    faults: [
      { at: '10ms', crash: 'n1' },
      { at: '20ms', partition: { groups: [['n1', 'n2'], ['n3']] } },
    ],
    liveness: false,
  });
  expect(run(scenarioToPlan(scenario, '1')).faults).toMatchObject({ crash: 1, partition: 1 });
});

test('the end of a pause resumes all of its members', () => {
  const scenario = defineScenario({
    name: 'pause',
    cluster: { voters: 3 },
    workload: { rate: 50, for: '5s' },
    faults: [{ at: '500ms', pause: 'all', for: '500ms' }],
    liveness: false,
  });
  const { faults, operations } = run(scenarioToPlan(scenario, '1'));
  expect(faults).toMatchObject({ pause: 1 });
  // The first second has room for only 50.
  expect(operations.acknowledged).toBeGreaterThan(100);
});

describe('each store can be old or missing by itself', () => {
  test.each([
    ['old-store', 'log', 'repairable'],
    ['old-store', 'tail-marker', 'intact'],
    ['old-store', 'state', 'repairable'],
    ['old-store', 'rows', 'repairable'],
    ['old-store', 'contents', 'repairable'],
    ['lost-store', 'log', 'damaged'],
    ['lost-store', 'tail-marker', 'damaged'],
    ['lost-store', 'snapshot', 'repairable'],
    ['lost-store', 'state', 'repairable'],
    ['lost-store', 'rows', 'repairable'],
    ['lost-store', 'contents', 'repairable'],
  ])('%s: with its %s, the disk is %s', (fault, store, outcome) => {
    const state = store === 'snapshot' ? 'memory' : 'disk';
    const scenario = defineScenario({
      name: 'stores',
      cluster: { voters: 3, state, snapshot: { everyEntries: 5, keep: 0 } },
      workload: { clients: 2, rate: 30, mix: { put: 1 }, valueBytes: 40, for: '2s' },
      faults: [{ at: '900ms', [fault]: 'follower', store, restart: '50ms' }],
      liveness: false,
    });
    const { verdict, faults, notes } = run(scenarioToPlan(scenario, '1'));
    const found = ['repairable', 'damaged'].find((one) => notes[`recovery:${one}`]) ?? 'intact';
    const count = faults[fault] ?? faults[`${fault}:${store}`];
    expect([verdict, count, found]).toEqual(['pass', 1, outcome]);
  });
});

describe('a crash meets each kind of write to a state on disk', () => {
  test.each([
    'contents-pending',
    'rows-pending',
    'contents-moving',
    'rows-clearing',
    'rows-filling',
  ])('%s', (when) => {
    const scenario = defineScenario({
      name: 'rows',
      cluster: {
        voters: 3,
        state: 'disk',
        snapshot: { everyEntries: 20, keep: 0 },
        raft: { snapshotChunkBytes: 512 },
      },
      workload: { kind: 'kv', clients: 4, rate: 150, keys: 40, valueBytes: 40, for: '5s' },
      faults: [
        { at: '500ms', crash: 'n3', restart: '2s' },
        { at: '2s', crash: 'random', when, within: '3s', restart: '50ms' },
      ],
    });
    const { verdict, faults } = run(scenarioToPlan(scenario, '1'));
    expect([verdict, faults[`crash:${when}`]]).toEqual(['pass', 1]);
  });
});

test('a frozen client reads the answers to its requests only when it is thawed', () => {
  const scenario = defineScenario({
    name: 'frozen',
    workload: { clients: 3, rate: 100, mix: { put: 1 }, for: '2s' },
    network: { latency: '20ms' },
    faults: [{ at: '1200ms', 'clients-frozen': 'kept', for: '300ms' }],
    liveness: false,
  });
  const ends: number[] = [];
  const onComplete = ({ completedAt }) => void ends.push(completedAt / 1000);
  const result = run(scenarioToPlan(scenario, '1'), { earlyObservers: () => [{ onComplete }] });
  expect(result.verdict).toBe('pass');
  expect(ends.find((at) => at > 1200)).toBe(1500);
});
