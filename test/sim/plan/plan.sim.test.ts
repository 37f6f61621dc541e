/**
 * Checks the swarm's shares, ranges, lengths, use of bytes, and the tag for clock drift.
 * test/known-answers pins the plans that seeds draw.
 */

import { describe, expect, test } from 'vitest';
import {
  CLUSTER_FAULTS,
  classesOf,
  defineScenario,
  FAULT_CLASSES,
  faultNamed,
  knobClassesOf,
  type Plan,
  scenarioToPlan,
} from '../../../sim/src/index.ts';
import { isOnInProduction, keepsProduction } from '../../../sim/src/scenario/production.ts';
import { cutAt, modeEdits } from '../../../sim/src/shrink/edits.ts';

const SWARM = defineScenario({ name: 'swarm', swarm: 'all' });
const PLANS: readonly Plan[] = Array.from({ length: 400 }, (_, seed) =>
  scenarioToPlan(SWARM, `seed-${seed}`),
);

/** A scenario that sets anything of the workload gets no situations. */
const PLAIN = defineScenario({ name: 'plain', swarm: 'all', workload: { callers: 1 } });
const PLAIN_PLANS = PLANS.map(({ seed }) => scenarioToPlan(PLAIN, seed));

/** Only these draw the switches that production has on or off. */
const SWITCHING = PLANS.filter(({ root }) => !keepsProduction(root));
const isSwitch = (name) => isOnInProduction(name) !== null;
const withoutSwitches = (names) => names.filter((name) => !isSwitch(name));

/** The share of plans for which it holds. */
function share(holds: (plan: Plan) => boolean, plans = PLANS): number {
  return plans.filter(holds).length / plans.length;
}

const isLongSeries = ({ fault, parameters }) => fault === 'reconfigure' && parameters.times === 8;

