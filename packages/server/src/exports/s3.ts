/** Reads and writes backups and archives in a bucket. */

export type { ArchiveBackup } from '../s3/archive.ts';
export { isInvalidBackup, lineageOf, S3Backups, type StoredBackup } from '../s3/backups.ts';
export { S3Bucket } from '../s3/bucket.ts';
export { ENCRYPTION_FORM, parseEncryption } from '../s3/encryption.ts';
export { originalFolder, selectLatest } from '../s3/latest.ts';
export {
  isS3,
  parseLocation,
  type S3Location,
  urlOf,
} from '../s3/location.ts';
export { LONG_PATIENCE } from '../s3/transfer.ts';
