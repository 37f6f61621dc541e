/** `defineMachine`: one definition for members, clients and the simulator. */
import { callsOf, type Transport } from './calls.ts';
import type { Effects, TimerContext } from './effect-spec.ts';
import { type KeyRejection, RejectedError, type TableRejection } from './rejection.ts';
import { DefinedMachine } from './replayed/machine.ts';
import { type Spec, specOf } from './spec.ts';
import { TableMachine } from './tables/machine.ts';
import { hasTables } from './tables/state.ts';
import type {
  AnyTable,
  CallerOptions,
  CommandContext,
  CommandOptions,
  ErrorOf,
  Errors,
  Handlers,
  LiveMethods,
  MachineOptions,
  Methods,
  QueryContext,
  QueryOptions,
} from './types.ts';

/** A method for each operation of a machine. They throw RejectedError if it is rejected. */
export interface Calls<Commands, Queries> {
  readonly commands: Methods<Commands, CommandOptions>;
  readonly queries: Methods<Queries, QueryOptions>;
  /** With tables: yields the result of a query, and then each new one. Leave the loop to end it. */
  readonly live: LiveMethods<Queries>;
}

type HasTables<State> = true extends {
  [Name in keyof State]: unknown extends State[Name]
    ? false
    : State[Name] extends AnyTable
      ? true
      : false;
}[keyof State]
  ? true
  : false;

/** With tables there is no `state` to read, since only handlers can read rows. */
export type MachineOf<State extends object> = DefinedMachine<
  HasTables<State> extends true ? never : State
>;

/** What a definition with tables has besides MachineDefinition: its built-in rejections. */
export interface TableDefinition<Commands = unknown, Queries = unknown> {
  (): DefinedMachine<never>;
  /** Whether an operation of this machine was rejected with this error. Narrows its `code`. */
  isRejection(
    error: unknown,
  ): error is Errors<Commands> | Errors<Queries> | ErrorOf<TableRejection | KeyRejection>;
}

/**
 * Inside MachineDefinition, the condition would keep it from being assigned to one of a wider
 * state.
 */
type WithTables<State, Commands, Queries> =
  HasTables<State> extends true ? TableDefinition<Commands, Queries> : unknown;

/** A function that creates the StateMachine, so it serves wherever `machine` is asked for. */
export interface MachineDefinition<
  State extends object = object,
  Commands = unknown,
  Queries = unknown,
> {
  (): DefinedMachine<State>;
  /** Whether an operation of this machine was rejected with this error. Narrows its `code`. */
  isRejection(error: unknown): error is Errors<Commands> | Errors<Queries>;
  /** @internal */
  readonly spec: Spec;
  /** @internal */
  calls(transport: Transport): Calls<Commands, Queries>;
}

/**
 * Defines a replicated state machine. Snapshots, restores and digests follow from its state.
 *
 * @example
 * ```ts
 * export default defineMachine({
 *   state: () => ({ total: 0 }),
 *   commands: { add: { input: z.int(), run: (state, n) => (state.total += n) } },
 *   queries: { total: ({ total }) => total },
 * });
 * ```
 */
export function defineMachine<
  State extends object,
  CommandSchemas,
  Commands,
  QuerySchemas,
  Queries = Record<never, never>,
  EffectSchemas = unknown,
  Caller extends { readonly id: string | number } = never,
>(
  definition: MachineOptions<State, TimerContext<NoInfer<EffectSchemas>>> & {
    readonly commands: Handlers<
      NoInfer<State>,
      CommandSchemas,
      CommandContext<NoInfer<Caller>, NoInfer<EffectSchemas>>
    > &
      Commands;
    readonly queries?: Handlers<NoInfer<State>, QuerySchemas, QueryContext<NoInfer<Caller>>> &
      Queries;
    /** With tables: work outside the cluster, which commands and timers emit. */
    readonly effects?: Effects<EffectSchemas, NoInfer<keyof CommandSchemas>>;
    /** With tables: turns the token of a request into the `caller` that handlers get. */
    readonly caller?: CallerOptions<Caller>;
  },
): WithTables<State, Commands, Queries> & MachineDefinition<State, Commands, Queries> {
  const spec = specOf(definition);
  const isOperation = (name: string): boolean => spec.commands.has(name) || spec.queries.has(name);
  const defined = Object.assign(() => machineOf(spec) as never, {
    spec,
    isRejection: (error: unknown): error is never =>
      error instanceof RejectedError && isOperation(error.operation),
    calls: (transport: Transport) =>
      callsOf(spec, transport) as unknown as Calls<Commands, Queries>,
  });
  return defined as WithTables<State, Commands, Queries> & typeof defined;
}

function machineOf(spec: Spec): TableMachine | DefinedMachine {
  const initial = spec.state();
  return hasTables(initial) ? new TableMachine(spec, initial) : new DefinedMachine(spec, initial);
}

export function isMachineDefinition(value: unknown): value is MachineDefinition {
  return typeof value === 'function' && 'spec' in value && 'calls' in value;
}
