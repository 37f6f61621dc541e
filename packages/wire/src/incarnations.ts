/**
 * Distinguishes clusters that have the same name. Each data directory has a random id, called its
 * incarnation. A member reports its own incarnation and those of its peers. Two members belong to
 * the same cluster if their reports have an incarnation in common.
 */
import { incarnationsOf } from '../../basics/src/index.ts';
import type { Configuration } from '../../core/src/index.ts';

interface Reported {
  readonly incarnation: string;
  readonly configuration: Configuration;
}

export function isSameCluster(one: Reported, other: Reported): boolean {
  const known = incarnationsOf(one);
  return incarnationsOf(other).some((incarnation) => known.includes(incarnation));
}
