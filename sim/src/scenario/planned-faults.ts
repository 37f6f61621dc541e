/** Short ways to write the faults of a plan. */
import type { FaultPlan, Plan } from '../plan/plan.ts';
import type { Micros } from '../time/clock.ts';

/** A fault that has no id yet. */
export type Fault = Omit<FaultPlan, 'id'>;

export function fault(
  at: Micros,
  name: string,
  parameters: Fault['parameters'],
  duration = 0,
): Fault {
  return { at, duration, fault: name, parameters };
}

export function crash(at: Micros, target: string, restart: Micros): Fault {
  return fault(at, 'crash', { target, disk: 'drawn', within: 0, restart });
}

export function crashAll(at: Micros, restart: Micros): Fault {
  return fault(at, 'crash-all', { disk: 'drawn', restart, spread: 0 });
}

/** The parameters of a partition around one target. */
export const isolated = (target: string, direction = 'symmetric', types?: string[]) => ({
  shape: 'isolate',
  target,
  direction,
  clients: false,
  ...(types && { types }),
});

/** The member starts again after `downtime`, or as soon as it has exited. */
export function gracefulStop(at: Micros, target: string, downtime: Micros): Fault {
  return fault(at, 'own', { name: 'SIGTERM', target }, downtime);
}

export const nextId = (faults: readonly FaultPlan[]): number =>
  faults.reduce((next, { id }) => Math.max(next, id + 1), 0);

export const numbered = (faults: readonly Fault[], firstId: number): FaultPlan[] =>
  faults.map((one, position) => ({ id: firstId + position, ...one }));

/** Adds faults, and ends all of them with the run at the latest. */
export function withFaults(added: readonly Fault[], plan: Plan): Plan {
  const faults = [...plan.faults, ...numbered(added, nextId(plan.faults))]
    .filter(({ at }) => at < plan.duration)
    .map((one) => ({ ...one, duration: Math.min(one.duration, plan.duration - one.at) }));
  return { ...plan, faults };
}
