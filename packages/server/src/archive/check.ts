/** Verifies every backup and segment that a restore from an archive could use. */
import { ArchiveError, SegmentChain } from '../../../replica/src/index.ts';
import type { CheckedBackup } from '../../../store/src/index.ts';
import { BackupDigest, type DigestVerdict, describeWrongDigest } from '../backup-digest.ts';
import type { ArchiveBackup } from '../s3/archive.ts';
import { isInvalidBackup, type S3Backups } from '../s3/backups.ts';
import { S3Failure } from '../s3/failure.ts';
import { type Flaw, isFlaw, type StoredHistory } from './stored-history.ts';

type SoundBackup = CheckedBackup & { readonly digest: DigestVerdict };

/** Verifies the bytes of a backup and its digest. Throws S3Failure if either is wrong. */
export async function checkWithDigest(backups: S3Backups, key: string): Promise<SoundBackup> {
  const computed = new BackupDigest();
  const checked = await backups.check(key, undefined, computed.take);
  const digest = computed.end(checked.about.stateDigest);
  if (digest !== 'wrong') return { ...checked, digest };
  throw new S3Failure('BACKUP_DAMAGED', describeWrongDigest(backups.url(key)));
}

export interface CheckedArchive {
  /** The last backup that is intact. */
  readonly newest: (SoundBackup & { readonly key: string }) | undefined;
  /**
   * Damaged or missing objects. Excludes declared gaps, objects in cold storage, and objects that
   * were deleted during the check.
   */
  readonly faults: readonly Flaw[];
}

/** Reads the whole archive, and removes unreadable objects from the history's catalog. */
export async function checkArchive(history: StoredHistory): Promise<CheckedArchive> {
  const faults = new Set<Flaw>();
  const noteFault = (error: unknown): undefined => {
    if (isFlaw(error)) return;
    if (!(error instanceof ArchiveError) && !isInvalidBackup(error)) throw error;
    faults.add(error);
  };

  const listed = history.catalog;
  const intact: (SoundBackup & ArchiveBackup)[] = [];
  // Check the newest backup first: it matters most, and objects may expire during the check.
  for (const [at, backup] of [...listed.backups.entries()].reverse()) {
    const checked = await history
      .open(backup, (key) => checkWithDigest(history.archive.backups, key))
      .catch(noteFault);
    if (checked) intact.unshift({ ...backup, ...checked });
    const { last, endsAt } = listed.rangeFrom(backup);
    if (endsAt === 'missing' && last < (listed.backups[at + 1]?.index ?? Infinity))
      faults.add(
        new ArchiveError('ARCHIVE_GAP', `the segment after entry ${last} has been deleted`),
      );
  }
  for (const [at, backup] of intact.entries())
    await history
      .aroundFlaws(() => checkSegments(history, backup, intact[at + 1]?.index ?? Infinity))
      .catch(noteFault);

  const damaged = [...history.flaws.values()].filter(({ code }) => !code.startsWith('S3_'));
  return { newest: intact.at(-1), faults: [...damaged, ...faults] };
}

async function checkSegments(
  history: StoredHistory,
  backup: CheckedBackup & ArchiveBackup,
  end: number,
): Promise<void> {
  const chain = history.catalog.rangeFrom(backup).chain.filter(({ first }) => first <= end);
  const [from, to] = [chain[0]?.first ?? Infinity, chain.at(-1)?.last ?? 0];
  const others = history.listed.segments.filter(({ last }) => from <= last && last <= to);
  const checked = new SegmentChain(backup.about, others);
  for await (const segment of history.read(chain)) checked.take(segment);
}
