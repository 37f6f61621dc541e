/**
 * The main entry point: cluster members (`createNode`, `serveProtocol`), simulation tests
 * (`defineConfig`, `defineProtocol`, `simulate`, `scenarioTests`), and the building blocks of the
 * CLI: scenario files, run folders and campaigns.
 *
 * @module seedraft
 */
export type { Ticket } from 'seedraft/client';
export type { RunningNode } from 'seedraft/node';
export type { ApplyContext, StateMachine } from 'seedraft/replica';
export {
  defineProtocol,
  type MemberPorts,
  type Protocol,
  type ProtocolClient,
  type ProtocolEffects,
  type ProtocolInput,
  type ProtocolMember,
  type ProtocolPorts,
  type ProtocolRequest,
  type ProtocolRule,
  violation,
} from 'seedraft/sim';
export {
  type Base,
  type Calls,
  type CommandContext,
  type DefinedHandler,
  defineBase,
  defineMachine,
  type EffectContext,
  type Guarded,
  type HandlerFactory,
  type Index,
  type Key,
  type MachineDefinition,
  type MachineOf,
  type MigrationContext,
  type QueryContext,
  type Range,
  RejectedError,
  type Rejection,
  reject,
  type Table,
  type TableDefinition,
  type Timer,
  type TimerContext,
  table,
} from '#machine';
export {
  type ConnectProtocolOptions,
  connectProtocol,
  type ProtocolConnection,
  type ProtocolNode,
  type ServeProtocolOptions,
  serveProtocol,
} from '#protocol';
export {
  type RaftifyConfig,
  type RaftifyOptions,
  raftifyConfig,
} from '#server/compat/raftify-config';
export {
  type CreateNodeOptions,
  createNode,
  NodeStartError,
  type PeerAddress,
} from '#server/create-node';
export type { NodeHandle } from '#server/node-handle';
export type { TypedNodeHandle } from '#server/typed-node';
export { EXIT, UsageError } from '#support/exit-codes';
export type {
  CampaignOptions,
  CampaignProgress,
  CampaignResult,
} from '#testbed/campaign/campaign';
export { runCampaign } from '#testbed/campaign/campaign';
export type { SeedRange } from '#testbed/campaign/seeds';
export type { ScenarioSource } from '#testbed/campaign/task';
export type { UnitResult } from '#testbed/campaign/unit';
export {
  type Config,
  defineConfig,
  type MachineConfig,
  type ProtocolConfig,
} from '#testbed/config/define';
export { loadConfig } from '#testbed/config/load';
export { simulate } from '#testbed/config/simulate';
export type { DefinitionConfig } from '#testbed/machine/config';
export { type RunFolder, readRunFolder } from '#testbed/run-folder/read';
export { type KeptRun, writeRunFolder } from '#testbed/run-folder/write';
export { type FileProblem, parseScenario, type ScenarioFile } from '#testbed/scenario-file';
export { findScenarios } from '#testbed/scenarios';
export { type ShrinkRunOptions, type ShrunkRun, shrinkRun } from '#testbed/shrink/shrink-run';
export {
  assertLinearizable,
  assertPass,
  describeRun,
  type FailureDetails,
  type FailureDetails as Told,
  SimulationFailure,
} from '#testbed/testing/failure-message';
export {
  type ScenarioRunOptions,
  type ScenarioTest,
  scenarioTests,
} from '#testbed/testing/scenario-tests';
export {
  type TestCalls,
  type TestEffect,
  type TestMachine,
  testMachine,
} from '#testbed/testing/test-machine';
