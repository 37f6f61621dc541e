/**
 * `net.Server`. Node's own constructor checks the options, and its methods count connections and
 * close; listening and accepting happen on the simulated machine.
 */
import type dns from 'node:dns';
import type fs from 'node:fs';
import realNet from 'node:net';
import process from 'node:process';
import { Context } from '../../kernel/context.ts';
import { assertSignal, codedError, invalidValue } from '../../kernel/errors.ts';
import type { Binding } from '../../kernel/ports.ts';
import type { Connection } from '../../kernel/tcp.ts';
import { notSimulated } from '../../loader/refusal.ts';
import {
  canBind,
  canonical,
  infoOf,
  isAbstract,
  isIPv6,
  isWildcard,
  unixEndpoint,
} from './addresses.ts';
import { type ErrorCode, portOf, systemError } from './net-errors.ts';
import { isPath, NETWORK, type Network, normalizeArguments, publish } from './network.ts';
import type { Socket } from './socket.ts';
import { TcpHandle } from './tcp-handle.ts';

interface ListenOptions {
  readonly port?: unknown;
  readonly host?: string;
  readonly path?: unknown;
  readonly fd?: unknown;
  readonly handle?: unknown;
  readonly _handle?: unknown;
  readonly ipv6Only?: boolean;
  readonly reusePort?: boolean;
  readonly readableAll?: boolean;
  readonly writableAll?: boolean;
  readonly signal?: AbortSignal;
}

/** What Node's methods call. */
interface ServerHandle {
  close(): void;
  ref(): void;
  unref(): void;
  getsockname?(result: object): void;
}

/** The key under which the prototype has the thread's `net.Socket`. */
export const SOCKET: unique symbol = Symbol('Socket');
const LISTEN = 'tracing:net.server.listen';

/** Only the prototype is used (legacy-class.ts). */
export class Server extends realNet.Server {
  declare readonly [NETWORK]: Network;
  declare readonly [SOCKET]: new (
    options: object,
  ) => Socket;
  declare readonly allowHalfOpen: boolean;
  declare readonly pauseOnConnect: boolean;
  declare readonly keepAlive: boolean;
  /** In seconds. */
  declare readonly keepAliveInitialDelay: number;
  declare readonly highWaterMark: number;
  declare readonly blockList?: realNet.BlockList;
  declare _handle: ServerHandle | null;
  declare _connections: number;
  declare _connectionKey: string;
  declare _pipeName: string;
  /** Changes with each `listen` and `close`. */
  declare _listeningId: number;
  declare readonly _unref: boolean;
  declare readonly _emitCloseIfDrained: () => void;

  override listen(...args: unknown[]): this {
    const [given, onListening] = normalizeArguments(args);
    const options: ListenOptions = given;
    if (this._handle) {
      const message = 'Listen method has been called more than once without closing.';
      throw codedError(Error, 'ERR_SERVER_ALREADY_LISTEN', message);
    }
    if (options._handle || options.handle || (typeof options.fd === 'number' && options.fd >= 0)) {
      throw notSimulated('listens on a handle or a file descriptor', 'Listen on a port instead.');
    }
    if (options.reusePort) throw notSimulated('listens with reusePort');

    publish(this[NETWORK], `${LISTEN}:asyncStart`, { server: this, options });
    if (onListening !== null) this.once('listening', onListening as () => void);
    closeOnAbort(this, options.signal);
    this._listeningId = (this._listeningId ?? 0) + 1;

    const hasNoPort = args.length === 0 || typeof args[0] === 'function';
    const port = hasNoPort || ('port' in options && options.port == null) ? 0 : options.port;
    if (typeof port === 'number' || typeof port === 'string') {
      listenOnHost(this, portOf('options.port', port), options);
    } else if (isPath(options.path)) listenOnPath(this, options.path, options);
    else if ('port' in options || 'path' in options) throw invalidValue('options', options);
    else throw invalidValue('options', options, 'must have the property "port" or "path"');
    return this;
  }

  /** Node's own would open a real port. */
  _listen2(): never {
    throw notSimulated('calls net.Server.prototype._listen2');
  }
}

function closeOnAbort(server: Server, signal: AbortSignal | undefined): void {
  assertSignal('options.signal', signal);
  const close = (): void => void server.close();
  if (signal?.aborted) process.nextTick(close);
  else if (signal !== undefined) {
    signal.addEventListener('abort', close, { once: true });
    server.once('close', () => signal.removeEventListener('abort', close));
  }
}

function fail(server: Server, code: ErrorCode, address: string, port: number): void {
  const error = systemError(code, 'listen', { address, port });
  publish(server[NETWORK], `${LISTEN}:error`, { server, error });
  process.nextTick(() => server.emit('error', error));
}

