/**
 * Proves: the scenario `machine` has the faults that it promises; its sampled checks lose no
 * difference of states and cost no copy per command; and `fuzz` first searches without a cluster.
 */

import { defineConfig, defineMachine, parseScenario, reject, simulate, violation } from 'seedraft';
import { defineModel } from 'seedraft/check';
import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { trySoloSeed } from '../../../packages/testbed/src/campaign/solo.ts';
import { configOf, machineSystemOf } from '../../../packages/testbed/src/config/define.ts';
import { readPlan } from '../../../packages/testbed/src/run-folder/plan-file.ts';
import {
  findScenarios,
  loadScenario,
  prefersSwarm,
} from '../../../packages/testbed/src/scenarios.ts';
import {
  defineScenario,
  failureOf,
  record,
  run,
  sameFailureAs,
  scenarioToPlan,
  shrinkPlan,
  soloSeeds,
} from '../../../sim/src/index.ts';
import { clusterPlanner } from '../../../sim/src/scenario/draw-plan.ts';
import { booking, SAMPLED, SEATS, seatsWith } from '../../machine/fixtures.ts';
import { gossipWith, planOf } from '../../sim/recording/mistakes.ts';
import { withSomeSeed } from '../../tools/seeds.ts';

class Counter {
  total = 0;
  /** Part of the state, which no answer shows. */
  hidden = 0;
  apply() {
    return ++this.total;
  }
  query() {
    return this.total;
  }
  snapshot() {
    return [[this.total, this.hidden]].values();
  }
  restore([[total, hidden]]) {
    Object.assign(this, { total, hidden });
  }
}

const counting = (machine) =>
  defineConfig({
    machine,
    workload: () => ({ next: () => ({ f: 'add', command: 1 }) }),
    model: defineModel({
      name: 'counter',
      initial: 0,
      operations: { add: { apply: (total) => ({ state: total + 1, output: total + 1 }) } },
    }),
  });

/** A counter whose hidden state goes wrong at its fifth command, if `slips` says so. */
class Slipping extends Counter {
  constructor(slips) {
    super();
    this.slips = slips;
  }
  apply() {
    if (this.total === 4 && this.slips()) this.hidden = 1;
    return super.apply();
  }
}

const MACHINE = defineScenario({ name: 'machine', swarm: 'machine' });

test('its plans can be saved and read again, also varied and solo ones', () => {
  for (const seed of ['1', '2', '3', '4', '5+vary1', '1+solo1', '1+solo12']) {
    const plan = scenarioToPlan(MACHINE, seed, clusterPlanner({}));
    expect(readPlan(JSON.parse(JSON.stringify(plan))), seed).toMatchObject({ ok: true });
    expect(plan.bytes).toBe(false);
  }
});

test('in a list of groups it is refused, with the right spelling', () => {
  const parsed = parseScenario('name: x\nswarm: [machine, network]\n');
  expect(JSON.stringify(parsed)).toContain('machine cannot be in a list; write swarm: machine');
});

test('a scenario can move cluster time by days', () => {
  let latest = 0;
  class Dated extends Counter {
    apply(_, { time }) {
      latest = Math.max(latest, time);
      return super.apply();
    }
  }
  const faults = [{ at: '100ms', 'clock-step': 'leader', by: '900h' }];
  const scenario = { name: 'days', swarm: 'machine', workload: { for: '2s' }, faults };
  expect(
    simulate(
      counting(() => new Dated()),
      scenario,
      1,
    ).verdict,
  ).toBe('pass');
  expect(latest).toBeGreaterThan(900 * 3_600_000);
});

test('what a scenario gives is kept', () => {
  const given = { cluster: { voters: 5 }, workload: { clients: 2, for: '1s' }, checks: 'all' };
  const faults = [{ at: '500ms', crash: 'n4' }];
  const scenario = defineScenario({ name: 'own', swarm: 'machine', ...given, faults });
  const plan = scenarioToPlan(scenario, '1', clusterPlanner({}));
  expect([plan.members.length, plan.workload.clients, plan.duration]).toEqual([5, 2, 1_000_000]);
  expect([plan.checks, plan.faults[0].parameters.target]).toEqual(['all', 'n4']);
});

test('a run restarts, installs snapshots, repeats commands, and takes few snapshots', () => {
  let snapshots = 0;
  class Counting extends Counter {
    snapshot() {
      snapshots += 1;
      return super.snapshot();
    }
  }
  const result = withSomeSeed('a run with restarts and a snapshot', 11, (seed) => {
    snapshots = 0;
    const run = simulate(
      counting(() => new Counting()),
      { name: 'busy', swarm: 'machine', workload: { clients: 32 } },
      seed,
    );
    const { faults, sometimes } = run;
    const hasRestarts = faults['crash-all'] > 0 && faults['peer-down:right'] > 0;
    return hasRestarts && sometimes['a snapshot was installed'] > 0 && run;
  });
  expect(result).toMatchObject({
    verdict: 'pass',
    faults: { 'crash-all': 1, 'peer-down:right': 1 },
  });
  expect(result.sometimes['a duplicate was answered from the session table']).toBeGreaterThan(0);
  expect(result.events).toBeLessThan(8 * result.operations.acknowledged);
  expect(snapshots).toBeLessThan(result.operations.acknowledged / 4);
});

