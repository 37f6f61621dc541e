/**
 * Gives some seeds low bandwidth, high latency and large values. In all other seeds, timeouts are
 * scaled to the latency and values are small, so no message takes longer than a timeout.
 */

import { defaultConfig } from '../../../packages/core/src/index.ts';
import { transmissionTime } from '../engine/transmitter.ts';
import type { FaultPlan, Plan } from '../plan/plan.ts';
import type { Micros } from '../time/clock.ts';
import type { Draw } from '../time/random.ts';
import { CALM_DISK, CALM_NETWORK, CALM_SNAPSHOT, CALM_WORKLOAD } from './defaults.ts';
import { nextId } from './planned-faults.ts';

const SECOND: Micros = 1_000_000;
const MBIT = 1_000_000;
/** The largest value that fits into a log entry with the default size limit. */
const LARGEST_VALUE = defaultConfig.maxEntryBytes - 1_024;

/** Plans a fault-free run with default settings on slow links, for raft/checkers/slow-link-rules.ts. */
export function atADistance(plan: Plan, draw: Draw): Plan {
  const roundTrip = draw.pick('round trip', [2_000, 20_000, 100_000, 280_000, 600_000]);
  const bandwidth = draw.pick('bandwidth', [0.3, 0.5, 0.5, 1, 2, 2, 8, 20]) * MBIT;
  const largeValues = drawValues(draw, bandwidth, SECOND, LARGEST_VALUE);
  const needed = largeValues.reduce((sum, bytes) => sum + transmissionTime(bytes, bandwidth), 0);
  const { forwardProposals, leaseReads } = plan.raft;
  const { mixed: _, memberLimits: __, ...unlimited } = plan;
  const mean = roundTrip / 2;
  return {
    ...unlimited,
    members: plan.members.slice(0, 5).map(({ priority: _, ...member }) => member),
    raft: { ...defaultConfig, forwardProposals, leaseReads },
    snapshot: CALM_SNAPSHOT,
    network: {
      ...CALM_NETWORK,
      latency: { distribution: 'uniform', minimum: Math.floor(0.9 * mean), mean },
      bandwidth,
    },
    disk: CALM_DISK,
    workload: {
      ...CALM_WORKLOAD,
      clients: 3,
      rate: 3,
      largeValues,
      sticky: forwardProposals ? 500_000 : 0,
      // Use the same timeout as a real client does by default (`timeouts.silence`).
      timeout: SECOND,
      retries: 300,
    },
    faults: [],
    duration: 8 * SECOND + 24 * roundTrip + 4 * needed,
  };
}

/** Limits the bandwidth for the whole run or for a while, beside the other faults of the seed. */
export function withSlowLinks(given: Plan, draw: Draw): Plan {
  const bandwidth = draw.pick('bandwidth', [0.1, 0.3, 0.5, 1, 2]) * MBIT;
  const queue = draw.chance('full queue', 250_000) && {
    queueBytes: draw.pick('queue bytes', [4_096, 65_536]),
  };
  const timeout = given.raft.electionTimeoutMin * 1_000;
  const largeValues = drawValues(draw, bandwidth, timeout, given.raft.maxEntryBytes - 1_024);
  // Enlarge the snapshot chunks: with tiny chunks, large values would make the run very slow.
  const snapshotChunkBytes = Math.max(
    given.raft.snapshotChunkBytes,
    ...largeValues.map((bytes) => bytes >> 4),
  );
  const plan = { ...given, raft: { ...given.raft, snapshotChunkBytes } };
  const workload = { ...plan.workload, ...(largeValues.length > 0 && { largeValues }) };
  // A bandwidth below the supported minimum is used only as a temporary fault.
  if (bandwidth > 0.1 * MBIT && draw.chance('whole run', 500_000))
    return { ...plan, workload, network: { ...plan.network, bandwidth, ...queue } };

  const at = draw.between('start', 0, Math.min(SECOND, plan.duration - 1));
  const link = draw.pick('link', [
    {},
    { from: 'leader', to: 'follower' },
    { from: 'follower', to: 'leader' },
  ]);
  const fault: FaultPlan = {
    id: nextId(plan.faults),
    at,
    duration: Math.min(draw.between('length', SECOND, 5 * SECOND), plan.duration - at),
    fault: 'network',
    parameters: { ...link, bandwidth, ...queue },
  };
  return { ...plan, workload, faults: [...plan.faults, fault] };
}

/** Draws up to three value sizes, each taking between half a timeout and six timeouts to send. */
function drawValues(draw: Draw, bandwidth: number, timeout: Micros, most: number): number[] {
  if (most <= 0) return [];
  return Array.from({ length: draw.pick('values', [1, 1, 2, 3]) }, (_, n) => {
    const halves = draw.pick(`length ${n}`, [1, 3, 5, 8, 12]);
    return Math.min(most, Math.floor((bandwidth * timeout * halves) / (16 * SECOND)));
  });
}
