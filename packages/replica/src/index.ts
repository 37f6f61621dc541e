/**
 * One member without I/O: `Replica`, and the ports that a driver implements. State machines
 * implement `StateMachine`.
 */

export { ArchiveCatalog, type ListedSegment, type RestorableRange } from './archive/catalog.ts';
export { claimsFolder } from './archive/claims.ts';
export { ArchiveError } from './archive/errors.ts';
export { MomentSearch } from './archive/moment.ts';
export { ArchiveReplay, SegmentChain } from './archive/replay.ts';
export {
  type ArchivedEntry,
  codeOf,
  decodeSegment,
  encodeSegment,
  fingerprintOf,
  type Segment,
} from './archive/segment.ts';
export {
  formatSegmentName,
  logFolder,
  parseSegmentName,
  type SegmentName,
} from './archive/segment-name.ts';
export { ArrivalMeter } from './arrival-meter.ts';
export { type BackupMetrics, type BackupProblem, isUpToDate } from './backups/report.ts';
export { BackupScheduler } from './backups/scheduler.ts';
export { ClientWatches } from './client-watches.ts';
export { DEFINITION_BYTES } from './clients/command-window.ts';
export { knowsDeletions, SPARE_BYTES } from './clients/state-limits.ts';
export type { ReplicaOptions } from './components.ts';
export type {
  ArchiveAnswer,
  ArchiveOptions,
  ArchiveStatus,
  ArchiveStore,
} from './contract/archive.ts';
export type {
  BackupOrigin,
  BackupPlan,
  BackupScheduleStatus,
  BackupSource,
  BackupStore,
  Task,
} from './contract/backups.ts';
export {
  BREACHES,
  isDigest,
  isGenerator,
  isIterator,
  isThenable,
  isUsersClass,
  ownsDirectory,
  replaysUsersCode,
  streamsRestore,
  unwrapped,
  WRAPPED,
} from './contract/classes.ts';
export type { History } from './contract/cluster-state.ts';
export type { DataDirectory } from './contract/directory.ts';
export {
  BATCH,
  CLOSE_SESSION,
  COMMAND,
  commandsIn,
  decodeEnvelope,
  decodeProposal,
  isJump,
  OPEN_SESSION,
  TICK,
} from './contract/envelope.ts';
export type { BuiltInStatus, EffectsStatus, TableStatus } from './contract/evaluation.ts';
export {
  type DryRunStatus,
  type EvaluatedEntry,
  type Evaluation,
  type EvaluationContext,
  type FinishedWork,
  HAS_NO_TABLES,
  HAS_TABLES,
  type HiddenError,
  type HideError,
  type LiveQueries,
  type OperatorToken,
  type QueryResult,
  type Refusal,
  type ReportedEffect,
  type Sender,
  type Supervisor,
  type TransactionKind,
  type TransactionReport,
  timeLimitsOf,
  type UserCode,
  type WaitingQuery,
  type Work,
} from './contract/evaluation.ts';
export type { StopOrder, StopStep } from './contract/graceful-stop.ts';
export {
  checkInput,
  type InputKind,
  quotesSchemaException,
  whySchemasRefused,
} from './contract/input-schemas.ts';
export {
  EVALUATION_LEVEL,
  FLOOR_LEVEL,
  HIGHEST_LEVEL,
  HISTORY_LEVEL,
  ISOLATION_LEVEL,
  VALIDATION_LEVEL,
} from './contract/levels.ts';
export {
  announcementOf,
  declaringChange,
  describeMachine,
  identityOf,
  identityOfDefinition,
  isDefinition,
  isUsersMachine,
  labelOf,
  MACHINE_LABEL,
  type MachineIdentity,
  mayContinue,
  readIdentity,
  recordOf,
  SOURCE_NAMES,
  whyNameRefused,
  whyNotContinue,
} from './contract/machine-identity.ts';
export type { Received, Sent } from './contract/machine-types.ts';
export type { About, Meet, ProcessFacts, ResultReport } from './contract/messages.ts';
export type * from './contract/ports.ts';
export {
  type AskedRequest,
  type ClientRefusalCode,
  type ClientReply,
  type ClientRequest,
  type RaiseLevelRequest,
  refusalMessage,
  SWITCHES,
  type Switch,
  type SwitchRequest,
} from './contract/request.ts';
export type * from './contract/rows.ts';
export { PRODUCTION, type ReplicaSettings, timeoutsFor } from './contract/settings.ts';
export {
  headerOfSnapshot,
  levelOfSnapshot,
  MACHINE,
  machineChunksIn,
  PieceReader,
  replaceFirstChunk,
  replaceHeader,
} from './contract/snapshot-stream.ts';
export { MachineError, MemberStopped, SnapshotRefused, SnapshotThrew } from './contract/stopped.ts';
export {
  type HeldState,
  StateAges,
  TEMPORARY_STATES,
  type TemporaryStateName,
} from './contract/temporary-states.ts';
export { OwnCommands, type OwnRequest } from './evaluation/own-commands.ts';
export { LeasePromise, type PromiseStore } from './lease-promise.ts';
export type { BootstrapStatus } from './membership/bootstrap.ts';
export { MIN_JUMP } from './membership/index-jump.ts';
export { Replica } from './replica.ts';
export { snapshotFits } from './rows/capacity.ts';
export { SnapshotDigest } from './rows/snapshot-digest.ts';
export { StateOnDisk } from './rows/state-on-disk.ts';
export { ClusterTime } from './sessions/cluster-time.ts';
export type { BackupHeader, CapturedState } from './state/capture.ts';
export { Capture } from './state/capture.ts';
export { describeCommand } from './state/describe.ts';
export { RestoreSteps, restoreAtOnce } from './state/restore-steps.ts';
export { OWN_ROWS, ReplicatedState } from './state/state.ts';
export { whyNoSwitch } from './state/switches.ts';
