/** The times of a steady run, and short ways to write its faults. */

import type { FaultPlan } from '../plan/plan.ts';
import type { Micros } from '../time/clock.ts';
import type { LatencyKnobs } from '../time/latency.ts';
import { START, TIMEOUT } from './long-fault.ts';

export type Fault = Omit<FaultPlan, 'id'>;

/** The most that the faults last. It leaves twice the time that a state may take. */
export const LENGTH: Micros = 48 * TIMEOUT;
/** A member that returns at this time finds that the entries which it lacks are compacted. */
export const BACK: Micros = START + 3 * TIMEOUT;

/** The mean time of the slowest links and disks that are still healthy. */
export const SLOW_MEAN: Micros = 12_000;

export const once = (at: Micros, fault: string, parameters: Fault['parameters']): Fault => ({
  at,
  duration: 0,
  fault,
  parameters,
});

export const during = (
  at: Micros,
  duration: Micros,
  fault: string,
  parameters: Fault['parameters'],
): Fault => ({ at, duration, fault, parameters });

export const lasting = (at: Micros, fault: string, parameters: Fault['parameters']): Fault =>
  during(at, START + LENGTH - at, fault, parameters);

export const restart = (at: Micros, target: string, after: Micros): Fault =>
  once(at, 'crash', { target, disk: 'drawn', within: 0, restart: after });

export const isolated = (target: string, direction = 'symmetric', types?: string[]) => ({
  shape: 'isolate',
  target,
  direction,
  clients: false,
  ...(types && { types }),
});

export const around = (mean: Micros): LatencyKnobs => ({
  distribution: 'uniform',
  minimum: mean / 2,
  mean,
});
