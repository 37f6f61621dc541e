/**
 * Proves for custom protocols in the simulator: what a member receives and returns, what a crash
 * leaves on its disk, who is blamed for an exception, and that a plan determines a run. The
 * protocol under test is an echo that counts on its disk.
 */
import { defineModel } from 'seedraft/check';
import { describe, expect, test } from 'vitest';
import {
  defineProtocol,
  defineScenario,
  expectedOf,
  firstDivergence,
  NOTHING_TO_CHECK,
  type Plan,
  type Protocol,
  type ProtocolInput,
  type ProtocolPorts,
  planToScenario,
  type RunOptions,
  readScenario,
  run,
  type ScenarioInput,
  sameFailureAs,
  scenarioToPlan,
  shrinkPlan,
  subjectOf,
  violation,
} from '../../sim/src/index.ts';
import { reasonOf } from '../../sim/src/protocol/describe-event.ts';
import { withSomeSeed } from '../tools/seeds.ts';
import { Counter, distinct, type Effects, echo, hasty, type Message } from './counter-protocol.ts';

const withMember = (
  step: (input: ProtocolInput<Message>, ports: ProtocolPorts) => unknown,
): Protocol =>
  echo({
    member: (ports) => ({
      step: (input) => step(input, ports) as Effects,
      state: () => ({ count: 0, leads: false }),
    }),
  });

function planOf(protocol: Protocol, scenario: ScenarioInput = { name: 'calm' }, seed = '1'): Plan {
  const short = { workload: { for: '4s' }, ...scenario } as ScenarioInput;
  return scenarioToPlan(defineScenario(short), seed, subjectOf(protocol));
}

const runOf = (own: Protocol, scenario?: ScenarioInput, seed?: string, options: RunOptions = {}) =>
  run(planOf(own, scenario, seed), { ...options, own });

