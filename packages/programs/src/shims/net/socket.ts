/**
 * Sockets for programs: Node's own streams over the host's TCP, with the names, events and error
 * codes on which libraries rely.
 */
import { Duplex } from 'node:stream';
import { lookUp, type Resolved } from '../../kernel/resolver.ts';
import type { CloseReason, Connection, ConnectionOwner } from '../../kernel/tcp.ts';
import type { Timer } from '../../kernel/timers.ts';
import {
  callbackOf,
  type Listener,
  type NetHost,
  systemError,
  type Target,
  targetOf,
} from './net-host.ts';

export interface SocketOptions {
  readonly allowHalfOpen?: boolean;
  /** An accepted connection, and the address of its peer. */
  readonly connection?: Connection;
  readonly peer?: string;
}

/** A socket with the interface of `node:net`. */
export class SimulatedSocket extends Duplex implements ConnectionOwner {
  readonly #host: NetHost;
  connecting = false;
  timeout = 0;
  bytesRead = 0;
  #written = 0;
  #connection: Connection | null = null;
  #peer = '';
  #port = 0;
  #localPort = 0;
  #idle: Timer | null = null;
  #waitsForOpen: Listener[] = [];
  /**
   * Consumes the handshake at the start of a connection. Returns the bytes after it, or null if it
   * needs more.
   */
  protected handshake: ((bytes: Buffer) => Buffer | null) | null = null;
  #early: Buffer = Buffer.alloc(0);

  constructor(host: NetHost, options: SocketOptions = {}) {
    super({ allowHalfOpen: options.allowHalfOpen ?? false, emitClose: false });
    this.#host = host;
    const { connection, peer = '' } = options;
    if (connection !== undefined) this.adopt(connection, peer);
  }

  protected adopt(connection: Connection, peer: string): void {
    this.#host.handles.add(this);
    this.#connection = connection;
    this.#peer = peer;
    this.#port = 1024 + (connection.id % 60_000);
    this.#localPort = connection.port;
    connection.owner = this;
  }

  /** Hands the connection and its unread bytes over to another socket. */
  detach() {
    const connection = this.#connection!;
    this.#connection = null;
    this.#host.handles.delete(this);
    return { connection, peer: this.#peer, unread: this.read() as Buffer | null };
  }

  get pending(): boolean {
    return this.#connection === null || this.connecting;
  }
  get readyState(): string {
    if (this.connecting) return 'opening';
    if (this.#connection === null || this.destroyed) return 'closed';
    if (this.readable && this.writable) return 'open';
    return this.readable ? 'readOnly' : 'writeOnly';
  }
  get bytesWritten(): number {
    return this.#written + this.writableLength;
  }
  get remoteAddress(): string | undefined {
    return this.#connection === null || this.destroyed ? undefined : this.#peer;
  }
  get remotePort(): number | undefined {
    return this.remoteAddress === undefined ? undefined : this.#port;
  }
  get remoteFamily(): string | undefined {
    return this.remoteAddress === undefined ? undefined : 'IPv4';
  }
  get localAddress(): string {
    return this.#host.address;
  }
  get localPort(): number {
    return this.#localPort;
  }
  get localFamily(): string {
    return 'IPv4';
  }

  address() {
    return { address: this.#host.address, port: this.#localPort, family: 'IPv4' };
  }

  connect(...args: unknown[]): this {
    const target = targetOf((Array.isArray(args[0]) ? args[0] : args) as unknown[]);
    const onConnect = callbackOf(Array.isArray(args[0]) ? (args[0] as unknown[]) : args);
    if (onConnect !== undefined) this.once('connect', onConnect);
    this.connecting = true;
    this.#host.handles.add(this);
    if (target.timeout !== undefined) this.setTimeout(target.timeout);
    if (target.keepAlive === true) this.setKeepAlive(true, target.keepAliveInitialDelay);
    // Names are resolved first, and errors are emitted when the caller has had time to add
    // listeners.
    this.#host.timers.setImmediate(() => this.#dial(target));
    return this;
  }

  #dial({ host: name = 'localhost', port, path }: Target): void {
    if (this.destroyed) return;
    if (typeof path === 'string') {
      this.destroy(
        systemError('ENOTSUP', 'connect', `${path}: sockets of files are not simulated`),
      );
      return;
    }

    lookUp(this.#host, name, (found) => {
      if (this.destroyed) return;
      if (typeof found !== 'string') this.#open(found, name, port);
      else this.destroy(Object.assign(systemError(found, 'getaddrinfo', name), { hostname: name }));
    });
  }

  #open(found: Pick<Resolved, 'id' | 'address'>, name: string, port: Target['port']): void {
    this.emit('lookup', null, found.address, 4, name);
    this.#peer = found.address;
    this.#port = Number(port);
    const connection = this.#host.tcp.dial(found.id, this.#port);
    this.#localPort = 1024 + (connection.id % 60_000);
    this.#connection = connection;
    connection.owner = this;
    connection.open();
  }

