/**
 * Proves for a user's own state machine in the simulator: a correct one passes the whole swarm,
 * checked against its own model; each kind of bug is found by a rule that names it; a wrong
 * workload or model is a usage error, never a finding; and all of it is deterministic.
 */

import { defineModel, type Model } from 'seedraft/check';
import { describe, expect, it } from 'vitest';
import type { ApplyContext, StateMachine } from '../../packages/replica/src/index.ts';
import {
  defineScenario,
  type Plan,
  type RunResult,
  run,
  scenarioToPlan,
  type UserSystem,
  violation,
} from '../../sim/src/index.ts';
import { clusterPlanner } from '../../sim/src/scenario/draw-plan.ts';
import { withSomeSeed } from '../tools/seeds.ts';
import { type PlanOverrides, plainPlan, plannedFault } from './plans.ts';
import { Counters, counters, countersModel } from './user-machines.ts';

const ownPlan = (seed: string, over: PlanOverrides = {}): Plan =>
  plainPlan(seed, { ...over, workload: { kind: 'own', ...over.workload } });

const runOwn = (over: Partial<UserSystem> = {}, plan = ownPlan('own')): RunResult =>
  run(plan, { own: counters(over), record: { history: true } });

/** A machine like Counters but for this. */
const broken = (change: (machine: Counters) => Partial<StateMachine>): Partial<UserSystem> => ({
  machine: () => {
    const machine = new Counters();
    return Object.assign(machine, change(machine)) as unknown as StateMachine;
  },
});

/** Snapshots often, and members that must install them. */
const restless = (seed: string): Plan =>
  ownPlan(seed, {
    snapshot: { everyEntries: 5, everyBytes: 1e9, keep: 0 },
    faults: [
      plannedFault(1, 800_000, 'crash', { target: 'n2', restart: '900ms' }),
      plannedFault(2, 2_500_000, 'crash', { target: 'n3', restart: '900ms' }),
    ],
  });

describe('a machine whose state grows large', () => {
  /** Its twentieth command adds 40 kB. */
  class Growing extends Counters {
    static snapshots = 0;
    override apply(command: [string, number], context: ApplyContext): unknown {
      const commands = (this.counts.get('commands') ?? 0) + 1;
      this.counts.set('commands', commands);
      if (commands === 20) this.counts.set('x'.repeat(40_000), 0);
      return super.apply(command, context);
    }
    override snapshot(): Generator<unknown> {
      Growing.snapshots += 1;
      return super.snapshot();
    }
  }

  /** A run with observers hashes the state after every command. */
  function inBothWays(create: () => Growing, plan: Plan) {
    return [{}, { observers: () => [] }].map((options) => {
      Growing.snapshots = 0;
      const own = counters({ machine: create as () => StateMachine });
      const { verdict, rule, sentence, hash } = run(plan, { own, ...options });
      return { outcome: { verdict, rule, sentence, hash }, snapshots: Growing.snapshots };
    });
  }

  it('is hashed less often, in the same run', () => {
    const [spaced, full] = inBothWays(() => new Growing(), ownPlan('own'));
    expect(spaced!.outcome).toEqual({ ...full!.outcome, verdict: 'pass' });
    expect(spaced!.snapshots).toBeLessThan(full!.snapshots / 3);
  });

  it('fails at the first wrong command, also if that is the last one', () => {
    const machines: Growing[] = [];
    runOwn({ machine: () => machines[machines.push(new Growing()) - 1]! });
    for (const wrong of [50, machines[0]!.counts.get('commands')!]) {
      class Straying extends Growing {
        override apply(command: [string, number], context: ApplyContext): unknown {
          if (this.counts.get('commands') === wrong - 1)
            this.counts.set('zone', new Date(0).getTimezoneOffset());
          return super.apply(command, context);
        }
      }
      const [spaced, full] = inBothWays(() => new Straying(), ownPlan('own'));
      expect(spaced!.outcome).toEqual({ ...full!.outcome, rule: 'S20' });
    }
  });

  it('fails at a restore that loses a value, also if the next command rewrites it', () => {
    class Forgetful extends Growing {
      override apply(command: [string, number], context: ApplyContext): unknown {
        this.counts.set('latest', context.index);
        return super.apply(command, context);
      }
      override restore(chunks: Iterable<unknown>): void {
        super.restore(chunks);
        if (this.counts.get('commands')! > 20) this.counts.set('latest', 0);
      }
    }
    const [spaced, full] = inBothWays(() => new Forgetful(), restless('own'));
    expect(spaced!.outcome).toEqual({ ...full!.outcome, rule: 'S19' });
    expect(spaced!.snapshots).toBeGreaterThan(full!.snapshots);
  });

  it('fails at the restore of a small state, after another has become large', () => {
    let restores = 0;
    class Late extends Counters {
      override apply(command: [string, number], context: ApplyContext): unknown {
        this.counts.set('latest', context.index);
        if (context.time > 3_000) this.counts.set('x'.repeat(40_000), 0);
        return super.apply(command, context);
      }
      override restore(chunks: Iterable<unknown>): void {
        super.restore(chunks);
        if (this.counts.has('x'.repeat(40_000))) return;
        restores += 1;
        this.counts.set('latest', 0);
      }
    }
    const plan = ownPlan('own', {
      snapshot: { everyEntries: 5, everyBytes: 1e9, keep: 0 },
      faults: [plannedFault(1, 2_400_000, 'crash', { target: 'n2', restart: '2s' })],
    });
    const { rule } = runOwn({ machine: () => new Late() }, plan);
    // The run that finds it, and the one that locates it.
    expect([rule, restores]).toEqual(['S19', 2]);
  });
});

