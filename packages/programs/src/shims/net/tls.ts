/**
 * `node:tls` for one thread. Data is sent unencrypted, since real encryption would draw real random
 * numbers. So damaged or forged records, sessions and ciphers cannot be tested.
 */
import { captureRejectionSymbol } from 'node:events';
import type { Duplex } from 'node:stream';
import type realTls from 'node:tls';
import { assertType, codedError, invalidType } from '../../kernel/errors.ts';
import { refused } from '../../loader/refusal.ts';
import type { ThreadHost } from '../thread-host.ts';
import { type LegacyClass, legacyClass } from './legacy-class.ts';
import { netIn } from './net.ts';
import { plainError } from './net-errors.ts';
import { NETWORK, normalizeArguments } from './network.ts';
import { Server as NetServer } from './server.ts';
import type { Socket } from './socket.ts';
import { createSecureContext, type Secrets, SecureContext } from './tls-context.ts';
import type { TlsOptions } from './tls-handshake.ts';
import { initTlsSocket, TlsSocket, type TlsSocketOptions } from './tls-socket.ts';

/** What the other network modules use. */
export interface Tls {
  readonly TLSSocket: LegacyClass<TlsSocket>;
  readonly Server: LegacyClass<TlsServer>;
  readonly checkServerIdentity: typeof realTls.checkServerIdentity;
  connect(...args: unknown[]): TlsSocket;
}

interface ServerOptions extends TlsOptions {
  readonly handshakeTimeout?: number;
}

interface ClientOptions extends TlsSocketOptions {
  readonly socket?: Duplex & { readonly _host?: string | null };
  readonly host?: string;
  readonly timeout?: number;
  readonly checkServerIdentity?: Tls['checkServerIdentity'];
}

interface ServerState {
  readonly options: ServerOptions;
  context: SecureContext;
  /** By the pattern of the server name, the newest first. */
  readonly named: [RegExp, SecureContext][];
}

const STATE = Symbol('tls');
const HANDSHAKE_TIMEOUT_MS = 120_000;

export const tlsIn = (host: ThreadHost): Tls => host.builtin('tls') as Tls;

/** Only the methods are used (legacy-class.ts). */
export class TlsServer extends NetServer {
  declare [STATE]: ServerState;
  declare requestCert: boolean;
  declare rejectUnauthorized: boolean;

  override [captureRejectionSymbol](
    error: Error,
    event: string | symbol,
    ...args: unknown[]
  ): void {
    if (event === 'secureConnection') (args[0] as Socket).destroy(error);
    else super[captureRejectionSymbol]!(error, event as string, ...args);
  }

  setSecureContext(options: Secrets): void {
    assertType('options', options, 'object');
    this[STATE].context = createSecureContext(options);
  }

  addContext(name: string, context: SecureContext | Secrets): void {
    if (!name) {
      const message = '"servername" is required parameter for Server.addContext';
      throw codedError(Error, 'ERR_TLS_REQUIRED_SERVER_NAME', message);
    }
    const pattern = RegExp.escape(name).replaceAll('\\*', '[^.]*');
    const own = context instanceof SecureContext ? context : createSecureContext(context);
    this[STATE].named.unshift([new RegExp(`^${pattern}$`), own]);
  }
}

const TICKET_KEYS = {
  getTicketKeys: refused('tls.Server.prototype.getTicketKeys'),
  setTicketKeys: refused('tls.Server.prototype.setTicketKeys'),
};

function secure(this: TlsServer, plain: Socket): void {
  const { options, context, named } = this[STATE];
  const byName: TlsOptions['SNICallback'] = (name, done) =>
    done(null, named.find(([pattern]) => pattern.test(name))?.[1]);
  const socket = new (tlsIn(this[NETWORK].host).TLSSocket)(plain, {
    isServer: true,
    secureContext: context,
    requestCert: this.requestCert,
    rejectUnauthorized: this.rejectUnauthorized,
    ALPNProtocols: options.ALPNProtocols,
    ALPNCallback: options.ALPNCallback,
    SNICallback: options.SNICallback ?? byName,
    highWaterMark: this.highWaterMark,
  });
  if (this.pauseOnConnect) socket.pause();
  socket.server = this;

  let hasFailed = false;
  const onError = (error: Error): void => {
    if (!hasFailed) this.emit('tlsClientError', error, socket);
    hasFailed = true;
  };
  const onClose = (): void => onError(plainError('ECONNRESET', 'socket hang up'));
  const onTimeout = (): void =>
    onError(codedError(Error, 'ERR_TLS_HANDSHAKE_TIMEOUT', 'TLS handshake timeout'));
  socket.on('error', onError).on('close', onClose);
  socket.setTimeout(options.handshakeTimeout || HANDSHAKE_TIMEOUT_MS, onTimeout);
  socket.once('secure', () => {
    socket.off('error', onError).off('close', onClose).setTimeout(0, onTimeout);
    this.emit('secureConnection', socket);
  });
}

