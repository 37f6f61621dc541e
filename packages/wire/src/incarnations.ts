/**
 * Tells clusters of the same name apart. Each data directory has a random incarnation, so two members
 * that report a common one belong to the same cluster.
 */
import type { Configuration } from 'seedraft/core';

interface Reported {
  readonly incarnation: string;
  readonly configuration: Configuration;
}

/** A member's own incarnation, and those that its configuration has bound. */
export function incarnationsOf({ incarnation, configuration }: Reported): string[] {
  const all = [incarnation, ...configuration.members.map((member) => member.incarnation)];
  return all.filter((one) => one !== '');
}

export function isSameCluster(one: Reported, other: Reported): boolean {
  const known = incarnationsOf(one);
  return incarnationsOf(other).some((incarnation) => known.includes(incarnation));
}
