/** The handle of a TCP or Unix socket, which owns a connection of the machine's kernel. */
import type { CloseReason, Connection, ConnectionOwner } from '../../kernel/tcp.ts';
import type { ThreadHost } from '../thread-host.ts';
import { infoOf } from './addresses.ts';
import { type Done, Handle } from './handle.ts';
import type { ErrorCode } from './net-errors.ts';

/** Linux's delay of keepalive, which stays if a program asks for less than a second. */
const DEFAULT_KEEPALIVE_MS = 7_200_000;

export class TcpHandle extends Handle implements ConnectionOwner {
  readonly isPipe: boolean;
  #own: Connection | null = null;
  #onOpen: Done | null = null;
  #onWritten: Done | null = null;
  #hasPeerEnded = false;
  /** The result of the next write, once the connection has failed. */
  #failure: ErrorCode | null = null;

  constructor(host: ThreadHost, isPipe: boolean) {
    super(host);
    this.isPipe = isPipe;
  }

  /** Null once the thread has ended, as its remaining code must have no effect. */
  get #connection(): Connection | null {
    return this.host.isAlive ? this.#own : null;
  }

  adopt(connection: Connection, isOfIPv6: boolean): void {
    this.#own = connection;
    this.#failure = null;
    connection.owner = this;
    connection.pause();
    if (this.isPipe) return;
    this.local = infoOf(connection.local, isOfIPv6);
    this.remote = infoOf(connection.remote, isOfIPv6);
  }

  /** Opens the adopted connection. */
  open(done: Done): void {
    this.#onOpen = this.request('TCPCONNECTWRAP', done);
    this.#connection?.open();
  }

  /** Gives up opening, so that another connection can be adopted. */
  timeOut(): void {
    this.#connection?.close();
    this.#opened('ETIMEDOUT');
  }

  #opened(failure: ErrorCode | null): void {
    const done = this.#onOpen;
    this.#onOpen = null;
    done?.(failure);
  }

  write(bytes: Uint8Array, done: Done): void {
    if (this.#failure !== null || this.isClosed) {
      done(this.#takeFailure());
      return;
    }
    this.bytesWritten += bytes.length;
    if (bytes.length === 0) {
      done(null);
      return;
    }

    let isWaiting = false;
    let isTaken = false;
    this.#connection?.write(bytes, (failure) => {
      isTaken = true;
      if (isWaiting) this.#written(failure && this.#hasPeerEnded ? 'EPIPE' : failure);
    });
    isWaiting = !isTaken;
    if (isTaken) done(null);
    else this.#onWritten = this.request('WRITEWRAP', done);
  }

  #takeFailure(): ErrorCode {
    const failure = this.#failure ?? 'EPIPE';
    this.#failure = 'EPIPE';
    return failure;
  }

  #written(failure: ErrorCode | null): void {
    const done = this.#onWritten;
    this.#onWritten = null;
    if (done !== null) this.host.timers.setImmediate(() => done(failure));
  }

  /** The bytes of a waiting write that the kernel has not taken yet. */
  get writeQueueSize(): number {
    return this.#onWritten === null ? 0 : this.#own!.waitingBytes;
  }

  shutdown(done: () => void): void {
    this.#connection?.end();
    this.host.timers.setImmediate(done);
  }

  /** Makes the other side get ECONNRESET. */
  reset(): void {
    this.#connection?.reset();
  }

  setKeepAlive(isOn: boolean, seconds = 0, interval = 0, count = 0): void {
    if (this.isPipe) return;
    const delay = seconds > 0 ? seconds * 1000 : DEFAULT_KEEPALIVE_MS;
    this.#connection?.keepAlive(isOn ? delay : 0, interval * 1000, count);
  }

  protected flow(isOn: boolean): void {
    if (isOn) this.#connection?.resume();
    else this.#connection?.pause();
  }

  protected release(): void {
    this.#connection?.cancelWrites();
    this.#connection?.close();
    this.#written('ECANCELED');
  }

  // --- events of the connection

  onOpen(): void {
    this.#opened(null);
  }

  onBytes(bytes: Uint8Array): boolean {
    // A program may modify the bytes, and use the whole `ArrayBuffer`.
    return this.input(Buffer.from(new Uint8Array(bytes).buffer));
  }

  onEnd(): void {
    this.#hasPeerEnded = true;
    this.input(null);
  }

  /** A program learns of a failure only when it reads or writes. */
  onClosed(reason: CloseReason): void {
    if (reason === null) return;
    const connection = this.#own!;
    this.#failure = connection.hasReceivedEnd ? 'EPIPE' : reason;
    if (this.#onOpen !== null) {
      this.#opened(reason);
      return;
    }

    const unread = connection.takeUnread();
    for (const bytes of unread) this.inputLater(Buffer.from(bytes));
    // libuv takes a hangup that it notices together with bytes for the end of the stream.
    const isEnd = connection.hasReceivedEnd || (unread.length > 0 && reason === 'ECONNRESET');
    this.input(isEnd ? null : reason);
  }

  onProgramEnded(): void {
    this.onAbandoned();
  }
}
