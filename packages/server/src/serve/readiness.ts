/** The verdict of `/readyz`, by which balancers choose members, and rollouts stop the next one. */
import type { MemberStatus } from '../../../wire/src/index.ts';
import { describeLag } from '../lag.ts';
import { blocksWrites, wrongStateIn } from '../problems-of.ts';

/**
 * Returns why the member cannot serve clients, or null if it can. Without a leader, or far behind
 * its leader, it would refuse them or keep them waiting. A rollout stops the next member once this
 * one is ready, so a joiner must also vote by then.
 */
export function whyNotReady(status: MemberStatus): string | null {
  const { leader, commitIndex, appliedIndex, configuration, id, damaged, founding, rows } = status;
  if (damaged !== null) return damaged;
  if (founding !== null) return founding;
  const problem = wrongStateIn(status) ?? status.problems.find(blocksWrites);
  if (problem !== undefined) return problem.sentence;
  if (leader === 0) return 'no leader is known';
  if (!configuration.members.some((member) => member.id === id)) {
    return 'this member is not yet in the configuration of the cluster';
  }
  const backlog = status.keepsUp ? null : describeBacklog(status);
  if (backlog !== null) return `catching up: ${backlog}`;
  if (appliedIndex > commitIndex)
    return `after a recovery, the log index and revisions are jumping ahead to ${appliedIndex}`;
  if (typeof status.joining === 'string') return status.joining;
  // Until the member has the rows, it cannot tell whether its version fits them.
  if (rows?.version === 0) return 'waiting for the tables from the leader';
  return status.whyNoReads ?? rows?.whyNoQueries ?? null;
}

/** Returns null if the member has received and applied all committed entries. */
function describeBacklog(status: MemberStatus): string | null {
  const { appliedIndex, commitIndex } = status;
  const unapplied = `has applied ${appliedIndex} of ${commitIndex} committed entries`;
  return describeLag(status) ?? (appliedIndex < commitIndex ? unapplied : null);
}
