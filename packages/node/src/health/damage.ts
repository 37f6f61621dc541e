import type { Raft } from '../../../core/src/index.ts';
import type { OpenedStorage } from '../storage/storage.ts';

/**
 * Describes entries that were durable here and are missing until the cluster sends them again.
 * Returns null once the member votes again.
 */
export function describeDamage(
  { warning, recovered }: OpenedStorage,
  { repairUntil, commitIndex }: Raft,
): string | null {
  if (repairUntil === 0) return null;
  const foundAtStart = recovered.core.repairUntil;
  if (commitIndex < foundAtStart || repairUntil <= foundAtStart) return warning;
  return (
    `lacks entries up to ${repairUntil}, which it had acknowledged, and does not vote until the leader has sent them: was the data directory restored from a ` +
    "copy, or the VM from a snapshot? See 'Never restore a member's directory from a copy' in docs/operating/disaster-recovery.md"
  );
}
