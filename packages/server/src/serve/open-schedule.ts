/** Creates the schedule of backups from the settings, without a request to the object store. */

import { isLoopbackHost } from '../../../node/src/net/address.ts';
import { UsageError } from '../../../support/src/index.ts';
import { S3Backups } from '../s3/backups.ts';
import { S3Bucket } from '../s3/bucket.ts';
import { parseEncryption } from '../s3/encryption.ts';
import { parseLocation } from '../s3/location.ts';
import { BackupSchedule } from './backup-schedule.ts';
import type { Logger } from './log.ts';
import {
  BACKUP_SETTINGS,
  type ServeSettings,
  type SettingName,
  settingsOfEnvironment,
} from './settings.ts';

/**
 * Returns null without `--backup`. Throws UsageError if other backup settings are given without it,
 * or if the SDK is not installed, since either would go unnoticed later.
 */
export async function openSchedule(
  settings: ServeSettings,
  given: ReadonlySet<SettingName>,
  logger: Logger,
): Promise<BackupSchedule | null> {
  const { backup, 's3-endpoint': endpoint, 's3-encryption': encryption } = settings;
  if (backup === '') {
    const idle = BACKUP_SETTINGS.find((name) => given.has(name));
    if (idle === undefined) return null;
    throw new UsageError(`--${idle} needs --backup s3://BUCKET/PREFIX/: give it too.`);
  }

  const { archive: retention, 'archive-every': interval } = settings;
  if (retention === 0 && given.has('archive-every'))
    throw new UsageError(
      '--archive-every needs --archive with a retention: give --archive 7d too.',
    );

  const { bucket, key } = parseLocation(backup);
  const opened = await S3Bucket.open(bucket, endpoint, parseEncryption(encryption) ?? {});
  const backups = new S3Backups(opened, key);
  const { where } = backups.bucket;
  if (/^http:/.test(where) && !isLoopbackHost(new URL(where).hostname)) {
    logger.warn(
      `backups go to ${where} unencrypted: anyone on the network path can read them. Use an https:// endpoint`,
    );
  }
  const plan = {
    every: settings['backup-every'],
    keep: settings['backup-keep'],
    ignoresBackups: settings['ignore-backups'],
    ...(retention > 0 && { archive: { retention, interval } }),
  };
  return new BackupSchedule(backups, plan, logger);
}

/**
 * For command lines without these flags: reads SEEDRAFT_BACKUP and related variables. Returns a
 * function that creates a schedule for each new member. Throws like `openSchedule`, at once.
 */
export async function schedulesOfEnvironment(
  logger: Logger,
): Promise<() => Promise<BackupSchedule | null>> {
  const { settings, given } = settingsOfEnvironment(BACKUP_SETTINGS);
  const open = () => openSchedule(settings, given, logger);
  await (await open())?.stop();
  return open;
}
