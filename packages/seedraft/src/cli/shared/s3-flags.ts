/**
 * Shared code of commands that accept `s3://` URLs: the endpoint flag, opening a bucket, and
 * selecting a backup.
 */

import {
  ENCRYPTION_FORM,
  LONG_PATIENCE,
  parseEncryption,
  parseLocation,
  S3Backups,
  S3Bucket,
  type S3Location,
  type StoredBackup,
  selectLatest,
  urlOf,
} from '../../../../server/src/index.ts';
import { UsageError } from '../../../../support/src/index.ts';
import type { CliCommand } from '../command.ts';
import { note } from '../output.ts';

export interface S3Flags {
  readonly s3Endpoint?: string;
  readonly s3Encryption?: string;
  readonly latest?: boolean;
  /**
   * Whether a restored or copied cluster may be taken for the successor of its original, although
   * it could be a rehearsal. Only for commands that report, and make no use of the data.
   */
  readonly mayAssumeSuccessor?: boolean;
}

export function addEndpointOption(command: CliCommand): CliCommand {
  return command.option(
    '--s3-endpoint <url>',
    'URL of an S3-compatible store (or AWS_ENDPOINT_URL_S3); credentials and region come from the usual AWS variables',
  );
}

export function addEncryptionOption(command: CliCommand): CliCommand {
  return command.option(
    '--s3-encryption <AES256|aws:kms|aws:kms=KEY>',
    `encryption headers, if the bucket's policy requires them: ${ENCRYPTION_FORM}`,
  );
}

export function addLatestOption(command: CliCommand): CliCommand {
  return command.option(
    '--latest',
    'with an s3:// prefix: use the newest backup below it, and its archive',
  );
}

export interface OpenedLocation extends S3Location {
  readonly backups: S3Backups;
}

/** Opens an s3:// URL, or throws UsageError. For an object, `backups` covers its whole folder. */
export async function openLocation(
  text: string,
  { s3Endpoint = '', s3Encryption = '' }: S3Flags,
): Promise<OpenedLocation> {
  const location = parseLocation(text);
  const { bucket, key, isObject } = location;
  const prefix = isObject ? key.slice(0, key.lastIndexOf('/') + 1) : key;
  const encryption = parseEncryption(s3Encryption);
  if (encryption === null) throw new UsageError(`--s3-encryption: give ${ENCRYPTION_FORM}.`);
  const opened = await S3Bucket.open(bucket, s3Endpoint, encryption);
  return { ...location, backups: new S3Backups(opened.with({ patience: LONG_PATIENCE }), prefix) };
}

/**
 * The key of the selected backup. Throws UsageError if several are possible. Pass `listed` to reuse
 * an earlier listing, since a new one could differ.
 */
export async function selectBackup(
  { backups, bucket, key, isObject }: OpenedLocation,
  { latest, mayAssumeSuccessor }: S3Flags,
  listed?: readonly StoredBackup[],
): Promise<string> {
  if (isObject) {
    if (!latest) return key;
    throw new UsageError(
      `--latest: ${urlOf(bucket, key)} is one backup, and no archive continues it; name a prefix, or leave out --latest.`,
    );
  }

  const prefix = urlOf(bucket, key);
  const found = (listed ?? (await backups.list())).toSorted(
    (a, b) => b.name.takenAt - a.name.takenAt,
  );
  const [newest] = found;
  if (newest === undefined) throw new UsageError(`there is no backup below ${prefix}.`);
  const example = backups.url(newest.key);
  if (!latest)
    throw new UsageError(
      `${prefix} is a prefix: name a backup, such as ${example}, or give --latest.`,
    );
  return (await selectLatest(backups, found, mayAssumeSuccessor ? note : null)).key;
}