test('it finds a snapshot that reads the state only when its chunks are asked for', () => {
  class Late extends Counter {
    *snapshot() {
      yield 'x'.repeat(300);
      yield [this.total, this.hidden];
    }
    restore([, chunk]) {
      super.restore([chunk]);
    }
  }
  const config = counting(() => new Late());
  const seed = [1, 2, 3, 4, 5, 6].find((one) => simulate(config, 'machine', one).rule === 'S19');
  expect(seed).toBeDefined();
});

test('a run that is ten times as long has no more snapshots, and about as many faults', () => {
  const [short, long] = ['20s', '200s'].map((length) => {
    const scenario = defineScenario({ name: 'long', swarm: 'machine', workload: { for: length } });
    return scenarioToPlan(scenario, '1', clusterPlanner({}));
  });
  expect(long.snapshot.everyEntries).toBeGreaterThan(9 * short.snapshot.everyEntries);
  expect(long.faults.length).toBeLessThan(2 * short.faults.length);
});

test('it also runs the key-value store, and protocols', () => {
  expect(run(scenarioToPlan(defineScenario(SAMPLED), '1')).verdict).toBe('pass');
  const protocol = gossipWith((rumour, own) => rumour >= own);
  const result = simulate({ protocol }, 'machine', 1);
  expect([result.verdict, result.events > 0]).toEqual(['pass', true]);
});

test('a config that checks its settled machine still gets to do so', () => {
  const settled = () => {
    throw violation('calm', 'it has not settled');
  };
  expect(simulate({ machine: seatsWith(), settled }, SAMPLED, 1).rule).toBe('calm');
});

describe('sampled checks', () => {
  const scenarioWith = (...faults) => ({
    name: 'sampled',
    checks: 'sampled',
    cluster: { voters: 3, snapshot: { everyEntries: 10, keep: 0 } },
    workload: { clients: 2, rate: 60, for: '2s' },
    faults: [{ at: 0, campaign: 'n1' }, ...faults],
    liveness: false,
  });

  /** Only n2 slips: a sampled run creates three machines for members, and one for its replay. */
  function withWrongFollower() {
    let created = 0;
    return counting(() => {
      const isWrong = created++ % 4 === 1;
      return new Slipping(() => isWrong);
    });
  }

  test.each([
    ['at the end', []],
    ['that a snapshot replaces', [{ at: '500ms', partition: { around: 'n2' }, for: '1s' }]],
    ['that a crash destroys', [{ at: '500ms', crash: 'n2' }]],
  ])('find a difference %s, and the run with every check finds where it began', (_, faults) => {
    const result = simulate(withWrongFollower(), scenarioWith(...faults), 1);
    expect(result).toMatchObject({
      rule: 'S20',
      sentence: expect.stringMatching(/^after applying/),
    });
    expect(result.simulatedMicros).toBeLessThan(500_000);
  });

  test('keep a failure that the second run does not have', () => {
    let slips = 0;
    const config = counting(() => new Slipping(() => slips++ === 0));
    expect(simulate(config, scenarioWith(), 1)).toMatchObject({
      rule: 'S20',
      sentence: expect.stringMatching(
        /differs from that of a replay.* The same run passed .* with all checks on/,
      ),
    });
  });

  const atFortieth = (run, changes = {}) =>
    seatsWith(
      booking((state) => {
        if (state.count === 40 && !state.isOdd) return run(state);
        state.count += 1;
        return null;
      }),
      { state: () => ({ seats: new Map(), count: 0, isOdd: false }), ...changes },
    );

  test('find an invariant that is broken by one command, and fixed by the next', () => {
    const invariants = { 'never 40': ({ count }) => count !== 40 };
    const machine = atFortieth((state) => ++state.count, { invariants });
    expect(simulate(machine, SAMPLED, 1).finding).toMatchObject({ invariant: 'never 40' });
  });

  test('find the one rejected command that changed the state', () => {
    const rejection = SEATS.commands.book.run({ seats: new Map([[1, '']]) }, { seat: 1 });
    const machine = atFortieth((state) => Object.assign(state, { isOdd: true }) && rejection);
    expect(simulate(machine, SAMPLED, 1).check).toBe('MACHINE.rejection');
  });

  test('raise no alarm for an invariant that changes what it is given, or for a safe upgrade', () => {
    const invariants = { once: (state) => !state.isSeen && Object.assign(state, { isSeen: true }) };
    const brief = { ...SAMPLED, workload: { for: '200ms' } };
    expect(simulate(seatsWith({}, { invariants }), brief, 1).verdict).toBe('pass');

    const migrate = ({ seats }) => ({ seats: new Map([...seats].reverse()) });
    const machine = seatsWith({}, { version: 2, migrate, queries: {} });
    const upgraded = simulate({ machine, before: seatsWith() }, SAMPLED, 1);
    expect(upgraded).toMatchObject({ verdict: 'pass', faults: { upgrade: 3 } });
  });

  test('give a failure the same hash for observers, and a diagnosis, and a small plan', () => {
    class Lossy extends Counter {
      restore() {}
    }
    const restart = { at: '1s', crash: 'n2', restart: '10ms' };
    const { plan, own } = planOf(
      counting(() => new Lossy()),
      scenarioWith(restart),
    );
    const { result, recording } = record(plan, { own });
    const plain = run(plan, { own });
    expect([result.rule, result.hash]).toEqual(['S19', plain.hash]);
    expect(recording.events).toHaveLength(plain.events);
    expect(recording.header.diagnosis.details.join()).toContain('do not keep the whole state');

    const shrunk = shrinkPlan(plan, sameFailureAs(failureOf(plain), { own }), { runs: 3 });
    expect(shrunk.plan.checks).toBeUndefined();
    expect(shrunk.plan.duration).toBeLessThan(plan.duration);
  });
});

