/**
 * What production code needs: it defines state machines and starts members, and loads no simulator.
 * A program on a simulated machine also gets this module when it imports `seedraft`.
 *
 * @module seedraft/server
 */
export type { Ticket } from '../../client/src/index.ts';
export type { Configuration, Member, RaftConfig } from '../../core/src/index.ts';
export {
  type Base,
  type Calls,
  type CommandContext,
  type DefinedHandler,
  defineBase,
  defineMachine,
  type EffectContext,
  EffectError,
  type EffectErrorOptions,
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
  type RowTimer,
  reject,
  type Table,
  type TableDefinition,
  type Timer,
  type TimerContext,
  table,
} from '../../machine/src/index.ts';
export type {
  ClientRole,
  LocalBackup,
  NodeEvent,
  RunningNode,
  Security,
  StopReason,
} from '../../node/src/index.ts';
export type { ApplyContext, ClientReply, StateMachine } from '../../replica/src/index.ts';
export type { MemberStatus, Problem } from '../../wire/src/index.ts';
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
} from './index.ts';
