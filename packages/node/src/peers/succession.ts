/**
 * Succession: a member that joined at the address of another one replaces it, because two processes
 * cannot listen there. This counts only when the new member is bound to its directory: before that,
 * first members with the same address are an error in the settings.
 */
import type { Configuration, Member, MemberId } from 'seedraft/core';

/** Members newer than `id` that have this address. */
export function heirsAt(
  { members }: Configuration,
  id: MemberId,
  address: string,
): readonly Member[] {
  return members.filter((other) => other.id > id && isBoundAt(other, address));
}

/** The voter that member `id` replaces; null: none. */
export function predecessorOf({ members }: Configuration, id: MemberId): Member | null {
  const own = members.find((member) => member.id === id);
  if (own === undefined || own.incarnation === '') return null;
  const isIt = (other: Member): boolean =>
    other.id < id && other.role === 'voter' && isBoundAt(other, own.peerAddress);
  return members.find(isIt) ?? null;
}

function isBoundAt({ incarnation, peerAddress }: Member, address: string): boolean {
  return incarnation !== '' && peerAddress !== '' && peerAddress === address;
}
