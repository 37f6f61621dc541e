/**
 * The thread that serves the HTTP port of a member. It answers /healthz and the status page by
 * itself, so that long work on the main thread (opening a large directory, restoring a state, a
 * long garbage collection) does not look like a failure. It passes all other requests to the
 * member.
 */
import { readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { parentPort, workerData } from 'node:worker_threads';
import {
  isBoundToLoopback,
  NO_SNIFFING,
  type PageRules,
  validateHost,
} from '../../../api/src/origin.ts';
import type { Address } from '../../../node/src/index.ts';

/** The address to listen on, and the further hosts that the port serves. */
export interface MonitoringPort extends Address {
  readonly hostNames?: readonly string[];
  /** The origins of `--api-origin`. Only their hosts matter here. */
  readonly origins?: readonly string[];
}

export interface Answer {
  readonly status: number;
  readonly type: string;
  readonly body: string;
}

export type ToThread =
  | { readonly answer: Answer; readonly id: number }
  | { readonly started: true }
  | { readonly isStuck: boolean }
  | { readonly close: true };

export type FromThread =
  | { readonly port: number }
  | { readonly failure: string; readonly code: string }
  | { readonly ask: string; readonly id: number }
  | { readonly closed: true };

/** A running member whose main thread does not answer for this many ms counts as hung. */
const HANG_TIMEOUT_MS = 60_000;
/** A main thread that is busy for longer than this many ms is not ready. Probes wait a second. */
const READY_TIMEOUT_MS = 800;
const MAX_CONNECTIONS = 256;
const ALIVE = { status: 200, type: 'text/plain', body: 'alive\n' };
const STUCK = {
  status: 503,
  type: 'text/plain',
  body: "the state machine does not return: the member's log names the command\n",
};

const { host, port, hostNames = [], origins = [] } = workerData as MonitoringPort;
let isLoopback = true;
const rules: PageRules = {
  origins,
  servesHost: (name) => hostNames.includes(name),
  hasRemoteClients: () => !isLoopback,
};
/** Beyond loopback these answer under any host name, since a probe may use any. */
const PROBES: readonly string[] = ['/healthz', '/readyz'];

const pending = new Map<number, ServerResponse>();
/** Probes under an unknown host name get no reasons, which may name members and tables. */
const statusOnly = new WeakSet<ServerResponse>();
let lastId = 0;
let isStarted = false;
let isStuck = false;
/** When the unanswered ping was sent to the main thread, or 0 if there is none. */
let silentSince = 0;

const post = (message: FromThread): void => parentPort!.postMessage(message);

const server = createServer(
  { requestTimeout: 5000, headersTimeout: 5000, connectionsCheckingInterval: 1000 },
  (request, response) => {
    // The bodies of requests are ignored.
    request.resume();
    const path = pathOf(request.url ?? '/');
    // No other check is needed: the port changes nothing, and sends no CORS headers.
    const refusal = validateHost(request.headers, rules);
    if (refusal !== null && !isLoopback && PROBES.includes(path)) statusOnly.add(response);
    else if (refusal !== null) {
      const body = `${refusal.code}: ${refusal.message}\n`;
      send(response, { status: 403, type: 'text/plain', body });
      return;
    }
    if (request.method !== 'GET' && request.method !== 'HEAD') {
      response.setHeader('allow', 'GET, HEAD');
      send(response, { status: 405, type: 'text/plain', body: 'Only GET.\n' });
      return;
    }

    const own = path === '/healthz' ? health() : path === '/' ? pageFor(request) : null;
    if (own !== null) {
      send(response, own);
      return;
    }

    lastId += 1;
    pending.set(lastId, response);
    const id = lastId;
    response.on('close', () => pending.delete(id));
    post({ ask: path, id });
    if (path !== '/readyz') return;
    const timer = setTimeout(() => send(response, busy()), READY_TIMEOUT_MS);
    response.on('close', () => clearTimeout(timer));
  },
);

/**
 * At the limit, a new connection evicts the oldest, so that idle connections cannot keep liveness
 * probes out.
 */
const sockets = new Set<Socket>();
server.on('connection', (socket: Socket) => {
  sockets.add(socket);
  socket.once('close', () => sockets.delete(socket));
  if (sockets.size > MAX_CONNECTIONS) sockets.values().next().value!.destroy();
});

/** The path of a request target, without the query and without the host of an absolute form. */
function pathOf(url: string): string {
  const [path] = url.replace(/^https?:\/\/[^/?#]*/i, '').split(/[?#]/, 1);
  return path || '/';
}

/**
 * The status page, which is served however busy the member is. Returns null if the client does not
 * ask for HTML, or the page was not built.
 */
function pageFor({ headers }: IncomingMessage): Answer | null {
  if (!/\btext\/html\b/.test(headers.accept ?? '')) return null;
  try {
    const body = readFileSync(new URL('../member.html', import.meta.url), 'utf8');
    return { status: 200, type: 'text/html; charset=utf-8', body };
  } catch {
    return null;
  }
}

function health(): Answer {
  if (isStuck) return STUCK;
  const now = performance.now();
  const silence = silentSince === 0 ? 0 : now - silentSince;
  if (silentSince === 0) {
    silentSince = now;
    post({ ask: '', id: 0 });
  }
  if (!isStarted || silence < HANG_TIMEOUT_MS) return ALIVE;
  const seconds = Math.round(silence / 1000);
  const body = `the member has not responded for ${seconds} s: it hangs, or is busy with one long operation\n`;
  return { status: 503, type: 'text/plain', body };
}

function busy(): Answer {
  if (isStuck) return STUCK;
  const seconds = Math.round(performance.now() / 1000);
  const what = isStarted
    ? 'busy: one long operation'
    : `starting: has been opening its data directory for ${seconds} s`;
  return { status: 503, type: 'text/plain', body: `${what}\n` };
}

function send(response: ServerResponse, { status, type, body: whole }: Answer): void {
  if (response.headersSent) return;
  const summary = status === 200 ? `${whole.split('\n', 1)[0]}\n` : 'unavailable\n';
  const body = statusOnly.has(response) ? summary : whole;
  response.writeHead(status, {
    'content-type': type,
    'content-length': Buffer.byteLength(body),
    ...NO_SNIFFING,
  });
  response.end(body);
}

parentPort!.on('message', (message: ToThread) => {
  if ('answer' in message) {
    if (message.id === 0) silentSince = 0;
    const response = pending.get(message.id);
    if (response !== undefined) send(response, message.answer);
  } else if ('started' in message) {
    isStarted = true;
  } else if ('isStuck' in message) {
    isStuck = message.isStuck;
  } else {
    server.close(() => post({ closed: true }));
    server.closeAllConnections();
  }
});

server.on('error', ({ message, code = '' }: NodeJS.ErrnoException) =>
  post({ failure: message, code }),
);
server.listen({ host, port }, () => {
  const bound = server.address() as AddressInfo;
  isLoopback = isBoundToLoopback(bound.address);
  post({ port: bound.port });
});
