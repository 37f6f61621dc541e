/**
 * `node:http` and `node:https` for one program: Node's own servers and clients over simulated
 * connections. What Node reads from the real clock is replaced: the Date header, and the timeouts
 * for receiving a request.
 */

import type { EventEmitter } from 'node:events';
import realHttp from 'node:http';
import realHttps from 'node:https';
import { clearInterval } from 'node:timers';
import { outside } from '../../kernel/context.ts';
import type { Timer } from '../../kernel/timers.ts';
import { callbackOf, type Listener, type NetHost } from './net-host.ts';
import { SimulatedServer } from './server.ts';
import { SimulatedSocket } from './socket.ts';
import type { Tls } from './tls.ts';

/** A connection of a server, and the request that it is receiving. */
interface Receiving {
  since: number;
  /** The request being parsed. Null until its headers are complete. */
  request: realHttp.IncomingMessage | null;
  readonly onData: () => void;
}

/** Internals of Node on which libraries rely, too. */
interface Response {
  _header: string;
  _storeHeader(firstLine: string, headers: unknown): void;
}
const { _storeHeader: storeHeader } = realHttp.ServerResponse.prototype as unknown as Response;

interface NodeServer extends EventEmitter {
  readonly requestTimeout: number;
  readonly headersTimeout: number;
  closeIdleConnections(): void;
  closeAllConnections(): void;
}
/** Node's HTTP server, typed without its `listen`, which this module replaces. */
const NodeServer = realHttp.Server as unknown as new (
  options: object,
  onRequest?: Listener,
) => NodeServer;

const NodeRequest = realHttp.ClientRequest as unknown as new (
  ...args: unknown[]
) => realHttp.ClientRequest;

const WITH_REQUEST: ReadonlySet<unknown> = new Set([
  'request',
  'checkContinue',
  'checkExpectation',
]);
const WITHOUT_HTTP: ReadonlySet<unknown> = new Set(['upgrade', 'connect']);

