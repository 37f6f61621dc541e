/** The typed methods of a client or a member: one for each operation of a definition. */
import { assertNotServerOnly } from './access.ts';
import { type LivePort, LiveQuery } from './live-query.ts';
import { DONE, PendingReads } from './pending-reads.ts';
import { encodeRequest, type Request, resultOf, retryDelayOf } from './protocol.ts';
import { RejectedError } from './rejection.ts';
import { sendUntilRun } from './retries.ts';
import { parseInput, rejectInput, type Schema } from './schema.ts';
import { needsTables, publicNames, type Spec } from './spec.ts';
import { type Call, withToken } from './tables/operations.ts';
import { hasTables } from './tables/state.ts';
import type { CallOptions, LiveOptions, QueryOptions } from './types.ts';

/** Sends requests to a cluster, and resolves with the machine's answers. */
export interface Transport {
  command(request: Request | Call, options?: CallOptions): Promise<unknown>;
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
  readonly commands: Methods<(input: unknown, options?: CallOptions) => Promise<unknown>>;
  readonly queries: Methods<(input: unknown, options?: QueryOptions) => Promise<unknown>>;
  readonly live: Methods<(input: unknown, options?: LiveOptions) => AsyncIterableIterator<unknown>>;
}

/** With a null schema, the input is not validated here. */
interface Named {
  readonly name: string;
  readonly schema: Schema | undefined | null;
}

/** Inputs are validated here too, so that an invalid one costs no entry of the log. */
function requestOf({ name, schema }: Named, input: unknown): Request {
  const parsed = schema === null ? null : parseInput(schema, input);
  if (parsed?.ok === false) throw new RejectedError(name, rejectInput(parsed));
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
  function tokenOf({ name }: Named, options: LiveOptions = {}): string | undefined {
    const { token } = options;
    if (token === undefined && 'token' in Object(options))
      assertNotServerOnly(name, spec.commands.get(name) ?? spec.queries.get(name));
    if (token === undefined || spec.caller !== undefined) return token;
    throw new TypeError('this definition has no caller, so its calls take no token');
  }

  const sentBy =
    (send: Transport['query']) =>
    (operation: Named) =>
    (input: unknown, options?: QueryOptions) => {
      // A retry keeps the first attempt's token or lack of one, even if the options have changed.
      let sent: Request | Call | undefined;
      const sendWithToken = (request: Request, left?: QueryOptions): Promise<unknown> => {
        sent ??= withToken(request, tokenOf(operation, options));
        return send(sent, left);
      };
      return callOperation(operation, input, sendWithToken, options, transport.timeout);
    };

  let isShared: boolean | undefined;
  /** The check of a token may take long, and must not delay the commands of other callers. */
  const sendCommand: Transport['command'] = (request, options) => {
    isShared ??= transport.sharedCommand !== undefined && isKnownToHaveTables(spec);
    return isShared && Array.isArray(request)
      ? transport.sharedCommand!(request, options, hadNoRoom)
      : transport.command(request, options);
  };

  let isLive: boolean | undefined;
  const followed = (operation: Named) => (input: unknown, options?: LiveOptions) => {
    isLive ??= hasTables(spec.state());
    if (!isLive) throw new TypeError(needsTables('live queries'));
    return new LiveResults(
      transport.live!,
      requestOf(operation, input),
      tokenOf(operation, options),
      options?.signal,
    );
  };

  function methodsOf<Method>(
    group: 'commands' | 'queries',
    create: (operation: Named) => Method,
  ): Methods<Method> {
    const methods = publicNames(spec[group]).map((name) => {
      const schema = transport.skipsValidation ? null : spec[group].get(name)!.input;
      return [name, create({ name, schema })];
    });
    return Object.fromEntries(methods);
  }

  return {
    commands: methodsOf('commands', sentBy(sendCommand)),
    queries: methodsOf('queries', sentBy(transport.query)),
    live: methodsOf('queries', followed),
  };
}

const hadNoRoom = (answer: unknown): boolean => retryDelayOf(answer) === 0;

/** `state()` may need what only the members' hosts have. */
function isKnownToHaveTables(spec: Spec): boolean {
  try {
    return hasTables(spec.state());
  } catch {
    return false;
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

  constructor(port: LivePort, request: Request, token: string | undefined, signal?: AbortSignal) {
    this.#name = request[0];
    this.#query = new LiveQuery(port, request, token, () => this.#serve());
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
