/** The times of a steady run, and short ways to write its faults. */

import type { Micros } from '../time/clock.ts';
import type { LatencyKnobs } from '../time/latency.ts';
import { START, TIMEOUT } from './long-fault.ts';
import { type Fault, fault } from './planned-faults.ts';

/** The most that the faults last. It leaves twice the time that a state may take. */
export const LENGTH: Micros = 48 * TIMEOUT;
/** A member that returns at this time finds that the entries which it lacks are compacted. */
export const BACK: Micros = START + 3 * TIMEOUT;

/** The mean time of the slowest links and disks that are still healthy. */
export const SLOW_MEAN: Micros = 12_000;

export const lasting = (at: Micros, name: string, parameters: Fault['parameters']): Fault =>
  fault(at, name, parameters, START + LENGTH - at);

export const around = (mean: Micros): LatencyKnobs => ({
  distribution: 'uniform',
  minimum: mean / 2,
  mean,
});