describe('a run', () => {
  test('passes, and counts what was checked, sent and answered', () => {
    const result = runOf(echo());
    expect([result.verdict, result.reason]).toEqual(['pass', null]);
    expect(result.operations.acknowledged).toBeGreaterThan(100);
    expect(result.rules.distinct).toBe(result.operations.acknowledged);
    expect(result.rules.recovers).toBe(1);
    expect(Object.keys(result.messages)).toEqual(['Copy', 'Copied']);
    expect(result.messages.Copied).toBeGreaterThan(100);
  });

  test('is determined by its plan, by reference and through bytes, under every fault', () => {
    const hashes = new Set<string>();
    for (let seed = 1; seed <= 12; seed += 1) {
      const options = { record: { choices: true } };
      const once = runOf(echo(), { name: 'swarm', swarm: 'all' }, String(seed), options);
      const again = runOf(echo(), { name: 'swarm', swarm: 'all' }, String(seed), options);
      expect(once.verdict, `seed ${seed}: ${once.sentence ?? once.reason}`).toBe('pass');
      expect(again.hash).toBe(once.hash);
      expect(again.choices).toEqual(once.choices);
      hashes.add(once.hash);
    }
    expect(hashes.size).toBe(12);
    const one = planOf(echo());
    const results = [true, false].map((bytes) => run({ ...one, bytes }, { own: echo() }));
    expect(results[0]?.hash).toBe(results[1]?.hash);
  });

  test('detects a member that is not determined by its inputs', () => {
    let ambient = 0;
    const strange = echo({
      member: (ports) => {
        const counter = new Counter(ports);
        return {
          step: (input) => counter.step(input),
          state: () => {
            ambient += 1;
            return { count: ambient, leads: false };
          },
        };
      },
      leads: () => false,
    });
    const plan = planOf(strange);
    const runner = (options: RunOptions) => run(plan, { ...options, own: strange });
    expect(runner({}).hash).not.toBe(runner({}).hash);
    expect(firstDivergence(runner, runner)?.sentence).toMatch(/states differ after it/);
  });

  test('hashes a large state rarely, and still finds the event at which two runs part', () => {
    const ballast = 'x'.repeat(20_000);
    let reads = 0;
    const runnerWith = (late: string) => (options: RunOptions) => {
      const member = () => {
        let ticks = 0;
        return {
          state: () => ({ ballast, read: ++reads > 0, late: ticks > 1000 && late }),
          step: ({ at }) => ({ deadline: at + Number(++ticks > 0) }),
        };
      };
      const own = { name: 'ticks', members: 3, messages: [], member };
      return run(planOf(own, { name: 'long', workload: { for: '5s' } }), { ...options, own });
    };
    const { events } = runnerWith('one')({});
    expect(events).toBeGreaterThan(12 * 1024);
    expect(reads).toBeLessThan(3 * 5);
    const { event } = firstDivergence(runnerWith('one'), runnerWith('other'))!;
    expect(Math.abs(event - 3000)).toBeLessThan(100);
  });

  test('draws members and only applicable faults, with no Raft settings', () => {
    const sizes = new Set<number>();
    const faults = new Set<string>();
    const sensible = expectedOf(echo()).faults;
    for (let seed = 1; seed <= 200; seed += 1) {
      const plan = planOf(echo(), { name: 'swarm', swarm: 'all' }, String(seed));
      sizes.add(plan.members.length);
      for (const name of plan.swarm) expect(sensible).toContain(name);
      for (const { fault } of plan.faults) faults.add(fault);
      expect(plan.workload.kind).toBe('protocol');
    }
    expect([...sizes].sort()).toEqual([2, 3, 4]);
    for (const name of [
      'crash',
      'partition',
      'pause',
      'disk-stall',
      'fsync-failure',
      'clock-drift',
    ]) {
      expect(faults, name).toContain(name);
    }
    const cuts = [1, 2, 3, 4, 5, 6, 7, 8].flatMap(
      (seed) => planOf(echo(), { name: 'cut', swarm: ['partition'] }, `${seed}`).faults,
    );
    const cut = cuts.flatMap(({ parameters }) => (parameters.types ?? []) as string[]);
    expect([...new Set(cut)].sort()).toEqual(['Copied', 'Copy']);
    for (const name of ['wipe', 'amnesia', 'bit-rot', 'transfer', 'add', 'campaign']) {
      expect(faults, name).not.toContain(name);
    }
    const plain = expectedOf(echo({ without: ['partition', 'crash:torn'], mayLose: 1 })).faults;
    expect(plain).toEqual(expect.arrayContaining(['amnesia', 'bit-rot', 'crash:kept']));
    expect(plain.filter((name) => name.startsWith('partition') || name === 'crash:torn')).toEqual(
      [],
    );
  });

  test('has a plan that a scenario file can express', () => {
    const plan = planOf(echo(), { name: 'swarm', swarm: 'all' }, '3');
    const read = readScenario(JSON.parse(JSON.stringify(planToScenario(plan))));
    expect(read.ok).toBe(true);
    if (!read.ok) return;
    expect({ ...scenarioToPlan(read.scenario, '3'), swarm: plan.swarm }).toEqual(plan);
  });
});

