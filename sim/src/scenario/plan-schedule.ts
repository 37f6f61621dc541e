/** The plan of a protocol's schedule. */

import type { Plan } from '../plan/plan.ts';
import { CALM_DISK, CALM_NETWORK, CALM_WORKLOAD, DEFAULTS } from './defaults.ts';
import { derived } from './plan-common.ts';

/** Keeps a plan's members and seed, and replaces all that happens in time by the steps. */
export function withSchedule(plan: Plan, schedule: readonly string[]): Plan {
  return derived({
    ...plan,
    swarm: [],
    network: CALM_NETWORK,
    disk: CALM_DISK,
    workload: { ...CALM_WORKLOAD, kind: 'protocol', clients: 0, rate: 0 },
    faults: [],
    bytes: false,
    duration: DEFAULTS.duration,
    liveness: false,
    schedule,
  });
}
