/** Helpers for the plans whose faults follow each other in a prepared order. */
import type { FaultPlan, Plan } from '../plan/plan.ts';
import type { Micros } from '../time/clock.ts';

type Fault = Omit<FaultPlan, 'id'>;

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

/** The member starts again after `downtime`, or as soon as it has exited. */
export function gracefulStop(at: Micros, target: string, downtime: Micros): Fault {
  return fault(at, 'own', { name: 'SIGTERM', target }, downtime);
}

/** Adds faults, and ends all of them with the run at the latest. */
export function withFaults(added: readonly Fault[], plan: Plan): Plan {
  const firstId = plan.faults.reduce((next, { id }) => Math.max(next, id + 1), 0);
  const faults = [...plan.faults, ...added.map((one, n) => ({ id: firstId + n, ...one }))]
    .filter(({ at }) => at < plan.duration)
    .map((one) => ({ ...one, duration: Math.min(one.duration, plan.duration - one.at) }));
  return { ...plan, faults };
}
