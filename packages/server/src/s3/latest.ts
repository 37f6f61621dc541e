/**
 * Selects the backup for `--latest`. A wrong choice would lose data unnoticed, and the backups of a
 * rehearsal look like those of a recovery. So the operator must choose between several clusters.
 */
import { type BackupOrigin, MIN_JUMP } from '../../../replica/src/index.ts';
import { UsageError } from '../../../support/src/index.ts';
import { originalName } from '../cluster-name.ts';
import { concurrently } from './archive.ts';
import { isByCopy, type S3Backups, type StoredBackup } from './backups.ts';
import { folderOfKey } from './location.ts';

/**
 * Clusters below different prefixes may have the same name, so the prefix is part of the result.
 */
export const originalFolder = ({ key }: StoredBackup): string =>
  originalName(folderOfKey(key).slice(0, -1));

/**
 * `found` must be sorted newest first, and not be empty. Throws UsageError if it is ambiguous. With
 * `assume`, which is told of it, a cluster that may have replaced another is taken to have done so.
 */
export async function selectLatest(
  backups: S3Backups,
  found: readonly StoredBackup[],
  assume: ((message: string) => void) | null,
): Promise<StoredBackup> {
  const folders = new Map<string, StoredBackup[]>();
  for (const backup of found) {
    const folder = folderOfKey(backup.key);
    if (!folders.has(folder)) folders.set(folder, []);
    folders.get(folder)!.push(backup);
  }
  const [current, ...earlier] = [...folders.values()];
  const latest = await latestInFolder(backups, current!, assume);

  // A cluster that went on beside the restored one, as during a rehearsal, was not replaced by it.
  const isReplaced = (backup: StoredBackup): boolean =>
    originalFolder(backup) === originalFolder(latest) &&
    backup.name.takenAt < existedBy(current!.at(-1)!) &&
    backup.name.index <= latest.name.index;
  const lastOfOthers = earlier.map(([last]) => last!);
  if (!lastOfOthers.every((one) => assume && isReplaced(one)))
    throw ambiguous(backups, [latest, ...lastOfOthers]);
  const [replaced] = lastOfOthers;
  if (replaced !== undefined)
    assume?.(
      `following the recovered cluster ${latest.name.clusterId}, since ${replaced.name.clusterId} has made no backup since the recovery. If the recovery was only a rehearsal, give ${backups.url(folderOfKey(replaced.key))} in place of the prefix`,
    );
  return latest;
}

/** No cluster reaches this index without a jump. */
const JUMPED_INDEX = 1e15;

/**
 * Returns the earliest date at which the backup's cluster is known to have existed. `backup-keep`
 * deletes its first backups, but a recovery jumps the index beyond its date in microseconds.
 */
function existedBy({ name: { index, takenAt } }: StoredBackup): number {
  return index < JUMPED_INDEX ? takenAt : Math.min(takenAt, (index - MIN_JUMP) / 1000);
}

/** The log index decides, since a clock may be wrong, and a `--stale` backup may lag. */
async function latestInFolder(
  backups: S3Backups,
  all: readonly StoredBackup[],
  assume: ((message: string) => void) | null,
): Promise<StoredBackup> {
  const newest = all[0]!;
  const highest = all.reduce((best, one) => (one.name.index > best.name.index ? one : best));
  const origin = await backups.originOf(newest.key);
  if (origin.history === '' && isByCopy(origin)) {
    const first = origin.first ?? { modified: newest.modified, term: origin.term };
    const rival = await rivalOf(backups, { ...origin, first }, all);
    if (rival !== undefined) throw ambiguous(backups, [newest, rival]);
    const before = all.find(({ modified }) => modified < first.modified);
    if (before !== undefined && assume === null) throw ambiguous(backups, [newest, before]);
    if (before !== undefined && highest === newest)
      assume?.(
        `following the backups of moved data directories, since no other cluster seems to be making backups under this prefix. If those directories are a copy for a test, give ${backups.url(before.key)} in place of the prefix`,
      );
  }
  if (highest === newest) return newest;

  const members = await backups.madeBy(newest.key);
  if (!(await backups.madeBy(highest.key)).some((one) => members.includes(one)))
    throw ambiguous(backups, [newest, highest]);
  // The name of an object that was copied by hand may have a wrong index.
  return (await backups.lastIndex(highest.key)) > newest.name.index ? highest : newest;
}

/**
 * Looks for a scheduled backup by a different cluster than the one with the given origin. Below
 * feature level 5 there are no history ids to compare. So a backup from another data directory
 * counts as the same cluster's only if its term and index fit a change of leader.
 */
async function rivalOf(
  backups: S3Backups,
  { members, first, term }: BackupOrigin & { readonly first: NonNullable<BackupOrigin['first']> },
  all: readonly StoredBackup[],
): Promise<StoredBackup | undefined> {
  const ifRival = async (backup: StoredBackup): Promise<StoredBackup | undefined> => {
    const other = await backups.originOf(backup.key);
    if (other.first === undefined || other.members[0] === members[0]) return undefined;
    if (backup.modified <= first.modified) return other.term < first.term ? undefined : backup;
    const goesBack = all.some(
      ({ modified, name }) => modified < backup.modified && name.index > backup.name.index,
    );
    return !goesBack && first.term < other.term && other.term < term ? undefined : backup;
  };
  for await (const rival of concurrently(all, ifRival)) if (rival) return rival;
  return undefined;
}

function ambiguous(backups: S3Backups, candidates: readonly StoredBackup[]): UsageError {
  const lines = candidates.map(({ key, bytes }) => `\n  ${backups.url(key)} (${bytes} bytes)`);
  return new UsageError(
    `--latest: several clusters have backups there, and any of them may be a rehearsal. Leave out --latest, and name the last backup of the right one:${lines.join('')}`,
  );
}
