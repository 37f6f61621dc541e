/**
 * The timing requirement (Raft, 5.6) of a healed core. There is limited time between a heartbeat
 * and the shortest election timeout. All delays of a heartbeat relative to the one before must fit
 * into it, or no leader could stay in office: clock drift, the network, turns, and clocks that show
 * whole milliseconds.
 */

import type { RaftConfig } from 'seedraft/core';
import type { Micros } from '../time/clock.ts';

/** The limits for the environment of a healed core. */
export interface Calm {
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
 * Half of the available time is for clocks, within the limit that leases assume. The other half is
 * for the network, within a tenth of the shortest election timeout and a twentieth of the range
 * from which timeouts are drawn, since otherwise candidates would collide. Null: the timeouts leave
 * no time at all.
 */
export function bearable(raft: RaftConfig): Calm | null {
  const { clockDriftBound, electionTimeoutMin, electionTimeoutMax, heartbeatInterval } = raft;
  const room = (electionTimeoutMin - heartbeatInterval) * 1_000 - READING;
  if (room <= 0) return null;
  // One clock is slow and the other fast: the heartbeat interval grows and the timeout shrinks.
  const apart = room / 2 / ((heartbeatInterval + electionTimeoutMin) * 1_000);
  const spread = Math.floor(((electionTimeoutMax - electionTimeoutMin) * 1_000) / 20);
  const late = Math.floor(room / 2 / LATENCIES);
  return {
    drift: Math.floor(Math.min(clockDriftBound, apart) * 1_000_000),
    latency: Math.max(20, Math.min(electionTimeoutMin * 100, spread, late)),
  };
}

/** Limits that suit all members, if they have different settings. */
export function bearableForAll(settings: readonly RaftConfig[]): Calm | null {
  const calms = settings.map(bearable).filter((calm) => calm !== null);
  if (calms.length < settings.length) return null;
  return {
    drift: Math.min(...calms.map(({ drift }) => drift)),
    latency: Math.min(...calms.map(({ latency }) => latency)),
  };
}
