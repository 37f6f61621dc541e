/**
 * The simulator: plans, runs, rules, faults, recordings, shrinking and exhaustive exploration.
 */

export { Pace } from './clients/pace.ts';
export { createByteDisk } from './disk/byte.ts';
export type { Disk, DiskHost } from './disk/disk.ts';
export { resolveCrash, TransientFault } from './disk/disk-faults.ts';
export { type Fate, Inode as FileBytes, SECTOR_BYTES } from './disk/inode.ts';
export type { KeyCoding } from './disk/level-format.ts';
export { type LevelFiles, SimulatedLevel } from './disk/leveldb.ts';
export { createObjectDisk } from './disk/object.ts';
export { Engine, LimitReached } from './engine/engine.ts';
export type {
  Fault,
  FaultWorld,
  HandlerFault,
  Injected,
  RaftFaultWorld,
} from './engine/fault.ts';
export { HeldFinding, passingKnown, RunFindings, seeking, soughtBy } from './engine/findings.ts';
export { Injector } from './engine/injector.ts';
export { callbacks, runCallbacks } from './engine/late.ts';
export type { Flight, Link } from './engine/link.ts';
export { linkWaitText } from './engine/link-wait.ts';
export { withConsole } from './engine/log-lines.ts';
export { lacking, type Need, type Offer, refusalOf, unmet } from './engine/needs.ts';
export { Network } from './engine/network.ts';
export {
  isBrokenAfterLimit,
  LIMIT_MAY_BE_WHY,
  NO_SUCCESS,
  type OperationOutcomes,
  OutcomeSums,
} from './engine/outcomes.ts';
export { Process } from './engine/process.ts';
export type { SimulatedPrograms } from './engine/programs.ts';
export type { RaceFinding, RaceReport, RaceStatement } from './engine/races.ts';
export type { KnownCrash, PlayOptions, RunResult } from './engine/result.ts';
export { type HandlerCount, type MissedFault, rangeOf } from './engine/result.ts';
export {
  describeThrown,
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
export type { OperationCounts } from './engine/tally.ts';
export { SLICE, sliceBytes, transmissionTime } from './engine/transmitter.ts';
export { askRule } from './engine/user-rule.ts';
export type { Wire } from './engine/wire.ts';
export { type Bounds, DEFAULT_BOUNDS, validateBounds } from './explore/bounds.ts';
export { explainCounterexample } from './explore/counterexample.ts';
export {
  EXPLORED_RULES,
  Exploration,
  type ExplorationStatus,
  type Found,
} from './explore/exploration.ts';
export { Atlas } from './faults/atlas.ts';
export {
  CLUSTER_FAULTS,
  classesOf,
  drawnClasses,
  drawnFaults,
  FAULT_CLASSES,
  FAULTS,
  faultNamed,
  KNOB_CLASSES,
} from './faults/index.ts';
export { BARE_CORES, CLUSTER } from './faults/offers.ts';
export type {
  Database,
  DnsFault,
  OpenConnection,
  ProgramFaultWorld,
  ResetSide,
  StruckMessage,
  TrafficCut,
} from './faults/programs/world.ts';
export { currentVoters, isNamed, resolve as resolveTarget } from './faults/target.ts';
export type {
  Backlog,
  ClockReading,
  HandlerTime,
  HostedMachine,
  InternalCommand,
  LiveClient,
  MachineHost,
} from './machine/application.ts';
export { CLASS_COUNTS } from './machine/class-counts.ts';
export { type Directories, keepingOpen } from './machine/directories.ts';
export { asHandler, firstExecution, withHandlerLogs } from './machine/handler-logs.ts';
export { callerOf, culpritOf, HOST_ADVICE, HostUses, isFromNode } from './machine/host-uses.ts';
export { askInMix } from './machine/in-mix.ts';
export type {
  RanStep,
  UserClient,
  UserDraw,
  UserOperation,
  UserSystem,
} from './machine/system.ts';
export {
  acceptedInput,
  type CheckedRun,
  type MachineView,
  NEWER_MACHINE,
  NO_DIGEST,
  type PlacedOperation,
  type RunSetting,
  runUserCode,
  type SampledMachine,
  type SpacedMachine,
  snapshotOf,
  type WithoutCluster,
  withoutClusterFor,
  withTimeOf,
} from './machine/system.ts';
export { UNSENT, unsentNotes } from './machine/written-calls.ts';
export type {
  ClientOperation,
  CrashFate,
  Digest,
  DiskFault,
  MemberView,
  Observer,
  WorldView,
} from './plan/observer.ts';
export type {
  DiskKnobs,
  FaultPlan,
  NetworkKnobs,
  Plan,
  RaceKind,
  RacePlan,
  WorkloadPlan,
  WrittenCall,
} from './plan/plan.ts';
export {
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
export {
  assertHistory,
  isUndecidedHistory,
  LINEARIZABILITY,
  UNDECIDED_HISTORY,
} from './properties/history.ts';
export { RULES } from './properties/index.ts';
export { seconds } from './properties/rule.ts';
export { Rulebook, type RulebookOptions } from './properties/rulebook.ts';
export { unhandledError } from './properties/s22-bounds.ts';
export { SOMETIMES } from './properties/sometimes.ts';
export { TABLE_RULES } from './properties/table-rules.ts';
export { lossLimitOf, maxDriftOf } from './protocol/assumptions.ts';
export { MAX_VALUE_BYTES, tooLarge } from './protocol/carried.ts';
export { checkAgainstModel } from './protocol/checked-history.ts';
export { describeEvent } from './protocol/describe-event.ts';
export type { Invocation } from './protocol/early-observer.ts';
export { memberFailure } from './protocol/effects.ts';
export { classesFor } from './protocol/fault-classes.ts';
export { CLIENT_IDS, counterOfDate, ID_STEP, IdCounter } from './protocol/ids.ts';
export type { LogMember } from './protocol/log-rules/description.ts';
export {
  LOG_RULES,
  type LogRulesOptions,
  logRules,
  logRulesHint,
} from './protocol/log-rules/index.ts';
export { logsAgree } from './protocol/logs-agree/rule.ts';
export { validateProtocol } from './protocol/options.ts';
export { Outbox, type OutboxHost } from './protocol/outbox.ts';
export {
  defineProtocol,
  type MemberPorts,
  NOTHING_TO_CHECK,
  type Protocol,
  type ProtocolClient,
  type ProtocolEffects,
  type ProtocolInput,
  type ProtocolMember,
  type ProtocolMessage,
  type ProtocolOperation,
  type ProtocolPorts,
  type ProtocolReply,
  type ProtocolRequest,
  type ProtocolRule,
  violation,
} from './protocol/protocol.ts';
export {
  type Roster,
  refusingUnlessServing,
  roleOf,
  rosterOf,
  sizesOf,
} from './protocol/roster.ts';
export { notingSharedState } from './protocol/shared-state.ts';
export {
  LIVENESS_RULES,
  type LivenessVerdict,
  type LivenessWorld,
  runLiveness,
} from './raft/liveness.ts';
export { USE_TIME } from './recording/diagnosis/clock-skew.ts';
export { causalPast } from './recording/explanation/causal-past.ts';
export { type RelevantPast, relevantPast } from './recording/explanation/relevant-past.ts';
export { type Waiting, waitingOperations, whoWaits } from './recording/explanation/waiting.ts';
export type {
  Action,
  Diagnosis,
  EventNumber,
  FaultBar,
  HistoryBar,
  LogRun,
  MemberState,
  Outsider,
  RecordedEvent,
  RecordedMessage,
  RecordedOperation,
  Recording,
  RecordingHeader,
  StateComparison,
  Texts,
} from './recording/format/recording.ts';
export { stateAt } from './recording/format/state-at.ts';
export { thinned } from './recording/format/thinned.ts';
export { userPatch } from './recording/format/user-state.ts';
export { EventNotes } from './recording/recorder/event-notes.ts';
export { eventRecorder, messageLine } from './recording/recorder/events.ts';
export { FaultLog } from './recording/recorder/fault-log.ts';
export { headerOf } from './recording/recorder/header.ts';
export { MessageLog, type Moment } from './recording/recorder/message-log.ts';
export { type PackedRecording, packRecording, unpackRecording } from './recording/recorder/pack.ts';
export { changeOf, wholeState } from './recording/recorder/raft-state.ts';
export type { RecordingPrograms } from './recording/recorder/record.ts';
export { type Recorded, record } from './recording/recorder/record.ts';
export { StateLog } from './recording/recorder/state-log.ts';
export { withSubject } from './recording/subject/about.ts';
export { fieldsIn, fieldValue, mentions, wordsOf } from './recording/subject/matcher.ts';
export { stopInDebugger } from './run/breakpoint.ts';
export { CHECKS } from './run/checks.ts';
export { type Divergence, firstDivergence, runTwice } from './run/divergence.ts';
export { withFound } from './run/found.ts';
export type { RunOptions } from './run/run.ts';
export { NO_COUNTS, Run, run } from './run/run.ts';
export { withEveryCheck } from './run/sampled.ts';
export { type Subject, subjectOf, subjectOfPlan } from './run/subject.ts';
export {
  EVERYTHING,
  type Expected,
  expectedOf,
  type Gap,
  missingFaults,
  namedGaps,
  VACUITY_RUNS,
  vacuityGaps,
} from './run/vacuity.ts';
export { planToBriefScenario, withNames } from './scenario/brief.ts';
export { calmSeed, patientSeed } from './scenario/calm.ts';
export { CALM_NETWORK } from './scenario/defaults.ts';
export { scenarioToPlan } from './scenario/draw-plan.ts';
export { WHOLE_EXAMPLE } from './scenario/examples.ts';
export { writtenFaultsOf } from './scenario/expand-faults.ts';
export { kindNamed } from './scenario/fault-line.ts';
export { scenarioJsonSchema } from './scenario/json-schema.ts';
export { knobClassesOf } from './scenario/knob-classes.ts';
export type { OwnOperations } from './scenario/mix.ts';
export { derived, isFullyRandom } from './scenario/plan-common.ts';
export { planToScenario } from './scenario/print.ts';
export type { Problem } from './scenario/problems.ts';
export { formatPath } from './scenario/problems.ts';
export { defineScenario, readScenario, ScenarioError } from './scenario/scenario.ts';
export type { Scenario, ScenarioInput } from './scenario/schema.ts';
export { hasSearch, searchPlan } from './scenario/search.ts';
export { variedSeed } from './scenario/variation.ts';
export { drawSlowDisk, drawWrittenFault } from './scenario/write-faults.ts';
export { parseStep } from './schedule/parse.ts';
export { formatStep, type ScheduleStep } from './schedule/step.ts';
export { ALIASES, GLOBALS, MODULES, namesIn } from './seal/builtin-names.ts';
export { sealedIn } from './seal/context.ts';
export { ddmin } from './shrink/ddmin.ts';
export { withoutSplitWrites } from './shrink/edits.ts';
export {
  type Failure,
  failureOf,
  isFailure,
  type SameFailure,
  sameFailureAs,
} from './shrink/same-failure.ts';
export {
  type ShrinkBudget,
  type ShrinkProgress,
  shrinkPlan,
  startOf,
} from './shrink/shrink-plan.ts';
export { shrinkProtocol } from './shrink/shrink-protocol.ts';
export { shrinkSchedule } from './shrink/shrink-raft.ts';
export type { ScheduleShrink } from './shrink/shrink-steps.ts';
export {
  AmbientAccess,
  failingIfRefused,
  type Substitutes,
  withAmbient,
  withSubstitutes,
} from './time/access.ts';
export { setTraps, withoutAmbient } from './time/ambient.ts';
export {
  type Choice,
  ChoiceLog,
  decodeChoices,
  EventKind,
  firstDifference,
} from './time/choices.ts';
export type { Micros } from './time/clock.ts';
export { Clock } from './time/clock.ts';
export { type DatedTimers, type FarDeadlines, TIMER_HORIZON } from './time/deadlines.ts';
export { formatDuration } from './time/format-duration.ts';
export { current, HOSTS, type Host, type HostUse, onHost, setHostTraps } from './time/host.ts';
export { ID_HOOKS, isIdPackage, noteHooked } from './time/id-libraries.ts';
export { failLate } from './time/late.ts';
export type { LatencyKnobs } from './time/latency.ts';
export { sampleLatency } from './time/latency.ts';
export { EventQueue } from './time/queue.ts';
export type { Draw } from './time/random.ts';
export { expandSeed, Randomness, type Root, Stream, scale } from './time/random.ts';
export { SUBSTITUTES } from './time/substitutes.ts';
export { TEMPORAL_CLOCKS } from './time/temporal.ts';
export { formatRatio, parseDuration, parseRatio } from './time/units.ts';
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
export type { CheckDefinition } from './violations/checks.ts';
export type { FindingIdentity, KnownFinding, Waivers } from './violations/identity.ts';
export {
  entryFor,
  exceptionOf,
  IDENTITY_FIELDS,
  identityText,
  isSameFinding,
  knownEntryOf,
} from './violations/identity.ts';
export { BrokenRule, MachineFailure, type MachineFinding } from './violations/machine.ts';
export type { MachineCheckId } from './violations/machine-checks.ts';
export { join, msg, ref } from './violations/text.ts';
export { Violation, violated } from './violations/violation.ts';
export { builtInSystem, isBuiltInSystem, isUsersSystem } from './workloads/built-in.ts';
export { fitsLog, StreamDraw, WorkloadDraw } from './workloads/user-workload.ts';
