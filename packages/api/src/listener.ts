/**
 * A port for one protocol. This code counts and limits connections, and the protocol handles their
 * contents. Stopping accepts no further connections, lets open requests finish, and ends within its
 * time limit.
 */
import { createServer, type Server, type Socket } from 'node:net';
import type { ApiLimits } from './limits.ts';

/** A protocol, as a port uses it. After `accept`, the protocol must close the socket. */
export interface Dialect {
  accept(socket: Socket): void;
  /** Refuses new requests, and resolves when all open ones are answered. */
  drain(): Promise<void>;
  /** Closes every connection at once. */
  close(): void;
}

export interface ApiAddress {
  readonly host: string;
  /** 0: any free port. */
  readonly port: number;
}

/**
 * Handles connections before the protocol: passes each one on, or another one on top of it (TLS),
 * or closes it.
 */
export interface Gate {
  accept(socket: Socket): void;
  /** Closes the connections that have not been passed on. */
  close(): void;
}

export type OpenGate = (next: (socket: Socket) => void) => Gate;

export interface ApiListener {
  readonly host: string;
  readonly port: number;
  /** Stops within `within` ms. */
  stop(within: number): Promise<void>;
}

/**
 * Half-open connections: clients that close their sending side early (`| nc`) still get an answer.
 */
const OPTIONS = {
  noDelay: true,
  allowHalfOpen: true,
  // The default delay is two hours, for which a vanished client would keep its connection.
  keepAlive: true,
  keepAliveInitialDelay: 10_000,
};

/** Interval between checks of all unread bytes, ms. */
const LOOK_MS = 200;

/** Rejects if the port is in use. */
export async function listen(
  address: ApiAddress,
  dialect: Dialect,
  limits: Pick<ApiLimits, 'maxConnections' | 'maxAllBacklogBytes'>,
  openGate?: OpenGate,
): Promise<ApiListener> {
  const sockets = new Set<Socket>();
  let looking: NodeJS.Timeout | undefined;
  const accept = (socket: Socket): void => {
    if (sockets.size === 0) {
      looking = setInterval(() => cutLargest(sockets, limits.maxAllBacklogBytes), LOOK_MS).unref();
    }
    sockets.add(socket);
    socket.once('close', () => {
      sockets.delete(socket);
      if (sockets.size === 0) clearInterval(looking);
    });
    // Errors of a connection concern no other one, and must not be fatal before the protocol
    // handles them.
    socket.on('error', () => {});
    dialect.accept(socket);
  };
  const gate = openGate?.(accept);
  const server = createServer(OPTIONS, (socket) => {
    if (gate === undefined) accept(socket);
    else gate.accept(socket);
  });
  server.maxConnections = limits.maxConnections;
  await begin(server, address);
  const { port } = server.address() as { port: number };
  return {
    host: address.host,
    port,
    stop: async (within) => {
      server.close();
      gate?.close();
      await atMost(within, dialect.drain());
      dialect.close();
    },
  };
}

/** Disconnects the clients with the most unread bytes until the total is within the limit. */
function cutLargest(sockets: ReadonlySet<Socket>, bound: number): void {
  let all = 0;
  for (const { writableLength } of sockets) all += writableLength;
  if (all <= bound) return;
  const largestFirst = [...sockets].sort((one, other) => other.writableLength - one.writableLength);
  for (const socket of largestFirst) {
    if (all <= bound) return;
    all -= socket.writableLength;
    socket.destroy();
  }
}

function begin(server: Server, { host, port }: ApiAddress): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host, port }, () => {
      server.off('error', reject);
      // For instance when there are no file descriptors left; existing connections continue.
      server.on('error', () => {});
      resolve();
    });
  });
}

/** Resolves when `work` has ended, or after `ms`. */
async function atMost(ms: number, work: Promise<void>): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<void>((resolve) => {
    timer = setTimeout(resolve, ms);
  });
  try {
    await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}

/** `host:port`, with brackets for IPv6. */
export function formatAddress({ host, port }: ApiAddress): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
