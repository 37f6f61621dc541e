/**
 * Proves that a violation carries its subject and sub-id as fields, so that nothing depends on its
 * message.
 */

import { describe, expect, it } from 'vitest';
import { KvMachine } from '../../packages/kv/src/index.ts';
import { failureText } from '../../packages/testbed/src/reporters/failure.ts';
import { runJson } from '../../packages/testbed/src/reporters/run.ts';
import {
  CHECKS,
  defineScenario,
  failureOf,
  type Plan,
  record,
  relevantPast,
  run,
  sameFailureAs,
  scenarioToPlan,
  shrinkPlan,
  Violation,
} from '../../sim/src/index.ts';
import { msg, ref } from '../../sim/src/violations/text.ts';

const plan = scenarioToPlan(
  defineScenario({
    name: 'violations',
    cluster: { voters: 3 },
    workload: { for: '2s', clients: 3, rate: 60 },
    faults: [{ at: '700ms', crash: 'leader', restart: '100ms' }],
    liveness: false,
  }),
  '2',
);

/**
 * Options for a run that throws `create(operation)` when the 40th operation or a later one
 * succeeds.
 */
function failingWith(create) {
  const onComplete = (operation) => {
    if (operation.id >= 40 && operation.outcome === 'ok') throw create(operation);
  };
  return { observers: () => [{ onComplete }] };
}

function explain(create) {
  const { recording } = record(plan, failingWith(create));
  return { about: recording.header.about, past: relevantPast(recording) };
}

describe('the subject of a violation', () => {
  const original = explain(
    ({ id, index }) =>
      new Violation(
        'S21',
        msg`${ref.member(1)} lost ${ref.operation(id)} at index ${ref.index(index)} in term ${ref.term(1)}`,
      ),
  );

  it('gives the same explanation however the message is worded', () => {
    const reworded = explain(
      ({ id, index }) =>
        new Violation(
          'S21',
          msg`epoch ${ref.term(1)}, slot ${ref.index(index)}: ${ref.operation(id, 'a call')} vanished from ${ref.member(1)} (not n2, term 9 or index 3)`,
        ),
    );
    expect(reworded).toEqual(original);
    expect(original.about).toMatchObject({ members: ['n1'], terms: [1] });
    expect(original.about.operations).toHaveLength(1);
    expect(original.past.steps.length).toBeGreaterThan(3);
  });

  it('gives another explanation if the same words have another subject', () => {
    const bare = explain(
      ({ id, index }) =>
        new Violation('S21', msg`n1 lost operation ${id} at index ${index} in term 1`),
    );
    expect(bare.about).toEqual({ members: [], terms: [], indexes: [], operations: [] });
    expect(bare.past).not.toEqual(original.past);
  });

  it("is read from the message of a user's rule", () => {
    const own = explain(
      ({ id, index }) =>
        new Violation('S21', `n1 lost operation ${id} at index ${index} in term 1`),
    );
    expect(own).toEqual(original);
  });

  it('finds operations by their session and sequence', () => {
    const { operations } = record(plan).recording;
    const { id, sessionId, sequence } = operations.find((one) => one.sessionId > 0);
    const { about } = explain(() => new Violation('S18', ref.command(sessionId, sequence)));
    expect(about.operations).toContain(id);
  });
});

it('reports with every fault the members that its message names', () => {
  const seen = new Set();
  const onFault = (fault, _phase, message, facts) => {
    seen.add(fault);
    const named = new Set(message.match(/\bn[1-9]\d*\b(?![:"-])|\bn[1-9]\d*(?=: )/g));
    expect(facts.members ?? [], message).toEqual(expect.arrayContaining([...named]));
  };
  const scenario = defineScenario({
    name: 'faults',
    swarm: 'all',
    workload: { for: '20s', rate: 2 },
    liveness: false,
  });
  for (let seed = 1; seed <= 12; seed += 1) {
    const result = run(scenarioToPlan(scenario, `${seed}`), { observers: () => [{ onFault }] });
    expect(result.verdict, result.reason).toBe('pass');
  }
  expect(seen.size).toBeGreaterThan(25);
});

describe('a sub-id', () => {
  const result = run(
    plan,
    failingWith(() => new Violation('S25.resend', msg`too often`)),
  );

  it('is reported beside its rule, with its kind', () => {
    expect(runJson({ plan, result })).toMatchObject({
      rule: 'S25',
      check: 'S25.resend',
      checkKind: 'efficiency',
    });
    const text = failureText(
      {
        ...result,
        scenario: 's',
        seed: '1',
        story: [],
        folder: null,
        replay: '',
      },
      true,
    );
    expect(text).toContain('EFFICIENCY VIOLATION');
    expect(text).toContain('S25.resend');
    expect(text).toContain(CHECKS.find(({ id }) => id === 'S25.resend').definition);
  });

  it.each([
    ['S25', 'pass'],
    ['S25.resend', 'pass'],
    ['S25.sync', 'violation'],
  ])('with `expect: violation %s` gives the verdict %s', (violation, verdict) => {
    const options = failingWith(() => new Violation('S25.resend', msg`too often`));
    expect(run({ ...plan, expect: { violation } }, options).verdict).toBe(verdict);
  });

  it('is kept by shrinking, although a smaller plan breaks the same rule in another way', () => {
    // The restart after the crash creates a fourth machine, which fails. Without a fault, the plan
    // gets a limit that it breaks at once.
    let machines = 0;
    const machine = () => {
      machines += 1;
      if (machines > 3) throw new Violation('S22.output', msg`restarted`);
      return new KvMachine();
    };
    const shrunkBy = (failure) => {
      const oracle = sameFailureAs(failure, { machine });
      const sameFailure = (candidate: Plan, atMost: number) => {
        machines = 0;
        return oracle(withLivelock(candidate), atMost);
      };
      const shrunk = shrinkPlan(plan, sameFailure, { runs: 30 }).plan;
      machines = 0;
      return run(withLivelock(shrunk), { machine }).check;
    };
    const withLivelock = (one: Plan): Plan =>
      one.faults.length > 0 ? one : { ...one, limits: { ...one.limits, livelock: 1 } };

    const failure = failureOf(run(plan, { machine }));
    expect(failure).toMatchObject({ verdict: 'violation', rule: 'S22', check: 'S22.output' });
    expect(shrunkBy(failure)).toBe('S22.output');
    expect(shrunkBy({ verdict: 'violation', rule: 'S22' })).toBe('S22.livelock');
  });
});
