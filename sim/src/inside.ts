/**
 * For other folders of this repository that run a system of their own in the simulator. Not
 * exported by the package.
 */

export { Pace } from './clients/pace.ts';
export { resolveCrash, TransientFault } from './disk/disk-faults.ts';
export { type Fate, Inode as FileBytes, SECTOR_BYTES } from './disk/inode.ts';
export type { KeyCoding } from './disk/level-format.ts';
export { type LevelFiles, SimulatedLevel } from './disk/leveldb.ts';
export { Engine, LimitReached } from './engine/engine.ts';
export type { HandlerFault } from './engine/fault.ts';
export { HeldFinding, RunFindings, seeking, soughtBy } from './engine/findings.ts';
export { Injector } from './engine/injector.ts';
export type { Link } from './engine/link.ts';
export { linkWaitText } from './engine/link-wait.ts';
export { withConsole } from './engine/log-lines.ts';
export { NO_SUCCESS, type OperationOutcomes, OutcomeSums } from './engine/outcomes.ts';
export { Process } from './engine/process.ts';
export type { KnownCrash } from './engine/result.ts';
export { type HandlerCount, type MissedFault, rangeOf } from './engine/result.ts';
export {
  errorText,
  expected,
  inconclusive,
  locationOf,
  outcomeOfError,
  PASS,
  type RunOutcome,
  UserMistake,
} from './engine/stop-reason.ts';
export type { Phase, System, Wait } from './engine/system.ts';
export { SLICE, sliceBytes, transmissionTime } from './engine/transmitter.ts';
export { askRule } from './engine/user-rule.ts';
export type { Wire } from './engine/wire.ts';
export { DRAWN_FAULTS, faultsFor } from './faults/index.ts';
export type {
  Database,
  DnsFault,
  OpenConnection,
  ProgramFaultWorld,
  ResetSide,
  StruckMessage,
  TrafficCut,
} from './faults/programs/world.ts';
export { isNamed } from './faults/target.ts';
export type {
  Application,
  Backlog,
  ClockReading,
  HandlerTime,
  HostedMachine,
  InternalCommand,
  LiveClient,
  MachineHost,
} from './machine/application.ts';
export { type Directories, keepingOpen } from './machine/directories.ts';
export { asHandler, firstExecution, withHandlerLogs } from './machine/handler-logs.ts';
export { callerOf, culpritOf, HOST_ADVICE, HostUses, isFromNode } from './machine/host-uses.ts';
export { askInMix } from './machine/in-mix.ts';
export {
  type CheckedRun,
  type MachineView,
  NEWER_MACHINE,
  NO_DIGEST,
  type PlacedOperation,
  type RunSetting,
  runUserCode,
  type SampledMachine,
  type Sampling,
  snapshotOf,
  type WithoutCluster,
  withoutClusterFor,
  withTimeOf,
} from './machine/system.ts';
export { UNSENT, unsentNotes } from './machine/written-calls.ts';
export type { WrittenCall } from './plan/plan.ts';
export {
  isSearchSeed,
  type PlannedCall,
  type SearchDepth,
  searchBudget,
  seriesSeed,
  withCalls,
} from './plan/search.ts';
export { largestDrift } from './plan/settings.ts';
export { isSoloSeed, soloSeeds } from './plan/solo-seeds.ts';
export { FIRST_DATE } from './plan/wall-clocks.ts';
export { ARCHIVE_RULE } from './properties/archive-rule.ts';
export { DrivenGroup } from './properties/driver/driven-group.ts';
export type { DrivenMember } from './properties/driver/driven-member.ts';
export { seconds } from './properties/rule.ts';
export { TABLE_RULES } from './properties/table-rules.ts';
export { lossLimitOf, maxDriftOf } from './protocol/assumptions.ts';
export { MAX_VALUE_BYTES, tooLarge } from './protocol/carried.ts';
export { checkAgainstModel } from './protocol/checked-history.ts';
export { describeEvent } from './protocol/describe-event.ts';
export type { Invocation } from './protocol/early-observer.ts';
export { memberFailure } from './protocol/effects.ts';
export { classesFor } from './protocol/fault-classes.ts';
export { CLIENT_IDS, counterOfDate, ID_STEP, IdCounter } from './protocol/ids.ts';
export { Outbox, type OutboxHost } from './protocol/outbox.ts';
export { type Roster, roleOf, rosterOf, sizesOf } from './protocol/roster.ts';
export { parseProtocolStep } from './protocol/schedule/step.ts';
export { notingSharedState } from './protocol/shared-state.ts';
export { USE_TIME } from './recording/diagnosis/clock-skew.ts';
export { waitingOperations } from './recording/explanation/waiting.ts';
export { userPatch } from './recording/format/user-state.ts';
export { EventNotes } from './recording/recorder/event-notes.ts';
export { eventRecorder, messageLine } from './recording/recorder/events.ts';
export { FaultLog } from './recording/recorder/fault-log.ts';
export { headerOf } from './recording/recorder/header.ts';
export { type Contents, MessageLog, type Moment } from './recording/recorder/message-log.ts';
export { changeOf, wholeState } from './recording/recorder/raft-state.ts';
export { StateLog } from './recording/recorder/state-log.ts';
export { withSubject } from './recording/subject/about.ts';
export { fieldsIn, fieldValue, mentions, wordsOf } from './recording/subject/matcher.ts';
export { stopInDebugger } from './run/breakpoint.ts';
export { withFound } from './run/found.ts';
export { NO_COUNTS, Run } from './run/run.ts';
export { withEveryCheck } from './run/sampled.ts';
export { withNames } from './scenario/brief.ts';
export { CALM_NETWORK } from './scenario/defaults.ts';
export { WHOLE_EXAMPLE } from './scenario/examples.ts';
export { withoutFaults, writtenFaultsOf } from './scenario/expand-faults.ts';
export { kindNamed } from './scenario/fault-line.ts';
export type { OwnOperations } from './scenario/mix.ts';
export { derived, isFullyRandom } from './scenario/plan-common.ts';
export { hasSearch, searchPlan } from './scenario/search.ts';
export { ENTRY_BYTES } from './scenario/tables.ts';
export { WARM_UP } from './scenario/time-scale.ts';
export { ddmin } from './shrink/ddmin.ts';
export { withoutSplitWrites } from './shrink/edits.ts';
export { isFailure } from './shrink/same-failure.ts';
export { shrinkProtocol } from './shrink/shrink-protocol.ts';
export {
  AmbientAccess,
  type Substitutes,
  withAmbient,
  withoutAmbient,
  withSubstitutes,
} from './time/ambient.ts';
export { ChoiceLog, EventKind } from './time/choices.ts';
export { type DatedTimers, type FarDeadlines, TIMER_HORIZON } from './time/deadlines.ts';
export { formatDuration } from './time/format-duration.ts';
export { current, HOSTS, type Host, type HostUse, onHost, setHostTraps } from './time/host.ts';
export {
  type Difference,
  differencesOf,
  firstDifferingPart,
  isSame,
  type Path,
  stepOf,
} from './values/compare.ts';
export { encodedOr, frozen, isRecord, sorted } from './values/copy.ts';
export { hasSameBytes } from './values/equality.ts';
export { acceptedByJson, asTable, shown } from './values/show.ts';
export {
  entryFor,
  exceptionOf,
  IDENTITY_FIELDS,
  identityText,
  isKnownByFormerName,
  isSameFinding,
  knownEntryOf,
} from './violations/identity.ts';
export { BrokenRule, MachineFailure, type MachineFinding } from './violations/machine.ts';
export type { MachineCheckId } from './violations/machine-checks.ts';
export { join, msg, ref } from './violations/text.ts';
export { violated } from './violations/violation.ts';
export { fitsLog, StreamDraw, WorkloadDraw } from './workloads/user-workload.ts';
