/** `net.Socket`: Node's own duplex stream over a handle. */
import process from 'node:process';
import { Duplex, type DuplexOptions } from 'node:stream';
import {
  assertInteger,
  assertType,
  codedError,
  invalidType,
  invalidValue,
  outOfRange,
} from '../../kernel/errors.ts';
import { MAX_DELAY_MS, type Timer } from '../../kernel/timers.ts';
import { notSimulated } from '../../loader/refusal.ts';
import type { AddressInfo } from './addresses.ts';
import { type ConnectOptions, connect } from './connect.ts';
import { Handle, type Input } from './handle.ts';
import { plainError, systemError } from './net-errors.ts';
import { NETWORK, type Network, normalizeArguments } from './network.ts';
import { TcpHandle } from './tcp-handle.ts';

interface OnRead {
  readonly buffer: Uint8Array | (() => Uint8Array);
  readonly callback: (length: number, buffer: Uint8Array) => unknown;
}

export interface SocketOptions extends DuplexOptions {
  readonly fd?: unknown;
  readonly handle?: unknown;
  readonly pauseOnCreate?: boolean;
  readonly readable?: boolean;
  readonly keepAlive?: boolean;
  readonly keepAliveInitialDelay?: number;
  readonly typeOfService?: number;
  readonly onread?: OnRead | null;
  readonly blockList?: ConnectOptions['blockList'];
}

interface Chunk {
  readonly chunk: Uint8Array | string;
  readonly encoding: BufferEncoding;
}
type Callback = (error?: Error | null) => void;

interface State {
  /** The latest handle, whose counters outlive it. */
  counted: Handle | null;
  /** Node remembers the peer only if it was asked for while connected. */
  peer: AddressInfo | null;
  idle: Timer | null;
  /** The size of the write queue when the idle timer last looked. */
  queued: number;
  /** The length of the write that waits for the connection. */
  early: number;
  /** Null if keepalive is off. The times are in seconds, and 0 stands for the default. */
  keepAlive: readonly [delay: number, interval: number, count: number] | null;
  typeOfService: number;
  /** True from the peer's end on, unless the socket may be half-open. */
  isHungUp: boolean;
  readonly onread: OnRead | null;
  buffer: Uint8Array | null;
}

const STATE = Symbol('state');
/** The method that gets the input of the handle. */
export const RECEIVE: unique symbol = Symbol('receive');
/** The method that sends the bytes of a write. */
export const SEND: unique symbol = Symbol('send');

const closedError = (): Error => codedError(Error, 'ERR_SOCKET_CLOSED', 'Socket is closed');
const bytesOf = ({ chunk, encoding }: Chunk): Buffer =>
  typeof chunk === 'string' ? Buffer.from(chunk, encoding) : Buffer.from(chunk);

/** Checks the duration of an idle timeout. */
export function timeoutOf(ms: unknown): number {
  assertType('msecs', ms, 'number');
  const duration = ms as number;
  if (duration > MAX_DELAY_MS && duration < Infinity) {
    const text = `${duration} does not fit into a 32-bit signed integer.`;
    process.emitWarning(
      `${text}\nTimer duration was truncated to ${MAX_DELAY_MS}.`,
      'TimeoutOverflowWarning',
    );
  }
  if (duration >= 0 && Number.isFinite(duration)) return Math.min(duration, MAX_DELAY_MS);
  throw outOfRange('msecs', 'a non-negative finite number', ms);
}

/** Only the prototype is used: `initSocket` is the constructor (legacy-class.ts). */
export class Socket extends Duplex {
  declare readonly [NETWORK]: Network;
  declare [STATE]: State;
  declare connecting: boolean;
  declare timeout?: number;
  declare blockList?: ConnectOptions['blockList'];
  declare autoSelectFamilyAttemptedAddresses?: string[];
  declare server: object | null;
  // Node's own names, which its HTTP code and libraries use.
  declare _handle: Handle | null;
  declare _hadError: boolean;
  declare _host: string | null;
  /** The socket below a TLS socket. */
  declare _parent: Socket | null;
  declare _server: { _connections: number; _emitCloseIfDrained(): void } | null;
  declare _undestroy: () => void;
  declare readonly writableBuffer?: readonly Chunk[];

