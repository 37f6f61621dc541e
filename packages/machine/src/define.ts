/** `defineMachine`: one definition for members, clients and the simulator. */
import { DefinedMachine } from './machine.ts';
import { encodeRequest, type Request, resultOf } from './protocol.ts';
import { RejectedError, reject, type TableRejection } from './rejection.ts';
import { sendUntilRun } from './retries.ts';
import { parseInput } from './schema.ts';
import { type Operation, type Spec, specOf } from './spec.ts';
import { TableMachine } from './tables/machine.ts';
import { hasTables } from './tables/state.ts';
import type {
  AnyTable,
  CallOptions,
  ErrorOf,
  Errors,
  Handlers,
  MachineOptions,
  Methods,
  QueryOptions,
} from './types.ts';

/** Sends requests to a cluster, and resolves with the machine's answers. */
export interface Transport {
  command(request: Request, options?: CallOptions): Promise<unknown>;
  query(request: Request, options?: QueryOptions): Promise<unknown>;
}

/** A method for each operation of a machine. They throw RejectedError if it is rejected. */
export interface Calls<Commands, Queries> {
  readonly commands: Methods<Commands, CallOptions>;
  readonly queries: Methods<Queries, QueryOptions>;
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
  ): error is Errors<Commands> | Errors<Queries> | ErrorOf<TableRejection>;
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
>(
  definition: MachineOptions<State> & {
    readonly commands: Handlers<NoInfer<State>, CommandSchemas> & Commands;
    readonly queries?: Handlers<NoInfer<State>, QuerySchemas> & Queries;
  },
): WithTables<State, Commands, Queries> & MachineDefinition<State, Commands, Queries> {
  const spec = specOf(definition);
  const isOperation = (name: string): boolean => spec.commands.has(name) || spec.queries.has(name);
  const defined = Object.assign(() => machineOf(spec) as never, {
    spec,
    isRejection: (error: unknown): error is never =>
      error instanceof RejectedError && isOperation(error.operation),
    calls: (transport: Transport) => callsOf(spec, transport) as Calls<Commands, Queries>,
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

type UntypedMethods = Record<string, (input: unknown, options?: QueryOptions) => Promise<unknown>>;

export function callsOf(
  spec: Spec,
  { command, query }: Transport,
): Record<'commands' | 'queries', UntypedMethods> {
  return { commands: methodsOf(spec.commands, command), queries: methodsOf(spec.queries, query) };
}

/** Inputs are validated here too, so that an invalid one costs no entry of the log. */
function methodsOf(
  operations: ReadonlyMap<string, Operation>,
  send: Transport['query'],
): UntypedMethods {
  const methods = [...operations].map(([name, { input: schema }]) => {
    const call = async (input: unknown, options?: QueryOptions): Promise<unknown> => {
      const parsed = parseInput(schema, input);
      if (!parsed.ok) throw new RejectedError(name, reject('INVALID_INPUT', parsed.message));
      const request = encodeRequest(name, input);
      return resultOf(name, await sendUntilRun((left) => send(request, left), options));
    };
    return [name, call];
  });
  return Object.fromEntries(methods);
}
