/** Reads and writes backups and archives in a bucket. */

export { type ArchiveBackup, findArchives, type S3Archive } from '../s3/archive.ts';
export { isInvalidBackup, lineageOf, S3Backups } from '../s3/backups.ts';
export { S3Bucket } from '../s3/bucket.ts';
export { ENCRYPTION_FORM, parseEncryption } from '../s3/encryption.ts';
export { originalFolder, selectLatest } from '../s3/latest.ts';
export {
  folderOfKey,
  isS3,
  parseLocation,
  readName,
  type S3Location,
  urlOf,
} from '../s3/location.ts';
export { LONG_PATIENCE } from '../s3/transfer.ts';
