/**
 * The connections of an HTTP/1 server. Node keeps them in native code, where it times requests by
 * the real clock, and closes connections in the order of their memory addresses.
 */
import type { EventEmitter } from 'node:events';
import realHttp from 'node:http';
import { codedError } from '../../kernel/errors.ts';
import type { Timer } from '../../kernel/timers.ts';
import { realModule } from '../builtins.ts';
import { NETWORK } from './network.ts';
import type { Server } from './server.ts';
import type { Socket } from './socket.ts';

interface Parser {
  readonly constructor: { readonly kOnMessageBegin: number };
  onIncoming(request: realHttp.IncomingMessage, keepAlive: boolean): number;
  [callback: number]: () => void;
}

interface HttpSocket extends Socket {
  /** Null after an upgrade, and once it is closed. */
  readonly parser: Parser | null;
  readonly _httpMessage?: { readonly finished: boolean } | null;
}

export interface HttpServer extends Server {
  readonly requestTimeout: number;
  readonly headersTimeout: number;
  readonly connectionsCheckingInterval: number;
}

/** The request that a connection is receiving. */
interface Receiving {
  /** Infinity once it has timed out. */
  since: number;
  /** False until the connection's first byte. */
  hasBegun: boolean;
  /** Null until its headers are complete. */
  request: realHttp.IncomingMessage | null;
  /** Node's handler, which answers with 408 or emits `clientError`. */
  readonly onError: (error: Error) => void;
}

interface Tracking {
  readonly connections: Map<HttpSocket, Receiving>;
  /**
   * The number of connections at which closed ones are removed. Programs count `close` listeners.
   */
  limit: number;
  check: Timer | null;
}

const { _connectionListener: serve } = realHttp as unknown as {
  _connectionListener(socket: Socket): void;
};
const trackings = new WeakMap<object, Tracking>();

function trackingOf(server: object): Tracking {
  if (!trackings.has(server))
    trackings.set(server, { connections: new Map(), limit: 0, check: null });
  return trackings.get(server)!;
}

function connectionsOf(server: object): [HttpSocket, Receiving][] {
  const tracking = trackingOf(server);
  const { connections } = tracking;
  for (const socket of connections.keys()) if (!socket.parser) connections.delete(socket);
  tracking.limit = 2 * connections.size;
  return [...connections];
}

export function connectionListener(this: HttpServer, given: Socket): void {
  serve.call(this, given);
  const host = this[NETWORK]?.host;
  if (host === undefined) return;

  const socket = given as HttpSocket;
  const onError = socket.listeners('error').at(-1) as Receiving['onError'];
  const receiving: Receiving = { since: host.micros(), hasBegun: false, request: null, onError };
  const { connections, limit } = trackingOf(this);
  if (connections.size > limit) connectionsOf(this);
  connections.set(socket, receiving);

  const parser = socket.parser!;
  const { onIncoming } = parser;
  parser[parser.constructor.kOnMessageBegin] = () => {
    receiving.since = host.micros();
    receiving.hasBegun = true;
    receiving.request = null;
  };
  parser.onIncoming = (request, keepAlive) => {
    receiving.request = request;
    return onIncoming(request, keepAlive);
  };
}

function endSlowRequests(server: HttpServer): void {
  const now = server[NETWORK].host.micros();
  for (const [socket, receiving] of connectionsOf(server)) {
    const { since, request, onError } = receiving;
    const isOver = (limit: number): boolean => limit > 0 && now - since > limit * 1000;
    if (request?.complete) continue;
    // Node applies the shorter limit to the headers, whichever it is.
    const { requestTimeout: whole, headersTimeout: headers } = server;
    const limit = whole > 0 ? Math.max(whole, headers) : 0;
    if (!isOver(limit) && (request !== null || !(isOver(headers) || isOver(whole)))) continue;
    receiving.since = Infinity;
    onError.call(socket, codedError(Error, 'ERR_HTTP_REQUEST_TIMEOUT', 'Request timeout'));
  }
}

function startChecking(this: HttpServer): void {
  const tracking = trackingOf(this);
  // A server that is handed its connections emits `listening` without a port.
  const hasPort = this.listening;
  const check = (): void => {
    if (this.listening || !hasPort) endSlowRequests(this);
    else tracking.check?.close();
  };
  tracking.check?.close();
  const { timers } = this[NETWORK].host;
  tracking.check = timers.set(check, this.connectionsCheckingInterval, true).unref();
}

/** Goes by position, since what `node:http` exports may be the seal's guard around the listener. */
function removeNodesListener(server: EventEmitter, event: string): void {
  server.removeListener(event, server.listeners(event).at(-1) as () => void);
}

/** Replaces the listener with which Node's constructor would start its own checks. */
export function trackConnections(server: EventEmitter): void {
  removeNodesListener(server, 'listening');
  server.on('listening', startChecking);
}

/** Node's `close` calls the second one. */
export const CLOSING = {
  closeAllConnections(this: object): void {
    for (const [socket] of connectionsOf(this)) socket.destroy();
  },

  closeIdleConnections(this: object): void {
    for (const [socket, { hasBegun, request }] of connectionsOf(this)) {
      const isAnswered = request?.complete && (socket._httpMessage?.finished ?? true);
      if (!hasBegun || isAnswered) socket.destroy();
    }
  },
};

/** Call after Node's constructor. The server then serves the sockets of `event`. */
export function replaceListeners(server: EventEmitter, event: string): void {
  removeNodesListener(server, 'connection');
  server.on(event, connectionListener);
  trackConnections(server);
}

/** Node reuses its parsers, with whatever a program has changed in them. Call after a run. */
export function dropIdleParsers(): void {
  const { list } = realModule('_http_common').parsers as { list: { close(): void }[] };
  for (const parser of list.splice(0)) parser.close();
}
