/**
 * Snapshots without bytes: the log of a member with its state on disk is compacted to its rows.
 * Such a snapshot has the size 0, which no other one has. An older version would start with an
 * empty state, so records that name one have a newer format.
 */
import type { SnapshotMetadata } from '../../../core/src/index.ts';
import { OWN_ROWS, type RecoveredMember } from '../../../replica/src/index.ts';
import { FORMAT_VERSION } from './record.ts';

export const isWithoutBytes = ({ size }: SnapshotMetadata): boolean => size === 0;

/** Version of a record that names this snapshot. */
export function versionFor(snapshot: SnapshotMetadata | null): number | undefined {
  return snapshot !== null && isWithoutBytes(snapshot) ? FORMAT_VERSION : undefined;
}

/**
 * Returns the rows' snapshot if the log knows their state, otherwise null. Rows that were filled
 * from a snapshot carry its id, and are complete before the log names it. `named` are the snapshots
 * in the log. Any at that index will do, since a local one may have replaced the received one.
 */
export function rowsInForce<T extends SnapshotMetadata | null | undefined>(
  rows: T,
  named: readonly SnapshotMetadata[],
): T | null {
  const isOwn = !rows || rows.id.endsWith(OWN_ROWS);
  const isKnown = isOwn || named.some((one) => one.lastIncludedIndex === rows.lastIncludedIndex);
  return isKnown ? rows : null;
}

/** Makes the member start from the state in its rows, unless a snapshot has a newer one. */
export function withRows(
  member: RecoveredMember,
  rows: SnapshotMetadata | null | undefined,
): RecoveredMember {
  const { core } = member;
  if (!rows || rows.lastIncludedIndex < core.applied) return member;
  const replaced = core.snapshot !== null &&
    !isWithoutBytes(core.snapshot) && { replacedSnapshot: core.snapshot.id };
  return {
    ...member,
    ...replaced,
    core: { ...core, snapshot: rows, applied: rows.lastIncludedIndex },
  };
}

/**
 * Whether the rows hold the state that `snapshot` describes, or a later one. If `rows` is undefined
 * they were not examined, and are assumed to.
 */
export function isInRows(
  snapshot: SnapshotMetadata,
  rows: SnapshotMetadata | null | undefined,
): boolean {
  if (rows === undefined) return true;
  return rows !== null && rows.lastIncludedIndex >= snapshot.lastIncludedIndex;
}
