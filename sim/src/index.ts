/**
 * The simulator: plans, runs, rules, faults, recordings, shrinking and exhaustive exploration.
 *
 * @module seedraft/sim
 */

export { createByteDisk } from './disk/byte.ts';
export type * from './disk/disk.ts';
export {
  /** @deprecated Use `DISK_FAULT_MESSAGES`. */
  DISK_FAULT_MESSAGES as DISK_FAULT_SENTENCES,
} from './disk/disk.ts';
export { createObjectDisk } from './disk/object.ts';
export type * from './engine/fault.ts';
export { type Flight, LINK_TYPES } from './engine/link.ts';
export { Network } from './engine/network.ts';
export { isPrograms, type SimulatedPrograms } from './engine/programs.ts';
export type { PlayOptions, RunResult, RunVerdict, TraceRange } from './engine/result.ts';
export type { OperationCounts } from './engine/tally.ts';
export { type Bounds, DEFAULT_BOUNDS, validateBounds } from './explore/bounds.ts';
export {
  explainCounterexample,
  type Line as CounterexampleLine,
} from './explore/counterexample.ts';
export {
  EXPLORED_RULES,
  Exploration,
  type ExplorationOptions,
  type ExplorationStatus,
  type Found,
} from './explore/exploration.ts';
export { Atlas } from './faults/atlas.ts';
export { classesOf, FAULT_CLASSES, FAULTS, faultNamed, KNOB_CLASSES } from './faults/index.ts';
export { currentVoters, resolve as resolveTarget } from './faults/target.ts';
export * from './plan/observer.ts';
export type * from './plan/plan.ts';
export {
  assertHistory,
  /** @deprecated Use `assertHistory`. */
  assertHistory as judgeHistory,
  type HistoryVerdict,
  LINEARIZABILITY,
} from './properties/history.ts';
export { RULES } from './properties/index.ts';
export type { Rule, RuleDefinition } from './properties/rule.ts';
export { MESSAGE_TYPES, Rulebook, type RulebookOptions } from './properties/rulebook.ts';
export { unhandledError } from './properties/s22-bounds.ts';
export { SOMETIMES, type SometimesPoint } from './properties/sometimes.ts';
export {
  isProtocol,
  validateProtocol,
  /** @deprecated Use `validateProtocol`. */
  validateProtocol as protocolFlaw,
} from './protocol/contract.ts';
export * from './protocol/protocol.ts';
export {
  LIVENESS_RULES,
  type LivenessVerdict,
  type LivenessWorld,
  runLiveness,
} from './raft/liveness.ts';
export { formatEntries, formatMessage } from './raft/trace.ts';
export { causalPast } from './recording/explanation/causal-past.ts';
export { cutRecording, type Range } from './recording/explanation/cut.ts';
export {
  type RelevantPast,
  type RelevantStep,
  relevantPast,
} from './recording/explanation/relevant-past.ts';
export { type Waiting, whoWaits } from './recording/explanation/waiting.ts';
export type * from './recording/format/recording.ts';
export type { About } from './recording/format/recording.ts';
export { stateAt } from './recording/format/state-at.ts';
export { thinned } from './recording/format/thinned.ts';
export { type PackedRecording, packRecording, unpackRecording } from './recording/recorder/pack.ts';
export { type Recorded, type RecordingPrograms, record } from './recording/recorder/record.ts';
export {
  type Divergence,
  firstDivergence,
  type Runner,
  runTwice,
  type TwiceResult,
} from './run/divergence.ts';
export type { RunOptions } from './run/run.ts';
export { run } from './run/run.ts';
export {
  type CampaignCounts,
  EVERYTHING,
  type Expected,
  expectedOf,
  expectedOfPrograms,
  VACUITY_RUNS,
  vacuityGaps,
} from './run/vacuity.ts';
export { planToBriefScenario } from './scenario/brief.ts';
export {
  knobClassesOf,
  type PlanOptions,
  planOptionsOf,
  scenarioToPlan,
} from './scenario/draw-plan.ts';
export { scenarioJsonSchema } from './scenario/json-schema.ts';
export { planToScenario, UnprintablePlan } from './scenario/print.ts';
export { formatPath, type Problem } from './scenario/problems.ts';
export {
  defineScenario,
  readScenario,
  ScenarioError,
  type ScenarioResult,
} from './scenario/scenario.ts';
export { type Scenario, type ScenarioInput, SWARM_GROUPS } from './scenario/schema.ts';
export { variedSeed } from './scenario/variation.ts';
export {
  type Failure,
  failureOf,
  type SameFailure,
  sameFailureAs,
  type Trial,
} from './shrink/same-failure.ts';
export {
  type PlanShrink,
  type ShrinkBudget,
  type ShrinkProgress,
  shrinkPlan,
} from './shrink/shrink-plan.ts';
export { type ScheduleShrink, shrinkSchedule } from './shrink/shrink-steps.ts';
export { formatStep, type ScheduleStep } from './steps/step.ts';
export { setTraps } from './time/ambient.ts';
export * from './time/choices.ts';
export type { Micros } from './time/clock.ts';
export { Clock } from './time/clock.ts';
export type { LatencyKnobs } from './time/latency.ts';
export { sampleLatency } from './time/latency.ts';
export { EventQueue } from './time/queue.ts';
export type { Draw } from './time/random.ts';
export { expandSeed, Randomness, type Root, STREAM_VERSION, Stream, scale } from './time/random.ts';
export { formatDuration, formatRatio, parseDuration, parseRatio } from './time/units.ts';
export { CHECKS, type CheckDefinition } from './violations/checks.ts';
export { Violation } from './violations/violation.ts';
export { builtInSystem, isBuiltInSystem, isUsersSystem } from './workloads/built-in.ts';
export type {
  OwnClient,
  OwnDraw,
  OwnOperation,
  OwnSystem,
} from './workloads/own-system.ts';
