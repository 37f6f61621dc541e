/**
 * `seedraft backup s3://...`: writes a backup as an object, with the same bytes as a file, and
 * reads it back before it reports success.
 */
import type { BackupAbout, CheckedBackup } from 'seedraft/store';
import { isInvalidBackup, lineageOf } from '#server/s3/backups';
import type { S3Failure } from '#server/s3/failure';
import { UsageError } from '#support/exit-codes';
import { note } from '../output.ts';
import { openLocation, type S3Flags, selectBackup } from '../shared/s3-flags.ts';

/**
 * Uploads a backup. If `destination` is a prefix, the key is derived from the time and log index.
 */
export async function writeToS3(
  destination: string,
  about: BackupAbout,
  chunks: AsyncIterable<Uint8Array>,
  flags: S3Flags & { readonly force?: boolean },
  signal: AbortSignal,
): Promise<{ readonly name: string; readonly bytes: number }> {
  const { backups, key, isObject } = await openLocation(destination, flags);
  try {
    if (isObject && !flags.force && (await backups.bucket.metadata(key, signal)) !== null) {
      throw new UsageError(
        `OBJECT_EXISTS: ${destination} already exists. Choose another key, or use --force.`,
      );
    }
    const lineage = lineageOf(about.configuration);
    const options = { key: isObject ? key : null, lineage, signal };
    const written = await backups.write(about, chunks, options);
    return { name: backups.url(written.key), bytes: written.bytes };
  } finally {
    backups.bucket.close();
  }
}

export type S3CheckResult =
  | ({ readonly outcome: 'ok'; readonly file: string; readonly fileBytes: number } & Pick<
      CheckedBackup,
      'about' | 'chunks'
    >)
  | { readonly outcome: 'refused'; readonly code: S3Failure['code']; readonly sentence: string };

/** Streams the backup and verifies every byte without storing it. Refuses an incomplete one. */
export async function checkInS3(source: string, flags: S3Flags): Promise<S3CheckResult> {
  const location = await openLocation(source, flags);
  const { backups } = location;
  try {
    const key = await selectBackup(location, flags);
    const { about, chunks, bytes } = await backups.check(key);
    return { outcome: 'ok', file: backups.url(key), fileBytes: bytes, about, chunks };
  } catch (error) {
    if (!isInvalidBackup(error)) throw error;
    return { outcome: 'refused', code: error.code, sentence: error.message };
  } finally {
    backups.bucket.close();
  }
}

/**
 * Downloads a backup to `file`, and prints its URL if --latest selected it. Throws UsageError if
 * the backup is incomplete, and S3Failure if it cannot be read.
 */
export async function fetchFromS3(source: string, file: string, flags: S3Flags): Promise<void> {
  const location = await openLocation(source, flags);
  const { backups } = location;
  try {
    const key = await selectBackup(location, flags);
    if (!location.isObject) note(`the newest is ${backups.url(key)}`);
    await backups.download(key, file);
  } catch (error) {
    if (!isInvalidBackup(error)) throw error;
    throw new UsageError(`${error.code}: ${error.message}.`);
  } finally {
    backups.bucket.close();
  }
}
