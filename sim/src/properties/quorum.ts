/**
 * A second implementation of quorums, since the rules must not use that of the tested core. A joint
 * configuration needs a majority of both halves (section 6 of the paper).
 */
import type { Configuration, MemberId } from '../../../packages/core/src/index.ts';
import { isSame } from '../values/equality.ts';

export type Holds = (id: MemberId) => boolean;

function majorityOf(voters: readonly MemberId[], holds: Holds): boolean {
  let count = 0;
  for (const id of voters) if (holds(id)) count += 1;
  return count * 2 > voters.length;
}

/** Returns the voters of the new half of a configuration. */
export function incomingVoters(configuration: Configuration): MemberId[] {
  const voters: MemberId[] = [];
  for (const member of configuration.members) if (member.role === 'voter') voters.push(member.id);
  return voters;
}

/**
 * Whether the members for which `holds` is true contain a quorum. Never, if there are no voters.
 */
export function isQuorum(configuration: Configuration, holds: Holds): boolean {
  let voters = 0;
  let count = 0;
  for (const member of configuration.members) {
    if (member.role !== 'voter') continue;
    voters += 1;
    if (holds(member.id)) count += 1;
  }
  if (voters === 0 || count * 2 <= voters) return false;
  return configuration.outgoing === null || majorityOf(configuration.outgoing, holds);
}

/**
 * Whether every quorum of one configuration shares a member with every quorum of the other. Exact,
 * since it tries all ways to split the voters in two. Of voters that are in the same halves, only
 * the number on each side matters.
 */
export function quorumsIntersect(one: Configuration, other: Configuration): boolean {
  const halves = [one, other].flatMap((each) => [incomingVoters(each), each.outgoing ?? []]);
  const alike = new Map<string, MemberId[]>();
  for (const id of new Set(halves.flat())) {
    const membership = halves.map((half) => half.includes(id)).join();
    alike.set(membership, [...(alike.get(membership) ?? []), id]);
  }

  const canSplit = (inside: readonly MemberId[], [group, ...rest]: MemberId[][]): boolean => {
    if (group === undefined) {
      const isInside: Holds = (id) => inside.includes(id);
      return isQuorum(one, isInside) && isQuorum(other, (id) => !isInside(id));
    }
    for (let count = 0; count <= group.length; count += 1) {
      if (canSplit([...inside, ...group.slice(0, count)], rest)) return true;
    }
    return false;
  };
  return !canSplit([], [...alike.values()]);
}

/** Returns the voters of both halves. */
export function allVoters(configuration: Configuration): MemberId[] {
  const voters = incomingVoters(configuration);
  for (const id of configuration.outgoing ?? []) if (!voters.includes(id)) voters.push(id);
  return voters;
}

/** Number of members that vote in either half. */
export function countVoters({ members, outgoing }: Configuration): number {
  let count = outgoing === null ? 0 : outgoing.length;
  for (const { id, role } of members) {
    if (role === 'voter' && (outgoing === null || !outgoing.includes(id))) count += 1;
  }
  return count;
}

/**
 * Whether two configurations are equal. Copies of an entry share one object, except after a
 * restart.
 */
export function isSameConfiguration(
  one: Configuration | null,
  other: Configuration | null,
): boolean {
  return isSame(one, other);
}

/** Whether both configurations have the same voters in both halves. */
export function sameVoters(one: Configuration, other: Configuration): boolean {
  return (
    incomingVoters(one).join() === incomingVoters(other).join() &&
    (one.outgoing ?? []).join() === (other.outgoing ?? []).join() &&
    (one.outgoing === null) === (other.outgoing === null)
  );
}
