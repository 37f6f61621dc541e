/** `node:http` and `node:https` for one thread: Node's own protocol code over simulated sockets. */
import realHttp from 'node:http';
import realHttps from 'node:https';
import { urlToHttpOptions } from 'node:url';
import { assertInteger } from '../../kernel/errors.ts';
import { notSimulated } from '../../loader/refusal.ts';
import type { ThreadHost } from '../thread-host.ts';
import { CLOSING, connectionListener, type HttpServer, replaceListeners } from './http-server.ts';
import { initAs, type LegacyClass, legacyClass } from './legacy-class.ts';
import { netIn } from './net.ts';
import type { Socket } from './socket.ts';
import { initTlsServer, type TlsServer, tlsIn } from './tls.ts';

type Options = Record<string, unknown>;

interface Http {
  readonly Agent: LegacyClass<realHttp.Agent>;
  readonly ClientRequest: LegacyClass<realHttp.ClientRequest>;
  globalAgent: realHttp.Agent;
}

const GLOBAL_AGENT = { keepAlive: true, scheduling: 'lifo', timeout: 5000 };

function initAgent(Real: typeof realHttp.Agent, agent: object, [options]: unknown[]): void {
  if ((options as Options | undefined)?.proxyEnv) throw notSimulated('gives an agent proxyEnv');
  initAs(Real, agent, [options]);
}

/** Like Node, accepts the URL objects of other implementations. */
function isUrl(given: unknown): given is URL {
  const { href, protocol, auth, path } = (given ?? {}) as Options;
  return Boolean(href && protocol) && auth === undefined && path === undefined;
}

/** Returns the arguments of a request as options and callback, with the agent to use by default. */
function withAgent(args: readonly unknown[], _defaultAgent: realHttp.Agent): unknown[] {
  const [first] = args;
  const url = typeof first === 'string' ? new URL(first) : isUrl(first) ? first : null;
  const [options, callback] = args.slice(url === null ? 0 : 1);
  const merged = Object.assign({ _defaultAgent }, url && urlToHttpOptions(url));
  if (typeof options === 'function') return [merged, options];
  return [Object.assign(merged, options), callback];
}

export function httpOf(host: ThreadHost): object {
  const net = netIn(host);
  const Server = legacyClass<HttpServer>('Server', {
    base: net.Server,
    methods: [realHttp.Server.prototype, CLOSING],
    init: (server, args) => {
      initAs(realHttp.Server, server, args);
      replaceListeners(server, 'connection');
    },
  });
  const Agent = legacyClass<realHttp.Agent>('Agent', {
    base: realHttp.Agent,
    methods: [{ createConnection: net.connect }],
    init: (agent, args) => {
      initAgent(realHttp.Agent, agent, args);
      const { options } = agent as unknown as { options: Options };
      agent.maxSockets = (options.maxSockets || Reflect.get(Agent, 'defaultMaxSockets')) as number;
    },
  });
  const ClientRequest = legacyClass<realHttp.ClientRequest>('ClientRequest', {
    base: realHttp.ClientRequest,
    init: (request, args) =>
      Reflect.apply(realHttp.ClientRequest, request, withAgent(args, http.globalAgent)),
  });

  const http: Http & Options = {
    Server,
    Agent,
    ClientRequest,
    globalAgent: new Agent(GLOBAL_AGENT),
    createServer: (...args: unknown[]) => new Server(...args),
    request: (...args: unknown[]) => new ClientRequest(...args),
    get: (...args: unknown[]) => new ClientRequest(...args).end(),
    _connectionListener: connectionListener,
    // The size of Node's pool of parsers has no effect that a program can see.
    setMaxIdleHTTPParsers: (max: unknown) => assertInteger('max', max, 1),
  };
  for (const name of ['WebSocket', 'CloseEvent', 'MessageEvent']) {
    Object.defineProperty(http, name, { get: () => host.globals[name], enumerable: true });
  }
  return http;
}

function initHttpsServer(server: HttpServer & TlsServer, args: unknown[]): void {
  initAs(realHttp.Server, server, args);
  replaceListeners(server, 'secureConnection');
  const options = (typeof args[0] === 'object' ? args[0] : {}) as Options | null;
  const protocols = options?.ALPNCallback ? undefined : ['http/1.1'];
  initTlsServer(server, { ALPNProtocols: protocols, ...options });
  Object.assign(server, { allowHalfOpen: Boolean(options?.allowHalfOpen) });
  server.on('tlsClientError', (error: Error, socket: Socket) => {
    if (!server.emit('clientError', error, socket)) socket.destroy(error);
  });
}

export function httpsOf(host: ThreadHost): object {
  const http = host.builtin('http') as Http;
  const tls = tlsIn(host);
  const Server = legacyClass('Server', {
    base: tls.Server,
    methods: [realHttp.Server.prototype, CLOSING],
    init: initHttpsServer,
  });

  /** Takes `(options)`, `(port, options)` or `(port, host, options)`. */
  const createConnection = (...args: unknown[]): Socket => {
    const [port, name] = args;
    const options: Options = { ...(args.find((arg) => typeof arg === 'object') as Options) };
    if (typeof port === 'number') options.port = port;
    if (typeof name === 'string') options.host = name;
    return tls.connect(options);
  };
  const Agent = legacyClass<realHttp.Agent>('Agent', {
    base: http.Agent,
    methods: [realHttps.Agent.prototype, { createConnection }],
    init: (agent, args) => initAgent(realHttps.Agent, agent, args),
  });

  const request = (...args: unknown[]): realHttp.ClientRequest =>
    new http.ClientRequest(...withAgent(args, https.globalAgent));
  const https = {
    Server,
    Agent,
    globalAgent: new Agent(GLOBAL_AGENT),
    createServer: (...args: unknown[]) => new Server(...args),
    request,
    get: (...args: unknown[]) => request(...args).end(),
  };
  return https;
}
