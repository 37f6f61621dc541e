/** Restores, converts and replays backups and archives. */

export { type Change, observeChanges } from '../archive/changes.ts';
export { checkArchive, checkWithDigest } from '../archive/check.ts';
export { type ReplayJob, replayBackup } from '../archive/replay-backup.ts';
export {
  type Flaw,
  isFlaw,
  listStore,
  type StoredHistory,
  type StoreListing,
} from '../archive/stored-history.ts';
export { isIdleUntil, linkHistories, unchangedUntil } from '../archive/successors.ts';
export { verifyCode } from '../archive/verify-code.ts';
export {
  BackupDigest,
  checkDigest,
  type DigestVerdict,
  describeWrongDigest,
} from '../backup-digest.ts';
export { convertBackup } from '../convert-backup.ts';
export {
  assertOpens,
  forcedClusterId,
  machineOfBackup,
  needsDisk,
  partsOf,
  restoredClusterId,
  restoreMember,
  whyUnrestorable,
} from '../restore.ts';
export { askStatus } from '../serve/ask-leader.ts';
