/** What other packages import. */
export { type Change, observeChanges } from './archive/changes.ts';
export { checkArchive, checkWithDigest } from './archive/check.ts';
export { type ReplayJob, replayBackup } from './archive/replay-backup.ts';
export { archiveLines } from './archive/status-lines.ts';
export {
  type Flaw,
  isFlaw,
  listStore,
  type StoredHistory,
  type StoreListing,
} from './archive/stored-history.ts';
export { isIdleUntil, linkHistories, unchangedUntil } from './archive/successors.ts';
export { verifyCode } from './archive/verify-code.ts';
export {
  BackupDigest,
  checkDigest,
  type DigestVerdict,
  describeWrongDigest,
} from './backup-digest.ts';
export { distraftLaunch } from './compat/distraft.ts';
export { launch } from './compat/launch.ts';
export { type RaftifyFlags, raftifyLaunch } from './compat/raftify.ts';
export {
  type RaftifyConfig,
  type RaftifyOptions,
  raftifyConfig,
} from './compat/raftify-config.ts';
export { type RaftnodeFlags, raftnodeLaunch } from './compat/raftnode.ts';
export { type UringFlags, uringLaunch } from './compat/uring.ts';
export { convertBackup } from './convert-backup.ts';
export {
  type CreateNodeOptions,
  createNode,
  NodeStartError,
  type PeerAddress,
} from './create-node.ts';
export { importMachine, type LoadedMachine } from './load-machine.ts';
export {
  CLUSTER_FILE,
  claimDirectory,
  isAlive,
  readClusterFile,
  removeClusterFile,
  writeClusterFile,
} from './local-cluster/cluster-file.ts';
export { freePorts } from './local-cluster/free-ports.ts';
export { LocalCluster, type LocalMember } from './local-cluster/local-cluster.ts';
export type { LogRecord } from './local-cluster/log-record.ts';
export type { Exit, ReadyMessage } from './local-cluster/process-member.ts';
export {
  readSavedCluster,
  writeSavedCluster,
} from './local-cluster/saved-cluster.ts';
export { probePort } from './local-cluster/taken-ports.ts';
export type { MemberOptions } from './member-options.ts';
export type { NodeHandle } from './node-handle.ts';
export { pausedIn, withPaused } from './pause-backup.ts';
export { problemsOf } from './problems-of.ts';
export {
  backupFor,
  forcedClusterId,
  machineOfBackup,
  needsDisk,
  ownerOfBackup,
  partsOf,
  restoredClusterId,
  restoreMember,
  whyUnrestorable,
} from './restore.ts';
export type { ArchiveBackup } from './s3/archive.ts';
export { isInvalidBackup, lineageOf, S3Backups, type StoredBackup } from './s3/backups.ts';
export { S3Bucket } from './s3/bucket.ts';
export { ENCRYPTION_FORM, parseEncryption } from './s3/encryption.ts';
export { S3Failure } from './s3/failure.ts';
export { originalFolder, selectLatest } from './s3/latest.ts';
export {
  isS3,
  parseLocation,
  type S3Location,
  urlOf,
} from './s3/location.ts';
export { readAhead } from './s3/read-ahead.ts';
export { LONG_PATIENCE } from './s3/transfer.ts';
export { NODE_STARTED } from './serve/announce.ts';
export { API_NAMES, unfitApi } from './serve/api-names.ts';
export { askStatus } from './serve/ask-leader.ts';
export type { BackupSchedule } from './serve/backup-schedule.ts';
export { startWithConvertedCluster, withConvertedPaths } from './serve/converted-settings.ts';
export { eventWriter } from './serve/event-log.ts';
export { onlyInAbsolute } from './serve/founding-directory.ts';
export { createLogger, type Logger } from './serve/log.ts';
export { LogThrottle } from './serve/log-throttle.ts';
export { nodeOptions, peerSecurity } from './serve/node-options.ts';
export { reloadOnSignal } from './serve/reload.ts';
export { type ApiSetting, parseApi, parseFirstMember } from './serve/setting-kinds.ts';
export {
  BACKUP_SETTINGS,
  mergeSettings,
  SETTINGS,
  type ServeSettings,
  type SettingName,
  type SettingsFile,
} from './serve/settings.ts';
export { listenForStop, type StopRequest } from './serve/stop-request.ts';
export { alarmsOf, LongRuns, warnOfEnd } from './serve/user-code/long-runs.ts';
export { Origins, TOP_LEVEL } from './serve/user-code/origins.ts';
export { StrayErrors } from './serve/user-code/stray-errors.ts';
export type { TracedMachine } from './serve/user-code/traced-machine.ts';
export { MEMBER_FLAGS } from './serve/v8-flags.ts';
export { type Member, type Refusal, startMember } from './start-member.ts';
export { advice } from './status/advice.ts';
export { type Answer, ask, STATUS_TIMEOUT_MS } from './status/ask.ts';
export { type ClusterView, combineAnswers, mostAnswering, nameOf } from './status/cluster-view.ts';
export { divergedIds, isWell } from './status/health.ts';
export { hostLine, levelLine, machineLabel, machineLine, title } from './status/summary.ts';
export { reportRows } from './tables-view.ts';
export type { TypedNodeHandle } from './typed-node.ts';
