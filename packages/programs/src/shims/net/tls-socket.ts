/** `tls.TLSSocket`: a socket that begins with a handshake, and then carries bytes unencrypted. */
import type { X509Certificate } from 'node:crypto';
import { Duplex } from 'node:stream';
import type { PeerCertificate } from 'node:tls';
import { certificatesIn } from '../../kernel/certificates.ts';
import { assertType, codedError, invalidType } from '../../kernel/errors.ts';
import { refused } from '../../loader/refusal.ts';
import { type Input, StreamHandle } from './handle.ts';
import { wrapperClass } from './http2-session.ts';
import { NETWORK } from './network.ts';
import { attach, initSocket, RECEIVE, SEND, Socket, sendAfter } from './socket.ts';
import { refuseOptions, SecureContext } from './tls-context.ts';
import { Handshake, type TlsOptions } from './tls-handshake.ts';

type Callback = (error?: Error | null) => void;

export interface TlsSocketOptions extends TlsOptions {
  readonly allowHalfOpen?: boolean;
  readonly highWaterMark?: number;
  readonly signal?: AbortSignal;
  readonly onread?: unknown;
  /** Returns why a valid certificate does not belong to the server. */
  readonly identify?: (certificate: PeerCertificate) => Error | undefined;
}

const HANDSHAKE = Symbol('handshake');
const STREAM = Symbol('stream');
const CIPHERS = {
  current: ['TLS_AES_256_GCM_SHA384', 'TLS_AES_256_GCM_SHA384'],
  older: ['ECDHE-RSA-AES128-GCM-SHA256', 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'],
};

/** Only the methods are used: `initTlsSocket` is the constructor (legacy-class.ts). */
export class TlsSocket extends Socket {
  declare [HANDSHAKE]: Handshake;
  /** What the socket was wrapped around. */
  declare [STREAM]: Duplex | null;
  declare encrypted: true;
  declare authorized: boolean;
  declare authorizationError: string | null;
  declare alpnProtocol: string | false | null;
  declare servername: string | false | null;
  declare secureConnecting: boolean;
  declare _secureEstablished: boolean;

  override [RECEIVE](input: Input): void {
    const handshake = this[HANDSHAKE];
    if (handshake.isDone || !Buffer.isBuffer(input)) super[RECEIVE](input);
    else {
      this._unrefTimer();
      handshake.read(input, (rest) => this._handle!.unread(rest));
    }
  }

  override [SEND](bytes: Buffer, done: Callback): void {
    if (this[HANDSHAKE].isDone) super[SEND](bytes, done);
    else {
      sendAfter(this, 'secure', bytes, done);
      this._start();
    }
  }

  override _final(done: Callback): void {
    if (this[HANDSHAKE].isDone || this.readableEnded) super._final(done);
    else this.once('secure', () => super._final(done));
  }

  override _destroy(error: Error | null, done: Callback): void {
    super._destroy(error, done);
    this[STREAM]?.destroy();
  }

  /** Sends the client's first message. Node's name, which libraries call. */
  _start(): void {
    if (this.pending) this.once('connect', this._start);
    else this[HANDSHAKE].start(this._handle?.remote ?? null);
  }

  setServername(name: string): void {
    assertType('name', name, 'string');
    if (this[HANDSHAKE].options.isServer) {
      const message = 'Cannot issue SNI from a TLS server-side socket';
      throw codedError(Error, 'ERR_TLS_SNI_FROM_SERVER', message);
    }
    this[HANDSHAKE].servername = name;
  }

  getPeerCertificate(isDetailed = false): PeerCertificate | null {
    return this._handle && this[HANDSHAKE].peerCertificate(isDetailed);
  }
  getPeerX509Certificate(): X509Certificate | undefined {
    return this[HANDSHAKE].peers[0];
  }
  getCertificate(): object | null {
    return this._handle && (this.getX509Certificate()?.toLegacyObject() ?? {});
  }
  getX509Certificate(): X509Certificate | undefined {
    return certificatesIn(this[HANDSHAKE].secrets.cert ?? '')[0];
  }
  getProtocol(): string | null {
    return this._handle && (this[HANDSHAKE].version ?? 'TLSv1.3');
  }
  getCipher(): object | null {
    const version = this.getProtocol();
    const [name, standardName] = version === 'TLSv1.3' ? CIPHERS.current : CIPHERS.older;
    return this._handle && { name, standardName, version };
  }

  // Every handshake is a full one, as with a server that resumes no session.

  getSession(): undefined {}
  setSession(): void {}
  getTLSTicket(): undefined {}
  isSessionReused(): boolean {
    return false;
  }
  disableRenegotiation(): void {}
}

/** These need real keys and records. */
const REFUSED = `enableTrace exportKeyingMaterial getEphemeralKeyInfo getFinished getPeerFinished
  getSharedSigalgs renegotiate setKeyCert setMaxSendFragment`;
for (const name of REFUSED.split(/\s+/)) {
  const value = refused(`tls.TLSSocket.prototype.${name}`);
  Object.defineProperty(TlsSocket.prototype, name, { value, writable: true, configurable: true });
}

function handshakeOf(socket: TlsSocket, options: TlsSocketOptions): Handshake {
  const handshake = new Handshake(socket[NETWORK].host, options, {
    send: (bytes) => socket._handle?.write(bytes, () => {}),
    fail: (error) => {
      socket.servername = handshake.servername;
      // A waiting write is the first to notice.
      const isWriting = !options.isServer && socket.writableLength > 0;
      const fields = { errno: -71, code: 'EPROTO', syscall: 'write' };
      socket.destroy(
        isWriting ? Object.assign(new Error(`write EPROTO ${error.message}`), fields) : error,
      );
    },
    accepts: (distrust) => {
      const error = distrust ?? options.identify?.(handshake.peerCertificate(true));
      socket.authorized = !error;
      if (!error) return true;
      socket.authorizationError = (error as NodeJS.ErrnoException).code || error.message;
      if (options.rejectUnauthorized) socket.destroy(options.isServer ? undefined : error);
      return !options.rejectUnauthorized;
    },
    trust: () => {
      socket.authorized = true;
      return !socket.destroyed;
    },
    onSecure: () => {
      socket.alpnProtocol = handshake.protocol;
      socket.servername = handshake.servername;
      socket.secureConnecting = false;
      socket._secureEstablished = true;
      socket.emit('secure');
    },
  });
  return handshake;
}

/** Takes over the handle of a connected socket, and the bytes that it has read. */
function takeOver(socket: TlsSocket, plain: Socket): void {
  const handle = plain._handle;
  if (handle === null || socket.destroyed) return;
  attach(socket, handle);
  if (plain.readableLength > 0) handle.unread(Buffer.from(plain.read()!));
  handle.readStart();
}

function wrap(socket: TlsSocket, stream: Duplex): void {
  stream.on('error', (error) => socket.destroy(error)).on('close', () => socket.destroy());
  if (!(stream instanceof Socket) || 'encrypted' in stream) {
    attach(socket, new StreamHandle(socket[NETWORK].host, stream));
    socket._handle!.readStart();
    // The package http2-wrapper, and so got, finds Node's class for such streams here.
    const get = (): object => ({ constructor: wrapperClass() });
    Object.defineProperty(socket._handle, '_parentWrap', { get });
    return;
  }

  socket._parent = stream;
  socket.connecting = stream.pending;
  if (!stream.pending) takeOver(socket, stream);
  else {
    stream.once('connect', () => {
      takeOver(socket, stream);
      socket.connecting = false;
      socket.emit('connect');
    });
  }
}

export function initTlsSocket(socket: TlsSocket, [given, settings]: unknown[]): void {
  const options: TlsSocketOptions = { ...(settings as TlsSocketOptions) };
  const stream = (given ?? null) as Duplex | null;
  const { secureContext, highWaterMark, signal, onread } = options;
  if (stream !== null && !(stream instanceof Duplex)) {
    throw invalidType('socket', 'an instance of Duplex', stream);
  }
  if (secureContext && !(secureContext instanceof SecureContext)) {
    throw codedError(TypeError, 'ERR_TLS_INVALID_CONTEXT', 'context must be a SecureContext');
  }
  if (options.isServer && options.SNICallback) {
    assertType('options.SNICallback', options.SNICallback, 'function');
  }
  refuseOptions(options);

  const allowHalfOpen = (stream ?? options).allowHalfOpen;
  initSocket(socket, [{ allowHalfOpen, highWaterMark, signal, onread }]);
  socket.encrypted = true;
  socket.authorized = false;
  socket.authorizationError = null;
  socket.alpnProtocol = null;
  socket.servername = null;
  socket.secureConnecting = true;
  socket._secureEstablished = false;
  socket[STREAM] = stream;
  socket[HANDSHAKE] = handshakeOf(socket, options);

  if (stream !== null) wrap(socket, stream);
  // The handshake goes on even if the program has paused the socket.
  else socket.on('connect', () => socket._handle?.readStart());
}
