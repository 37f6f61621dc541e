/** A member's status in uring's format, with times in uring's ticks. */
import type { MemberStatus } from '../../../wire/src/index.ts';

const TICK = 100;

export const ROLES = {
  follower: 'Follower',
  'pre-candidate': 'PreCandidate',
  candidate: 'Candidate',
  leader: 'Leader',
} as const;

/**
 * The number that a uring user gave a member. It is part of the name, since the cluster assigns ids
 * itself, in the order of joining.
 */
export function numberOf({ id, name }: { readonly id: number; readonly name: string }): number {
  const number = /^n([1-9]\d{0,8})$/.exec(name)?.[1];
  return number === undefined ? id : Number(number);
}

export function uringStatus(status: MemberStatus): Readonly<Record<string, unknown>> {
  const { role, term, lastIndex, isElectable, electionElapsed, electionTimeout } = status;
  return {
    id: numberOf(status),
    role: ROLES[role],
    promotable: isElectable,
    pass_election_timeout: role !== 'leader' && electionElapsed >= electionTimeout,
    election_elapsed: Math.floor(electionElapsed / TICK),
    randomized_election_timeout: Math.ceil(electionTimeout / TICK),
    term,
    last_index: lastIndex,
  };
}
