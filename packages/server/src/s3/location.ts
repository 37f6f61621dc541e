/**
 * Locations in an S3-compatible store. `s3://BUCKET/PREFIX/` contains a folder for each cluster,
 * with one object per backup, whose name contains the index of its last entry. A URL that ends in
 * `.backup` names one object, and any other one a prefix.
 */
import { UsageError } from '../../../support/src/index.ts';

const SUFFIX = '.backup';

export interface S3Location {
  readonly bucket: string;
  /** '' or `some/prefix/`; for an object, its whole key. */
  readonly key: string;
  readonly isObject: boolean;
}

/** The parts of a generated backup name. */
export interface BackupName {
  readonly clusterId: string;
  /** ms since 1970, by the clock of the member that made it. */
  readonly takenAt: number;
  readonly index: number;
}

export const isS3 = (text: string): boolean => /^s3:/i.test(text);

/** Parses an S3 URL, or throws UsageError. */
export function parseLocation(text: string): S3Location {
  const location = readLocation(text);
  if (typeof location !== 'string') return location;
  // Text before an @ may be a secret, so it is not repeated.
  throw new UsageError(`${text.replace(/\/\/.*@/, '//...@')}: ${location}`);
}

/** Parses an S3 URL, or returns an error message. */
export function readLocation(text: string): S3Location | string {
  if (/^s3:\/\/[^/]*[@:]/i.test(text)) {
    return 'credentials and ports do not belong in the URL: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and give --s3-endpoint.';
  }
  const match = /^s3:\/\/([a-z0-9][a-z0-9._-]{1,61}[a-z0-9])(?:\/(.*))?$/i.exec(text);
  if (match === null) return 'write s3://BUCKET/PREFIX/, such as s3://backups/seedraft/.';

  const [, bucket, rest = ''] = match;
  const words = rest.split('/').filter((word, at, all) => word !== '' || at < all.length - 1);
  if (words.some((word) => word === '' || word === '.' || word === '..')) {
    return 'a folder name in the URL is empty, "." or "..": write s3://BUCKET/PREFIX/ without such a name.';
  }
  const isObject = rest.endsWith(SUFFIX);
  const key = isObject || words.length === 0 ? rest : `${words.join('/')}/`;
  return { bucket: bucket!, key, isObject };
}

export function urlOf(bucket: string, key: string): string {
  return `s3://${bucket}/${key}`;
}

/** The key prefix of a cluster's backups. */
export function folderOf(prefix: string, clusterId: string): string {
  return `${prefix}${encodeURIComponent(clusterId)}/`;
}

export const folderOfKey = (key: string): string => key.slice(0, key.lastIndexOf('/') + 1);

/** The archives of the log lie below this, within a cluster's folder. */
export const ARCHIVE = 'archive/';

export interface ArchivePlace {
  /** The key prefix of the cluster's backups. */
  readonly folder: string;
  readonly history: string;
}

/** Returns the archive to which an object belongs, or null. */
export function archiveOfKey(key: string): ArchivePlace | null {
  const [, folder, history] = /^(.*\/)archive\/([\da-f]{16})\/(?:log|members)\//s.exec(key) ?? [];
  return folder && history ? { folder, history } : null;
}

export function nameOf({ takenAt, index }: Omit<BackupName, 'clusterId'>): string {
  const time = new Date(takenAt).toISOString().replaceAll(/[-:]/g, '');
  return `${time}-entry-${index}${SUFFIX}`;
}

const NAME =
  /(?:^|\/)([^/]+)\/(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d\.\d{3})Z-entry-(\d{1,16})\.backup$/;

/** Parses a generated backup name. Returns null for any other key. */
export function readName(key: string): BackupName | null {
  const match = NAME.exec(key);
  if (match === null) return null;
  const [, folder, year, month, day, hours, minutes, seconds, index] = match;
  const takenAt = Date.parse(`${year}-${month}-${day}T${hours}:${minutes}:${seconds}Z`);
  if (Number.isNaN(takenAt)) return null;
  try {
    return { clusterId: decodeURIComponent(folder!), takenAt, index: Number(index) };
  } catch {
    return null;
  }
}