  connect(...args: unknown[]): this {
    const [options, onConnect] = normalizeArguments(args);
    if (onConnect !== null) this.once('connect', onConnect as () => void);
    if (options.port === undefined && options.path == null) {
      const message = 'The "options" or "port" or "path" argument must be specified';
      throw codedError(TypeError, 'ERR_MISSING_ARGS', message);
    }

    if (this._handle === null) {
      this._undestroy();
      Object.assign(this[STATE], { peer: null, isHungUp: false });
      attach(this, new TcpHandle(this[NETWORK].host, Boolean(options.path)));
    }
    this._unrefTimer();
    this.connecting = true;
    connect(this, options, () => onConnected(this));
    return this;
  }

  // --- state

  get pending(): boolean {
    return !this._handle || this.connecting;
  }
  get _connecting(): boolean {
    return this.connecting;
  }
  get readyState(): string {
    if (this.connecting) return 'opening';
    if (this.readable) return this.writable ? 'open' : 'readOnly';
    return this.writable ? 'writeOnly' : 'closed';
  }
  get bufferSize(): number | undefined {
    return this._handle ? this.writableLength : undefined;
  }
  get bytesRead(): number {
    return this[STATE]?.counted?.bytesRead ?? 0;
  }
  get bytesWritten(): number | undefined {
    const state = this[STATE] as State | undefined;
    if (state === undefined) return undefined;
    return this.writableBuffer?.reduce(
      (sum, { chunk, encoding }) => sum + Buffer.byteLength(chunk, encoding),
      state.early + (state.counted?.bytesWritten ?? 0),
    );
  }

  get remoteAddress(): string | undefined {
    return peerOf(this)?.address;
  }
  get remoteFamily(): string | undefined {
    return peerOf(this)?.family;
  }
  get remotePort(): number | undefined {
    return peerOf(this)?.port;
  }
  get localAddress(): string | undefined {
    return this.address().address;
  }
  get localFamily(): string | undefined {
    return this.address().family;
  }
  get localPort(): number | undefined {
    return this.address().port;
  }

  address(): Partial<AddressInfo> {
    return this._handle?.local ?? {};
  }

  // --- reading

  override _read(size: number): void {
    if (this.pending) this.once('connect', () => this._read(size));
    else if (!this._handle!.reading) this._handle!.readStart();
  }

  [RECEIVE](input: Input): void {
    this._unrefTimer();
    if (typeof input === 'string') this.destroy(systemError(input, 'read'));
    else if (input === null) {
      this.push(null);
      // A stream only emits its end while it is being read.
      this.read(0);
    } else {
      const wantsMore = this[STATE].onread === null ? this.push(input) : fill(this, input);
      if (!wantsMore) this._handle?.readStop();
    }
  }

  // With `onread`, the bytes bypass the stream's buffer, so these calls go to the handle.

  override pause(): this {
    if (this[STATE]?.onread && !this.pending) this._handle!.readStop();
    return super.pause();
  }

  override resume(): this {
    if (this[STATE]?.onread && !this.pending) this._handle!.readStart();
    return super.resume();
  }

  override read(size?: number): Buffer | null {
    if (this[STATE]?.onread && !this.pending) this._handle!.readStart();
    return super.read(size) as Buffer | null;
  }

  // --- writing

  override write(chunk: unknown, encoding?: unknown, done?: unknown): boolean {
    if (!this[STATE].isHungUp || !this.writableEnded) {
      return super.write(chunk, encoding as BufferEncoding, done as Callback);
    }
    const error = plainError('EPIPE', 'This socket has been ended by the other party');
    const callback = typeof encoding === 'function' ? encoding : done;
    if (typeof callback === 'function') process.nextTick(callback, error);
    this.destroy(error);
    return false;
  }

  override _write(chunk: Chunk['chunk'], encoding: BufferEncoding, done: Callback): void {
    // A copy, as the caller may reuse its buffer after `done`.
    this[SEND](bytesOf({ chunk, encoding }), done);
  }

  override _writev(chunks: Chunk[], done: Callback): void {
    const parts = chunks.map((one) => (typeof one.chunk === 'string' ? bytesOf(one) : one.chunk));
    this[SEND](Buffer.concat(parts), done);
  }

  [SEND](bytes: Buffer, done: Callback): void {
    const handle = this._handle;
    if (this.connecting) sendAfter(this, 'connect', bytes, done);
    else if (handle === null) done(closedError());
    else {
      handle.write(bytes, (failure) => {
        this._unrefTimer();
        done(failure === null || this.destroyed ? null : systemError(failure, 'write'));
      });
      this[STATE].queued = queueSizeOf(handle);
      if (this[STATE].queued > 0) this._unrefTimer();
    }
  }

  override _final(done: Callback): void {
    if (this.connecting) this.once('connect', () => this._final(done));
    else if (this._handle === null) done();
    else this._handle.shutdown(done);
  }

