/**
 * What `seedraft` resolves to in programs on simulated machines: definitions and members, but no
 * simulator. The main entry point takes these exports from here, so that they are the same inside
 * and outside a simulation.
 */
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
  type CreateNodeOptions,
  createNode,
  type NodeHandle,
  NodeStartError,
  type PeerAddress,
  type RaftifyConfig,
  type RaftifyOptions,
  raftifyConfig,
  type TypedNodeHandle,
} from '#server/exports/node';
