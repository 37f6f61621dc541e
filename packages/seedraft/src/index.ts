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
  logsAgree,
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
  type ConnectProtocolOptions,
  connectProtocol,
  type ProtocolConnection,
  type ProtocolNode,
  type ServeProtocolOptions,
  serveProtocol,
} from '#protocol';
export { EXIT, UsageError } from '#support/exit-codes';
export {
  type CampaignOptions,
  type CampaignProgress,
  type CampaignResult,
  runCampaign,
  type ScenarioSource,
  type SeedRange,
  type UnitResult,
} from '#testbed/exports/campaigns';
export {
  type Config,
  type DefinitionConfig,
  defineConfig,
  type FileProblem,
  findScenarios,
  loadConfig,
  type MachineConfig,
  type ProtocolConfig,
  parseScenario,
  type ScenarioFile,
} from '#testbed/exports/config';
export * from '#testbed/exports/on-machines';
export {
  type KeptRun,
  type RunFolder,
  readRunFolder,
  type ShrinkRunOptions,
  type ShrunkRun,
  shrinkRun,
  writeRunFolder,
} from '#testbed/exports/runs';
export {
  assertFixed,
  assertLinearizable,
  assertPass,
  describeRun,
  type FailureDetails,
  type FailureDetails as Told,
  type ScenarioRunOptions,
  type ScenarioTest,
  SimulationFailure,
  scenarioTests,
  simulate,
  type TestCalls,
  type TestEffect,
  type TestMachine,
  testMachine,
} from '#testbed/exports/testing';
