/**
 * At the end of a run, a majority of the members is freed from faults ("healed"), and must meet
 * Raft's timing requirement (Raft paper, 5.6). The heartbeat interval plus a heartbeat's jitter
 * must fit within the shortest election timeout, or no leader could last. Jitter comes from clock
 * drift, network latency, members' processing delays (`Plan.turn`), and the rounding of clocks to
 * whole milliseconds.
 */

import type { RaftConfig } from '../../../packages/core/src/index.ts';
import type { Micros } from '../time/clock.ts';

/** Delays and clock drift stay within these limits for the members whose faults have ended. */
export interface HealedLimits {
  /** Maximum duration of a message, a turn, or a disk operation. */
  readonly latency: Micros;
  /** Maximum rate error of a clock, in parts per million. */
  readonly drift: number;
}

/** With a clock in whole milliseconds, a wait may end up to one millisecond early. */
const READING: Micros = 1_000;
/**
 * Variable delays between two answers of a follower: a turn of the leader, the heartbeat, a turn of
 * the follower, the answer, another turn; each varies by half a latency.
 */
const LATENCIES = 4;

/**
 * Returns the limits under which a leader can last, or null if the timeouts leave no slack. Half of
 * the slack is for clocks, within the drift that leases assume. The other half is for the network,
 * within a tenth of the shortest election timeout and a twentieth of the timeout range, since
 * otherwise candidates would collide.
 */
export function healedLimits(raft: RaftConfig): HealedLimits | null {
  const { clockDriftBound, electionTimeoutMin, electionTimeoutMax, heartbeatInterval } = raft;
  const slack = (electionTimeoutMin - heartbeatInterval) * 1_000 - READING;
  if (slack <= 0) return null;
  // One clock is slow and the other fast: the heartbeat interval grows and the timeout shrinks.
  const apart = slack / 2 / ((heartbeatInterval + electionTimeoutMin) * 1_000);
  const spread = Math.floor(((electionTimeoutMax - electionTimeoutMin) * 1_000) / 20);
  const late = Math.floor(slack / 2 / LATENCIES);
  return {
    drift: Math.floor(Math.min(clockDriftBound, apart) * 1_000_000),
    latency: Math.max(20, Math.min(electionTimeoutMin * 100, spread, late)),
  };
}

/** Returns limits that suit members with any of these settings. */
export function healedLimitsForAll(settings: readonly RaftConfig[]): HealedLimits | null {
  const allLimits = settings.map(healedLimits).filter((limits) => limits !== null);
  if (allLimits.length < settings.length) return null;
  return {
    drift: Math.min(...allLimits.map(({ drift }) => drift)),
    latency: Math.min(...allLimits.map(({ latency }) => latency)),
  };
}
