/**
 * A machine's helpers and packages may have changed although its handlers have not. Only a digest
 * shows that, and the next one may lie beyond the restored entry.
 */
import { mkdtempSync } from 'node:fs';
import path from 'node:path';
import { ArchiveCatalog, ArchiveError, type Segment } from '../../../replica/src/index.ts';
import type { BackupFile } from '../../../store/src/level/index.ts';
import type { S3Archive } from '../s3/archive.ts';
import { type ReplayJob, replayBackup } from './replay-backup.ts';
import { isFlaw } from './stored-history.ts';

const MAX_SEGMENTS = 16;

/**
 * Continues a replay from its result to the next digest, and returns false if there is none nearby.
 * Throws ArchiveError if the states differ there.
 */
export async function verifyCode(
  archive: S3Archive,
  job: ReplayJob,
  result: BackupFile,
): Promise<boolean> {
  const base = { index: job.to - 1, takenAt: 0 };
  const { chain } = new ArchiveCatalog([base], job.names).rangeFrom(base);
  let hasDigest = false;
  async function* untilDigest(): AsyncGenerator<Segment, void> {
    for await (const segment of archive.read(chain.slice(0, MAX_SEGMENTS))) {
      yield segment;
      hasDigest = segment.digest !== '';
      if (hasDigest) return;
    }
  }
  try {
    const folder = mkdtempSync(job.folder + path.sep);
    return await replayBackup(
      { ...job, backup: result, segments: untilDigest(), to: Infinity, folder },
      async () => hasDigest,
    );
  } catch (error) {
    if (!(error instanceof ArchiveError) && !isFlaw(error)) throw error;
    // A flaw in a later segment does not concern the restored entry.
    if (error.code !== 'REPLAY_DIFFERS') return false;
    throw new ArchiveError(
      error.code,
      `${error.message}. If the cause lies after entry ${job.to}, give --to ${await lastConfirmed(archive, job)}, the last entry that a digest or a backup confirms`,
    );
  }
}

/** The replay has already compared every digest before `job.to`. */
async function lastConfirmed(
  archive: S3Archive,
  { backup, names, to }: ReplayJob,
): Promise<number> {
  const { chain } = new ArchiveCatalog([backup.about], names).rangeFrom(backup.about);
  for await (const { name, digest } of archive.read(
    chain.filter(({ last }) => last < to).reverse(),
  ))
    if (digest !== '') return name.last;
  return backup.about.index;
}
