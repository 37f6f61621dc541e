/**
 * `seedraft backup s3://...`: writes a backup as an object, with the same bytes as a file, and
 * reads it back before it reports success.
 */

import { ArchiveError } from '../../../../replica/src/index.ts';
import {
  checkArchive,
  checkWithDigest,
  type DigestVerdict,
  type Flaw,
  isInvalidBackup,
  lineageOf,
  S3Failure,
  type StoredHistory,
} from '../../../../server/src/index.ts';
import type { BackupAbout, CheckedBackup } from '../../../../store/src/index.ts';
import { commandLine, UsageError } from '../../../../support/src/index.ts';
import { note } from '../output.ts';
import { describeFlaws, nearestRestore } from '../shared/archive-messages.ts';
import {
  type ArchiveFlags,
  backupWithHistory,
  whileObjectsVanish,
} from '../shared/open-archive.ts';
import { type OpenedLocation, openLocation, type S3Flags } from '../shared/s3-flags.ts';

/**
 * Uploads a backup. If `destination` is a prefix, the key is derived from the time and log index.
 */
export async function writeToS3(
  destination: string,
  about: BackupAbout,
  chunks: AsyncIterable<Uint8Array>,
  flags: S3Flags & { readonly force?: boolean },
  signal: AbortSignal,
  expectedBytes: number,
): Promise<{ readonly name: string; readonly bytes: number }> {
  const { backups, key, isObject } = await openLocation(destination, flags);
  async function assertFree(): Promise<void> {
    if (!isObject || flags.force || (await backups.bucket.metadata(key, signal)) === null) return;
    throw new UsageError(
      `OBJECT_EXISTS: ${destination} already exists. Choose another key, or use --force.`,
    );
  }
  /** Another job may write the same key while this one uploads. */
  async function* whileFree(): AsyncGenerator<Uint8Array, void> {
    yield* chunks;
    await assertFree();
  }
  try {
    await assertFree();
    const lineage = lineageOf(about.configuration);
    const options = { key: isObject ? key : null, lineage, signal, expectedBytes };
    const written = await backups.write(about, whileFree(), options);
    return { name: backups.url(written.key), bytes: written.bytes };
  } finally {
    backups.bucket.close();
  }
}

export type S3CheckResult =
  | ({
      readonly outcome: 'ok';
      readonly file: string;
      readonly fileBytes: number;
      readonly digest: DigestVerdict;
      /** The backup's history, if archived log entries follow the backup. */
      readonly history?: StoredHistory;
    } & Pick<CheckedBackup, 'about' | 'chunks'>)
  | { readonly outcome: 'refused'; readonly code: string; readonly sentence: string };

/** Verifies every byte of the backup, and of the archive of its history, without storing them. */
export async function checkInS3(source: string, flags: ArchiveFlags): Promise<S3CheckResult> {
  const location = await openLocation(source, flags);
  try {
    return await whileObjectsVanish(() => checkOnce(location, flags));
  } catch (error) {
    if (!isInvalidBackup(error)) throw error;
    return { outcome: 'refused', code: error.code, sentence: error.message };
  } finally {
    location.backups.bucket.close();
  }
}

async function checkOnce(location: OpenedLocation, flags: ArchiveFlags): Promise<S3CheckResult> {
  const { backups, isObject } = location;
  const { key, history } = await backupWithHistory(location, {
    ...flags,
    mayAssumeSuccessor: true,
  });
  if (!history?.hasArchive) {
    const { about, chunks, bytes, digest } = await checkWithDigest(backups, key);
    return { outcome: 'ok', file: backups.url(key), fileBytes: bytes, digest, about, chunks };
  }

  const { newest, faults } = await checkArchive(history);
  const unread = [...history.flaws.values()].filter((flaw) => !faults.includes(flaw));
  const { lastIndex } = history.listed;
  const { ranges, obstacle } = history.catalog.restorable(lastIndex);
  // Without --latest, it is no error if the archive after a named backup ends early.
  const isShort = obstacle !== null && (flags.latest === true || history.flaws.size > 0);
  const gone = unread.find(({ code }) => code === 'S3_NO_OBJECT');
  if (isShort && gone) throw new S3Failure('S3_NO_OBJECT', describeFlaws([gone]));

  const causes: Flaw[] = [...faults, ...(isShort ? unread : [])];
  if (newest !== undefined && causes.length === 0 && !isShort) {
    const cold = unread.filter(({ code }) => code === 'S3_COLD');
    if (cold.length > 0)
      note(`warning: some objects were not checked: S3_COLD: ${describeFlaws(cold)}`);
    const { about, chunks, bytes, digest } = newest;
    return {
      outcome: 'ok',
      file: backups.url(newest.key),
      fileBytes: bytes,
      digest,
      about,
      chunks,
      history,
    };
  }

  const end = ranges.at(-1)?.last ?? history.backups.at(-1)!.index;
  if (causes.length === 0)
    causes.push(
      obstacle === 'deployment'
        ? new ArchiveError('CODE_CHANGED', `other code was deployed after entry ${end}`)
        : new ArchiveError('ARCHIVE_GAP', `the archive has a gap after entry ${end}`),
    );
  const sentences = [describeFlaws(causes)];
  if (isShort && (newest !== undefined || !isObject))
    sentences.push(
      `Entry ${lastIndex}, the last one, cannot be restored. If the cluster runs, take a backup: ${commandLine('backup', history.url.replace(/[^/]+\/$/, ''))}`,
      nearestRestore(history, lastIndex),
    );
  else if (newest !== undefined)
    sentences.push(
      `Restores that need this object will fail. ${backups.url(newest.key)} is intact. To check only that backup and the archive after it, give its URL in place of the prefix`,
    );
  return {
    outcome: 'refused',
    code: causes[0]!.code,
    sentence: sentences.filter(Boolean).join('. '),
  };
}
