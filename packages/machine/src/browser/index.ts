/**
 * A typed client over `fetch`, for browsers and any other runtime. It needs only the type of the
 * definition, so a page ships none of its code.
 *
 * @module seedraft/browser
 */
import { assertOptions } from '../../../basics/src/index.ts';
import type { MachineDefinition } from '../define.ts';
import { type KeyRejection, RejectedError, type TableRejection } from '../rejection.ts';
import type {
  CallOptions,
  ErrorOf,
  Errors,
  ForPages,
  LiveMethods,
  Methods,
  QueryOptions,
} from '../types.ts';
import type { ConnectionState } from './connection.ts';
import type { LiveMethod } from './live-store.ts';
import { LiveStream } from './live-stream.ts';
import { type ConnectOptions, Members } from './members.ts';

export { RejectedError } from '../rejection.ts';
export type { ConnectionState } from './connection.ts';
export { RequestError } from './errors.ts';
export type { ConnectOptions } from './members.ts';

export interface CommandOptions extends CallOptions {
  /** Default: a random one for each call. Give your own to repeat a call after a reload. */
  readonly idempotencyKey?: string;
}

type Operations<Definition> =
  Definition extends MachineDefinition<infer _, infer Commands, infer Queries>
    ? { commands: Commands; queries: Queries }
    : never;

type Commands<Definition> = ForPages<Operations<Definition>['commands']>;
type Queries<Definition> = ForPages<Operations<Definition>['queries']>;

/** `Disposable`, if the project's `lib` has it. */
type Closing = SymbolConstructor extends { readonly dispose: infer Key extends symbol }
  ? Record<Key, () => void>
  : object;

/** Where a browser lacks the symbol, bundlers compile `using` to the registered one. */
const DISPOSE = (Symbol as { readonly dispose?: symbol }).dispose ?? Symbol.for('Symbol.dispose');

/** What `connect` returns. It lacks the operations that are only for your own server. */
export interface Client<Definition> extends Closing {
  /**
   * Commands take effect in the order of the calls; see the option `ordered`. A command resolves
   * once the live queries include it.
   */
  readonly commands: Methods<Commands<Definition>, CommandOptions>;
  readonly queries: Methods<Queries<Definition>, QueryOptions>;
  /** Yields the result of a query, and then each new one. Leave the loop to end it. */
  readonly live: LiveMethods<Queries<Definition>, Pick<CallOptions, 'signal'>>;
  /** Whether the client reaches the cluster, and how many commands are under way. */
  readonly connection: ConnectionState;
  /** Calls the listener with each new `connection`, until the returned function is called. */
  onConnectionChange(listener: (state: ConnectionState) => void): () => void;
  /**
   * Call this after a login or logout. Live queries restart immediately with the new token. Calls
   * in flight keep the previous token for their retries.
   */
  userChanged(): void;
  /** Ends all live queries. Calls in flight and later calls fail with `ABORTED`. */
  close(): void;
  /** Whether the machine has rejected an operation with this error. Narrows its `code`. */
  isRejection(
    error: unknown,
  ): error is
    | Errors<Commands<Definition>>
    | Errors<Queries<Definition>>
    | ErrorOf<TableRejection | KeyRejection>;
}

/**
 * Creates a client of a definition with tables. It connects when it is first used.
 *
 * @example
 * ```ts
 * import type seats from './seats.ts';
 * const client = connect<typeof seats>({ urls: ['https://a.example', 'https://b.example'] });
 * for await (const free of client.live.free()) show(free);
 * ```
 */
export function connect<Definition>(options: ConnectOptions): Client<Definition> {
  const members = new Members(options);
  const stream = new LiveStream(members);
  const client = {
    commands: methods(
      (name) => (input: unknown, given?: CommandOptions) => members.command(name, input, given),
    ),
    queries: methods(
      (name) => (input: unknown, given?: QueryOptions) => members.query(name, input, given),
    ),
    live: methods((operation): LiveMethod => {
      const follow = (input: unknown, given?: CallOptions): AsyncIterable<unknown> => {
        // If the key were ignored, a user's query would run with the rights of the client's token.
        if ('token' in Object(given))
          throw new TypeError(
            'live queries share the token of their client: call connect() for each user',
          );
        assertOptions(given, { signal: true });
        return stream.follow(operation, input, given?.signal);
      };
      return Object.assign(follow, { operation, members });
    }),
    get connection(): ConnectionState {
      return members.connection.state;
    },
    onConnectionChange: (listener: (state: ConnectionState) => void): (() => void) =>
      members.connection.subscribe(listener),
    userChanged(): void {
      members.userChanged();
      stream.userChanged();
    },
    close(): void {
      members.close();
      stream.close();
    },
    [DISPOSE]: (): void => client.close(),
    isRejection: (error: unknown): boolean => error instanceof RejectedError,
  };
  return client as unknown as Client<Definition>;
}

/** Each method is created once, since React compares them by identity. */
function methods(create: (name: string) => unknown): object {
  const created = new Map<string, unknown>();
  // `await` and JSON.stringify would otherwise call the cluster.
  const isOperation = (name: string | symbol): name is string =>
    typeof name === 'string' && name !== 'then' && name !== 'toJSON';
  return new Proxy(
    {},
    {
      get(_, name) {
        if (!isOperation(name)) return undefined;
        if (!created.has(name)) created.set(name, create(name));
        return created.get(name);
      },
    },
  );
}