describe('a correct machine', () => {
  it('passes against its own model, with writes, reads and exactly-once exercised', () => {
    const result = withSomeSeed('a check of S18', 'own', (seed) => {
      const tried = runOwn({}, ownPlan(seed));
      expect(tried.verdict, tried.sentence ?? tried.reason ?? '').toBe('pass');
      return tried.rules.S18! > 0 && tried;
    });
    expect(result.operations.writes).toBeGreaterThan(100);
    expect(result.rules.LIN).toBeGreaterThan(200);
    for (const rule of ['S5', 'S18', 'S20', 'S21', 'L2']) {
      expect(result.rules[rule], rule).toBeGreaterThan(0);
    }
    const [first] = result.history!;
    expect(Object.keys(first!.input as object)).toContain('name');
  });

  it('passes under the swarm, and the same plan gives the same run', () => {
    const swarm = defineScenario({ name: 'swarm', swarm: 'all', workload: { for: '8s' } });
    for (const seed of ['1', '2']) {
      const plan = scenarioToPlan(swarm, seed, clusterPlanner({}));
      expect(plan.workload.kind).toBe('own');
      const [one, two] = [runOwn({}, plan), runOwn({}, plan)];
      expect(one.verdict, one.sentence ?? one.reason ?? '').toBe('pass');
      expect(two.hash).toBe(one.hash);
    }
  });

  it('passes with clients without sessions, whose unacknowledged writes are found in the log', () => {
    const workload = { sessionless: 1_000_000, timeout: 15_000 };
    const cut = plannedFault(1, 600_000, 'crash', { target: 'leader', restart: '500ms' });
    const result = runOwn({}, ownPlan('lost', { workload, faults: [cut] }));
    expect(result.operations.info).toBeGreaterThan(0);
    expect(result.verdict, result.sentence ?? result.reason ?? '').toBe('pass');
  });
});

it('has its final state checked if it settles, and fails with its own message', () => {
  const held: StateMachine[] = [];
  const settled = (machine: StateMachine): void => void held.push(machine);
  const result = runOwn({ settles: 500, settled });
  expect([result.verdict, result.rules.settled]).toEqual(['pass', 1]);
  expect(held).toEqual([expect.any(Counters)]);
  expect(result.simulatedMicros).toBeGreaterThan(runOwn({ settled }).simulatedMicros + 400_000);
  const complaint = (): never => {
    throw violation('nothing is left', 'c1 still counts');
  };
  expect(runOwn({ settled: complaint })).toMatchObject({
    verdict: 'violation',
    rule: 'nothing is left',
    sentence: 'c1 still counts',
  });
});