  // --- events of the connection

  onOpen(): void {
    this.connecting = false;
    this.#touch();
    this.emit('connect');
    this.emit('ready');
    this.begin();
  }

  /** Releases the writes that waited for the connection to open. */
  protected begin(): void {
    for (const go of this.#waitsForOpen.splice(0)) go();
  }

  protected writeHandshake(bytes: Uint8Array): void {
    this.#connection?.write(bytes, () => {});
  }

  onBytes(bytes: Uint8Array): boolean {
    this.#touch();
    this.bytesRead += bytes.length;
    if (this.handshake !== null) {
      this.#early = Buffer.concat([this.#early, bytes]);
      const rest = this.handshake(this.#early);
      if (rest === null || rest.length === 0) return true;
      this.#early = Buffer.alloc(0);
      return this.push(rest);
    }
    // A program may modify the bytes it receives, so it gets a copy.
    return this.push(Buffer.from(bytes));
  }

  onEnd(): void {
    this.push(null);
    // A stream only emits its end while it is being read.
    if (this.readableLength === 0) this.read(0);
  }

  onClosed(reason: CloseReason): void {
    const wasConnecting = this.connecting;
    this.connecting = false;
    if (reason === null) return;
    const where = wasConnecting ? `${this.#peer}:${this.#port}` : '';
    this.destroy(systemError(reason, wasConnecting ? 'connect' : 'read', where));
  }

  /** Closes the HTTP parser, through which Node would keep all of the program's memory alive. */
  onProgramEnded(): void {
    (this as { readonly parser?: { close(): void } | null }).parser?.close();
  }

  // --- calls by the stream

  override _read(): void {
    this.#connection?.resume();
  }

  override _write(chunk: Buffer, _encoding: string, done: Listener): void {
    this.#whenOpen(() => {
      this.#touch();
      this.#written += chunk.length;
      // The caller may reuse the buffer after `done`.
      this.#connection!.write(Uint8Array.from(chunk), () => {
        this.#touch();
        done();
      });
    });
  }

  override _writev(chunks: { chunk: Buffer }[], done: Listener): void {
    this._write(Buffer.concat(chunks.map(({ chunk }) => chunk)), '', done);
  }

  override _final(done: Listener): void {
    this.#whenOpen(() => {
      this.#connection!.end();
      done();
    });
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.connecting = false;
    this.#idle?.close();
    this.#host.handles.delete(this);
    this.#connection?.close();
    done(error);
    this.#host.timers.setImmediate(() => this.emit('close', error !== null));
  }

  #whenOpen(go: Listener): void {
    if (this.connecting || this.handshake !== null) this.#waitsForOpen.push(go);
    else if (this.#connection === null) this.destroy(systemError('EPIPE', 'write', ''));
    else go();
  }

  // --- calls by libraries

  destroySoon(): void {
    if (this.writable) this.end();
    if (this.writableFinished) this.destroy();
    else this.once('finish', () => this.destroy());
  }

  resetAndDestroy(): this {
    this.#connection?.reset();
    return this.destroy();
  }

  /** Emits `timeout` after `ms` without a byte in either direction, and has no other effect. */
  setTimeout(ms: number, onTimeout?: Listener): this {
    this.timeout = ms;
    this.#idle?.close();
    this.#idle = null;
    if (ms > 0) {
      this.#idle = this.#host.timers.set(() => this.emit('timeout'), ms);
      if (onTimeout !== undefined) this.once('timeout', onTimeout);
    } else if (onTimeout !== undefined) this.removeListener('timeout', onTimeout);
    return this;
  }

  #touch(): void {
    this.#idle?.refresh();
  }

  setNoDelay(): this {
    return this;
  }

  setKeepAlive(on = false, initialDelay = 0): this {
    const start = (): void => this.#connection?.keepAlive(on ? initialDelay || 7_200_000 : 0);
    if (this.connecting) this.once('connect', start);
    else start();
    return this;
  }

  ref(): this {
    if (!this.pending || this.connecting) this.#host.handles.add(this);
    return this;
  }
  unref(): this {
    this.#host.handles.delete(this);
    return this;
  }
}
