/**
 * The swarm's slow disks and faults, as parts of a written scenario. `scenarios()` of the testbed
 * adds them to short runs.
 */
import { faultNamed } from '../faults/index.ts';
import type { Micros } from '../time/clock.ts';
import { formatDuration } from '../time/format-duration.ts';
import { type Draw, expandSeed, Randomness } from '../time/random.ts';
import { drawDisk } from './knobs.ts';
import { printWith } from './print.ts';
import { fieldOf, metaOf } from './schema-walk.ts';

const drawOf = (seed: number): Draw => new Randomness(expandSeed(`${seed}`)).draw('plan', 0);

/** Draws the key `disk` of a scenario. */
export function drawSlowDisk(seed: number) {
  const { fsync } = drawDisk(drawOf(seed), new Set(['disk-latency']));
  return {
    fsync: { ...fsync, minimum: formatDuration(fsync.minimum), mean: formatDuration(fsync.mean) },
  };
}

/**
 * Draws the parameters of a fault, without its target. A crash waits for a pending write. No
 * duration exceeds `longest`.
 */
export function drawWrittenFault(name: string, seed: number, longest: Micros): object {
  const { schema, draw } = faultNamed(name)!;
  const { target: _, ...drawn } = draw(
    drawOf(seed),
    name === 'crash' ? 'persist-pending' : undefined,
  );
  for (const [key, value] of Object.entries(drawn))
    if (metaOf(fieldOf(schema, key)!, 'unit') === 'duration')
      drawn[key] = Math.min(value as Micros, longest);
  return printWith(schema, drawn) as object;
}