describe('the search without a cluster', () => {
  function search(config) {
    const scenarios = findScenarios(['machine']);
    const work = { scenarios, root: '', parsed: scenarios.map(loadScenario) };
    return soloSeeds('7')
      .values()
      .map((seed) => trySoloSeed(work, machineSystemOf(config), { unit: 7, seed }))
      .find((result) => result !== null && result.verdict !== 'pass');
  }
  const throwing = seatsWith(booking(({ seats }, { seat }) => seats.get(seat).length));
  const forgetful = counting(() => Object.assign(new Counter(), { restore() {} }));
  const { book, cancel } = SEATS.commands;
  const model = { state: SEATS.state, commands: { book: book.run, cancel: cancel.run } };
  const changed = { before: seatsWith(), machine: seatsWith(booking(() => null)) };

  test.each([
    ['an exception', throwing, 'MACHINE'],
    ['a wrong answer', { machine: seatsWith(booking(() => 0)), model }, 'LIN'],
    ['a changed meaning', changed, 'MACHINE'],
    ['a class that restores nothing', forgetful, 'S19'],
  ])('finds %s, with a seed that replays it', (_, config, rule) => {
    const found = search(config);
    expect(found).toMatchObject({ rule, seed: expect.stringMatching(/^7\+solo[1-3]$/) });
    expect(simulate(config, 'machine', found.seed).hash).toBe(found.hash);
  });

  test('repeats only a few commands of a large state', () => {
    const perCall = (bytes) => {
      let [runs, calls] = [0, 0];
      const count = (state) => {
        runs += 1;
        state.count += 1;
      };
      const machine = defineMachine({
        name: 'large',
        state: () => ({ count: 0, text: 'x'.repeat(bytes) }),
        commands: { count: { run: count } },
      });
      const next = () => {
        calls += 1;
        return { f: 'count' };
      };
      expect(search({ machine, workload: () => ({ next }) })).toBeUndefined();
      return runs / calls;
    };
    expect(perCall(100_000)).toBeLessThan(perCall(10) - 0.5);
  });

  test('still finds a single rejected command that changes a large state', () => {
    const run = (state, id) => {
      if (id !== 77) return null;
      state.count += 1;
      return reject('NO');
    };
    const machine = defineMachine({
      name: 'large',
      state: () => ({ count: 0, text: 'x'.repeat(100_000) }),
      commands: { count: { input: z.int(), run } },
    });
    const workload = () => ({ next: ({ id }) => ({ f: 'count', input: id }) });
    expect(search({ machine, workload })).toMatchObject({ verdict: 'violation' });
  });

  test('finds nothing in a sound machine', () => {
    expect(search(seatsWith())).toBeUndefined();
  });
});

test('it is the default of a definition; a class keeps swarm, and is told', () => {
  const defaultsOf = (config) => [
    findScenarios([], { config, bundle: null, words: [] }).map(({ file }) => file),
    prefersSwarm(config),
  ];
  const ofClass = counting(() => new Counter());
  expect(defaultsOf(configOf(seatsWith()))).toEqual([['machine'], false]);
  expect(defaultsOf(ofClass)).toEqual([['swarm'], true]);
  expect(defaultsOf({ ...ofClass, scenarios: ['swarm', 'machine'] })[1]).toBe(false);
  expect(defaultsOf({ protocol: gossipWith(() => true) })).toEqual([['swarm'], false]);
});
