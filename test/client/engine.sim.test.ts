/**
 * Proves, against a model cluster as hostile as the protocol allows: an acknowledged write ran
 * exactly once, with that result; one that failed as `not applied` never runs; none runs twice;
 * every call ends once, by its deadline; and after the faults end, every call is answered.
 */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { type Ask, Call, Engine, type Outcome } from '../../packages/client/src/engine/index.ts';
import { type Knobs, MODEL_ADDRESSES, ModelCluster } from './model.ts';

interface Asked {
  readonly call: Call;
  readonly ask: Ask;
  readonly deadline: number;
  outcomes: Outcome[];
  settledAt: number;
}

/** Often zero or low, since one fault can mask another. */
const probability = (max: number) =>
  fc
    .tuple(fc.constantFrom(0, 0.1, 1), fc.double({ min: 0, max, noNaN: true }))
    .map(([some, p]) => some * p);
const knobs: fc.Arbitrary<Knobs> = fc.record({
  seed: fc.integer(),
  refuse: probability(0.5),
  unknown: probability(0.5),
  late: probability(1),
  cut: probability(1),
  expire: probability(0.3),
  wrongLeader: probability(0.5),
  credits: fc.constantFrom(1, 2, 4, 40),
  delay: fc.constantFrom(2, 20, 200),
});

function engineOn(cluster: ModelCluster, sessionTimeout: number | null): Engine {
  const engine = new Engine(cluster, {
    endpoints: MODEL_ADDRESSES.slice(0, 2),
    clusterId: '',
    name: 'test',
    token: '',
    random: cluster.random,
    timeouts: { dial: 500, silence: 300 },
    backoff: { initial: 10, max: 300 },
    sessionTimeout,
    maxCalls: 10_000,
    batching: { maxCommands: 8, maxBytes: 10_000 },
  });
  cluster.engine = engine;
  return engine;
}

const namesOf = (ask: Ask): string[] =>
  ask.type === 'batch'
    ? ask.commands.map((c) => JSON.stringify(c))
    : ask.type === 'command'
      ? [JSON.stringify(ask.command)]
      : ask.type === 'admin'
        ? [JSON.stringify(ask.request)]
        : [];

class Run {
  readonly cluster: ModelCluster;
  readonly engine: Engine;
  readonly asked: Asked[] = [];

  constructor(cluster: ModelCluster, sessionTimeout: number | null) {
    this.cluster = cluster;
    this.engine = engineOn(cluster, sessionTimeout);
  }

  ask(ask: Ask, timeout: number): Asked {
    const { cluster } = this;
    const deadline = cluster.now + timeout;
    const call = new Call(ask, deadline, (outcome) => {
      asked.outcomes.push(outcome);
      asked.settledAt = cluster.now;
    });
    const asked: Asked = { call, ask, deadline, outcomes: [], settledAt: 0 };
    this.asked.push(asked);
    this.engine.ask(cluster.now, call);
    cluster.after(0, () => {});
    return asked;
  }

  /** Performs a random user action. */
  something(id: number): void {
    const { random } = this.cluster;
    const dice = random();
    const timeout = random() < 0.4 ? Math.floor(random() * 1000) : 5000;
    const key = `k${Math.floor(random() * 6)}`;
    const asked = this.ask(
      dice < 0.6
        ? { type: 'command', command: [id, key], apart: random() < 0.8 ? key : null }
        : dice < 0.7
          ? { type: 'batch', commands: Array.from({ length: 1 + (id % 3) }, (_, i) => [id, i]) }
          : dice < 0.75
            ? {
                type: 'admin',
                request: { type: 'TransferLeadership', target: id },
                address: null,
              }
            : {
                type: 'query',
                mode: dice < 0.8 ? 'stale' : dice < 0.9 ? 'lease' : 'linearizable',
                query: id,
              },
      timeout,
    );
    if (random() < 0.05) {
      this.cluster.after(Math.floor(random() * 200), () => this.engine.abort(asked.call));
    }
  }

  /** Runs until no events are left, or until `until`. */
  go(until: number): void {
    while (this.cluster.now < until && this.cluster.step());
  }
}

