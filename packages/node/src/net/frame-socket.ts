/**
 * Frames over a TCP or TLS connection; no other file uses sockets between members. Frames sent
 * during a turn leave in one write at its end. A damaged frame ends the connection. `backlog`
 * counts the bytes that the other side has not read, and the owner decides how many are too many.
 */
import { connect as connectTcp, createServer, isIP, Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { lookupWhile } from '../../../client/src/resolver.ts';
import {
  DIAL_OPTIONS,
  type Frame,
  FrameDecoder,
  type FrameError,
} from '../../../wire/src/index.ts';
import type { Clock } from '../runtime/clock.ts';
import type { Flushable, Turn } from '../runtime/turn.ts';
import type { Address } from './address.ts';
import { secureContext, type TlsMaterial } from './secure-context.ts';
import { TlsAcceptor, type TlsAcceptorOptions } from './tls-acceptor.ts';

export type { TlsMaterial } from './secure-context.ts';

export interface SocketOwner {
  onFrame(frame: Frame): void;
  /** This many bytes were received. Called before the frames that they complete. */
  onBytes?(count: number): void;
  /** Called when a frame is still incomplete, with the number of its bytes received so far. */
  onPartialFrame?(bytes: number): void;
  /** Invalid bytes were received; the connection is closed after this call. */
  onFrameError(error: FrameError): void;
  /** The kernel has accepted everything sent so far. */
  onDrained(): void;
  /** Called once, whichever side closed the connection. `error` is the error code, or ''. */
  onClosed(error: string): void;
}

/** How long a closed connection may take to send its last bytes, ms. */
const LINGER_MS = 1000;
/**
 * The payload limit before authentication; a handshake needs a few hundred bytes. Unauthenticated
 * peers can make this member buffer at most this much per connection, and their number is limited.
 */
const UNAUTHENTICATED_BYTES = 64 * 1024;
/**
 * Frames up to this total size are copied into one buffer; larger ones are written separately with
 * a corked socket.
 */
const COPY_BYTES = 64 * 1024;

export interface SocketMetrics {
  bytesReceived: number;
  bytesSent: number;
  framesReceived: number;
  framesSent: number;
  writes: number;
}

export class FrameSocket implements Flushable {
  readonly #socket: Socket;
  readonly #turn: Turn;
  readonly #clock: Clock;
  readonly #metrics: SocketMetrics;
  readonly #decoder: FrameDecoder;
  #owner: SocketOwner;
  #frames: Uint8Array[] = [];
  #frameBytes = 0;
  #isFlushing = false;
  #isClosing = false;
  #error = '';
  /** When the kernel last accepted bytes or had nothing left to send, on the local clock. */
  #progressAt: number;

  /** Until `trust` is called, payloads are limited to the size of a handshake. */
  constructor(socket: Socket, owner: SocketOwner, { turn, clock, metrics }: SocketContext) {
    this.#socket = socket;
    this.#turn = turn;
    this.#clock = clock;
    this.#metrics = metrics;
    this.#owner = owner;
    this.#decoder = new FrameDecoder(UNAUTHENTICATED_BYTES);
    this.#progressAt = clock.now();

    socket.setNoDelay(true);
    socket.setKeepAlive(true, 10_000);
    socket.on('data', (chunk: Uint8Array) => this.#read(chunk));
    socket.on('error', (error: NodeJS.ErrnoException) => {
      this.#error = error.code ?? error.message;
    });
    socket.on('close', () => {
      this.#isClosing = true;
      this.#owner.onClosed(this.#error);
    });
  }

  get remoteHost(): string {
    return this.#socket.remoteAddress ?? '?';
  }

  get remoteAddress(): string {
    return `${this.remoteHost}:${this.#socket.remotePort ?? 0}`;
  }

  /** Bytes that the kernel has not taken yet. */
  get backlog(): number {
    return this.#frameBytes + this.#socket.writableLength;
  }

  /** The ms for which no write has ended. Frames that wait for the end of the turn do not count. */
  get stalledFor(): number {
    return this.#socket.writableLength === 0 ? 0 : this.#clock.now() - this.#progressAt;
  }

  get isClosing(): boolean {
    return this.#isClosing;
  }

  /** The other side is authenticated, and may send payloads up to this many bytes. */
  trust(maxPayload: number): void {
    this.#decoder.limit(maxPayload);
  }

  /**
   * Queues a frame until the end of this event-loop turn. A frame may be passed in two buffers,
   * with its remaining bytes in `tail`.
   */
  send(frame: Uint8Array, tail?: Uint8Array): void {
    if (this.#isClosing) return;
    this.#frames.push(frame);
    this.#frameBytes += frame.length;
    this.#metrics.framesSent += 1;
    if (tail !== undefined) {
      this.#frames.push(tail);
      this.#frameBytes += tail.length;
    }
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    this.#turn.flushLater(this);
  }

  flush(): void {
    this.#isFlushing = false;
    if (this.#frames.length === 0 || this.#socket.destroyed) return;

    const frames = this.#frames;
    const bytes = this.#frameBytes;
    this.#frames = [];
    this.#frameBytes = 0;

    this.#metrics.writes += 1;
    this.#metrics.bytesSent += bytes;
    if (this.#socket.writableLength === 0) this.#progressAt = this.#clock.now();

    if (frames.length === 1) {
      this.#socket.write(frames[0]!, this.#onProgress);
    } else if (bytes <= COPY_BYTES) {
      this.#socket.write(Buffer.concat(frames, bytes), this.#onProgress);
    } else {
      this.#socket.cork();
      for (const frame of frames) this.#socket.write(frame, this.#onProgress);
      this.#socket.uncork();
    }
  }

  /** Sends everything that is waiting, then `last`, and closes the connection. */
  close(last?: Uint8Array): void {
    if (this.#isClosing) return;
    if (last !== undefined) this.send(last);
    this.flush();
    this.#isClosing = true;
    this.#socket.end();
    this.#clock.after(LINGER_MS, () => this.#socket.destroy());
  }

  /** Closes the connection at once. */
  destroy(): void {
    this.#isClosing = true;
    this.#frames = [];
    this.#frameBytes = 0;
    this.#socket.destroy();
  }

  /** Like `destroy`, but the kernel drops its unsent bytes too. Node cannot do that under TLS. */
  reset(): void {
    if (!('encrypted' in this.#socket) && this.#socket.writable) this.#socket.resetAndDestroy();
    this.destroy();
  }

  readonly #onProgress = (): void => {
    this.#progressAt = this.#clock.now();
    if (this.backlog === 0 && !this.#isClosing) this.#owner.onDrained();
  };

  #read(chunk: Uint8Array): void {
    if (this.#isClosing) return;
    this.#metrics.bytesReceived += chunk.length;
    this.#owner.onBytes?.(chunk.length);
    const { frames, error } = this.#decoder.push(chunk);
    this.#metrics.framesReceived += frames.length;

    for (const frame of frames) {
      this.#owner.onFrame(frame);
      if (this.#isClosing) return;
    }

    if (error === null) {
      const { pendingBytes } = this.#decoder;
      if (pendingBytes > 0) this.#owner.onPartialFrame?.(pendingBytes);
      return;
    }
    this.#owner.onFrameError(error);
    if (!this.#isClosing) this.destroy();
  }
}

/** Sends one frame on a connection that is not accepted, and closes it. */
export function turnAway(socket: Socket, last: Uint8Array): void {
  const end = (): void => void socket.destroy();
  // Keeps reading: unread bytes would cause a reset, which can destroy the last frame.
  socket.on('error', end).resume().end(last);
  // The socket's own timeout would begin again with each byte that arrives.
  const timer = setTimeout(end, LINGER_MS).unref();
  socket.once('close', () => clearTimeout(timer));
}

export interface SocketContext {
  readonly turn: Turn;
  readonly clock: Clock;
  readonly metrics: SocketMetrics;
}

/**
 * Opens a connection. The stream may be used at once; `onReady` is called when it is connected and,
 * with TLS, both certificates were exchanged. Errors are reported as an event of the stream, never
 * thrown.
 */
export function dial(address: Address, tls: TlsMaterial | null, onReady: () => void): Socket {
  try {
    const { host, port } = address;
    const target = { host, port, ...DIAL_OPTIONS, lookup: lookupWhile(() => !socket.destroyed) };
    // Proxies that forward TLS connections need the server name, which must not be an IP address.
    const servername = isIP(host) === 0 ? { servername: host } : {};
    const socket: Socket =
      tls === null
        ? connectTcp({ ...target, noDelay: true }, onReady)
        : connectTls({ ...target, ...servername, ...secureContext(tls) }, onReady);
    return socket;
  } catch (error) {
    return new Socket().destroy(error as Error);
  }
}

export interface Listener {
  readonly address: Address;
  /** Uses new certificates for further connections. */
  reload(tls: TlsMaterial): void;
  /** Accepts no further connections; open ones continue. */
  close(): void;
}

export interface ListenRefusal {
  readonly ok: false;
  readonly code: 'PORT_TAKEN' | 'PORT_FORBIDDEN' | 'ADDRESS_UNKNOWN' | 'LISTEN_FAILED';
  readonly sentence: string;
}

/** Rejects with the error of the operating system. */
export function listen(
  address: Address,
  tls: Omit<TlsAcceptorOptions, 'onSecure'> | null,
  maxConnections: number,
  onConnection: (socket: Socket) => void,
): Promise<Listener> {
  const acceptor = tls === null ? null : new TlsAcceptor({ ...tls, onSecure: onConnection });
  const server = createServer((socket) => {
    if (acceptor === null) onConnection(socket);
    else acceptor.accept(socket);
  });
  server.maxConnections = maxConnections;

  return new Promise((resolve, reject) => {
    server.on('error', reject);
    server.listen({ host: address.host, port: address.port }, () => {
      const bound = server.address();
      const port = bound !== null && typeof bound === 'object' ? bound.port : address.port;
      const listener: Listener = {
        address: { host: address.host, port },
        reload: (material) => acceptor?.renew(material),
        close: () => {
          server.close();
          acceptor?.close();
        },
      };
      resolve(listener);
    });
  });
}

/** Converts an error of the operating system to a refusal with a remedy. */
export function listeningFailed(address: Address, error: NodeJS.ErrnoException): ListenRefusal {
  const where = `${address.host}:${address.port}`;
  switch (error.code) {
    case 'EADDRINUSE':
      return {
        ok: false,
        code: 'PORT_TAKEN',
        sentence: `Another process listens on ${where}. Stop it, or choose another port.`,
      };
    case 'EACCES':
      return {
        ok: false,
        code: 'PORT_FORBIDDEN',
        sentence: `This user may not listen on ${where}. Choose a port above 1023, or give the process the capability CAP_NET_BIND_SERVICE.`,
      };
    case 'EADDRNOTAVAIL':
    case 'EAI_AGAIN':
    case 'ENOTFOUND':
      return {
        ok: false,
        code: 'ADDRESS_UNKNOWN',
        sentence: `${where} is not an address of this host (${error.code}). Listen on one of the host's own addresses. If others must connect to a different address, advertise that address.`,
      };
    default:
      return {
        ok: false,
        code: 'LISTEN_FAILED',
        sentence: `Cannot listen on ${where}: ${error.message}.`,
      };
  }
}
