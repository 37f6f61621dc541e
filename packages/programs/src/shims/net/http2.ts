/** `node:http2` for one thread: Node's own sessions over simulated sockets. */
import type { EventEmitter } from 'node:events';
import realHttp from 'node:http';
import realHttp2 from 'node:http2';
import { isIP } from 'node:net';
import type { Duplex } from 'node:stream';
import { promisify } from 'node:util';
import { assertType, codedError } from '../../kernel/errors.ts';
import type { ThreadHost } from '../thread-host.ts';
import { CLOSING, connectionListener, type HttpServer, trackConnections } from './http-server.ts';
import { adaptServerSession, sessionSocket } from './http2-session.ts';
import { netIn } from './net.ts';
import { initTlsServer, type TlsServer, tlsIn } from './tls.ts';
import { refuseOptions } from './tls-context.ts';
import type { TlsSocket } from './tls-socket.ts';

interface Options {
  readonly allowHTTP1?: boolean;
  readonly unknownProtocolTimeout?: number;
  readonly ALPNCallback?: unknown;
  readonly protocol?: string;
  readonly servername?: string;
  readonly Http1IncomingMessage?: unknown;
  readonly Http1ServerResponse?: unknown;
  readonly createConnection?: (authority: URL, options: Options) => Duplex;
}

type Create = (...args: unknown[]) => EventEmitter;
type OnSocket = (socket: Duplex) => void;

const UNKNOWN_PROTOCOL_MS = 10_000;
const UNKNOWN_PROTOCOL =
  'HTTP/1.0 403 Forbidden\r\nContent-Type: text/plain\r\n\r\n' +
  'Missing ALPN Protocol, expected `h2` to be available.\n' +
  'If this is a HTTP request: The server was not configured with the `allowHTTP1` option or a ' +
  'listener for the `unknownProtocol` event.\n';

function protocolsOf({ allowHTTP1, ALPNCallback }: Options): object {
  return ALPNCallback ? {} : { ALPNProtocols: allowHTTP1 === true ? ['h2', 'http/1.1'] : ['h2'] };
}

/**
 * Moves a server of Node onto the thread's class. Returns its listener for the sockets of `event`.
 */
function rebase(server: EventEmitter, base: object, event: string): OnSocket {
  const methods = Object.getOwnPropertyDescriptors(Object.getPrototypeOf(server));
  Object.setPrototypeOf(server, Object.create(base, methods));
  const [serve] = server.listeners(event) as OnSocket[];
  server.removeAllListeners(event).removeAllListeners('connection');
  server.on('session', adaptServerSession);
  return (socket) => serve!.call(server, sessionSocket(socket));
}

function createSecureServer(host: ThreadHost, options: Options = {}, onRequest?: unknown): object {
  refuseOptions({ ...options });
  const create = realHttp2.createSecureServer as unknown as Create;
  const server = create(options, onRequest) as HttpServer & TlsServer;
  const serve = rebase(server, tlsIn(host).Server.prototype, 'secureConnection');
  initTlsServer(server, { ...options, ...protocolsOf(options) } as object);
  const { allowHTTP1, unknownProtocolTimeout = UNKNOWN_PROTOCOL_MS } = options;
  if (allowHTTP1 === true) {
    Object.assign(Object.getPrototypeOf(server), CLOSING);
    addHttp1Classes(server, options);
    if (server.listenerCount('listening') > 0) trackConnections(server);
  }

  return server.on('secureConnection', (socket: TlsSocket) => {
    if (socket.alpnProtocol !== false && socket.alpnProtocol !== 'http/1.1') serve(socket);
    else if (allowHTTP1 === true) connectionListener.call(server, socket);
    else if (!server.emit('unknownProtocol', socket)) {
      const timer = host.timers.set(() => socket.destroy(), unknownProtocolTimeout).unref();
      socket.once('close', () => timer.close());
      socket.end(UNKNOWN_PROTOCOL);
    }
  });
}

/** Node's HTTP/1 code finds its classes under symbols, which are taken from a plain server. */
function addHttp1Classes(server: object, options: Options): void {
  const { Http1IncomingMessage: IncomingMessage, Http1ServerResponse: ServerResponse } = options;
  const plain = realHttp.createServer({ IncomingMessage, ServerResponse } as object);
  for (const key of Object.getOwnPropertySymbols(plain)) {
    const value: unknown = Reflect.get(plain, key);
    if (typeof value === 'function' && !(key in server)) Reflect.set(server, key, value);
  }
}

function dial(host: ThreadHost, authority: URL, options: Options): Duplex {
  const protocol = authority.protocol || options.protocol || 'https:';
  const name = authority.hostname?.replace(/^\[|\]$/g, '') || authority.host || 'localhost';
  const port = String(authority.port || (authority.protocol === 'http:' ? 80 : 443));
  if (protocol === 'http:') return netIn(host).connect({ port, host: name, ...options });
  if (protocol !== 'https:') {
    const message = `protocol "${protocol}" is unsupported.`;
    throw codedError(Error, 'ERR_HTTP2_UNSUPPORTED_PROTOCOL', message);
  }
  const servername = options.servername || (isIP(name) === 0 ? name : undefined);
  return tlsIn(host).connect(port, name, { ...options, ...protocolsOf(options), servername });
}

export function http2Of(host: ThreadHost): object {
  const createServer = (...args: unknown[]): object => {
    const server = (realHttp2.createServer as unknown as Create)(...args);
    return server.on('connection', rebase(server, netIn(host).Server.prototype, 'connection'));
  };

  const connect = (authority: string | URL, ...rest: unknown[]): EventEmitter => {
    const [given = {}, onConnect] = typeof rest[0] === 'function' ? [{}, rest[0]] : rest;
    assertType('options', given, 'object');
    const options = given as Options;
    const { createConnection: own } = options;
    const createConnection = (url: URL): Duplex =>
      sessionSocket(typeof own === 'function' ? own(url, options) : dial(host, url, options));
    const create = realHttp2.connect as unknown as Create;
    return create(authority, { ...options, createConnection }, onConnect);
  };
  const promised = (authority: string | URL, options?: Options): Promise<EventEmitter> =>
    new Promise((resolve, reject) => {
      const session = connect(authority, options, () => resolve(session.off('error', reject)));
      session.once('error', reject);
    });

  const { performServerHandshake: handshake } = realHttp2 as unknown as Record<string, Create>;
  return {
    createServer,
    createSecureServer: (...args: [Options?, unknown?]) => createSecureServer(host, ...args),
    connect: Object.defineProperty(connect, promisify.custom, { value: promised }),
    performServerHandshake: (socket: Duplex, options?: Options) =>
      adaptServerSession(handshake!(sessionSocket(socket), options)),
  };
}