  // --- closing

  override _destroy(error: Error | null, done: Callback): void {
    const { _handle: handle, _server: server } = this;
    this.connecting = false;
    this[STATE].idle?.close();
    this._handle = null;
    handle?.close(() => this.emit('close', Boolean(error)));
    done(error);
    if (!handle) process.nextTick(() => this.emit('close'));

    if (!server) return;
    server._connections -= 1;
    server._emitCloseIfDrained();
  }

  destroySoon(): void {
    if (this.writable) this.end();
    if (this.writableFinished) this.destroy();
    else this.once('finish', this.destroy);
  }

  resetAndDestroy(): this {
    const handle = this._handle;
    if (handle === null) return this.destroy(closedError());
    if (!(handle instanceof TcpHandle) || handle.isPipe || 'encrypted' in this) {
      throw codedError(TypeError, 'ERR_INVALID_HANDLE_TYPE', 'This handle type cannot be sent');
    }
    if (this.connecting) return this.once('connect', this.resetAndDestroy);
    handle.reset();
    return this.destroy();
  }

  // --- settings

  /** Emits `timeout` after `ms` without a byte in either direction, and has no other effect. */
  setTimeout(ms: number, onTimeout?: () => void): this {
    if (this.destroyed) return this;
    const state = this[STATE];
    this.timeout = ms;
    const duration = timeoutOf(ms);
    state.idle?.close();
    const { timers } = this[NETWORK].host;
    state.idle = duration === 0 ? null : timers.set(() => this._onTimeout(), duration).unref();

    if (onTimeout === undefined) return this;
    assertType('callback', onTimeout, 'function');
    return duration === 0 ? this.off('timeout', onTimeout) : this.once('timeout', onTimeout);
  }

  /** A long write that makes progress is no silence. */
  _onTimeout(): void {
    const state = this[STATE];
    const before = state.queued;
    state.queued = queueSizeOf(this._handle);
    if (state.queued > 0 && state.queued !== before) this._unrefTimer();
    else this.emit('timeout');
  }

  _unrefTimer(): void {
    this[STATE].idle?.refresh();
    this._parent?._unrefTimer();
  }

  /** Small writes are never delayed, with or without this. */
  setNoDelay(): this {
    return this;
  }

  /** The simulated network treats all types alike. */
  setTypeOfService(tos: number): this {
    if (Number.isNaN(tos)) throw invalidType('tos', 'of type number', tos);
    assertInteger('tos', tos, 0, 255);
    this[STATE].typeOfService = tos;
    return this;
  }

  getTypeOfService(): number {
    return this[STATE].typeOfService;
  }

  setKeepAlive(given?: boolean | KeepAliveOptions, ...rest: (number | undefined)[]): this {
    const state = this[STATE];
    const options: KeepAliveOptions =
      typeof given === 'object' && given !== null
        ? given
        : { enable: given, initialDelay: rest[0], interval: rest[1], count: rest[2] };
    const keepAlive = keepAliveOf(options);
    if (String(keepAlive) === String(state.keepAlive)) return this;
    state.keepAlive = keepAlive;
    if (!this.pending) applyKeepAlive(this);
    return this;
  }

  ref(): this {
    if (this._handle) this._handle.ref();
    else this.once('connect', this.ref);
    return this;
  }

  unref(): this {
    if (this._handle) this._handle.unref();
    else this.once('connect', this.unref);
    return this;
  }
}

const queueSizeOf = (handle: Handle | null): number =>
  handle instanceof TcpHandle ? handle.writeQueueSize : 0;

function peerOf(socket: Socket): AddressInfo | null {
  const state = socket[STATE] as State | undefined;
  if (state !== undefined && !socket.pending) state.peer ??= socket._handle!.remote;
  return state?.peer ?? null;
}

interface KeepAliveOptions {
  readonly enable?: boolean | undefined;
  readonly initialDelay?: number | undefined;
  readonly interval?: number | undefined;
  readonly count?: number | undefined;
}

function keepAliveOf(options: KeepAliveOptions): State['keepAlive'] {
  const { enable, initialDelay, interval, count = 0 } = options;
  const secondsOf = (millis = 0): number => Math.trunc(millis / 1000) || 0;
  return enable ? [secondsOf(initialDelay), secondsOf(interval), count] : null;
}

function applyKeepAlive({ _handle: handle, [STATE]: { keepAlive } }: Socket): void {
  if (handle instanceof TcpHandle) handle.setKeepAlive(keepAlive !== null, ...(keepAlive ?? []));
}

