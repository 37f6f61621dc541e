/** Provides the backup from which a command creates a cluster, as a verified local file. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { HIGHEST_LEVEL, levelOfSnapshot } from 'seedraft/replica';
import { type BackupFile, readBackup } from 'seedraft/store/level';
import { isS3 } from '#server/s3/location';
import { UsageError } from '#support/exit-codes';
import { fetchFromS3 } from '../commands/backup-s3.ts';
import type { S3Flags } from './s3-flags.ts';

/** Reads and verifies a backup. Throws UsageError if it is damaged or too new for this version. */
function usableBackup(file: string): BackupFile {
  const backup = readBackup(file);
  if (backup.outcome === 'refused') throw new UsageError(`${backup.code}: ${backup.sentence}.`);
  const level = levelOfSnapshot(backup.readChunk(0));
  if (level <= HIGHEST_LEVEL) return backup;
  throw new UsageError(
    `FORMAT_NEWER: ${file} comes from a cluster at feature level ${level}, and this version reads ${HIGHEST_LEVEL}: use seedraft ${backup.about.version} or newer.`,
  );
}

/** A complete backup that is available until it is released. */
export interface HeldBackup {
  readonly backup: BackupFile;
  release(): void;
}

/**
 * Opens a backup file, or downloads an s3:// URL to a private temporary file. Throws UsageError if
 * the backup is unusable, and S3Failure if it cannot be read.
 */
export async function holdBackup(source: string, flags: S3Flags): Promise<HeldBackup> {
  if (!isS3(source)) {
    if (flags.latest) throw new UsageError('--latest requires an s3:// prefix.');
    return { backup: usableBackup(source), release: () => {} };
  }
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-restore-'));
  const release = (): void => rmSync(folder, { recursive: true, force: true });
  try {
    const file = path.join(folder, 'download');
    await fetchFromS3(source, file, flags);
    return { backup: usableBackup(file), release };
  } catch (error) {
    release();
    throw error;
  }
}
