/** A leader keeps its role while its followers answer, even if they store nothing. */
import type { Raft } from '../../../core/src/index.ts';
import type { Clock } from '../runtime/clock.ts';
import type { SlowLinks } from './slow-links.ts';

const MIN_STALL_MS = 5000;

/**
 * Returns a check for `Problems.watch` that reports stalled commits. It ignores stalls caused by
 * the leader's own disk or by a slow transfer in progress, which other checks report.
 */
export function watchCommits(
  raft: Raft,
  clock: Clock,
  electionTimeout: number,
  links: Pick<SlowLinks, 'areBytesMoving' | 'describe'>,
): () => string | null {
  let waiting: { readonly commitIndex: number; readonly since: number } | null = null;
  return () => {
    const { role, commitIndex, durableIndex } = raft;
    const now = clock.now();
    if (role !== 'leader' || commitIndex >= durableIndex || links.areBytesMoving) waiting = null;
    else if (waiting?.commitIndex !== commitIndex) waiting = { commitIndex, since: now };
    if (waiting === null || now - waiting.since < Math.max(MIN_STALL_MS, 2 * electionTimeout))
      return null;
    const cause =
      links.describe() ??
      'no majority of the voters stores the entries of this leader. Check their disks and their lag with `npx seedraft status`.';
    return `No write succeeds, since ${cause}`;
  };
}
