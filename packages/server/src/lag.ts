/** Whether a member's log lacks entries that its leader has committed. */
import type { MemberStatus } from '../../wire/src/index.ts';

/**
 * Returns null if the member has all committed entries. This compares its log and not its commit
 * index, which under load is always slightly behind on a follower.
 */
export function describeLag(status: MemberStatus): string | null {
  const { role, term, lastTerm, lastIndex, leaderCommitIndex = 0 } = status;
  if (role === 'leader') return null;
  if (lastIndex < leaderCommitIndex)
    return `has received ${lastIndex} of ${leaderCommitIndex} committed entries`;
  // A new leader's commit index may be stale, but all committed entries precede its first entry.
  return lastTerm < term ? 'has received no entry of the current leader' : null;
}
