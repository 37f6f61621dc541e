/** The typed methods of a client or a member: one for each operation of a definition. */

import { assertOptions } from '../../basics/src/index.ts';
import { isSchemaException, parseInput, type Schema } from '../../codec/src/index.ts';
import type { Group } from './access.ts';
import { COMMAND_OPTIONS, LIVE_OPTIONS, QUERY_OPTIONS } from './call-options.ts';
import { type LivePort, LiveQuery } from './live-query.ts';
import { DONE, PendingReads } from './pending-reads.ts';
import {
  decodeAnswer,
  encodeAnswer,
  encodeRequest,
  type Request,
  resultOf,
  retryDelayOf,
} from './protocol.ts';
import { rejectInput } from './reject-input.ts';
import { RejectedError, Rejection } from './rejection.ts';
import { sendUntilRun } from './retries.ts';
import { needsTables, publicNames, type Spec } from './spec.ts';
import { describeInvalidKey } from './tables/keyed-calls.ts';
import {
  type Call,
  type KeyedRequest,
  onBehalfOf,
  type User,
  VISITOR,
} from './tables/operations.ts';
import { hasTables } from './tables/state.ts';
import type { CallOptions, CommandOptions, LiveOptions, QueryOptions } from './types.ts';

/** Sends requests to a cluster, and resolves with the machine's answers. */
export interface Transport {
  command(request: Request | Call | KeyedRequest, options?: CallOptions): Promise<unknown>;
  /** Like `command`, but it may share an entry. It is sent again alone if that had no room. */
  readonly sharedCommand?: (
    request: unknown,
    options: CallOptions | undefined,
    hadNoRoom: (answer: unknown) => boolean,
  ) => Promise<unknown>;
  query(request: Request | Call, options?: QueryOptions): Promise<unknown>;
  readonly live?: LivePort;
  /** Of a call without its own, in ms. */
  readonly timeout?: number;
  /** A member with tables leaves schemas to the leader, which ends one that does not return. */
  readonly skipsValidation?: boolean;
}

type Methods<Method> = Record<string, Method>;

interface UntypedCalls {
  readonly commands: Methods<(input: unknown, options?: CommandOptions) => Promise<unknown>>;
  readonly queries: Methods<(input: unknown, options?: QueryOptions) => Promise<unknown>>;
  readonly live: Methods<(input: unknown, options?: LiveOptions) => AsyncIterableIterator<unknown>>;
}

/** With a null schema, the input is not validated here. */
interface Named {
  readonly name: string;
  readonly schema: Schema | undefined | null;
  /** A user may not read the text of an exception, so the member answers if the schema throws. */
  readonly isForUser?: boolean;
}

type Operation = Named & { readonly group: Group };

/** Inputs are validated here too, so that an invalid one costs no entry of the log. */
function requestOf({ name, schema, isForUser }: Named, input: unknown): Request {
  const parsed = schema === null ? null : parseInput(schema, input);
  if (parsed?.ok === false && !(isForUser && isSchemaException(parsed.message)))
    throw new RejectedError(name, rejectInput(parsed));
  return encodeRequest(name, input);
}

/** Returns the result of a command or query, or throws RejectedError. */
export async function callOperation<Options extends CallOptions>(
  operation: Named,
  input: unknown,
  send: (request: Request, options?: Options) => Promise<unknown>,
  options?: Options,
  timeout?: number,
): Promise<unknown> {
  const request = requestOf(operation, input);
  return resultOf(
    operation.name,
    await sendUntilRun((left) => send(request, left), options, timeout),
  );
}