describe('a bug', () => {
  test('is found by its rule, and shrinks to a small scenario', () => {
    const own = hasty();
    const scenario: ScenarioInput = {
      name: 'noise',
      swarm: ['process', 'network', 'clock'],
      workload: { for: '6s' },
      faults: [
        { at: '2s', crash: 'leader', when: 'persist-pending', disk: 'dropped', restart: '500ms' },
      ],
    };
    const oracle = sameFailureAs({ verdict: 'violation', rule: 'distinct' }, { own });
    // Try several seeds, since shrinking is a heuristic and does not always reach the smallest
    // plan.
    const { plan, before, events } = withSomeSeed('two faults and two members', 1, (seed) => {
      const failed = planOf(own, scenario, seed);
      if (failed.faults.length <= 4 || run(failed, { own }).rule !== 'distinct') return null;
      const shrunk = shrinkPlan(failed, oracle, { runs: 250 });
      return shrunk.plan.faults.length <= 2 && shrunk.plan.members.length === 2 && shrunk;
    });
    expect(events).toBeLessThan(before);
    const result = run(plan, { own });
    expect(result.sentence).toMatch(/^\d+ was given twice$/);
    expect(result.definition).toBe('No number is given twice.');
  });

  test('can be expected by name in a scenario', () => {
    const scenario = {
      name: 'known',
      expect: 'violation distinct',
      faults: [
        { at: '1s', crash: 'leader', when: 'persist-pending', disk: 'dropped', restart: '100ms' },
      ],
    } as ScenarioInput;
    const named = { ...scenario, workload: { kind: 'protocol', for: '4s' } } as ScenarioInput;
    expect(runOf(hasty(), named)).toMatchObject({ verdict: 'pass', rule: null });
    expect(runOf(echo(), named)).toMatchObject({ verdict: 'violation', rule: 'EXPECT' });
    expect(readScenario(scenario)).toMatchObject({ ok: false, problems: [{ path: ['expect'] }] });
  });

  test('in the replies to clients is found by the model', () => {
    const model = defineModel({
      name: 'counter',
      initial: 0,
      operations: { count: { apply: (n: number) => ({ state: n + 1, output: n + 1 }) } },
    });
    expect(runOf(echo({ model })).verdict).toBe('pass');
    const wrong = echo({
      model,
      rules: [],
      member: (ports) => {
        const counter = new Counter(ports);
        return {
          state: () => counter.state(),
          step(input) {
            const effects = counter.step(input);
            const replies = effects?.replies?.map((one) =>
              'output' in one ? { ...one, output: Math.min(50, one.output as number) } : one,
            );
            return replies === undefined ? effects : { ...effects, replies };
          },
        };
      },
    });
    expect(runOf(wrong)).toMatchObject({ verdict: 'violation', rule: 'LIN' });
  });

  test('that stops everything is a violation of what the protocol claims about its recovery', () => {
    const silent = withMember(() => undefined);
    const result = runOf(silent);
    expect([result.verdict, result.rule]).toEqual(['liveness', 'recovers']);
    expect(result.definition).toMatch(/answered within 5000 ms/);
    expect(runOf(silent, { name: 'calm', liveness: false }).reason).toBe('no operation succeeded');
  });

  test('that ticks for ever at one instant is a violation too', () => {
    const result = runOf(withMember(({ at }) => ({ deadline: at })));
    expect(result).toMatchObject({ rule: 'S22', sentence: expect.stringMatching(/^livelock/) });
  });
});

describe('a protocol that settles', () => {
  /** Members gossip the largest number they know; `stubborn` ones keep the first. */
  const gossip = (stubborn: boolean, settles?: number): Protocol =>
    defineProtocol<{ type: 'Gossip'; largest: number }, number>({
      name: 'gossip',
      messages: ['Gossip'],
      member({ members, records }) {
        let largest = (records.get('largest') as number | undefined) ?? 0;
        const keep = (heard: number) => {
          if (!stubborn || largest === 0) largest = Math.max(largest, heard);
          return { records: { largest } };
        };
        return {
          state: () => largest,
          step(input) {
            if (input.type === 'Receive') return { persist: keep(input.message.largest) };
            if (input.type === 'Request') {
              const { id, input: number } = input.request;
              return { persist: keep(number as number), replies: [{ request: id, output: null }] };
            }
            if (input.type === 'Persisted') return undefined;
            const message = { type: 'Gossip', largest } as const;
            return { deadline: input.at + 100, send: members.map((to) => ({ to, message })) };
          },
        };
      },
      workload: () => ({ next: ({ id }) => ({ f: 'offer', input: id }) }),
      ...(settles !== undefined && { settles }),
      rules: [
        {
          name: 'agreement',
          definition: 'All members agree in the end.',
          watch: () => ({
            check: () => NOTHING_TO_CHECK,
            end({ members }) {
              const numbers = new Set(members.map(({ state }) => state));
              if (numbers.size > 1) throw violation('agreement', `they hold ${[...numbers]}`);
            },
          }),
        },
      ],
    }) as Protocol;
  const seeds = Array.from({ length: 10 }, (_, n) => String(n + 1));
  const verdicts = (own: Protocol, scenario: ScenarioInput = { name: 'swarm', swarm: 'all' }) =>
    new Set(seeds.map((seed) => runOf(own, scenario, seed).rule));

  test('has its final state checked once clients are quiet and every fault is healed', () => {
    expect(verdicts(gossip(false, 2_000))).toEqual(new Set([null]));
    expect(verdicts(gossip(false))).toContain('agreement');
    const hasty = seeds.map((seed) => runOf(gossip(false), { name: 'calm' }, seed));
    expect(hasty.find(({ rule }) => rule === 'agreement')?.sentence).toMatch(
      /^they hold [\d,]+\. If members only need time to settle, set `settles`/,
    );
    expect(runOf(gossip(false, 2_000)).rules).toEqual({ agreement: 1 });
  });

  test('fails if it never settles', () => {
    expect(verdicts(gossip(true, 2_000))).toContain('agreement');
  });

  test('is not checked if the plan heals nothing', () => {
    const unhealed = { name: 'calm', liveness: false };
    expect(verdicts(gossip(true, 2_000), unhealed)).toEqual(new Set([null]));
  });

  test('states its settling time in milliseconds', () => {
    const strange = { ...gossip(false), settles: '2s' as unknown as number };
    expect(run(planOf(strange), { own: strange }).reason).toMatch(
      /settles of gossip must be a num/,
    );
  });
});

