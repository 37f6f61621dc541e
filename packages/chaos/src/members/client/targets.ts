/** The three public clients behind one interface, so that a task can run on any of them. */
import { connect as connectBrowser, RejectedError, RequestError } from 'seedraft/browser';
import { type Client, connect, type Kv, SeedraftError } from '../../../../client/src/index.ts';
import { defaultConfig } from '../../../../core/src/index.ts';
import { jobs } from '../jobs.ts';
import { JOBS_CLIENT_PORT, JOBS_HTTP_PORT, MEMBERS, PORTS } from '../ports.ts';
import type { ClusterName } from '../preload.ts';

/** A connected client. Each one stores its data under a unique name. */
export interface Connection {
  put(key: string, text: string, options?: { readonly timeout: number }): Promise<unknown>;
  get(key: string): Promise<unknown>;
  /** Deletes the data that this client has stored. */
  clear(): Promise<unknown>;
  close(): unknown;
}

export interface KvConnection extends Connection {
  readonly client: Client;
  readonly kv: Kv;
}

export interface TablesConnection extends Connection {
  /** Starts a live query of the texts whose keys have this prefix. */
  live(prefix: string): AsyncIterable<readonly string[]>;
}

export interface Target<Opened extends Connection = Connection> {
  readonly name: string;
  readonly cluster: ClusterName;
  /** The cluster's port for `seedraft/client`. */
  readonly port: number;
  /** The size of the largest value that a member accepts, and a size that it must refuse. */
  readonly largest: number;
  readonly tooLarge: number;
  /** How many copies of a written value may cross a link between two members. */
  readonly copies: number;
  /** The maximum number of calls that the client has in flight at once. */
  readonly concurrency: number;
  open(name: string): Promise<Opened>;
}

/**
 * In ms. This is longer than any fault, so a slow call does not time out. The rules in ../config.ts
 * decide whether it took too long.
 */
export const CALL_TIMEOUT = 600_000;
const timeouts = { connect: CALL_TIMEOUT, call: CALL_TIMEOUT };
/** The maximum number of unanswered requests that a member allows on one connection. */
export const CREDITS = 256;
const MAX_HTTP_BODY = 1024 * 1024;
const { maxEntryBytes } = defaultConfig;

export const endpointsAt = (port: number): string[] => MEMBERS.map((host) => `${host}:${port}`);

/** Whether this is one of the error types that the clients are documented to throw. */
export const isClientError = (error: unknown): error is Error & { readonly code: string } =>
  error instanceof SeedraftError || error instanceof RequestError || error instanceof RejectedError;

export const KV: Target<KvConnection> = {
  name: 'the key-value client',
  cluster: 'store',
  port: PORTS.native,
  // The log entry also holds the key and the client's session data, so leave 1 KiB for them.
  largest: maxEntryBytes - 1024,
  tooLarge: maxEntryBytes + 1,
  copies: 1,
  concurrency: CREDITS,
  async open(name) {
    const client = await connect({ endpoints: endpointsAt(PORTS.native), timeouts });
    const kv = client.kv(name);
    return {
      client,
      kv,
      put: (key, text, options) => kv.put(key, text, options),
      get: async (key) => (await kv.get(key))?.value,
      clear: () => kv.flush(),
      close: () => client.close(),
    };
  },
};

export const TABLES: Target<TablesConnection> = {
  name: 'the client of tables',
  cluster: 'jobs',
  port: JOBS_CLIENT_PORT,
  largest: maxEntryBytes / 2 - 20 * 1024,
  tooLarge: maxEntryBytes / 2 + 1,
  // A log entry holds the value twice: in the command's input and in the changed row.
  copies: 2,
  concurrency: CREDITS,
  open: async (name) =>
    onTables(
      name,
      await connect({ endpoints: endpointsAt(JOBS_CLIENT_PORT), timeouts, machine: jobs }),
    ),
};

export const BROWSER: Target<TablesConnection> = {
  ...TABLES,
  name: 'the browser client',
  largest: MAX_HTTP_BODY - 1024,
  tooLarge: MAX_HTTP_BODY + 1,
  // The log entry holds two copies, and a follower forwards a third to the leader.
  copies: 3,
  concurrency: 1,
  async open(name) {
    const urls = endpointsAt(JOBS_HTTP_PORT).map((endpoint) => `http://${endpoint}`);
    return onTables(name, connectBrowser<typeof jobs>({ urls, timeout: CALL_TIMEOUT }));
  },
};

type Calls = Pick<
  ReturnType<typeof connectBrowser<typeof jobs>>,
  'commands' | 'queries' | 'live' | 'close'
>;

function onTables(name: string, client: Calls): TablesConnection {
  return {
    put: (key, text, options) => client.commands.write([`${name}/${key}`, text], options),
    get: (key) => client.queries.text(`${name}/${key}`),
    live: (prefix) => client.live.texts(`${name}/${prefix}`),
    clear: () => client.commands.erase(`${name}/`),
    close: () => client.close(),
  };
}
