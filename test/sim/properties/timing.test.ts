/**
 * When the simulator heals the faults of a majority, it limits those members' clock drift and
 * latency. Proves that within these limits every heartbeat arrives in time. Also proves that the
 * limits still allow some drift and latency if the timeouts leave room for them.
 */

import * as fc from 'fast-check';
import { defaultConfig, type RaftConfig } from 'seedraft/core';
import { describe, expect, it } from 'vitest';
import { type HealedLimits, healedLimits } from '../../../sim/src/raft/timing.ts';

const timeouts = (heartbeatInterval: number, room: number, span: number): RaftConfig => ({
  ...defaultConfig,
  heartbeatInterval,
  electionTimeoutMin: heartbeatInterval + room,
  electionTimeoutMax: heartbeatInterval + room + span,
  clockDriftBound: 0.05,
});

/**
 * The reference calculation: the longest gap between two heartbeats, in microseconds of a
 * follower's fast clock. The leader's clock is slow, the first heartbeat has no delay, and the
 * second has every delay: a turn of the leader, the network, and a turn of the follower.
 */
function longestGap({ heartbeatInterval }: RaftConfig, { drift, latency }: HealedLimits): number {
  const slow = 1 - drift / 1_000_000;
  const fast = 1 + drift / 1_000_000;
  const sent = (heartbeatInterval * 1_000) / slow;
  return (sent + latency + (latency - latency / 2) + latency) * fast;
}

describe('the slack between heartbeat and election timeout', () => {
  it('is never exceeded, even with clock drift, the slowest messages and turns, and millisecond clocks', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 20_000 }),
        fc.integer({ min: 2, max: 60_000 }),
        fc.integer({ min: 0, max: 60_000 }),
        (heartbeat, room, span) => {
          const raft = timeouts(heartbeat, room, span);
          const calm = healedLimits(raft)!;
          expect(longestGap(raft, calm)).toBeLessThan((raft.electionTimeoutMin - 1) * 1_000);
        },
      ),
      { numRuns: 2_000 },
    );
  });

  it('allows the full clock drift and a share of the timeouts for messages when it is wide', () => {
    expect(healedLimits(timeouts(200, 800, 1_000))).toEqual({ drift: 50_000, latency: 50_000 });
  });

  it('is sufficient for swarm seed 13602 (regression)', () => {
    expect(healedLimits(timeouts(1_379, 2, 1_174))).toEqual({ drift: 181, latency: 125 });
  });

  it('allows nothing when it is no wider than the clock resolution', () => {
    expect(healedLimits(timeouts(50, 1, 50))).toBeNull();
  });
});
