/**
 * Connections for the engine, over TCP or TLS. Only this file opens sockets. Frames that are sent
 * in the same turn are written together.
 */
import net from 'node:net';
import tls from 'node:tls';
import {
  type ClientFrame,
  type Frame,
  FrameDecoder,
  type FrameError,
  readClientFrame,
} from 'seedraft/wire';
import type { DrivenPort, PortEvents } from './driver.ts';
import {
  encodeWithin,
  parseAddress,
  type Rejection,
  type Unsendable,
  wrongPort,
} from './engine/index.ts';
import { permanentFailure } from './permanent-failure.ts';

/** TLS settings for verifying members and for this client's own certificate. All in PEM. */
export interface TlsOptions {
  /** The CA that signed the members' certificates; default: the CAs of the system. */
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  /** The name in the members' certificates, if it differs from the host in the address. */
  readonly servername?: string;
}

interface Link {
  readonly address: string;
  readonly socket: net.Socket;
  readonly decoder: FrameDecoder;
  /** True once a member has answered, so the port does not serve another protocol. */
  isMember: boolean;
  unsent: Uint8Array[];
}

/** Older members that require TLS close a plain connection without an answer. */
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

  constructor(tlsOptions: TlsOptions | null, maxRequestBytes: number, events: PortEvents) {
    this.#tls = tlsOptions;
    this.#maxRequestBytes = maxRequestBytes;
    this.#events = events;
  }

  dial(connection: number, address: string): void {
    const socket = openSocket(address, this.#tls, {
      buffer: READ_BUFFER,
      callback: (length) => {
        reason ??= 'the member closed the connection';
        if (this.#links.has(connection))
          this.#received(connection, link, READ_BUFFER.subarray(0, length));
        return true;
      },
    });
    const link = { address, socket, decoder: new FrameDecoder(), isMember: false, unsent: [] };
    this.#links.set(connection, link);
    socket.setNoDelay(true);
    socket.setKeepAlive(true, KEEP_ALIVE_MS);

    let reason: string | null = null;
    let systemCode: string | undefined;
    let rejection: Rejection | null = null;
    socket.on('error', (error: NodeJS.ErrnoException) => {
      reason = error.message === '' ? (error.code ?? 'the connection failed') : error.message;
      systemCode = error.code;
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

  send(connection: number, frame: ClientFrame): number | Unsendable {
    const link = this.#links.get(connection);
    if (link === undefined) return 0;
    const bytes = encodeWithin(frame, this.#maxRequestBytes);
    if (!(bytes instanceof Uint8Array)) return bytes;
    link.unsent.push(bytes);
    return bytes.length;
  }

  hangUp(connection: number): void {
    const link = this.#links.get(connection);
    if (link === undefined) return;
    this.#links.delete(connection);
    this.#write(link);
    if (link.socket.connecting) link.socket.destroy();
    else link.socket.destroySoon();
  }

  /** Writes everything that was sent in this turn. */
  drain(): void {
    for (const link of this.#links.values()) this.#write(link);
  }

  #received(connection: number, link: Link, bytes: Uint8Array): void {
    this.#events.heard(connection);
    const { frames, error } = link.decoder.push(bytes);
    for (const frame of frames) {
      const read = readClientFrame(frame);
      if (read.ok) {
        link.isMember = true;
        this.#events.received(connection, read.message);
      } else this.#refuse(connection, link, read, frame);
      // A frame may end the connection; the data after it is ignored.
      if (!this.#links.has(connection)) return;
    }
    if (error !== null) this.#refuse(connection, link, error, error);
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

/** Connects to an address that `parseAddress` accepts; bytes may be written immediately. */
export function openSocket(
  address: string,
  options: TlsOptions | null,
  onread?: net.OnReadOpts,
): net.Socket {
  const { host, port } = parseAddress(address)!;
  const target = { host, port, ...(onread && { onread }) };
  if (options === null) return net.connect(target);
  const servername = options.servername ?? (net.isIP(host) === 0 ? host : undefined);
  return tls.connect({ ...options, ...target, ...(servername !== undefined && { servername }) });
}
