/**
 * Connections for the engine, over TCP or TLS. Only this file opens sockets. Frames that are sent
 * in the same turn are written together.
 */

import net from 'node:net';
import tls from 'node:tls';
import type { OptionNames } from '../../basics/src/index.ts';
import {
  bytePort,
  type ClientFrame,
  DIAL_OPTIONS,
  FLOW_OFFER,
  Flow,
  type Frame,
  FrameDecoder,
  type FrameError,
  PartDecoder,
  readClientFrame,
} from '../../wire/src/index.ts';
import type { DrivenPort, PortEvents } from './driver.ts';
import {
  encodeWithin,
  parseAddress,
  type Rejection,
  type Unsendable,
  wrongPort,
} from './engine/index.ts';
import { permanentFailure } from './permanent-failure.ts';
import { lookupWhile } from './resolver.ts';

/** TLS settings for verifying members and for this client's own certificate. All in PEM. */
export interface TlsOptions {
  /** The CA that signed the members' certificates; default: the CAs of the system. */
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  /** The name in the members' certificates, if it differs from the host in the address. */
  readonly servername?: string;
}

/** Beside its own options, the client passes these further ones on to Node. */
export const TLS_OPTIONS: OptionNames<TlsOptions> & Partial<OptionNames<tls.ConnectionOptions>> = {
  ca: true,
  cert: true,
  key: true,
  servername: true,
  passphrase: true,
  pfx: true,
  crl: true,
  ciphers: true,
  minVersion: true,
  maxVersion: true,
  secureContext: true,
  checkServerIdentity: true,
  rejectUnauthorized: true,
};

interface Link {
  readonly address: string;
  readonly socket: net.Socket;
  readonly decoder: FrameDecoder;
  readonly parts: PartDecoder;
  readonly flow: Flow<Uint8Array>;
  /** True once a member has answered, so the port does not serve another protocol. */
  isMember: boolean;
  unsent: Uint8Array[];
}

/** A server or proxy that requires TLS may close a plain connection without an answer. */
const SILENT_END =
  'the connection was closed without an answer; if the member speaks TLS, give its CA (--tls-ca)';

/** Interval of TCP keep-alive probes, for connections without requests. */
const KEEP_ALIVE_MS = 30_000;

/** All connections read into this, since a decoder copies the bytes that it keeps. */
const READ_BUFFER = new Uint8Array(64 * 1024);

export class Sockets implements DrivenPort {
  readonly #tls: TlsOptions | null;
  readonly #maxRequestBytes: number;
  readonly #events: PortEvents;
  readonly #links = new Map<number, Link>();
  /**
   * The endpoints whose last connection attempt timed out. A host name may resolve to several IP
   * addresses, which Node tries in turn. Every second retry uses Node's shorter default timeout per
   * address, to get past unreachable ones in time.
   */
  readonly #timedOut = new Set<string>();

  constructor(tlsOptions: TlsOptions | null, maxRequestBytes: number, events: PortEvents) {
    this.#tls = tlsOptions;
    this.#maxRequestBytes = maxRequestBytes;
    this.#events = events;
  }

