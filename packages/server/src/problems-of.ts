import type { MemberStatus, Problem } from 'seedraft/wire';

/** A member's problems, without those in the fields `damaged` and `founding`. */
export function problemsOf({ problems }: MemberStatus): readonly Problem[] {
  return (problems ?? []).filter(({ code }) => code !== 'DAMAGED' && code !== 'FOUNDING');
}
