/**
 * The swarm's slow disks and faults of writes, as parts of a written scenario. They show a member
 * that answers before its write is durable. `scenarios()` of the testbed adds them to short runs.
 */
import { crash } from '../faults/crash.ts';
import { diskSlow } from '../faults/disk-slow.ts';
import { diskStall } from '../faults/disk-stall.ts';
import type { Micros } from '../time/clock.ts';
import { formatDuration } from '../time/format-duration.ts';
import { type Draw, expandSeed, Randomness } from '../time/random.ts';
import { drawDisk } from './knobs.ts';
import { printWith } from './print.ts';

const drawOf = (seed: number): Draw => new Randomness(expandSeed(`${seed}`)).draw('plan', 0);

/** Draws the key `disk` of a scenario. */
export function drawSlowDisk(seed: number) {
  const { fsync } = drawDisk(drawOf(seed), new Set(['disk-latency']));
  return {
    fsync: { ...fsync, minimum: formatDuration(fsync.minimum), mean: formatDuration(fsync.mean) },
  };
}

const FAULTS = { crash, 'disk-slow': diskSlow, 'disk-stall': diskStall };
const DURATIONS = ['within', 'restart', 'stall'];

/**
 * Draws the parameters of a fault, without its target. A crash waits for a pending write. No
 * duration exceeds `longest`.
 */
export function drawWriteFault(name: keyof typeof FAULTS, seed: number, longest: Micros): object {
  const fault = FAULTS[name];
  const { target: _, ...drawn } = fault.draw(drawOf(seed), 'persist-pending');
  for (const key of DURATIONS.filter((one) => one in drawn))
    drawn[key] = Math.min(drawn[key] as Micros, longest);
  return printWith(fault.schema, drawn) as object;
}