describe('a machine that breaks its contract is found and named', () => {
  let shared = 0;
  const cases: readonly [string, Partial<UserSystem>, string, RegExp][] = [
    [
      'chance',
      broken(() => ({ apply: () => ({ value: Math.random() }) })),
      'S22',
      /error: MachineError: entry \d+: the machine broke its contract: apply threw AmbientAccess: Math\.random was called .*\(at own\.sim\.test\.ts:\d+:\d+\)/,
    ],
    [
      'time',
      broken(() => ({ apply: () => ({ value: Date.now() }) })),
      'S22',
      /Date\.now was called/,
    ],
    [
      'state that members share',
      broken((machine) => ({
        apply: (command: unknown) => {
          machine.counts.set(`entry ${shared++}`, 1);
          return Counters.prototype.apply.call(
            machine,
            command as [string, number],
            {} as ApplyContext,
          );
        },
      })),
      'S20',
      /the state of n\d+ differs from/,
    ],
    [
      'a promise',
      broken(() => ({ apply: () => Promise.resolve(1) })),
      'S22',
      /apply returned a promise: a state machine must be synchronous/,
    ],
    [
      'a throw',
      broken(() => ({
        apply: () => {
          throw new RangeError('no room');
        },
      })),
      'S22',
      /entry \d+: .*apply threw RangeError: no room \(at own\.sim\.test\.ts:\d+:\d+\)/,
    ],
    [
      'a query that throws',
      broken(() => ({
        query: () => {
          throw new RangeError('no such name');
        },
      })),
      'S22',
      /query threw RangeError: no such name/,
    ],
    [
      'an answer that is changed later',
      broken(() => {
        const answer = { value: 0 };
        return {
          apply: () => {
            answer.value += 1;
            return answer;
          },
        };
      }),
      'S22',
      /Cannot assign to read only property 'value'.*a later change to the returned object would reach clients/,
    ],
    [
      'an answer that cannot be encoded',
      broken(() => ({ apply: () => new Map() })),
      'S22',
      /what apply returned cannot be encoded/,
    ],
    [
      'a snapshot that throws',
      broken(() => ({
        snapshot: () => {
          throw new RangeError('not now');
        },
      })),
      'S22',
      /n\d stopped with .*snapshot threw RangeError: not now \(at own\.sim\.test\.ts:\d+:\d+\)/,
    ],
    [
      'a snapshot that is none',
      broken(() => ({ snapshot: () => undefined as never })),
      'S22',
      /snapshot must return an iterator over its chunks \(a generator will do\)$/,
    ],
    [
      'a chunk that cannot be encoded',
      broken(() => ({
        *snapshot() {
          yield new Map();
        },
      })),
      'S22',
      /a chunk of the snapshot cannot be encoded/,
    ],
    [
      'a digest that throws',
      broken((machine) => ({
        digest: () => {
          if (machine.counts.size > 1) throw new RangeError('too many');
          return { hi: 0, lo: machine.counts.size };
        },
      })),
      'S22',
      /digest threw RangeError: too many/,
    ],
    [
      'a digest that is none',
      broken(() => ({ digest: () => 7 as never })),
      'S22',
      /digest must return \{ hi, lo \}/,
    ],
    [
      'a wrong answer',
      broken((machine) => ({
        query: (name) => ({ value: machine.counts.get(String(name)) ?? 7 }),
      })),
      'LIN',
      /read \{"name":"k\d"\} -> 7/,
    ],
  ];
  it.each(cases)('%s', (_, system, rule, sentence) => {
    const result = runOwn(system);
    expect([result.verdict, result.rule]).toEqual(['violation', rule]);
    expect(result.sentence).toMatch(sentence);
  });

  it('a restore that changes the iteration order is detected', () => {
    // Newest first after a restore, oldest first before: what it keeps of the first key differs.
    const system = broken((machine) => ({
      *snapshot() {
        yield [...machine.counts].reverse();
      },
    }));
    const result = runOwn(system, restless('order'));
    expect(result.verdict).toBe('violation');
    expect(['S19', 'S20']).toContain(result.rule);
  });

  it('an incomplete snapshot is detected', () => {
    const system = broken((machine) => ({
      *snapshot() {
        yield [...machine.counts].slice(0, 2);
      },
    }));
    const result = runOwn(system, restless('left out'));
    expect([result.verdict, result.rule]).toEqual(['violation', 'S18']);
    expect(result.sentence).toMatch(/and n\d returned different results for the command at index/);
  });
});

describe('an error in the workload or model is not a finding about the cluster', () => {
  const one = new Counters();
  const shy: Model = defineModel({ name: 'shy', initial: 0, operations: {} }) as Model;
  const cases: readonly [string, Partial<UserSystem>, RegExp][] = [
    [
      'one machine for all members',
      { machine: () => one as unknown as StateMachine },
      /machine\(\) returned the same machine twice/,
    ],
    ['no machine', { machine: () => ({}) as StateMachine }, /must return a state machine/],
    [
      'a workload that takes chance from elsewhere',
      { workload: () => ({ next: () => ({ f: 'add', command: ['k', Math.random()] }) }) },
      /the workload's next\(\) threw AmbientAccess: Math\.random/,
    ],
    [
      'a workload without an operation',
      { workload: () => ({ next: () => ({ f: 'add' }) as never }) },
      /must return \{ f, command \} or \{ f, query \}, not \{"f":"add"\}/,
    ],
    [
      'a command that cannot be encoded',
      { workload: () => ({ next: () => ({ f: 'add', input: 1, command: () => 1 }) }) },
      /the workload's add cannot be encoded: UNSUPPORTED/,
    ],
    [
      'a model that throws',
      {
        model: {
          ...countersModel,
          step: () => {
            throw new Error('oh');
          },
        },
      },
      /the model counters threw Error: oh/,
    ],
  ];
  it.each(cases)('%s', (_, system, reason) => {
    const result = runOwn(system, ownPlan('mistake', { duration: 1_000_000 }));
    expect([result.verdict, result.rule]).toEqual(['mistake', null]);
    expect(result.reason).toMatch(reason);
  });

  it('a missing machine is an error', () => {
    const result = run(ownPlan('none'));
    expect(result.verdict).toBe('mistake');
    expect(result.reason).toMatch(/user-defined state machine .* but none was given/);
  });

  it('an operation that the model does not know is not checked', () => {
    const result = runOwn({ model: shy });
    expect(result.verdict).toBe('inconclusive');
    expect(result.reason).toMatch(/shy has no operation/);
  });
});