describe('a custom fault', () => {
  /** Each order is mailed; a `careless` outbox forgets those that the provider refused. */
  const outbox = (careless: boolean): Protocol =>
    echo({
      faults: ['mail-fails'],
      member: ({ suffers }) => {
        let unsent = 0;
        let lost = 0;
        return {
          state: () => ({ count: lost, leads: false }),
          step(input) {
            const isRequest = input.type === 'Request';
            if (isRequest) unsent += 1;
            if (!suffers('mail-fails')) unsent = 0;
            else if (careless) [lost, unsent] = [lost + unsent, 0];
            const deadline = input.at + 50;
            if (!isRequest) return { deadline };
            return { deadline, replies: [{ request: input.request.id, output: null }] };
          },
        };
      },
      rules: [
        {
          name: 'mailed',
          definition: 'Every order is mailed.',
          watch: () => ({
            check({ members }) {
              const lost = members.some(({ state }) => (state as { count: number } | null)?.count);
              if (lost) throw violation('mailed', 'an order was never mailed');
              return true;
            },
          }),
        },
      ],
    });
  const told = { name: 'told', faults: [{ at: '1s', own: 'mail-fails', for: '1s' }] };

  test('is injected when a scenario asks for it, and members tolerate it or fail', () => {
    expect(runOf(outbox(false), told)).toMatchObject({
      rule: null,
      faults: { 'own:mail-fails': 1 },
    });
    expect(runOf(outbox(true), told).rule).toBe('mailed');
    expect(runOf(outbox(true)).rule).toBeNull();
  });

  test('is drawn by seeds, and survives shrinking', () => {
    const careless = outbox(true);
    const seeds = Array.from({ length: 20 }, (_, n) => String(n + 1));
    const plans = seeds.map((seed) => planOf(careless, { name: 'swarm', swarm: 'all' }, seed));
    const failing = plans.find((plan) => run(plan, { own: careless }).rule === 'mailed')!;
    const oracle = sameFailureAs({ verdict: 'violation', rule: 'mailed' }, { own: careless });
    const { plan } = shrinkPlan(failing, oracle, { runs: 100 });
    expect(plan.faults.map(({ parameters }) => parameters.name)).toEqual(['mail-fails']);
  });

  test('must be declared, and is available only to protocols', () => {
    const unknown = { name: 'told', faults: [{ at: '1s', own: 'mail-fail', for: '1s' }] };
    expect(runOf(outbox(false), unknown).reason).toContain('declares mail-fails');
    const raft = scenarioToPlan(defineScenario({ ...told, workload: { for: '2s' } }), '1');
    expect(run(raft).reason).toContain('only a user-defined protocol can declare faults');
  });
});

