/** Builds the plan for a schedule, which is an explicit list of steps. */

import type { Plan } from '../plan/plan.ts';
import { CALM_DISK, CALM_NETWORK, CALM_WORKLOAD, DEFAULTS } from './defaults.ts';
import { derived } from './plan-common.ts';

/** Keeps a plan's members and seed, and replaces its timed workload and faults by `schedule`. */
export function withSchedule(given: Plan, schedule: readonly string[]): Plan {
  const { drill: _, steady: __, ...plan } = given;
  const isProtocol = plan.workload.kind === 'protocol';
  const workload = { ...CALM_WORKLOAD, kind: 'protocol', clients: 0, rate: 0 } as const;
  return derived({
    ...plan,
    ...(!isProtocol && { turn: 0, blackBox: false }),
    swarm: [],
    network: CALM_NETWORK,
    disk: CALM_DISK,
    workload: isProtocol ? workload : CALM_WORKLOAD,
    faults: [],
    bytes: false,
    duration: DEFAULTS.duration,
    liveness: false,
    schedule,
  });
}
