/**
 * The simulator: plans, runs, rules, faults, recordings, shrinking and exhaustive exploration.
 *
 * @module seedraft/sim
 */

export type {
  Fault,
  FaultGroup,
  FaultWorld,
  Injected,
} from './engine/fault.ts';
export type { SimulatedPrograms } from './engine/programs.ts';
export type { RaceFinding, RaceReport, RaceStatement } from './engine/races.ts';
export type { PlayOptions, RunResult, RunVerdict, TraceRange } from './engine/result.ts';
export type { OperationCounts } from './engine/tally.ts';
export { type Bounds, DEFAULT_BOUNDS } from './explore/bounds.ts';
export {
  Exploration,
  type ExplorationOptions,
  type ExplorationStatus,
  type Found,
} from './explore/exploration.ts';
export { FAULTS } from './faults/index.ts';
export type {
  UserClient,
  /** @deprecated Use `UserClient`. */
  UserClient as OwnClient,
  UserDraw,
  /** @deprecated Use `UserDraw`. */
  UserDraw as OwnDraw,
  UserOperation,
  /** @deprecated Use `UserOperation`. */
  UserOperation as OwnOperation,
  UserSystem,
  /** @deprecated Use `UserSystem`. */
  UserSystem as OwnSystem,
} from './machine/system.ts';
export type {
  ClientOperation,
  Digest,
  DiskFault,
  FaultFacts,
  MemberView,
  Observer,
  RowStep,
  StorePart,
  WorldView,
} from './plan/observer.ts';
export type {
  DiskKnobs,
  FaultPlan,
  MemberPlan,
  MixedSettings,
  NetworkKnobs,
  Plan,
  RaceKind,
  RacePlan,
  WorkloadPlan,
} from './plan/plan.ts';
export { LINEARIZABILITY } from './properties/history.ts';
export { RULES } from './properties/index.ts';
export type { RuleDefinition } from './properties/rule.ts';
export { logsAgree } from './protocol/logs-agree/rule.ts';
export {
  defineProtocol,
  type MemberPorts,
  type Protocol,
  type ProtocolClient,
  type ProtocolEffects,
  type ProtocolEvent,
  type ProtocolInput,
  type ProtocolMember,
  type ProtocolMemberView,
  type ProtocolMessage,
  type ProtocolOperation,
  type ProtocolOutcome,
  type ProtocolPorts,
  type ProtocolReply,
  type ProtocolRequest,
  type ProtocolRule,
  type ProtocolView,
  type ProtocolWatcher,
  violation,
} from './protocol/protocol.ts';
export { LIVENESS_RULES } from './raft/liveness.ts';
export { causalPast } from './recording/explanation/causal-past.ts';
export {
  type RelevantPast,
  type RelevantStep,
  relevantPast,
} from './recording/explanation/relevant-past.ts';
export type {
  About,
  Action,
  Endpoint,
  EventNumber,
  FaultBar,
  LeftOut,
  LogPatch,
  LogRun,
  MemberState,
  MessageFacts,
  RecordedEvent,
  RecordedMessage,
  RecordedOperation,
  Recording,
  RecordingHeader,
  StateChange,
  Texts,
  UserPatch,
  /** @deprecated Use `UserPatch`. */
  UserPatch as OwnPatch,
  UserState,
  /** @deprecated Use `UserState`. */
  UserState as OwnState,
} from './recording/format/recording.ts';
export { stateAt } from './recording/format/state-at.ts';
export { type Recorded, record } from './recording/recorder/record.ts';
export { CHECKS } from './run/checks.ts';
export { type Divergence, runTwice, type TwiceResult } from './run/divergence.ts';
export type { RunOptions } from './run/run.ts';
export { run } from './run/run.ts';
export { planToBriefScenario } from './scenario/brief.ts';
export { type PlanOptions, planOptionsOf, scenarioToPlan } from './scenario/draw-plan.ts';
export { scenarioJsonSchema } from './scenario/json-schema.ts';
export { planToScenario, UnprintablePlan } from './scenario/print.ts';
export type { Problem } from './scenario/problems.ts';
export {
  defineScenario,
  readScenario,
  ScenarioError,
  type ScenarioResult,
} from './scenario/scenario.ts';
export type { Scenario, ScenarioInput } from './scenario/schema.ts';
export {
  type FailingRun as Trial,
  type Failure,
  failureOf,
  type SameFailure,
  sameFailureAs,
} from './shrink/same-failure.ts';
export {
  type PlanShrink,
  type ShrinkBudget,
  type ShrinkProgress,
  shrinkPlan,
} from './shrink/shrink-plan.ts';
export { type ScheduleShrink, shrinkSchedule } from './shrink/shrink-steps.ts';
export type { Checkpoint } from './time/choices.ts';
export type { Micros } from './time/clock.ts';
export type { LatencyKnobs } from './time/latency.ts';
export type { Draw } from './time/random.ts';
export { STREAM_VERSION } from './time/random.ts';
export type { CheckDefinition } from './violations/checks.ts';
export type { MachineFinding } from './violations/machine.ts';
export { Violation } from './violations/violation.ts';

// Other packages of seedraft use the exports below. They are not part of its interface.

