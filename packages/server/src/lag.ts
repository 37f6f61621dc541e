/** Whether a member's log lacks entries that its leader has committed. */
import type { MemberStatus } from 'seedraft/wire';

/**
 * Null if it has them all. Under load a follower's own commit index is always a little behind, so
 * this goes by its log.
 */
export function describeLag(status: MemberStatus): string | null {
  const { role, term, lastTerm, lastIndex, leaderCommitIndex = 0 } = status;
  if (role === 'leader') return null;
  if (lastIndex < leaderCommitIndex)
    return `has received ${lastIndex} of ${leaderCommitIndex} committed entries`;
  // A new leader may not know yet what is committed, but all that comes before its first entry.
  return lastTerm < term ? 'has received no entry of the current leader' : null;
}