/** Makes the socket the reader of a handle. */
export function attach(socket: Socket, handle: Handle): void {
  socket._handle = handle;
  socket[STATE].counted = handle;
  handle.onInput = (input) => {
    // An HTTP agent sets this reader on an idle socket, which any input then closes.
    if (handle.onread?.name === 'freeSocketOnReadGuard') socket.destroy();
    else socket[RECEIVE](input);
  };
  // Through an open HTTP parser, Node would keep all of the program's memory alive.
  handle.onAbandoned = () => (socket as { parser?: { close(): void } | null }).parser?.close();
}

function onConnected(socket: Socket): void {
  socket.connecting = false;
  socket._unrefTimer();
  if (socket[STATE].keepAlive !== null) applyKeepAlive(socket);
  socket.emit('connect');
  socket.emit('ready');
  if (!socket.isPaused()) socket.read(0);
}

/** Holds a write back until `event`. */
export function sendAfter(socket: Socket, event: string, bytes: Buffer, done: Callback): void {
  let wasConnected = !socket.pending;
  if (event !== 'connect') socket.once('connect', () => (wasConnected = true));
  const onClose = (): void => {
    const message = 'Socket closed before the connection was established';
    if (wasConnected) done(systemError('ECANCELED', 'write'));
    else done(codedError(Error, 'ERR_SOCKET_CLOSED_BEFORE_CONNECTION', message));
  };
  socket[STATE].early = bytes.length;
  socket.once('close', onClose).once(event, () => {
    socket[STATE].early = 0;
    socket.off('close', onClose)[SEND](bytes, done);
  });
}

/** Reads into the buffer of the option `onread`. Returns whether more is wanted. */
function fill(socket: Socket, bytes: Buffer): boolean {
  const state = socket[STATE];
  const { buffer: given, callback } = state.onread!;
  const buffer = state.buffer!;
  const length = bytes.copy(buffer);
  if (length < bytes.length) socket._handle!.unread(bytes.subarray(length));
  const wantsMore = callback.call(socket, length, buffer) !== false;
  const next = typeof given === 'function' ? given() : given;
  if (next instanceof Uint8Array) state.buffer = next;
  return wantsMore;
}

function checkOptions(options: SocketOptions): void {
  for (const name of ['objectMode', 'readableObjectMode', 'writableObjectMode'] as const) {
    if (options[name]) throw invalidValue(`options.${name}`, options[name], 'is not supported');
  }
  const { keepAliveInitialDelay: delay, typeOfService = 0, fd, handle } = options;
  assertInteger('options.typeOfService', typeOfService, 0, 255);
  if (delay !== undefined) assertType('options.keepAliveInitialDelay', delay, 'number');
  if (handle && !(handle instanceof Handle)) throw notSimulated('gives a socket its own handle');
  if (handle || fd === undefined) return;
  assertInteger('fd', fd, 0, 2 ** 31 - 1);
  throw notSimulated('opens a socket by its file descriptor');
}

function onEnd(this: Socket): void {
  this[STATE].isHungUp = !this.allowHalfOpen;
}

export function initSocket(socket: Socket, [given]: unknown[]): void {
  const options: SocketOptions =
    typeof given === 'number' ? { fd: given } : { ...(given as SocketOptions) };
  checkOptions(options);
  const { onread, keepAlive, keepAliveInitialDelay, handle, blockList } = options;
  const source = typeof onread?.callback === 'function' ? onread.buffer : null;
  const first = typeof source === 'function' ? source() : source;
  const buffer = first instanceof Uint8Array ? first : null;

  socket.connecting = false;
  socket._handle = null;
  socket._hadError = false;
  socket._host = null;
  socket._parent = null;
  socket._server = null;
  socket.server = null;
  if (blockList) socket.blockList = blockList;
  socket[STATE] = {
    counted: null,
    peer: null,
    idle: null,
    queued: 0,
    early: 0,
    keepAlive: keepAliveOf({ enable: keepAlive, initialDelay: keepAliveInitialDelay }),
    typeOfService: options.typeOfService ?? 0,
    isHungUp: false,
    onread: buffer && onread!,
    buffer,
  };
  options.allowHalfOpen = Boolean(options.allowHalfOpen);
  Object.assign(options, { emitClose: false, autoDestroy: true, decodeStrings: false });
  Reflect.apply(Duplex, socket, [options]);
  socket.on('end', onEnd);

  if (!(handle instanceof Handle)) return;
  attach(socket, handle);
  if (options.pauseOnCreate) Object.assign(socket, { readableFlowing: false });
  else if (options.readable !== false) socket.read(0);
}