test('can drop messages of one type, which must exist', () => {
  const cut = (type: string): ScenarioInput =>
    ({
      name: 'deaf',
      faults: [{ at: 0, partition: { around: 'leader', types: [type] }, for: '4s' }],
      workload: { kind: 'protocol', for: '4s' },
    }) as ScenarioInput;
  const lost = runOf(echo(), cut('Copied'));
  expect([lost.verdict, lost.messages.Copied]).toEqual(['pass', expect.any(Number)]);
  expect(lost.messages.Copied).toBeLessThan((lost.messages.Copy ?? 0) / 2);
  expect(runOf(echo(), cut('Ghost'))).toMatchObject({
    verdict: 'mistake',
    reason: 'counter has no message Ghost; it has Copy, Copied',
  });
});

describe('the contract of a member', () => {
  const list: unknown[] = [1];
  test.each<[string, (input: ProtocolInput<Message>, ports: ProtocolPorts) => unknown, RegExp]>([
    [
      'ambient time',
      () => ({ deadline: Date.now() }),
      /Date.now was called during a simulated run.*protocol\.sim\.test\.ts:\d+/,
    ],
    ['ambient chance', () => ({ deadline: Math.random() }), /Math.random was called/],
    ['a promise', async () => ({}), /a member must be synchronous/],
    ['an unknown effect', () => ({ sends: [] }), /step returned sends, which is not an effect/],
    [
      'an unknown member',
      () => ({ send: [{ to: 'n9', message: { type: 'Copy', count: 1 } }] }),
      /sent to n9, which is not a member; use one of n1, n2/,
    ],
    [
      'an unknown type',
      () => ({ send: [{ to: 'n1', message: { type: 'Other' } }] }),
      /type Other, which the protocol's option "messages" does not list/,
    ],
    [
      'what cannot be encoded',
      () => ({ persist: { records: { a: new Map() } } }),
      /the record a cannot be encoded/,
    ],
    [
      'a change after sending',
      ({ type }, { name }) => {
        if (name !== 'n1') return undefined;
        if (type === 'Start') return { persist: { records: { list } } };
        list.push(2);
        return undefined;
      },
      /are frozen once step returns them/,
    ],
    [
      'an answer to nothing',
      () => ({ replies: [{ request: 99, output: 1 }] }),
      /answered request 99, which this member never received/,
    ],
    [
      'a throw',
      () => {
        throw new RangeError('no such row');
      },
      /it threw RangeError: no such row \(at .*protocol\.sim\.test\.ts:\d+:\d+\)/,
    ],
  ])('%s is a finding, with its location', (_, step, sentence) => {
    const result = runOf(withMember(step));
    expect([result.verdict, result.rule, result.reason]).toEqual(['violation', 'S22', null]);
    expect(result.sentence).toMatch(/^n1 broke the contract of a member: /);
    expect(result.sentence).toMatch(sentence);
  });

  test.each<[string, Protocol, RegExp]>([
    [
      'a rule',
      echo({
        rules: [
          {
            ...distinct,
            watch: () => ({
              check: () => {
                throw new Error('oh');
              },
            }),
          },
        ],
      }),
      /the rule distinct threw Error: oh/,
    ],
    [
      'a workload',
      echo({ workload: () => ({ next: () => ({}) as never }) }),
      /must return an operation/,
    ],
    [
      'whom it asks',
      echo({ workload: () => ({ next: () => ({ f: 'x', to: 'n8' }) }) }),
      /x is addressed to n8, which is not a member; use one of n1, n2/,
    ],
    ['a shape', echo({ messages: ['Copy', 'Copy'] as never }), /each type only once/],
    ['a size', echo({ members: 0 }), /must be a number or \[fewest, most\]/],
  ])("a defect of %s is its author's error", (_, own, reason) => {
    const plan = planOf(echo());
    const result = run(plan, { own });
    expect([result.verdict, result.rule]).toEqual(['mistake', null]);
    expect(result.reason).toMatch(reason);
  });

  test('a fault that only Raft supports is an error in the scenario', () => {
    const result = runOf(echo(), { name: 'raft', faults: [{ at: '1s', transfer: 'n2' }] });
    expect(result.verdict).toBe('mistake');
    expect(result.reason).toMatch(
      /^the fault transfer needs .*, which this run of a protocol lacks; remove the fault$/,
    );
  });

  test('a plan without its protocol, or with too few members for it, is an error too', () => {
    expect(run(planOf(echo())).reason).toMatch(/but none was given/);
    const plan = planOf(echo());
    const alone = { ...plan, members: plan.members.slice(0, 1) };
    expect(run(alone, { own: echo() }).reason).toMatch(
      /counter has 2 to 4 members, but the plan has 1/,
    );
  });
});

