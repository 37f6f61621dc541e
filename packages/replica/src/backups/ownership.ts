/** Decides whether a leader may write backups under its history, and renews the members' claims. */
import { claimsFolder, isInherited, isUnrecorded, judgeClaim } from '../archive/claims.ts';
import { logFolder } from '../archive/segment-name.ts';
import type { BackupSource, BackupStore, Task } from '../contract/backups.ts';
import type { History } from '../contract/cluster-state.ts';

/** A failure of the backup scheduler rather than of the store. Its message includes the remedy. */
export class ScheduleError extends Error {}

/**
 * Whether a backup at this index would name this cluster's history. A restored or copied cluster
 * begins with another one's. Throws while the store cannot tell whether it is a copy.
 */
export function hasOwnHistory(source: BackupSource, index = Infinity): boolean {
  const { history, archive } = source.status();
  if (archive && !archive.mayWrite && archive.failure !== '')
    throw new ScheduleError(archive.failure);
  return history !== undefined && index >= history.firstIndex && archive?.mayWrite !== false;
}

/**
 * Checks whether the history belongs to this data directory. It is for members without `--archive`;
 * on the others, the archiver checks that.
 *
 * Returns `copy` if the directory is a copy, and so must begin a new history before it makes
 * backups. Returns `unattended` if the store has a log archive of this history, which this member
 * does not maintain and which may need any of the backups. Otherwise returns `own`.
 *
 * Throws if there is an archive and this member may be a copy of its writer. If the copy began a
 * new history, `restore --latest` could take it for the original cluster, moved to a new place.
 */
export function* examineHistory(
  store: BackupStore,
  source: BackupSource,
  history: History,
): Task<'own' | 'copy' | 'unattended'> {
  const { directory } = source;
  const claims = yield* store.listArchive(claimsFolder(history.id), '');
  const hasArchive =
    claims.length > 0 || (yield* store.listArchive(logFolder(history.id), '')).length > 0;
  if (!hasArchive) return isInherited(directory, history) ? 'copy' : 'own';

  const own = `${source.status().incarnation}/`;
  const claimed = claims.flatMap(({ name }) =>
    name.startsWith(own) ? name.slice(own.length) : [],
  );
  const url = store.archiveUrl(`${history.id}/`);
  if (judgeClaim(claimed, directory, history) === 'foreign')
    throw new ScheduleError(
      `this data directory is a copy, and the original cluster has written the archive ${url}. Add --archive, so that the copy starts its own history, or give --backup another prefix`,
    );
  if (claims.length === 0 && isUnrecorded(directory, history))
    throw new ScheduleError(
      `${url} no longer records which data directories wrote it, so this member cannot tell whether its directory is the original or a copy. If the directory is the original, delete that folder of the archive. Otherwise give --backup another prefix`,
    );
  return 'unattended';
}

/**
 * Rewrites the current members' claims, the marker objects that say which data directories own the
 * history. That keeps a bucket's lifecycle rule from expiring them. Their dates also tell a restore
 * that this cluster kept running after a copy of it was started.
 */
export function* renewClaims(
  store: BackupStore,
  source: BackupSource,
  history: History,
): Task<void> {
  const { incarnation, members } = source.status();
  const folder = claimsFolder(history.id);
  const listed = (yield* store.listArchive(folder, '')).map(({ name }) => name);
  const current = listed.filter((name) => members.some((one) => name.startsWith(`${one}/`)));
  for (const name of new Set([`${incarnation}/${source.directory.id}`, ...current])) {
    const write = store.writeEmpty(folder + name);
    // A bucket with object lock refuses to overwrite a recently written object. That is harmless,
    // because the bucket's lifecycle rule cannot delete a locked object either.
    yield* listed.includes(name) ? refusalOf(write, source) : write;
  }
}

/** Returns the error if the store refuses a request, and else null. Other failures are thrown. */
export function* refusalOf(request: Task<void>, source: BackupSource): Task<Error | null> {
  try {
    yield* request;
    return null;
  } catch (error) {
    if (source.explain(error).code !== 'S3_DENIED') throw error;
    return error as Error;
  }
}