  dial(connection: number, address: string): void {
    const onread: net.OnReadOpts = {
      buffer: READ_BUFFER,
      callback: (length) => {
        reason ??= 'the member closed the connection';
        if (this.#links.has(connection))
          this.#received(connection, link, READ_BUFFER.subarray(0, length));
        return true;
      },
    };
    const timing = this.#timedOut.has(address) ? {} : DIAL_OPTIONS;
    const socket = openSocket(address, this.#tls, { ...timing, onread });
    const link: Link = {
      address,
      socket,
      decoder: new FrameDecoder(),
      parts: new PartDecoder(),
      flow: flowTo((bytes) => link.unsent.push(bytes)),
      isMember: false,
      unsent: [],
    };
    this.#links.set(connection, link);
    socket.setNoDelay(true);
    socket.setKeepAlive(true, KEEP_ALIVE_MS);

    let reason: string | null = null;
    let systemCode: string | undefined;
    let rejection: Rejection | null = null;
    socket.on('error', (error: NodeJS.ErrnoException) => {
      reason = error.message === '' ? (error.code ?? 'the connection failed') : error.message;
      systemCode = error.code;
      this.#timedOut.delete(address);
      rejection = permanentFailure(address, error);
    });

    socket.on(this.#tls === null ? 'connect' : 'secureConnect', () => {
      if (this.#links.has(connection)) this.#events.opened(connection);
    });
    socket.on('end', () => socket.end());
    socket.on('close', () => {
      if (this.#links.delete(connection))
        this.#events.closed(connection, reason ?? SILENT_END, rejection, systemCode);
    });
  }

  send(connection: number, frame: ClientFrame, isUrgent = false): number | Unsendable {
    const link = this.#links.get(connection);
    if (link === undefined) return 0;
    const bytes = encodeWithin(frame, this.#maxRequestBytes);
    if (!(bytes instanceof Uint8Array)) return bytes;
    link.flow.send(bytes, bytes.length, isUrgent ? null : 0);
    if (frame.type === 'hello') this.send(connection, FLOW_OFFER);
    return bytes.length;
  }

  unconfirmed(connection: number): number {
    return this.#links.get(connection)?.flow.unconfirmed ?? 0;
  }

  hangUp(connection: number, discards = false): void {
    const link = this.#links.get(connection);
    if (link === undefined) return;
    this.#links.delete(connection);
    const { socket } = link;
    if (!discards) this.#write(link);
    if (socket.connecting && !this.#timedOut.delete(link.address)) this.#timedOut.add(link.address);
    if (socket.connecting) socket.destroy();
    else if (!discards) socket.destroySoon();
    // A TCP reset also discards the kernel's send buffer. Node cannot reset a TLS socket.
    else if (this.#tls === null && socket.writable) socket.resetAndDestroy();
    else socket.destroy();
  }

  /** Writes everything that was sent in this turn. */
  drain(): void {
    for (const link of this.#links.values()) this.#write(link);
  }

  #received(connection: number, link: Link, bytes: Uint8Array): void {
    this.#events.heard(connection, bytes.length);
    link.flow.onBytes(bytes.length);
    const { frames, error } = link.decoder.push(bytes);
    this.#onFrames(connection, link, frames);
    if (error !== null && this.#links.has(connection)) this.#refuse(connection, link, error, error);
  }

  #onFrames(connection: number, link: Link, frames: readonly Frame[]): void {
    for (const frame of frames) {
      const read = readClientFrame(frame);
      if (read.ok) this.#onMessage(connection, link, read.message);
      else this.#refuse(connection, link, read, frame);
      // A frame may end the connection; the data after it is ignored.
      if (!this.#links.has(connection)) return;
    }
  }

  #onMessage(connection: number, link: Link, message: ClientFrame): void {
    link.isMember = true;
    if (message.type === 'receipt') link.flow.onReceipt(message.bytes);
    if (message.type !== 'part') {
      this.#events.received(connection, message);
      return;
    }
    const joined = link.parts.push(message);
    if (joined.ok) this.#onFrames(connection, link, joined.frames);
    else this.#refuse(connection, link, joined, joined);
  }

  #refuse(
    connection: number,
    link: Link,
    { code, reason }: FrameError,
    received: Frame | FrameError,
  ): void {
    this.hangUp(connection);
    const rejection = link.isMember ? null : wrongPort(link.address, received);
    this.#events.closed(connection, `${code}: ${reason}`, rejection);
  }

  #write(link: Link): void {
    const { unsent } = link;
    if (unsent.length === 0) return;
    link.unsent = [];
    link.socket.write(unsent.length === 1 ? unsent[0]! : Buffer.concat(unsent));
  }
}

/** The client's end of the flow control of a connection. */
export function flowTo(write: (frame: Uint8Array) => void): Flow<Uint8Array> {
  return new Flow(bytePort(() => performance.now(), write));
}

/** Connects to an address that `parseAddress` accepts; bytes may be written immediately. */
export function openSocket(
  address: string,
  options: TlsOptions | null,
  tcpOptions: Partial<net.TcpNetConnectOpts> = DIAL_OPTIONS,
): net.Socket {
  const { host, port } = parseAddress(address)!;
  const target = { host, port, ...tcpOptions };
  const lookup = lookupWhile(() => !socket.destroyed);
  const servername = options?.servername ?? (net.isIP(host) === 0 ? host : undefined);
  const socket: net.Socket =
    options === null
      ? net.connect({ lookup, ...target })
      : tls.connect({
          lookup,
          ...options,
          ...target,
          ...(servername !== undefined && { servername }),
        });
  return socket;
}
