/**
 * Symmetry: the voters of the first configuration are interchangeable, so states that differ only
 * in their names count as one. A state is identified by the smallest hash over all renamings of
 * these voters. The id 0 (none) and members that join later keep their names. When a removed leader
 * hands over, its choice among equal successors is explored for one naming only.
 */
import type { MemberId } from '../../../packages/core/src/index.ts';

/** renaming[id] is the new id; the first renaming changes nothing. */
export type Renaming = readonly MemberId[];

/** All renamings of 1..voters among `members` ids. */
export function renamingsOf(voters: number, members: number, symmetry: boolean): Renaming[] {
  const identity = Array.from({ length: members + 1 }, (_, id) => id);
  if (!symmetry) return [identity];
  const found: Renaming[] = [];
  const extend = (chosen: readonly MemberId[]): void => {
    if (chosen.length === voters) {
      found.push([0, ...chosen, ...identity.slice(voters + 1)]);
      return;
    }
    for (let id = 1; id <= voters; id += 1) if (!chosen.includes(id)) extend([...chosen, id]);
  };
  extend([]);
  return found;
}

export function rename(renaming: Renaming, id: MemberId): MemberId {
  return renaming[id]!;
}
