/**
 * A member that joins at another member's address replaces it, since two processes cannot listen
 * there. This holds only once the new member is bound to its data directory: initial members that
 * share an address are a configuration error.
 */
import type { Configuration, Member, MemberId } from '../../../core/src/index.ts';

/** Returns the members newer than `id` that have this address. */
export function successorsAt(
  { members }: Configuration,
  id: MemberId,
  address: string,
): readonly Member[] {
  return members.filter((other) => other.id > id && isBoundAt(other, address));
}

/**
 * Returns the members that member `id` replaces. A learner among them has lost its disk too, as
 * during its own join.
 */
export function predecessorsOf({ members }: Configuration, id: MemberId): readonly Member[] {
  const own = members.find((member) => member.id === id);
  if (own === undefined || own.incarnation === '') return [];
  return members.filter(
    (other) => other.id < id && other.role !== 'leaving' && isBoundAt(other, own.peerAddress),
  );
}

function isBoundAt({ incarnation, peerAddress }: Member, address: string): boolean {
  return incarnation !== '' && peerAddress !== '' && peerAddress === address;
}
