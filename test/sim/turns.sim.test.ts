/**
 * Proves that members which work in turns behave like the real node's driver: all pending inputs
 * are processed at one instant, in the order completions, messages, requests (as one call) and
 * tick. With turns off, none of this happens; with them on, runs stay deterministic.
 */
import type { Message } from 'seedraft/core';
import { describe, expect, it } from 'vitest';
import type { ClientRequest } from '../../packages/replica/src/index.ts';
import {
  type MemberView,
  type Observer,
  run,
  runTwice,
  type WorldView,
} from '../../sim/src/index.ts';
import { withSomeSeed } from '../tools/seeds.ts';
import { type PlanOverrides, plainPlan, plannedFault } from './plans.ts';

const BUSY: PlanOverrides = {
  turn: 20_000,
  duration: 3_000_000,
  workload: { clients: 12, rate: 600 },
};

interface Seen {
  readonly member: number;
  readonly now: number;
  readonly type: Message['type'];
}

/**
 * Runs a plan. Records every step of every member with its time, and the size of each batch of
 * requests and of proposals.
 */
function watch(overrides: PlanOverrides, seed = 'turns') {
  const steps: Seen[] = [];
  const together: number[] = [];
  const proposed: number[] = [];
  const observers = (world: WorldView): Observer[] => [
    {
      onStep(member: MemberView, message: Message) {
        steps.push({ member: member.id, now: world.now, type: message.type });
        if (message.type === 'Propose') proposed.push(message.proposals.length);
      },
      onRequests(_member: MemberView, requests: readonly ClientRequest[]) {
        together.push(requests.length);
      },
    },
  ];
  const result = run(plainPlan(seed, overrides), { observers });
  expect(result).toMatchObject({ verdict: 'pass', sentence: null });
  return { result, steps, together, proposed };
}

/**
 * A member processes all its pending inputs at once (a "turn"), in this order. Propose is left out,
 * because a member may make a proposal of its own after the tick.
 */
const RANKS: Partial<Record<Message['type'], number>> = {
  Persisted: 0,
  Receive: 1,
  Read: 2,
  Tick: 3,
};

describe('members that work in turns', () => {
  it('propose concurrent requests together, and answer each one', () => {
    const { result, together, proposed } = withSomeSeed('400 operations', 'turns', (seed) => {
      const seen = watch(BUSY, seed);
      return seen.result.operations.acknowledged > 400 && seen;
    });
    expect(together.filter((count) => count > 1).length).toBeGreaterThan(50);
    expect(Math.max(...proposed)).toBeGreaterThan(3);
    expect(result.operations.open).toBe(0);
  });

  it('carry out completions, then messages, then requests, then the tick', () => {
    withSomeSeed('20 turns with three kinds of input', 'turns', (seed) => {
      const { steps } = watch({ ...BUSY, liveness: false }, seed);
      const turns = new Map<string, number[]>();
      for (const { member, now, type } of steps) {
        const rank = RANKS[type];
        if (rank === undefined) continue;
        const turn = `${member} ${now}`;
        turns.set(turn, [...(turns.get(turn) ?? []), rank]);
      }
      const ranks = [...turns.values()];
      for (const turn of ranks) expect(turn).toEqual(turn.toSorted((a, b) => a - b));
      return ranks.filter((turn) => new Set(turn).size > 2).length > 20;
    });
  });

  it('lose their pending input in a crash, but nothing that they acknowledged', () => {
    const crash = (id: number) =>
      plannedFault(id, 500_000 * id, 'crash', { target: `n${id}`, disk: 'torn', restart: '100ms' });
    const { result } = watch({ ...BUSY, voters: 5, faults: [crash(1), crash(2), crash(3)] });
    expect(result.faults['crash:torn']).toBe(3);
  });

  it('are determined by the plan', () => {
    const { result, divergence } = runTwice(plainPlan('again', BUSY));
    expect(result.verdict).toBe('pass');
    expect(divergence).toBeNull();
  });

  it('handle each input at once when the turn length is 0', () => {
    const { together, proposed } = watch({ ...BUSY, turn: 0 });
    expect(together).toEqual([]);
    expect(Math.max(...proposed)).toBe(1);
  });
});
