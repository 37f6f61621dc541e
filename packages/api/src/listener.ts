/**
 * A TCP listener for one protocol. It counts and limits connections, and the protocol handles their
 * contents. When it stops, it accepts no more connections and lets open requests finish, up to a
 * timeout.
 */
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import type { ApiLimits } from './limits.ts';
import { isBoundToLoopback } from './origin.ts';

/** The server side of a protocol on one port. It owns the sockets that it accepts. */
export interface Dialect {
  accept(socket: Socket): void;
  /** Refuses new requests, and resolves when all open ones are answered. */
  drain(): Promise<void>;
  /** Closes every connection at once. */
  close(): void;
}

export interface ApiAddress {
  readonly host: string;
  /** The port, or 0 for any free one. */
  readonly port: number;
}

/**
 * A filter in front of the protocol. It passes each connection on, wraps it first (TLS), or closes
 * it.
 */
export interface Gate {
  accept(socket: Socket): void;
  /** Called when the port refuses a connection because it already has `limit` connections. */
  onFull?(port: number, limit: number): void;
  /** Closes the connections that have not been passed on. */
  close(): void;
}

export type OpenGate = (next: (socket: Socket) => void) => Gate;

export interface ApiListener {
  readonly host: string;
  readonly port: number;
  readonly isLoopback: boolean;
  /** Stops within `within` ms. */
  stop(within: number): Promise<void>;
}

const OPTIONS = {
  noDelay: true,
  // Clients that close their sending side early (`| nc`) still get an answer.
  allowHalfOpen: true,
  // By default a client that has vanished would keep its connection for two hours.
  keepAlive: true,
  keepAliveInitialDelay: 10_000,
};

/** Interval at which the total backlog of all connections is checked. */
const BACKLOG_CHECK_MS = 200;

/** Opens the port. Rejects if it is in use. */
export async function listen(
  address: ApiAddress,
  dialect: Dialect,
  limits: Pick<ApiLimits, 'maxConnections' | 'maxAllBacklogBytes'>,
  openGate?: OpenGate,
): Promise<ApiListener> {
  const sockets = new Set<Socket>();
  let backlogTimer: NodeJS.Timeout | undefined;
  const accept = (socket: Socket): void => {
    if (sockets.size === 0) {
      backlogTimer = setInterval(
        () => dropLargestBacklogs(sockets, limits.maxAllBacklogBytes),
        BACKLOG_CHECK_MS,
      ).unref();
    }
    sockets.add(socket);
    socket.once('close', () => {
      sockets.delete(socket);
      if (sockets.size === 0) clearInterval(backlogTimer);
    });
    // An error on one connection must not end the process before the protocol has its own handler.
    socket.on('error', () => {});
    dialect.accept(socket);
  };

  const gate = openGate?.(accept);
  const server = createServer(OPTIONS, (socket) => {
    if (gate === undefined) accept(socket);
    else gate.accept(socket);
  });
  server.maxConnections = limits.maxConnections;
  await startListening(server, address).catch((error: unknown) => {
    gate?.close();
    throw error;
  });

  const { address: bound, port } = server.address() as AddressInfo;
  server.on('drop', () => gate?.onFull?.(port, limits.maxConnections));
  return {
    host: address.host,
    port,
    isLoopback: isBoundToLoopback(bound),
    stop: async (within) => {
      server.close();
      gate?.close();
      await waitAtMost(within, dialect.drain());
      dialect.close();
    },
  };
}

/** Disconnects the clients with the most unread bytes until the total is within the limit. */
function dropLargestBacklogs(sockets: ReadonlySet<Socket>, bound: number): void {
  let total = 0;
  for (const { writableLength } of sockets) total += writableLength;
  if (total <= bound) return;

  const largestFirst = [...sockets].sort((one, other) => other.writableLength - one.writableLength);
  for (const socket of largestFirst) {
    if (total <= bound) return;
    total -= socket.writableLength;
    socket.destroy();
  }
}

function startListening(server: Server, { host, port }: ApiAddress): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host, port }, () => {
      server.off('error', reject);
      // Later errors, such as running out of file descriptors, leave existing connections alone.
      server.on('error', () => {});
      resolve();
    });
  });
}

/** Resolves when `work` has ended, or after `ms`. */
export async function waitAtMost(ms: number, work: Promise<unknown>): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const timedOut = new Promise<void>((resolve) => {
    timer = setTimeout(resolve, ms);
  });
  try {
    await Promise.race([work, timedOut]);
  } finally {
    clearTimeout(timer);
  }
}

/** `host:port`, with brackets for IPv6. */
export function formatAddress({ host, port }: ApiAddress): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
