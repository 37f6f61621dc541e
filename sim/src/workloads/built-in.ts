/**
 * Workloads of the built-in state machine that have their own model: each is a system like one that
 * a user defines.
 */

import type { UserSystem } from '../machine/system.ts';
import type { Plan, WorkloadPlan } from '../plan/plan.ts';
import { expirySystem } from './expiry.ts';
import { locksSystem } from './locks.ts';
import { ringSystem } from './ring.ts';
import { sketchesSystem } from './sketches.ts';

const SYSTEMS = {
  ring: ringSystem,
  expiry: expirySystem,
  sketches: sketchesSystem,
  locks: locksSystem,
};

/** Whether this kind of workload is checked against its own model instead of the key-value one. */
export function isBuiltInSystem(kind: WorkloadPlan['kind']): kind is keyof typeof SYSTEMS {
  return Object.hasOwn(SYSTEMS, kind);
}

/** Whether the system under test is the user's own: a state machine, a protocol, or programs. */
export function isUsersSystem(kind: WorkloadPlan['kind'] | undefined): boolean {
  return kind === 'own' || kind === 'protocol' || kind === 'programs';
}

/** Returns the system for the plan's workload, or null if it is not one of these. */
export function builtInSystem({ workload }: Plan): UserSystem | null {
  return isBuiltInSystem(workload.kind) ? SYSTEMS[workload.kind](workload) : null;
}