export function callsOf(spec: Spec, transport: Transport): UntypedCalls {
  let tables: ReturnType<typeof showsTables> | undefined;
  const findTables = (): ReturnType<typeof showsTables> => (tables ??= showsTables(spec));
  const isKnownToHaveTables = (): boolean => findTables() === true;

  /** The member decides what a visitor may call, since this copy of the definition may be old. */
  function userOf({ group, name }: Operation, options: LiveOptions = {}): User | undefined {
    if (!('token' in Object(options))) return undefined;
    const { token } = options;
    // A missing header gives null, and a cleared cookie gives ''.
    if (!token) {
      // A definition without tables has no `access`, and its members take no user.
      const hasAccess = spec.restrictsVisitors || spec[group].get(name)!.access !== undefined;
      return hasAccess || isKnownToHaveTables() ? VISITOR : undefined;
    }
    if (spec.caller !== undefined) return { token };
    throw new TypeError('this definition has no caller, so its calls take no token');
  }

  const calledBy = (user: User | undefined, operation: Named): Named =>
    user === undefined ? operation : { ...operation, isForUser: true };

  function call(
    operation: Operation,
    user: User | undefined,
    input: unknown,
    options: (CommandOptions & QueryOptions) | undefined,
    send: (request: Request, options?: QueryOptions) => Promise<unknown>,
  ): Promise<unknown> {
    const left = options ? withoutUser(options) : undefined;
    return callOperation(calledBy(user, operation), input, send, left, transport.timeout);
  }

  const asQuery = (operation: Operation) => async (input: unknown, options?: QueryOptions) => {
    assertOptions(options, QUERY_OPTIONS);
    const user = userOf(operation, options);
    return await call(operation, user, input, options, (request, left) =>
      transport.query(onBehalfOf(user, request), left),
    );
  };

  const asCommand = (operation: Operation) => async (input: unknown, options?: CommandOptions) => {
    assertOptions(options, COMMAND_OPTIONS);
    const user = userOf(operation, options);
    // A missing header gives null.
    const key = options?.idempotencyKey ?? undefined;
    if (key !== undefined) assertKey(key, user);
    return await call(operation, user, input, options, (request, left) =>
      key === undefined
        ? sendCommand(onBehalfOf(user, request), left)
        : transport
            .command({ keyedCall: request, idempotencyKey: key, ...user }, left)
            .then(explainUnknownOperation),
    );
  };

  /** If `state()` cannot run here, a member without tables refuses the key. */
  function assertKey(key: unknown, user: User | undefined): void {
    if (findTables() === false) throw new TypeError(needsTables('idempotency keys'));
    const reason = describeInvalidKey(key, spec, user);
    if (reason !== null) throw new TypeError(reason);
  }

  /** The check of a token may take long, and must not delay the commands of other callers. */
  const sendCommand: Transport['command'] = (request, options) =>
    transport.sharedCommand !== undefined && isKnownToHaveTables() && !('token' in request)
      ? transport.sharedCommand(request, options, hadNoRoom)
      : transport.command(request, options);

  let isLive: boolean | undefined;
  const followed = (operation: Operation) => (input: unknown, options?: LiveOptions) => {
    assertOptions(options, LIVE_OPTIONS);
    isLive ??= hasTables(spec.state());
    if (!isLive) throw new TypeError(needsTables('live queries'));
    const user = userOf(operation, options);
    const request = requestOf(calledBy(user, operation), input);
    return new LiveResults(transport.live!, request, user, options?.signal);
  };

  function methodsOf<Method>(
    group: Group,
    create: (operation: Operation) => Method,
  ): Methods<Method> {
    const methods = publicNames(spec[group]).map((name) => {
      const schema = transport.skipsValidation ? null : spec[group].get(name)!.input;
      return [name, create({ group, name, schema })];
    });
    return Object.fromEntries(methods);
  }

  return {
    commands: methodsOf('commands', asCommand),
    queries: methodsOf('queries', asQuery),
    live: methodsOf('queries', followed),
  };
}

/** The token and the key travel in the request, and the other options are the transport's. */
const withoutUser = ({ token: _, idempotencyKey: __, ...others }: CommandOptions): QueryOptions =>
  others;

const hadNoRoom = (answer: unknown): boolean => retryDelayOf(answer) === 0;

/** A member that cannot honour a key answers as if it lacked the command. */
function explainUnknownOperation(answer: unknown): unknown {
  if (!Array.isArray(answer) || answer[1] !== 'UNKNOWN_OPERATION') return answer;
  const { code, details } = decodeAnswer(answer) as Rejection;
  if (typeof details !== 'string') return answer;
  const remedy =
    'If the name is correct, the cause is the idempotencyKey, which needs a definition with tables';
  return encodeAnswer(new Rejection(code, `${details}. ${remedy}`));
}

/** `state()` may need what only the members' hosts have. */
function showsTables(spec: Spec): boolean | 'unknown' {
  try {
    return hasTables(spec.state());
  } catch {
    return 'unknown';
  }
}

/**
 * A generator would take some more microtasks to pass a result on, and the answer to a later
 * command could overtake it.
 */
class LiveResults implements AsyncIterableIterator<unknown> {
  readonly #name: string;
  readonly #query: LiveQuery;
  readonly #signal: AbortSignal | undefined;
  readonly #reads = new PendingReads();
  readonly #stop = (): void => this.#query.stop();

  constructor(port: LivePort, request: Request, user: User | undefined, signal?: AbortSignal) {
    this.#name = request[0];
    this.#query = new LiveQuery(port, request, user, () => this.#serve());
    this.#signal = signal;
    if (signal?.aborted) this.#stop();
    else signal?.addEventListener('abort', this.#stop, { once: true });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  next(): Promise<IteratorResult<unknown, undefined>> {
    const next = this.#reads.add();
    this.#serve();
    return next;
  }

  return(): Promise<IteratorResult<unknown, undefined>> {
    this.#stop();
    return Promise.resolve(DONE);
  }

  #serve(): void {
    const query = this.#query;
    const taken = this.#reads.isEmpty ? undefined : query.take();
    try {
      if (taken !== undefined) this.#reads.give(resultOf(this.#name, taken.value));
    } catch (error) {
      query.stop({ error: error as Error });
    }
    if (query.end === null) return;

    this.#signal?.removeEventListener('abort', this.#stop);
    this.#reads.end(query.end.error);
  }
}
