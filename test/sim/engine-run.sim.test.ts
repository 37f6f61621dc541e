/**
 * Proves with whole runs on fixed plans that a healthy cluster serves its clients, that each fault
 * hook works, and that verdicts are distinguished. The tests inject faults through the world's
 * hooks; none is drawn.
 */
import type { MemberId } from 'seedraft/core';
import { describe, expect, it } from 'vitest';
import type { StateMachine } from '../../packages/replica/src/index.ts';
import { type FaultPlan, type Plan, type RunResult, run, Violation } from '../../sim/src/index.ts';
import { withSomeSeed } from '../tools/seeds.ts';
import { plannedFault as fault, type PlanOverrides, plainPlan } from './plans.ts';

const SECOND = 1_000_000;

function passes(plan: Plan): RunResult {
  const result = run(plan);
  expect(result).toMatchObject({ verdict: 'pass', rule: null, sentence: null, reason: null });
  return result;
}

function withFaults(faults: readonly FaultPlan[], overrides: PlanOverrides = {}): RunResult {
  return passes(plainPlan('faults', { voters: 5, faults, duration: 6 * SECOND, ...overrides }));
}

describe('a calm run', () => {
  it('elects, commits, answers every client and is checked', () => {
    const result = withSomeSeed('a run without timeouts', 1, (seed) => {
      const tried = passes(plainPlan(seed));
      return tried.operations.info === 0 && tried;
    });
    expect(result.operations.acknowledged).toBeGreaterThan(400);
    expect(result.operations.open).toBe(0);
    expect(result.rules.LIN).toBeGreaterThan(400);
    expect(result.messages.AppendEntries).toBeGreaterThan(500);
    expect(result.simulatedMicros).toBeGreaterThan(5 * SECOND);
  });

  it('works with real frames and real disks too', () => {
    const result = passes(
      plainPlan('bytes', { bytes: true, network: { corrupt: 20_000, truncate: 20_000 } }),
    );
    expect(result.operations.acknowledged).toBeGreaterThan(300);
    expect(result.notes['network:refused']).toBeGreaterThan(20);
  });

  it('tolerates a bad network', () => {
    const bad = { drop: 100_000, duplicate: 200_000, reorder: 300_000, reorderWindow: 50_000 };
    const result = withSomeSeed('80 operations', 'bad', (seed) => {
      const tried = passes(plainPlan(seed, { network: bad }));
      return tried.operations.acknowledged > 80 && tried;
    });
    expect(result.notes['network:duplicated']).toBeGreaterThan(50);
    expect(result.notes['network:reordered']).toBeGreaterThan(100);
  });

  it('an idle cluster sends only heartbeats', () => {
    const result = passes(
      plainPlan('idle', { workload: { kind: 'none' }, duration: 60 * SECOND, liveness: false }),
    );
    expect(result.operations.invoked).toBe(0);
    // Three members, a round of two messages and two answers each heartbeat, ticks and little else.
    expect(result.events).toBeLessThan(10_000);
  });

  it('a single member serves alone', () => {
    expect(passes(plainPlan('alone', { voters: 1 })).operations.acknowledged).toBeGreaterThan(400);
  });

  it('members start from the logs a plan gives them', () => {
    const members = plainPlan('figure').members.map((member, n) => ({
      ...member,
      log: n === 0 ? [1, 1, 2] : [1, 1],
      term: 2,
    }));
    const result = run(plainPlan('figure', { members }), { record: { trace: true } });
    expect(result.verdict).toBe('pass');
    expect(result.trace?.[0]).toContain('n1 boots term=2 vote=nobody log=1@1..3@2');
  });
});

describe('faults', () => {
  it('a crashed leader is replaced and comes back', () => {
    const result = withFaults([fault(1, 2 * SECOND, 'crash', { target: 'leader', restart: '1s' })]);
    expect(result.messages.RequestVote).toBeGreaterThan(4);
    expect(result.operations.acknowledged).toBeGreaterThan(400);
  });

  it('a paused member receives all pending input when it resumes', () => {
    withFaults([fault(1, 2 * SECOND, 'pause', { target: 'leader' }, SECOND)]);
  });

  it('a wiped member is replaced by a new one', () => {
    const result = withFaults([
      fault(1, 2 * SECOND, 'wipe', { target: 'follower', rejoin: '500ms' }),
    ]);
    expect(result.notes['operator:ChangeMembership ok']).toBeGreaterThan(0);
  });

  it('a member with amnesia is refused, and replaced', () => {
    const result = withFaults([fault(1, 2 * SECOND, 'amnesia', { target: 'follower' })]);
    expect(result.notes['operator:ChangeMembership ok']).toBeGreaterThan(0);
  });

  it('clocks may jump, drift and freeze', () => {
    withFaults(
      [
        fault(1, 2 * SECOND, 'clock-step', { target: 'leader', by: '400ms' }),
        fault(2, 4 * SECOND, 'clock-freeze', { target: 'leader' }, SECOND),
        fault(3, 6 * SECOND, 'clock-drift', { target: 'random', drift: '5000ppm' }, 2 * SECOND),
      ],
      { beyondDriftBound: true },
    );
  });
});