function listenOnHost(server: Server, port: number, options: ListenOptions): void {
  const { host } = server[NETWORK];
  const listenOn = (shown: string): void => {
    const address = canonical(shown);
    const isIPv6Only = options.ipv6Only === true;
    const isTls = 'setSecureContext' in server;
    const binding = { address, port: port || host.tcp.freePort(), isIPv6Only, isTls };
    const handle = canBind(host, address) ? bind(server, binding, isIPv6(shown)) : null;
    if (handle === null) {
      fail(server, canBind(host, address) ? 'EADDRINUSE' : 'EADDRNOTAVAIL', shown, port);
      return;
    }
    handle.getsockname = (result) => void Object.assign(result, infoOf(binding, isIPv6(shown)));
    start(server, handle, `${isIPv6(shown) ? 6 : 4}:${shown}:${port}`);
  };
  if (!options.host) {
    listenOn('::');
    return;
  }

  const id = server._listeningId;
  const onFound = (error: Error | null, address: string): void => {
    if (server._listeningId !== id) return;
    if (error) server.emit('error', error);
    else listenOn(address);
  };
  if (isWildcard(options.host)) process.nextTick(onFound, null, options.host);
  else (host.builtin('dns') as typeof dns).lookup(options.host, onFound);
}

/** The socket's file stays behind if the program dies, and then blocks the path, as in Linux. */
function listenOnPath(server: Server, path: string, options: ListenOptions): void {
  const { host } = server[NETWORK];
  const files = host.builtin('fs') as typeof fs;
  const binding = unixEndpoint(host, path);
  const access = (options.readableAll ? 0o444 : 0) | (options.writableAll ? 0o222 : 0);
  if (isAbstract(path) && access !== 0) {
    throw invalidValue('options', options, 'cannot set the access to an abstract socket');
  }

  server._pipeName = path;
  try {
    if (!isAbstract(path)) host.files.paths.bind(path);
    if (access !== 0) files.chmodSync(path, files.statSync(path).mode | access);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    fail(server, code === 'EEXIST' ? 'EADDRINUSE' : 'EACCES', path, -1);
    return;
  }

  const handle = bind(server, binding, false);
  if (handle === null) {
    fail(server, 'EADDRINUSE', path, -1);
    return;
  }
  const close = (): void => {
    if (!isAbstract(path)) files.rmSync(binding.address, { force: true });
    handle.close();
  };
  start(server, { ...handle, close }, `-1:${path}:-1`);
}

/** Returns null if the address is in use. */
function bind(server: Server, binding: Binding, isOfIPv6: boolean): ServerHandle | null {
  const { host } = server[NETWORK];
  const context = new Context('TCPSERVERWRAP', host);
  const onConnection = (connection: Connection): void => {
    // The events of an accepted socket do not have the async context of `listen`.
    const accepted = new TcpHandle(host, binding.port === 0);
    accepted.adopt(connection, isOfIPv6);
    context.run(() => accept(server, accepted));
  };
  const unbind = host.tcp.listen(binding.port, onConnection, binding);
  if (unbind === null) return null;

  const unref = (): void => void host.handles.delete(binding);
  return {
    ref: () => void host.handles.add(binding),
    unref,
    close: () => {
      unref();
      unbind();
    },
  };
}

function start(server: Server, handle: ServerHandle, key: string): void {
  server._handle = handle;
  server._connectionKey = key;
  if (!server._unref) handle.ref();
  publish(server[NETWORK], `${LISTEN}:asyncEnd`, { server });
  process.nextTick(() => server._handle && server.emit('listening'));
}

function accept(server: Server, handle: TcpHandle): void {
  const { local, remote } = handle;
  const { maxConnections: max, highWaterMark } = server;
  if (max != null && server._connections >= max) {
    if (local === null || remote === null) server.emit('drop');
    else {
      server.emit('drop', {
        localAddress: local.address,
        localPort: local.port,
        localFamily: local.family,
        remoteAddress: remote.address,
        remotePort: remote.port,
        remoteFamily: remote.family,
      });
    }
    handle.close();
    return;
  }
  if (remote && server.blockList?.check(remote.address, isIPv6(remote.address) ? 'ipv6' : 'ipv4')) {
    handle.close();
    return;
  }

  const socket = new server[SOCKET]({
    handle,
    allowHalfOpen: server.allowHalfOpen,
    pauseOnCreate: server.pauseOnConnect,
    readableHighWaterMark: highWaterMark,
    writableHighWaterMark: highWaterMark,
  });
  if (server.keepAlive) socket.setKeepAlive(true, server.keepAliveInitialDelay * 1000);
  server._connections += 1;
  socket.server = server;
  socket._server = server;
  server.emit('connection', socket);
  publish(server[NETWORK], 'net.server.socket', { socket });
}
