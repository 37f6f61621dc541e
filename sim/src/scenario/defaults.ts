/**
 * Defaults of a run if neither the file nor the seed defines more: five members, a good network and
 * good disks. Members have production's settings, in the sizes of plan/simulated.ts.
 */
import type { RaftConfig } from '../../../packages/core/src/index.ts';
import type { DiskKnobs, NetworkKnobs, Plan, WorkloadPlan } from '../plan/plan.ts';
import { SIMULATED } from '../plan/simulated.ts';

export const DEFAULTS = {
  voters: 5,
  duration: 20_000_000,
  electionTimeout: [SIMULATED.raft.electionTimeoutMin, SIMULATED.raft.electionTimeoutMax],
  heartbeatInterval: SIMULATED.raft.heartbeatInterval,
  /** The longest turn, in µs: that of a member which has little to do. */
  turn: 100,
} as const;

/**
 * For programs, the randomly chosen number of clients, their rate and the run's duration are
 * divided by this, because an operation takes many more events than it does on a state machine.
 */
export const PROGRAM_LOAD_DIVISOR = 4;

/** The time by which the faults listed in a scenario must end, in µs. */
export function endOfFaults(workload: {
  readonly for?: number | undefined;
  readonly timeScale?: number | undefined;
}): number {
  const { timeScale = 1 } = workload;
  return workload.for ?? DEFAULTS.duration * Math.max(1, timeScale / PROGRAM_LOAD_DIVISOR);
}

export const CALM_RAFT: RaftConfig = SIMULATED.raft;

export const CALM_NETWORK: NetworkKnobs = {
  latency: { distribution: 'uniform', minimum: 1_000, mean: 3_000 },
  asymmetry: 1_000_000,
  drop: 0,
  duplicate: 0,
  reorder: 0,
  reorderWindow: 0,
  corrupt: 0,
  truncate: 0,
  capacity: 1_000,
};

export const CALM_DISK: DiskKnobs = {
  write: { distribution: 'uniform', minimum: 20, mean: 50 },
  fsync: { distribution: 'uniform', minimum: 200, mean: 500 },
  read: { distribution: 'uniform', minimum: 50, mean: 100 },
  crash: { kept: 1, dropped: 1, torn: 1 },
};

export const CALM_WORKLOAD: WorkloadPlan = {
  kind: 'kv',
  clients: 4,
  rate: 40,
  keys: 5,
  skew: 0,
  mix: { get: 5, put: 4, cas: 1, delete: 0, expire: 0, batch: 0 },
  reads: { linearizable: 1, lease: 0, stale: 0 },
  valueBytes: 16,
  timeout: 2_000_000,
  retries: 5,
  duplicates: 0,
  sessionless: 0,
  readers: 0,
  sessionTimeout: 60_000_000,
};

export const CALM_SNAPSHOT: Plan['snapshot'] = SIMULATED.snapshot;
