/**
 * `seedraft backup s3://...`: writes a backup as an object, with the same bytes as a file, and
 * reads it back before it reports success.
 */

import type { BackupAbout, CheckedBackup } from 'seedraft/store';
import { checkArchive } from '#server/exports/backups';
import { isInvalidBackup, lineageOf } from '#server/exports/s3';
import { UsageError } from '#support/exit-codes';
import {
  type ArchiveFlags,
  backupWithArchive,
  type OpenedArchive,
} from '../shared/open-archive.ts';
import { openLocation, type S3Flags } from '../shared/s3-flags.ts';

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
  try {
    if (isObject && !flags.force && (await backups.bucket.metadata(key, signal)) !== null) {
      throw new UsageError(
        `OBJECT_EXISTS: ${destination} already exists. Choose another key, or use --force.`,
      );
    }
    const lineage = lineageOf(about.configuration);
    const options = { key: isObject ? key : null, lineage, signal, expectedBytes };
    const written = await backups.write(about, chunks, options);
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
      readonly opened: OpenedArchive | undefined;
    } & Pick<CheckedBackup, 'about' | 'chunks'>)
  | { readonly outcome: 'refused'; readonly code: string; readonly sentence: string };

/** Verifies every byte of the backup, and of the archive of its history, without storing them. */
export async function checkInS3(source: string, flags: ArchiveFlags): Promise<S3CheckResult> {
  const location = await openLocation(source, flags);
  const { backups } = location;
  try {
    const { key, opened } = await backupWithArchive(location, flags);
    const { about, chunks, bytes } = await backups.check(key);
    const file = backups.url(key);
    const faults = opened ? await checkArchive(opened.archive, opened.catalog) : [];
    if (faults[0] === undefined)
      return { outcome: 'ok', file, fileBytes: bytes, about, chunks, opened };
    const sentence = `${faults.map(({ message }) => message).join('; ')}. No moment from there to the next backup can be restored, so take one if none follows. ${file} is intact; name it to check only what follows it`;
    return { outcome: 'refused', code: faults[0].code, sentence };
  } catch (error) {
    if (!isInvalidBackup(error)) throw error;
    return { outcome: 'refused', code: error.code, sentence: error.message };
  } finally {
    backups.bucket.close();
  }
}