/** Creates `node:http`, or `node:https` if `tls` is given. */
export function httpOf(
  host: NetHost,
  hostDate: DateConstructor,
  tls?: Tls,
): Readonly<Record<string, unknown>> {
  class ServerResponse extends realHttp.ServerResponse {
    _storeHeader(firstLine: string, headers: unknown): void {
      const { sendDate } = this;
      const inside = this as unknown as Response;
      this.sendDate = false;
      storeHeader.call(inside, firstLine, headers);
      this.sendDate = sendDate;
      if (!sendDate || /^date:/im.test(inside._header)) return;
      inside._header = `${inside._header.slice(0, -2)}Date: ${new hostDate().toUTCString()}\r\n\r\n`;
    }
  }

  class Server extends NodeServer {
    readonly #port: SimulatedServer;
    readonly #receiving = new Map<SimulatedSocket, Receiving>();
    readonly #trackConnections: Listener;
    readonly #checkEvery: number;
    #check: Timer | null = null;

    constructor(...args: unknown[]) {
      const options = typeof args[0] === 'object' ? (args[0] as realHttp.ServerOptions) : {};
      super({ ServerResponse, ...options }, callbackOf(args));
      this.#trackConnections = this.listeners('listening')[0] as Listener;
      this.removeAllListeners('listening');
      this.#checkEvery = options?.connectionsCheckingInterval ?? 30_000;

      this.#port =
        tls?.listen({ ALPNProtocols: ['http/1.1'], ...options }) ??
        new SimulatedServer(host, [{ allowHalfOpen: true }]);
      this.#port.on('listening', () => this.emit('listening'));
      const connected = tls === undefined ? 'connection' : 'secureConnection';
      this.#port.on(connected, (socket) => this.emit('connection', socket));
      for (const event of ['close', 'error', 'drop', 'tlsClientError']) {
        this.#port.on(event, (...values: unknown[]) => this.emit(event, ...values));
      }
    }

    #onListening(): void {
      outside(() => Reflect.apply(this.#trackConnections, this, []));
      // Node has begun to check its connections by the real clock.
      for (const key of Object.getOwnPropertySymbols(this)) {
        if (key.description !== 'http.server.connectionsCheckingInterval') continue;
        clearInterval((this as unknown as Record<symbol, NodeJS.Timeout>)[key]);
      }
    }

    override emit(event: string, ...args: unknown[]): boolean {
      if (event === 'listening') this.#onListening();
      else if (event === 'connection') this.#watch(args[0] as SimulatedSocket);
      else if (WITH_REQUEST.has(event)) {
        const request = args[0] as realHttp.IncomingMessage;
        const receiving = this.#receiving.get(request.socket as unknown as SimulatedSocket);
        if (receiving !== undefined) receiving.request = request;
      } else if (WITHOUT_HTTP.has(event)) this.#unwatch(args[1] as SimulatedSocket);
      return super.emit(event, ...args);
    }

    #watch(socket: SimulatedSocket): void {
      const receiving: Receiving = {
        since: host.micros(),
        request: null,
        onData: () => {
          if (receiving.request?.complete !== true) return;
          receiving.since = host.micros();
          receiving.request = null;
        },
      };

      if (this.#receiving.size === 0) {
        this.#check?.close();
        const check = (): void => this.#endSlowRequests();
        this.#check = host.timers.set(check, this.#checkEvery, true).unref();
      }

      this.#receiving.set(socket, receiving);
      socket.on('data', receiving.onData);
      socket.once('close', () => {
        this.#receiving.delete(socket);
        if (this.#receiving.size === 0) this.#check?.close();
      });
    }

    #unwatch(socket: SimulatedSocket): void {
      const receiving = this.#receiving.get(socket);
      if (receiving !== undefined) socket.off('data', receiving.onData);
      this.#receiving.delete(socket);
    }

    #endSlowRequests(): void {
      for (const [socket, { since, request }] of [...this.#receiving]) {
        if (request?.complete === true) continue;
        const ms = (host.micros() - since) / 1000;
        const isOver = (limit: number): boolean => limit > 0 && ms > limit;
        if (!isOver(this.requestTimeout) && (request || !isOver(this.headersTimeout))) continue;
        const error = new Error('Request timeout');
        socket.emit('error', Object.assign(error, { code: 'ERR_HTTP_REQUEST_TIMEOUT' }));
      }
    }

    // Node would close connections in the order of their memory addresses, which varies between
    // runs.

    override closeAllConnections(): void {
      for (const socket of [...this.#receiving.keys()]) socket.destroy();
    }

    override closeIdleConnections(): void {
      for (const [socket, { request }] of [...this.#receiving]) {
        const { _httpMessage: answer } = socket as { _httpMessage?: { finished: boolean } | null };
        if (request?.complete === true && (answer?.finished ?? true)) socket.destroy();
      }
    }

    get listening(): boolean {
      return this.#port.listening;
    }

    listen(...args: unknown[]): this {
      this.#port.listen(...args);
      return this;
    }

    close(onClose?: (error?: Error) => void): this {
      this.closeIdleConnections();
      this.#check?.close();
      this.#port.close(onClose);
      return this;
    }

    address(): ReturnType<SimulatedServer['address']> {
      return this.#port.address();
    }

    getConnections(done: (error: null, count: number) => void): this {
      this.#port.getConnections(done);
      return this;
    }

    ref(): this {
      this.#port.ref();
      return this;
    }

    unref(): this {
      this.#port.unref();
      return this;
    }
  }

  const real = tls === undefined ? realHttp : realHttps;
  class Agent extends (real.Agent as typeof realHttp.Agent) {
    createConnection(options: object): SimulatedSocket {
      return tls?.connect(options) ?? new SimulatedSocket(host).connect(options);
    }
  }

  let globalAgent = new Agent({ keepAlive: true, scheduling: 'lifo', timeout: 5000 });

  class ClientRequest extends NodeRequest {
    constructor(...args: unknown[]) {
      const [target] = args;
      const hasTarget = typeof target === 'string' || target instanceof URL;
      const options = args[hasTarget ? 1 : 0];
      const own = { _defaultAgent: globalAgent, ...(typeof options === 'object' && options) };
      super(...(hasTarget ? [target, own] : [own]), callbackOf(args));
    }
  }
  const request = (...args: unknown[]): ClientRequest => new ClientRequest(...args);

  return {
    ...real,
    ...(tls === undefined && { ServerResponse, ClientRequest }),
    Server,
    Agent,
    request,
    createServer: (...args: unknown[]) => new Server(...args),
    get: (...args: unknown[]) => request(...args).end(),
    get globalAgent() {
      return globalAgent;
    },
    set globalAgent(agent: Agent) {
      globalAgent = agent;
    },
  };
}
