/** The seeds that test mutations, as `seedraft fuzz swarm` runs them. */

import { seedOf } from '../../../packages/testbed/src/campaign/unit-numbers.ts';
import { Steering } from '../../../packages/testbed/src/steering/steering.ts';
import { targetOf } from '../hunt-process.ts';

/** `steer`: a file of learned seeds. */
export function swarmSeeds(count: number, root: string, steer?: string): string[] {
  const work = { scenarios: [{ file: 'swarm', text: targetOf('swarm', []).text }], root };
  const guide = steer === undefined ? null : new Steering(steer, work);
  return Array.from({ length: count }, (_, n) => guide?.seedOf(n + 1) ?? seedOf(work, n + 1));
}