describe('a drawn plan', () => {
  test('is the same every time, and plain JSON', () => {
    for (const plan of PLANS.slice(0, 20)) {
      expect(scenarioToPlan(SWARM, plan.seed)).toEqual(plan);
      expect(JSON.parse(JSON.stringify(plan))).toEqual(plan);
    }
  });

  test('holds only integers, except for the drift bound, which is a ratio', () => {
    const fractions = new Set<string>();
    const walk = (value: unknown, path: string): void => {
      if (typeof value === 'number' && !Number.isSafeInteger(value)) fractions.add(path);
      if (typeof value !== 'object' || value === null) return;
      for (const [key, inner] of Object.entries(value)) walk(inner, `${path}.${key}`);
    };
    for (const plan of PLANS) walk(plan, 'plan');
    expect([...fractions]).toEqual(['plan.raft.clockDriftBound']);
  });

  test('has no faults for about one seed in ten, and all faults for one in twenty', () => {
    const calm = share(
      (plan) => withoutSwitches(plan.swarm).length === 0 && plan.faults.length === 0,
    );
    expect(calm).toBeGreaterThan(0.06);
    expect(calm).toBeLessThan(0.14);
    const everything = share(
      (plan) => withoutSwitches(plan.swarm).length === withoutSwitches(FAULT_CLASSES).length,
    );
    expect(everything).toBeGreaterThan(0.02);
    expect(everything).toBeLessThan(0.09);
  });

  test('has each class on for about half of the other seeds (disk faults: a quarter)', () => {
    const disks = new Set(
      CLUSTER_FAULTS.filter(({ group }) => group === 'disk').flatMap(classesOf),
    );
    for (const name of FAULT_CLASSES) {
      const on = share((plan) => plan.swarm.includes(name), isSwitch(name) ? SWITCHING : PLANS);
      expect(on, name).toBeGreaterThan(disks.has(name) ? 0.18 : 0.38);
      expect(on, name).toBeLessThan(disks.has(name) ? 0.42 : 0.6);
    }
  });

  test('injects only enabled faults, in windows that end within the run', () => {
    for (const plan of PLAIN_PLANS) {
      // Graceful stops and the crashes beside them belong to no class, and are drawn last.
      const stops = plan.faults.filter(({ fault }) => fault === 'own');
      const firstStop = Math.min(...stops.map(({ id }) => id));
      for (const planned of plan.faults.filter(({ id }) => id < firstStop)) {
        const fault = faultNamed(planned.fault);
        expect(fault, planned.fault).not.toBeNull();
        expect(plan.swarm.some((name) => name.split(':')[0] === planned.fault)).toBe(true);
        expect(planned.at).toBeGreaterThanOrEqual(600_000);
        expect(planned.at + planned.duration).toBeLessThanOrEqual(plan.duration);
        expect(planned.duration > 0).toBe(fault?.window !== undefined);
      }
    }
  });

  test('is short three times in four, and otherwise long enough for a session to expire', () => {
    const isShort = ({ duration }: Plan) => duration <= 8_000_000;
    const long = PLAIN_PLANS.filter((plan) => !isShort(plan));
    expect(share(isShort, PLAIN_PLANS)).toBeCloseTo(0.75, 1);
    expect(Math.min(...PLAIN_PLANS.map(({ duration }) => duration))).toBe(4_000_000);
    expect(Math.min(...long.map(({ duration }) => duration))).toBeGreaterThanOrEqual(12_000_000);
    expect(long.some(({ duration, workload }) => workload.sessionTimeout < duration)).toBe(true);
  });

  test('uses byte-level disks whenever it has disk faults, and in a tenth of the other plans', () => {
    const disk = new Set(
      CLUSTER_FAULTS.filter(({ group }) => group === 'disk').map(({ name }) => name),
    );
    const touched = (plan: Plan) => plan.faults.some(({ fault }) => disk.has(fault));
    expect(PLAIN_PLANS.filter(touched).every(({ bytes }) => bytes)).toBe(true);
    const others = PLAIN_PLANS.filter((plan) => !touched(plan));
    const inBytes = others.filter(({ bytes }) => bytes).length / others.length;
    expect(inBytes).toBeGreaterThan(0.04);
    expect(inBytes).toBeLessThan(0.18);
  });

  test.each([
    ['busy snapshots', ({ workload }) => workload.mix.any === 6],
    ['changes in a row', ({ faults }) => faults.filter(isLongSeries).length === 2],
    [
      'late answers',
      ({ faults }) =>
        faults.some(({ fault, parameters }) => fault === 'late-messages' && parameters.types),
    ],
    [
      'at the limit',
      ({ workload, memberLimits, faults }) =>
        workload.kind === 'locks' &&
        (memberLimits?.maxStateBytes ||
          faults.some(({ fault, at }) => fault === 'state-limit' && at === 400_000)),
    ],
    [
      'quiet',
      ({ faults }) =>
        faults.some(({ parameters, duration }) => parameters.rate === 0 && duration >= 3e6),
    ],
  ])('has the situation %s in some seeds, unless the scenario sets the workload', (_, has) => {
    expect(share(has)).toBeGreaterThan(0.025);
    expect(share(has, PLAIN_PLANS)).toBe(0);
  });

  test('is tagged exactly when a clock may drift beyond what leases assume', () => {
    for (const plan of PLANS) {
      const bound = plan.raft.clockDriftBound * 1_000_000;
      const strays = plan.faults.some(
        ({ fault, parameters }) =>
          fault === 'clock-step' ||
          fault === 'clock-freeze' ||
          (fault === 'clock-drift' && Math.abs(Number(parameters.drift)) > bound),
      );
      expect(plan.beyondDriftBound).toBe(strays);
    }
    expect(
      share((plan) => plan.raft.leaseReads && !plan.beyondDriftBound, SWITCHING),
    ).toBeGreaterThan(0.2);
  });

  test('has heartbeats shorter than any election timeout, so that Raft can make progress', () => {
    for (const { raft } of PLANS) {
      expect(raft.heartbeatInterval).toBeLessThan(raft.electionTimeoutMin);
      expect(raft.electionTimeoutMin).toBeLessThanOrEqual(raft.electionTimeoutMax);
      expect(raft.leaseReads && !raft.checkQuorum).toBe(false);
    }
  });

  test('injects every fault class and enables every knob within 128 seeds', () => {
    for (const name of FAULT_CLASSES) {
      const [fault] = name.split(':');
      const seen = PLANS.slice(0, 128).some(
        (plan) =>
          (plan.swarm.includes(name) && plan.faults.some((planned) => planned.fault === fault)) ||
          (knobClassesOf(plan) as string[]).includes(name),
      );
      expect(seen, name).toBe(true);
    }
  });

  test('keeps each knob in its range', () => {
    for (const { network, members, snapshot, workload } of PLANS) {
      expect(network.latency.mean).toBeGreaterThanOrEqual(200);
      expect(network.latency.mean).toBeLessThanOrEqual(network.bandwidth ? 300_000 : 200_000);
      expect(network.latency.minimum).toBeLessThanOrEqual(network.latency.mean);
      expect(network.drop).toBeLessThanOrEqual(300_000);
      expect(network.duplicate).toBeLessThanOrEqual(300_000);
      expect(network.corrupt).toBeLessThanOrEqual(10_000);
      expect(network.capacity).toBeGreaterThanOrEqual(2);
      expect(members.filter(({ learner }) => !learner).length).toBeLessThanOrEqual(7);
      expect(members.filter(({ learner }) => learner).length).toBeLessThanOrEqual(2);
      expect(snapshot.everyEntries).toBeLessThanOrEqual(1_000);
      expect(workload.clients).toBeLessThanOrEqual(80);
    }
  });
});

