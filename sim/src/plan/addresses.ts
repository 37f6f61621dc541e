/** Addresses of simulated members. */
import type { MemberId } from '../../../packages/core/src/index.ts';

/** Returns the address of a member, or '' for id 0. */
export function addressOf(member: MemberId): string {
  return member === 0 ? '' : `n${member}:1`;
}

export function memberAt(address: string): MemberId {
  return Number(address.slice(1, -2));
}
