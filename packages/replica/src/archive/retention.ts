/** Decides what an archive must keep so that every moment of its retention can be restored. */
import { ArchiveCatalog, type BaseBackup } from './catalog.ts';
import type { SegmentName } from './segment-name.ts';

/** The archive can only be cut at a backup, so about this many are kept within the retention. */
const BACKUPS_PER_RETENTION = 8;

export interface RetentionPlan<Backup> {
  /** The backups that the archive needs. It begins with the first. */
  readonly needed: readonly Backup[];
  /** This must be written, as an empty object, before the expired segments are deleted. */
  readonly marker: SegmentName;
  readonly expired: readonly SegmentName[];
}

const storedAt = ({ modified, takenAt }: BaseBackup): number => modified ?? takenAt;

/**
 * Decides which backups to keep and which segments to delete, or returns null without a backup.
 * Ages are measured from the newest backup, so nothing expires while backups fail. A backup is old
 * only if both the member's clock and the store's say so.
 */
export function planRetention<Backup extends BaseBackup>(
  backups: readonly Backup[],
  names: readonly SegmentName[],
  retention: number,
): RetentionPlan<Backup> | null {
  const catalog = new ArchiveCatalog(backups, names);
  const usable = catalog.backups.filter(({ index }) => index >= catalog.markedIndex);
  const newest = usable.at(-1);
  const isOld = (backup: Backup): boolean =>
    newest!.takenAt - backup.takenAt >= retention &&
    storedAt(newest!) - storedAt(backup) >= retention;
  const kept = usable.slice(Math.max(0, usable.findLastIndex(isOld)));
  const last = kept[0]?.index;
  if (last === undefined) return null;

  const afterBreaks = new Set(new ArchiveCatalog(kept, names).ranges().map(({ backup }) => backup));
  const periodOf = (backup?: Backup): number | undefined =>
    backup && Math.floor((storedAt(backup) * BACKUPS_PER_RETENTION) / retention);
  const isExpired = (name: SegmentName): boolean =>
    name.kind === 'expired' ? name.last < last : name.last <= last;
  return {
    needed: kept.filter(
      (backup, at) => afterBreaks.has(backup) || periodOf(backup) !== periodOf(kept[at - 1]),
    ),
    marker: { first: 0, last, date: 0, fingerprint: 0, code: 0, kind: 'expired' },
    // Delete nothing unless the oldest kept backup is past the retention. An older backup may be
    // missing only temporarily, and would need these segments.
    expired: isOld(kept[0]!) ? names.filter(isExpired) : [],
  };
}
