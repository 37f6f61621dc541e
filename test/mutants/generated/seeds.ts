/** The seeds that look for mistakes, as `seedraft fuzz swarm` runs them. */
import { seedOf } from '#command/testbed/campaign/runner';
import { Steering } from '#command/testbed/steering/steering';
import { place } from '../hunt-process.ts';

/** `steer`: a file of learned seeds. */
export function swarmSeeds(count: number, root: string, steer?: string): string[] {
  const work = { scenarios: [{ file: 'swarm', text: place('swarm', []).text }], root };
  const guide = steer === undefined ? null : new Steering(steer, work);
  return Array.from({ length: count }, (_, n) => guide?.seedOf(n + 1) ?? seedOf(work, n + 1));
}