function checkRun({ cluster, asked }: Run): void {
  for (const { ask, outcomes, deadline, settledAt } of asked) {
    expect(outcomes).toHaveLength(1);
    expect(settledAt).toBeLessThanOrEqual(deadline);
    const outcome = outcomes[0]!;
    for (const [i, name] of namesOf(ask).entries()) {
      const executed = cluster.executed.get(name) ?? [];
      expect(executed.length).toBeLessThanOrEqual(1);
      if (outcome.ok) {
        const value = ask.type === 'batch' ? (outcome.value as unknown[])[i] : outcome.value;
        expect(value).toEqual(['did', name, executed[0]]);
      } else if (outcome.outcome === 'not applied') {
        expect([outcome.code, name, executed]).toEqual([outcome.code, name, []]);
      }
    }
    if (ask.type === 'query' && outcome.ok) expect(outcome.value).toBe(ask.query);
    if (ask.type === 'query' && !outcome.ok) expect(outcome.outcome).toBe('not applied');
  }
}

function live(k: Knobs, sessionTimeout: number | null): Run {
  const cluster = new ModelCluster(k);
  const run = new Run(cluster, sessionTimeout);
  let id = 0;
  const arrive = () => {
    const together = cluster.random() < 0.4 ? 10 : 1;
    for (let i = 0; i < together; i += 1) run.something(++id);
    if (id < 150) cluster.after(Math.floor(cluster.random() * 60), arrive);
  };
  arrive();
  run.go(12_000);
  cluster.heal();
  // A connection may have broken during the faults without the client noticing. Without a session,
  // the next write on that connection correctly ends as `unknown`. This can happen once per member.
  const rounds = sessionTimeout === null ? MODEL_ADDRESSES.length : 0;
  for (let round = 0; round < rounds; round += 1) {
    const ask: Ask = { type: 'command', command: ['finds out', round], apart: null };
    cluster.after(2000 * (1 + round), () => run.ask(ask, 2000));
  }
  cluster.after(2000 * (1 + rounds), () => {
    for (let i = 0; i < 5; i += 1)
      run.ask({ type: 'command', command: ['last', i], apart: null }, 2000);
  });
  run.go(60_000);
  checkRun(run);
  for (const last of run.asked.slice(-5)) expect(last.outcomes[0]).toMatchObject({ ok: true });
  return run;
}

/** A connection broke unnoticed, and the faults ended before it was used again. */
const UNNOTICED_BREAK: Knobs = {
  seed: -108853365,
  refuse: 0,
  unknown: 0,
  late: 0,
  cut: 0.9185159038752319,
  expire: 0,
  wrongLeader: 0,
  credits: 4,
  delay: 200,
};

describe('against a model cluster', () => {
  test('with sessions: exactly once, and every reported outcome is true', async () => {
    const seen = { unknowns: 0, cuts: 0, expiries: 0, redirects: 0, duplicates: 0, groups: 0 };
    const codes = new Map<string, number>();
    await fc.assert(
      fc.property(knobs, (k) => {
        const { cluster, asked } = live(k, 60_000);
        for (const name of Object.keys(seen) as (keyof typeof seen)[])
          seen[name] += cluster.seen[name];
        for (const { outcomes } of asked) {
          const outcome = outcomes[0]!;
          const code = outcome.ok ? 'ok' : `${outcome.code} ${outcome.outcome}`;
          codes.set(code, (codes.get(code) ?? 0) + 1);
        }
      }),
      { numRuns: 60 },
    );
    // The runs reached the interesting cases.
    for (const count of Object.values(seen)) expect(count).toBeGreaterThan(0);
    for (const code of ['ok', 'TIMEOUT unknown', 'TIMEOUT not applied', 'ABORTED unknown']) {
      expect(codes.get(code)).toBeGreaterThan(0);
    }
  });

  test('without sessions: at most once, and every reported outcome is true', async () => {
    await fc.assert(
      fc.property(knobs, (k) => void live(k, null)),
      { numRuns: 25, examples: [[UNNOTICED_BREAK]] },
    );
  });

  test('a session is kept alive while in use, and closed when idle', () => {
    const cluster = new ModelCluster({
      seed: 1,
      refuse: 0,
      unknown: 0,
      late: 0,
      cut: 0,
      expire: 0,
      wrongLeader: 0,
      credits: 8,
      delay: 2,
    });
    cluster.heal();
    const run = new Run(cluster, 3000);
    run.ask({ type: 'command', command: 'x', apart: null }, 1000);
    run.go(100_000);
    expect(run.asked[0]!.outcomes[0]).toMatchObject({ ok: true });
    expect(cluster.now).toBeGreaterThan(14_000);
    expect(cluster.requests.filter((r) => r === 'Batch').length).toBeGreaterThan(3);
    expect(cluster.requests.at(-1)).toBe('CloseSession');
  });
});
