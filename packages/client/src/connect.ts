/** Creates a client from its options. All default values are defined here. */

import { assertOptions, assertSoundNode, type OptionNames } from '../../basics/src/index.ts';
import type { ReadMode, StateMachine } from '../../replica/src/index.ts';
import { Client, type TypedClient } from './client.ts';
import { type CallOptions, Driver } from './driver.ts';
import { assertAddress } from './engine/index.ts';
import { type LivePort, livePort } from './live.ts';
import { Sockets, TLS_OPTIONS, type TlsOptions } from './socket.ts';

export interface Timeouts {
  /** The timeout of a call that does not set its own. Default 10 000. */
  readonly call?: number;
  /** The timeout of `connect` as a whole. Default 5000. */
  readonly connect?: number;
  /** The timeout of one connection attempt, until the member's welcome. Default 2000. */
  readonly dial?: number;
  /**
   * A member that sends nothing for half this time while requests are open counts as silent, and
   * repeatable requests are also sent to another member. After three times this value its
   * connection is closed, unless an operator's call still waits for it. Default 1000.
   */
  readonly silence?: number;
  /**
   * The session timeout, in cluster time: how long a client can be disconnected and still learn the
   * result of an open write. Default 60 000.
   */
  readonly session?: number;
}

export interface ConnectOptions {
  /** `host:port` of some members; the client learns the others from them. */
  readonly endpoints: readonly string[];
  /**
   * The cluster's name. By default, the client uses the name that the first member reports. It never
   * moves to another cluster, even one with this name.
   */
  readonly clusterId?: string;
  readonly token?: string;
  readonly tls?: TlsOptions;
  /** Name of the client in the members' logs. */
  readonly name?: string;
  /** Timeouts in ms. */
  readonly timeouts?: Timeouts;
  /**
   * Delay between attempts to reach the leader after the first few have failed, ms: doubled from
   * `initial` (10) to `max` (100), with jitter.
   */
  readonly backoff?: { readonly initial?: number; readonly max?: number };
  /**
   * If false, writes are sent once, and their outcome stays unknown if the reply is lost. Default
   * true.
   */
  readonly exactlyOnce?: boolean;
  /** Maximum number of open calls. Default 16 384. */
  readonly maxCalls?: number;
  /**
   * How many waiting commands with different keys, or of a definition with tables, may share one
   * entry; 1 disables sharing. Default 64.
   */
  readonly maxBatch?: number;
  /**
   * Maximum size of one request in bytes, which must not exceed the members' limit. Default 8 MiB,
   * as theirs.
   */
  readonly maxRequestBytes?: number;
}

/** The part of a `defineMachine` that a client uses. */
interface Definition<Calls> {
  calls(transport: {
    command(request: unknown, options?: CallOptions): Promise<unknown>;
    sharedCommand(
      request: unknown,
      options: CallOptions | undefined,
      retryAlone: (answer: unknown) => boolean,
    ): Promise<unknown>;
    query(request: unknown, options?: CallOptions & { readonly mode?: ReadMode }): Promise<unknown>;
    readonly live: LivePort;
    readonly timeout: number;
  }): Calls;
}

const OPTIONS: OptionNames<ConnectOptions & { machine: unknown }> = {
  endpoints: true,
  machine: true,
  clusterId: true,
  token: true,
  tls: true,
  name: true,
  timeouts: true,
  backoff: true,
  exactlyOnce: true,
  maxCalls: true,
  maxBatch: true,
  maxRequestBytes: true,
};
const TIMEOUTS: OptionNames<Timeouts> = {
  call: true,
  connect: true,
  dial: true,
  silence: true,
  session: true,
};

const MAX_BATCH_BYTES = 64 * 1024;

/**
 * Connects to a cluster. Resolves once a member has accepted the client; rejects with a
 * SeedraftError: UNAUTHORIZED, WRONG_CLUSTER or VERSION if no member accepts it, TIMEOUT if none
 * answered.
 *
 * With a `machine` of `defineMachine`, the client has a typed method for each of its operations.
 *
 * @example
 * ```ts
 * const client = await connect({ endpoints: ['127.0.0.1:7401'], machine: seats });
 * await client.commands.book({ seat: 7, guest: 'Ada' });
 * ```
 */
export function connect<Calls>(
  options: ConnectOptions & { readonly machine: Definition<Calls> },
): Promise<Client & Calls>;
/** Connects to a cluster that runs any state machine. */
export function connect(options: ConnectOptions): Promise<Client>;
/** Connects to a cluster that runs this class: `connect<Scheduler>({ endpoints })`. */
export function connect<Machine extends StateMachine>(
  options: ConnectOptions,
): Promise<TypedClient<Machine>>;
export async function connect(
  options: ConnectOptions & { readonly machine?: Partial<Definition<unknown>> },
): Promise<Client> {
  assertSoundNode();
  assertOptions(options, OPTIONS);
  assertOptions(options.tls, TLS_OPTIONS, 'tls.');
  assertOptions(options.timeouts, TIMEOUTS, 'timeouts.');
  assertOptions(options.backoff, { initial: true, max: true }, 'backoff.');
  const { endpoints, tls, timeouts = {}, backoff = {} } = options;
  if (endpoints.length === 0) throw new TypeError('endpoints: name at least one member');
  endpoints.forEach(assertAddress);

  const { call = 10_000, connect: within = 5000, dial = 2000, silence = 1000 } = timeouts;
  const { maxRequestBytes = 8 * 1024 * 1024 } = options;
  const driver = new Driver(
    {
      endpoints,
      clusterId: options.clusterId ?? '',
      name: options.name ?? 'seedraft-client',
      token: options.token ?? '',
      random: Math.random,
      timeouts: { dial, silence },
      backoff: { initial: backoff.initial ?? 10, max: backoff.max ?? 100 },
      sessionTimeout: options.exactlyOnce === false ? null : (timeouts.session ?? 60_000),
      checksFirstMember: true,
      maxCalls: options.maxCalls ?? 16_384,
      batching: { maxCommands: options.maxBatch ?? 64, maxBytes: MAX_BATCH_BYTES },
    },
    call,
    (events) => new Sockets(tls ?? null, maxRequestBytes, events),
  );

  try {
    await driver.ask({ type: 'greeting' }, { timeout: within }, () => {});
  } catch (error) {
    await driver.close(0);
    throw error;
  }

  const client = new Client(driver);
  let sharedCommands = 0;
  const calls = options.machine?.calls?.({
    command: (request, given) => client.command(request, given),
    sharedCommand: (command, given, retryAlone) => {
      const apart = String(++sharedCommands);
      return driver.ask(
        { type: 'command', command, apart, retryAlone },
        given,
        ({ value }) => value,
      );
    },
    query: (request, { mode, ...limits } = {}) => client.query(request, mode, limits),
    live: livePort(driver),
    timeout: call,
  });
  return Object.assign(client, calls);
}
