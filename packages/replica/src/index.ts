/**
 * One member without I/O: `Replica`, and the ports that a driver implements. State machines
 * implement `StateMachine`.
 *
 * @module seedraft/replica
 */

export type { ReplicaOptions } from './components.ts';
export type { ArchiveStatus } from './contract/archive.ts';
export type { BackupScheduleStatus } from './contract/backups.ts';
export type { History } from './contract/cluster-state.ts';
export type { BuiltInStatus, EffectsStatus, TableStatus } from './contract/evaluation.ts';
export type { About, Meet, ProcessFacts } from './contract/messages.ts';
export type * from './contract/ports.ts';
export {
  type AskedRequest,
  type CaptureRequest,
  type ClientRefusalCode,
  type ClientReply,
  type ClientRequest,
  type RaiseLevelRequest,
  refusalMessage,
  /** @deprecated Use `refusalMessage`. */
  refusalMessage as sentence,
  type Switch,
  type SwitchRequest,
} from './contract/request.ts';
export type * from './contract/rows.ts';
export { MachineError, MemberStopped } from './contract/stopped.ts';
export type {
  BootstrapStatus,
  /** @deprecated Use `BootstrapStatus`. */
  BootstrapStatus as FoundingStatus,
} from './membership/bootstrap.ts';
export { Replica } from './replica.ts';
export type { BackupHeader, CapturedState } from './state/capture.ts';

// Other packages of seedraft use the exports below. They are not part of its interface.

/** @internal */
export { ArchiveCatalog, type ListedSegment, type RestorableRange } from './archive/catalog.ts';
/** @internal */
export { claimsFolder } from './archive/claims.ts';
/** @internal */
export { ArchiveError } from './archive/errors.ts';
/** @internal */
export { MomentSearch } from './archive/moment.ts';
/** @internal */
export { ArchiveReplay, SegmentChain } from './archive/replay.ts';
/** @internal */
export { planRetention } from './archive/retention.ts';
/** @internal */
export {
  type ArchivedEntry,
  codeOf,
  decodeSegment,
  encodeSegment,
  fingerprintOf,
  type Segment,
} from './archive/segment.ts';
/** @internal */
export {
  formatSegmentName,
  logFolder,
  namesFrom,
  parseSegmentName,
  type SegmentName,
} from './archive/segment-name.ts';
/** @internal */
export { ArrivalMeter } from './arrival-meter.ts';
/** @internal */
export { type BackupMetrics, type BackupProblem, isUpToDate } from './backups/report.ts';
/** @internal */
export { BackupScheduler } from './backups/scheduler.ts';
/** @internal */
export { ClientWatches } from './client-watches.ts';
/** @internal */
export type { ArchiveAnswer, ArchiveOptions, ArchiveStore } from './contract/archive.ts';
/** @internal */
export type {
  BackupOrigin,
  BackupPlan,
  BackupSource,
  BackupStore,
  ListedBackup,
  Task,
} from './contract/backups.ts';
/** @internal */
export {
  BREACHES,
  isDigest,
  isGenerator,
  isIterator,
  isThenable,
  ownsDirectory,
  streamsRestore,
  unwrapped,
  WRAPPED,
} from './contract/classes.ts';
/** @internal */
export type { DataDirectory } from './contract/directory.ts';
/** @internal */
export {
  BATCH,
  CLOSE_SESSION,
  COMMAND,
  decodeEnvelope,
  decodeProposal,
  isJump,
  OPEN_SESSION,
  TICK,
} from './contract/envelope.ts';
/** @internal */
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
  type QueryResult,
  type Refusal,
  type Sender,
  type Supervisor,
  type TransactionKind,
  type TransactionReport,
  timeLimitsOf,
  type UserCode,
  type WaitingQuery,
} from './contract/evaluation.ts';
/** @internal */
export {
  EVALUATION_LEVEL,
  HIGHEST_LEVEL,
  HISTORY_LEVEL,
  VALIDATION_LEVEL,
} from './contract/levels.ts';
/** @internal */
export type { Received, Sent } from './contract/machine-types.ts';
/** @internal */
export { SWITCHES } from './contract/request.ts';
/** @internal */
export {
  headerOfSnapshot,
  levelOfSnapshot,
  MACHINE,
  machineChunksIn,
  PieceReader,
  replaceFirstChunk,
  replaceHeader,
} from './contract/snapshot-stream.ts';
/** @internal */
export { SnapshotRefused, SnapshotThrew } from './contract/stopped.ts';
/** @internal */
export {
  type HeldState,
  StateAges,
  TEMPORARY_STATES,
  type TemporaryStateName,
} from './contract/temporary-states.ts';
/** @internal */
export type { Difference } from './guards/state-comparison.ts';
/** @internal */
export { MIN_JUMP } from './membership/index-jump.ts';
/** @internal */
export { aboutOldMember, type KnownPeers } from './membership/known-peers.ts';
/** @internal */
export { snapshotFits } from './rows/capacity.ts';
/** @internal */
export { SnapshotDigest } from './rows/snapshot-digest.ts';
/** @internal */
export { StateOnDisk } from './rows/state-on-disk.ts';
/** @internal */
export { ClusterTime } from './sessions/cluster-time.ts';
/** @internal */
export { MAX_REMEMBERED } from './sessions/sessions.ts';
/** @internal */
export { Capture } from './state/capture.ts';
/** @internal */
export { describeCommand } from './state/describe.ts';
/** @internal */
export { RestoreSteps, restoreAtOnce } from './state/restore-steps.ts';
/** @internal */
export { OWN_ROWS, ReplicatedState } from './state/state.ts';
/** @internal */
export { whyNoSwitch } from './state/switches.ts';