test('a trace tells a refusal from an unknown outcome', () => {
  expect(reasonOf({ refused: 'no leader' })).toBe('refused: no leader');
  expect(reasonOf({ unknown: 'deposed' })).toBe('outcome unknown: deposed');
});

describe('a disk', () => {
  /** Writes three records at once at its start; what each boot found is kept here. */
  function booting(
    faults: ScenarioInput['faults'],
    over: Partial<Protocol<Message, State>> = {},
    seed = '1',
  ) {
    const boots: { records: Record<string, unknown>; damaged: readonly string[] }[] = [];
    const heard: unknown[] = [];
    const own = echo({
      members: 1,
      rules: [],
      workload: () => ({ next: () => ({ f: 'x', readOnly: true }) }),
      member: ({ records, damaged }) => {
        boots.push({ records: Object.fromEntries(records), damaged });
        return {
          state: () => ({ count: 0, leads: false }),
          step(input) {
            if (input.type === 'Persisted') heard.push(input.tag);
            if (input.type === 'Request')
              return { replies: [{ request: input.request.id, output: null }] };
            if (input.type !== 'Start' || boots.length > 1) return undefined;
            return { persist: { records: { a: 1, b: [2], c: { d: 3 } }, tag: 'all' } };
          },
        };
      },
      ...over,
    });
    const scenario = { name: 'disk', faults, workload: { for: '3s' } } as ScenarioInput;
    const result = runOf(own, scenario, seed);
    expect([result.verdict, result.sentence ?? result.reason]).toEqual(['pass', null]);
    return { boots, heard, result };
  }
  const crash = (disk: string, at: string) => [
    { at, crash: { target: 'n1', disk, restart: '100ms' } },
  ];

  test('keeps durable records through any crash', () => {
    for (const disk of ['kept', 'dropped', 'torn']) {
      const { boots, heard } = booting(crash(disk, '1s'));
      expect(boots[1]?.records).toEqual({ a: 1, b: [2], c: { d: 3 } });
      expect(heard).toEqual(['all']);
    }
  });

  test('keeps, drops or tears writes in flight', () => {
    const left = (disk: string) => booting(crash(disk, '50us')).boots[1]?.records;
    expect(left('kept')).toEqual({ a: 1, b: [2], c: { d: 3 } });
    expect(left('dropped')).toEqual({});
    withSomeSeed('a write of which only a part is kept', 1, (seed) => {
      const torn = Object.keys(booting(crash('torn', '50us'), {}, seed).boots[1]!.records);
      expect(['a', 'b', 'c'].slice(0, torn.length)).toEqual(torn);
      return torn.length === 1 || torn.length === 2;
    });
  });

  test('that fails a write stops its member, which comes back', () => {
    const { boots, heard, result } = booting([{ at: 0, 'disk-full': 'n1', for: '300ms' }]);
    expect(result.notes['stopped:NO_SPACE']).toBe(1);
    expect(boots.map(({ records }) => records)).toEqual([{}, {}]);
    expect(heard).toEqual([]);
  });

  test('loses one or all records only where the protocol tolerates it, and reports the loss', () => {
    const rot = [{ at: '1s', 'bit-rot': { target: 'n1', restart: '100ms' } }];
    expect(booting(rot).boots).toHaveLength(1);
    const { boots } = booting(rot, { mayLose: 1 });
    expect(boots[1]?.damaged).toHaveLength(1);
    expect(Object.keys(boots[1]?.records ?? {})).toHaveLength(2);
  });
});