/** Makes a server emit `secureConnection` for each `connection`. */
export function initTlsServer(server: TlsServer, options: ServerOptions): void {
  const { handshakeTimeout, SNICallback, ALPNCallback, ALPNProtocols } = options;
  if (handshakeTimeout) assertType('options.handshakeTimeout', handshakeTimeout, 'number');
  if (SNICallback) assertType('options.SNICallback', SNICallback, 'function');
  if (ALPNCallback && ALPNProtocols) {
    const message = 'The ALPNCallback and ALPNProtocols TLS options are mutually exclusive';
    throw codedError(TypeError, 'ERR_TLS_ALPN_CALLBACK_WITH_PROTOCOLS', message);
  }
  server.requestCert = options.requestCert === true;
  server.rejectUnauthorized = options.rejectUnauthorized !== false;
  server[STATE] = { options, context: createSecureContext(options), named: [] };
  server.on('connection', secure);
}

function connect(host: ThreadHost, args: unknown[]): TlsSocket {
  const tls = tlsIn(host);
  const [target, onSecure] = normalizeArguments(args);
  const more = args.slice(1, 3).find((arg) => typeof arg === 'object');
  const options: ClientOptions = Object.assign({}, target, more);
  const { socket: stream, checkServerIdentity = tls.checkServerIdentity } = options;
  assertType('options.checkServerIdentity', checkServerIdentity, 'function');
  if (options.key && !options.secureContext) createSecureContext(options);

  const name = options.servername || options.host || stream?._host || 'localhost';
  const isStrict = options.rejectUnauthorized ?? host.env.NODE_TLS_REJECT_UNAUTHORIZED !== '0';
  const socket = new tls.TLSSocket(stream, {
    ...options,
    isServer: false,
    rejectUnauthorized: isStrict !== false,
    identify: (certificate: realTls.PeerCertificate) => checkServerIdentity(name, certificate),
  });
  if (onSecure !== null) socket.once('secureConnect', onSecure as () => void);

  const onEnd = (): void => {
    const message =
      'Client network socket disconnected before secure TLS connection was established';
    const { path, host, port, localAddress } = options as Record<string, unknown>;
    socket._hadError = true;
    socket.destroy(
      Object.assign(plainError('ECONNRESET', message), { path, host, port, localAddress }),
    );
  };
  socket.prependListener('end', onEnd);
  socket.once('secure', () => socket.off('end', onEnd).emit('secureConnect'));

  if (!stream && !socket.destroyed) {
    if (options.timeout) socket.setTimeout(options.timeout);
    socket.connect(options);
  }
  socket._start();
  return socket;
}

export function tlsOf(host: ThreadHost): object {
  const net = netIn(host);
  const TLSSocket = legacyClass('TLSSocket', {
    base: net.Socket,
    methods: [TlsSocket.prototype],
    init: initTlsSocket,
  });
  const Server = legacyClass<TlsServer>('Server', {
    base: net.Server,
    methods: [TlsServer.prototype, TICKET_KEYS],
    init: (server, args) => {
      const [options = null, onSecure] = typeof args[0] === 'function' ? [null, args[0]] : args;
      if (typeof options !== 'object') throw invalidType('options', 'of type object', options);
      net.Server.call(server, options);
      initTlsServer(server, { ...options });
      if (onSecure) server.on('secureConnection', onSecure as () => void);
    },
  });

  return {
    TLSSocket,
    Server,
    SecureContext,
    createSecureContext,
    connect: (...args: unknown[]) => connect(host, args),
    createServer: (...args: unknown[]) => new Server(...args),
  };
}
