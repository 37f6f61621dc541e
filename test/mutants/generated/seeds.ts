/** The seeds that look for mistakes, as `seedraft fuzz swarm` runs them. */
import { seedOf } from '#command/campaign/runner';
import { steeredBy } from '#command/steering/learning';
import { place } from '../ground.ts';

/** `steer`: a file of learned seeds. */
export function swarmSeeds(count: number, root: string, steer?: string): string[] {
  const plain = [{ file: 'swarm', text: place('swarm', []).text }];
  const scenarios = steer === undefined ? plain : steeredBy(steer, plain);
  return Array.from({ length: count }, (_, n) => seedOf({ scenarios, root }, n + 1));
}