describe('verdicts', () => {
  it('a broken rule is a violation with its message, and ends the run', () => {
    const result = run(plainPlan('no'), {
      observers: () => [
        {
          onApply: (member, entry) => {
            if (entry.index === 5) throw new Violation('S99', `${member.name} applied 5`);
          },
        },
      ],
    });
    expect(result).toMatchObject({ verdict: 'violation', rule: 'S99' });
    expect(result.sentence).toMatch(/^n[123] applied 5$/);
    expect(result.events).toBeLessThan(1000);
  });

  it('an expected violation passes the run, and its absence fails it', () => {
    const observers = () => [
      {
        onEnd: () => {
          throw new Violation('S16', 'as it had to come');
        },
      },
    ];
    const expectIt = plainPlan('expected', { expect: { violation: 'S16' } });
    expect(run(expectIt, { observers }).verdict).toBe('pass');
    expect(run(expectIt)).toMatchObject({ verdict: 'violation', rule: 'EXPECT' });
  });

  it('limits make a run inconclusive', () => {
    const limits = { maxEvents: 500, maxSimulatedTime: 600 * SECOND, livelock: 1000 };
    expect(run(plainPlan('limits', { limits }))).toMatchObject({
      verdict: 'inconclusive',
      reason: 'the run reached its limit of 500 events',
    });
    const short = { ...limits, maxEvents: 1e6, maxSimulatedTime: SECOND };
    expect(run(plainPlan('limits', { limits: short })).verdict).toBe('inconclusive');
  });

  it('too many events at one instant are a livelock', () => {
    const limits = { maxEvents: 1e6, maxSimulatedTime: 600 * SECOND, livelock: 2 };
    expect(run(plainPlan('livelock', { limits }))).toMatchObject({
      verdict: 'violation',
      rule: 'S22',
    });
  });

  it('an exception in the simulator itself is an error, never a finding', () => {
    const result = run(plainPlan('broken'), {
      observers: () => [
        {
          onStep: () => {
            throw new TypeError('an observer of ours is broken');
          },
        },
      ],
    });
    expect(result.verdict).toBe('error');
    expect(result.reason).toContain('an observer of ours is broken');
  });

  it("an exception in a user's state machine is a finding about that machine", () => {
    const machine = (): StateMachine => ({
      apply: () => {
        throw new TypeError('a machine is broken');
      },
      query: () => null,
      snapshot: () => [][Symbol.iterator](),
      restore: () => {},
    });
    const result = run(plainPlan('machine'), { machine });
    expect(result).toMatchObject({ verdict: 'violation', rule: 'S22' });
    expect(result.sentence).toContain('a machine is broken');
  });

  it('operations of unknown outcome are distinguished from failed ones', () => {
    const faults = [fault(1, 2 * SECOND, 'crash-all', { restart: '3s' })];
    const result = run(
      plainPlan('unknown', {
        faults,
        duration: 12 * SECOND,
        workload: { timeout: 200_000, retries: 0, rate: 200 },
      }),
    );
    expect(result.verdict).toBe('pass');
    expect(result.operations.info).toBeGreaterThan(0);
    expect(result.operations.failed).toBeGreaterThan(0);
  });
});

describe('what a run records', () => {
  it('choices, history and a trace are recorded on request, without changing the run', () => {
    const plan = plainPlan('record', { duration: 2 * SECOND });
    const bare = run(plan);
    const full = run(plan, { record: { choices: true, history: true, trace: true } });
    expect(full.hash).toBe(bare.hash);
    expect(bare.choices).toBeUndefined();
    expect(bare.trace).toBeUndefined();
    expect(full.choices?.length).toBe(full.events * 4);
    expect(full.history?.length).toBe(full.rules.LIN);
    const append =
      /^#\d+ t=[\d.]+ n\d->n\d AppendEntries term=\d+ prev=\d+@\d+ entries=\d+@\d+(\.\.\d+@\d+)? commit=\d+/;
    expect(full.trace?.some((line) => append.test(line))).toBe(true);
  });

  it('the trace of a range equals that part of the full trace', () => {
    const plan = plainPlan('record', { duration: 2 * SECOND });
    const whole = run(plan, { record: { trace: true } }).trace ?? [];
    const part = run(plan, { record: { trace: { from: 100, to: 120 } }, stopAt: 121 }).trace ?? [];
    const number = (line: string): number => Number(/^#(\d+)/.exec(line)?.[1]);
    expect(part.length).toBeGreaterThan(10);
    expect(part).toEqual(whole.filter((line) => number(line) >= 100 && number(line) < 120));
  });
});

describe('member ids', () => {
  it('are seen by observers as one object for the life of a run', () => {
    const seen = new Map<MemberId, unknown>();
    const { verdict } = run(plainPlan('views', { duration: SECOND }), {
      observers: () => [
        {
          onStep: (member) => {
            const known = seen.get(member.id);
            if (known !== undefined) expect(member).toBe(known);
            seen.set(member.id, member);
          },
        },
      ],
    });
    // What an observer throws ends the run as an error.
    expect(verdict).toBe('pass');
    expect([...seen.keys()].sort()).toEqual([1, 2, 3]);
  });
});