/** @internal */
export { createByteDisk } from './disk/byte.ts';
/** @internal */
export {
  type DISK_FAULT_MESSAGES,
  /** @deprecated Use `DISK_FAULT_MESSAGES`. */
  DISK_FAULT_MESSAGES as DISK_FAULT_SENTENCES,
  type Disk,
  type DiskHost,
  type DiskOptions,
  type describeDiskFault,
  type Recovery,
} from './disk/disk.ts';
/** @internal */
export { createObjectDisk } from './disk/object.ts';
/** @internal */
export type {
  CLIENTS,
  described,
  RaftFaultWorld,
} from './engine/fault.ts';
/** @internal */
export { type Flight, LINK_TYPES } from './engine/link.ts';
/** @internal */
export { linkWaitText } from './engine/link-wait.ts';
/** @internal */
export { Network } from './engine/network.ts';
/** @internal */
export { isPrograms } from './engine/programs.ts';
/** @internal */
export { validateBounds } from './explore/bounds.ts';
/** @internal */
export {
  explainCounterexample,
  type Line as CounterexampleLine,
} from './explore/counterexample.ts';
/** @internal */
export { EXPLORED_RULES } from './explore/exploration.ts';
/** @internal */
export { Atlas } from './faults/atlas.ts';
/** @internal */
export { classesOf, FAULT_CLASSES, faultNamed, KNOB_CLASSES } from './faults/index.ts';
/** @internal */
export { currentVoters, resolve as resolveTarget } from './faults/target.ts';
/** @internal */
export {
  type CrashFate,
  ROW_STEPS,
  STORE_PARTS,
} from './plan/observer.ts';
/** @internal */
export type { WORKLOAD_KINDS } from './plan/plan.ts';
/** @internal */
export {
  assertHistory,
  /** @deprecated Use `assertHistory`. */
  assertHistory as judgeHistory,
  type HistoryVerdict,
} from './properties/history.ts';
/** @internal */
export type { Rule } from './properties/rule.ts';
/** @internal */
export { MESSAGE_TYPES, Rulebook, type RulebookOptions } from './properties/rulebook.ts';
/** @internal */
export { unhandledError } from './properties/s22-bounds.ts';
/** @internal */
export { SOMETIMES, type SometimesPoint } from './properties/sometimes.ts';
/** @internal */
export { isProtocol } from './protocol/contract.ts';
/** @internal */
export {
  validateProtocol,
  /** @deprecated Use `validateProtocol`. */
  validateProtocol as protocolFlaw,
} from './protocol/options.ts';
/** @internal */
export { RECOVERS } from './protocol/protocol.ts';
/** @internal */
export { type LivenessVerdict, type LivenessWorld, runLiveness } from './raft/liveness.ts';
/** @internal */
export { formatEntries, formatMessage } from './raft/trace.ts';
/** @internal */
export { cutRecording, type Range } from './recording/explanation/cut.ts';
/** @internal */
export { type Waiting, whoWaits } from './recording/explanation/waiting.ts';
/** @internal */
export type {
  Deed,
  Diagnosis,
  HistoryBar,
  RECORDING_FORMAT,
  StateComparison,
} from './recording/format/recording.ts';
/** @internal */
export { thinned } from './recording/format/thinned.ts';
/** @internal */
export { type PackedRecording, packRecording, unpackRecording } from './recording/recorder/pack.ts';
/** @internal */
export type { RecordingPrograms } from './recording/recorder/record.ts';
/** @internal */
export { firstDivergence, type Runner } from './run/divergence.ts';
/** @internal */
export {
  type CampaignCounts,
  EVERYTHING,
  type Expected,
  expectedOf,
  expectedOfPrograms,
  missingFaults,
  VACUITY_RUNS,
  vacuityGaps,
} from './run/vacuity.ts';
/** @internal */
export { knobClassesOf } from './scenario/knob-classes.ts';
/** @internal */
export { formatPath } from './scenario/problems.ts';
/** @internal */
export { SWARM_GROUPS } from './scenario/schema.ts';
/** @internal */
export { variedSeed } from './scenario/variation.ts';
/** @internal */
export { startOf } from './shrink/shrink-plan.ts';
/** @internal */
export { formatStep, type ScheduleStep } from './steps/step.ts';
/** @internal */
export { setTraps } from './time/ambient.ts';
/** @internal */
export {
  CHECKPOINT_EVERY,
  ChainedHash,
  type Choice,
  ChoiceLog,
  decodeChoices,
  EventKind,
  eventKindName,
  firstDifference,
} from './time/choices.ts';
/** @internal */
export { Clock } from './time/clock.ts';
/** @internal */
export { formatDuration } from './time/format-duration.ts';
/** @internal */
export { sampleLatency } from './time/latency.ts';
/** @internal */
export { EventQueue } from './time/queue.ts';
/** @internal */
export { expandSeed, Randomness, type Root, Stream, scale } from './time/random.ts';
/** @internal */
export { formatRatio, parseDuration, parseRatio } from './time/units.ts';
export type { FindingIdentity, KnownFinding } from './violations/identity.ts';
/** @internal */
export { builtInSystem, isBuiltInSystem, isUsersSystem } from './workloads/built-in.ts';
