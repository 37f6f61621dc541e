/**
 * A program on a simulated machine gets this module when it imports `seedraft`. The program can
 * define state machines and start members, but cannot use the simulator. The main entry point takes
 * these exports from here, so that they are the same inside and outside a simulation.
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