describe('a scenario and a seed', () => {
  test('no seed changes what the scenario file fixes', () => {
    const scenario = defineScenario({
      name: 'fixed',
      cluster: {
        voters: 3,
        learners: 1,
        raft: { preVote: false, electionTimeout: ['200ms', 400] },
      },
      network: { drop: '7%' },
      workload: { rate: 33, for: '25s' },
      clocks: { n2: { drift: '-100ppm' } },
      faults: [{ at: '3s', crash: 'leader', restart: '1s' }],
      swarm: 'all',
    });
    for (let seed = 0; seed < 50; seed += 1) {
      const plan = scenarioToPlan(scenario, `${seed}`);
      expect(plan.members).toHaveLength(4);
      expect(plan.members[3]?.learner).toBe(true);
      expect(plan.members[1]?.clock).toEqual({ offset: 0, drift: -100 });
      expect(plan.raft).toMatchObject({
        preVote: false,
        electionTimeoutMin: 200,
        electionTimeoutMax: 400,
      });
      expect(plan.network.drop).toBe(70_000);
      expect(plan.workload.rate).toBe(33);
      expect(plan.duration).toBe(25_000_000);
      expect(plan.faults[0]).toMatchObject({ id: 0, at: 3_000_000, fault: 'crash' });
    }
  });

  test('swarm: only the groups named are left to the seed', () => {
    const scenario = defineScenario({ name: 'disks', swarm: ['disk'] });
    const groups = new Set<string>();
    for (let seed = 0; seed < 50; seed += 1) {
      const plan = scenarioToPlan(scenario, `${seed}`);
      for (const { fault } of plan.faults) groups.add(faultNamed(fault)?.group ?? '');
      expect(plan.network.drop).toBe(0);
      expect(plan.members).toHaveLength(5);
    }
    expect([...groups]).toEqual(['disk']);
  });

  test('without swarm the seed changes nothing but the draws of the run itself', () => {
    const scenario = defineScenario({ name: 'none', bytes: false, blackBox: false });
    const { root: _one, seed: _s1, ...one } = scenarioToPlan(scenario, '1');
    const { root: _two, seed: _s2, ...two } = scenarioToPlan(scenario, '2');
    expect(one).toEqual(two);
  });
});

test('the shrinker removes a drill alone, or together with the liveness phase', () => {
  const plan = scenarioToPlan(defineScenario({ name: 'drilled', drill: true }), '1');
  const edited = (name) =>
    modeEdits()
      .find(({ what }) => what === name)
      .apply(plan);
  const plans = [
    edited('the drill'),
    edited('the liveness phase'),
    cutAt(plan, 1, false),
    cutAt(plan, 1, true),
  ];
  expect(plans.map(({ liveness, drill }) => [liveness, drill])).toEqual([
    [true, undefined],
    [false, undefined],
    [false, undefined],
    [true, true],
  ]);
});
