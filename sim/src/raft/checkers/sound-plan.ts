/**
 * Decides whether a run's settings are mild enough that the cluster must make progress even before
 * the faults have ended.
 */

import type { Plan } from '../../plan/plan.ts';
import { largestDrift } from '../../plan/settings.ts';
import type { Micros } from '../../time/clock.ts';
import type { LatencyKnobs } from '../../time/latency.ts';

/**
 * The maximum latency. Infinity unless the distribution is uniform, since others have long tails.
 */
function longest({ distribution, minimum, mean }: LatencyKnobs): Micros {
  return distribution === 'uniform' || mean <= minimum ? 2 * mean - minimum : Infinity;
}

/** The longest round trip, including one disk write and the members' processing delays. */
export function longestRoundTrip({ network, disk, turn }: Plan): Micros {
  const latency = Math.ceil((longest(network.latency) * network.asymmetry) / 1_000_000);
  return 2 * latency + longest(disk.write) + longest(disk.fsync) + 3 * turn;
}

/**
 * Whether the run's settings let the cluster make steady progress. Injected faults and bandwidth
 * limits are not considered.
 */
export function isSound(plan: Plan): boolean {
  const { workload } = plan;
  const isServed =
    (workload.kind === 'kv' || workload.kind === 'register') &&
    workload.duplicates + (workload.strangers ?? 0) + (workload.mix.any ?? 0) === 0;
  return isServed && hasSoundSettings(plan);
}

/** The same for the members, whatever their clients do. */
export function hasSoundSettings(plan: Plan): boolean {
  const { network, raft } = plan;
  const { drop, duplicate, reorder, corrupt, truncate } = network;
  const isLossless =
    drop + duplicate + reorder + corrupt + truncate === 0 &&
    network.capacity >= 1_000 &&
    network.queueBytes === undefined;
  const hasTime =
    longestRoundTrip(plan) + raft.heartbeatInterval * 1000 < raft.electionTimeoutMin * 1000 &&
    raft.electionTimeoutMin >= 3 * raft.heartbeatInterval &&
    raft.heartbeatInterval >= 50 &&
    largestDrift({ ...plan, faults: [] }) <= 10_000;
  const isPlain =
    plan.schedule === undefined && plan.mixed === undefined && plan.memberLimits === undefined;
  return isLossless && hasTime && isPlain;
}
