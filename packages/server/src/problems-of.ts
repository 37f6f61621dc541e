import type { MemberStatus, Problem } from '#wire';

/** A member's problems, without those in the fields `damaged` and `founding`. */
export function problemsOf({ problems }: MemberStatus): readonly Problem[] {
  return problems.filter(({ code }) => code !== 'DAMAGED' && code !== 'FOUNDING');
}

export const corruptionIn = ({ problems }: MemberStatus): Problem | undefined =>
  problems.find(({ code }) => code === 'STATE_CORRUPT');

/** Whether a member that has this problem stores or commits no entries. */
export const blocksWrites = ({ code }: Problem): boolean =>
  code === 'DISK_FULL' || code === 'DISK_SLOW' || code === 'COMMITS_STALLED';
