/**
 * The part of a socket that libuv provides in Node: reading that starts and stops, and callbacks in
 * later turns. Node's HTTP code and some libraries use it as `socket._handle`, hence the names.
 */
import type { Duplex } from 'node:stream';
import { Context } from '../../kernel/context.ts';
import type { ThreadHost } from '../thread-host.ts';
import type { AddressInfo } from './addresses.ts';
import type { ErrorCode } from './net-errors.ts';

/** Bytes, the end of the stream (null), or the error that ends it. */
export type Input = Buffer | null | ErrorCode;
export type Done = (failure: ErrorCode | null) => void;

export abstract class Handle {
  reading = false;
  bytesRead = 0;
  bytesWritten = 0;
  /** Both are null for a Unix socket. */
  local: AddressInfo | null = null;
  remote: AddressInfo | null = null;
  onInput: (input: Input) => void = () => {};
  /** Node's HTTP agent sets this. It is never called, since it reads libuv's state. */
  onread: (() => void) | null = null;
  /** Called when the program has ended. */
  onAbandoned: () => void = () => {};
  isClosed = false;
  readonly #host: ThreadHost;
  #context: Context;
  readonly #waiting: Input[] = [];
  #isScheduled = false;
  #hasEnded = false;
  #hasRef = true;
  #requests = 0;

  constructor(host: ThreadHost) {
    this.#host = host;
    this.#context = new Context('TCPWRAP', host);
  }

  /** Calls `done` at once if the bytes fit into the kernel's buffer. */
  abstract write(bytes: Uint8Array, done: Done): void;
  abstract shutdown(done: () => void): void;
  /** Starts or stops the calls of `input`. */
  protected abstract flow(isOn: boolean): void;
  protected abstract release(): void;

  protected get host(): ThreadHost {
    return this.#host;
  }

  readStart(): void {
    this.reading = true;
    this.#hold();
    if (this.#waiting.length === 0) this.flow(true);
    else this.#deliverLater();
  }

  readStop(): void {
    this.reading = false;
    this.#hold();
    this.flow(false);
  }

  /** Puts bytes back, to be read in a later turn. */
  unread(bytes: Buffer): void {
    this.bytesRead -= bytes.length;
    this.#waiting.unshift(bytes);
    if (this.reading) this.#deliverLater();
  }

  /** Returns whether more is wanted. */
  protected input(input: Input): boolean {
    if (this.reading && this.#waiting.length === 0) this.#deliver(input);
    else this.#waiting.push(input);
    return this.reading && this.#waiting.length === 0;
  }

  /** Like `input`, but in a turn of its own. */
  protected inputLater(input: Input): void {
    this.#waiting.push(input);
    if (this.reading) this.#deliverLater();
  }

  #deliverLater(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#host.timers.setImmediate(() => {
      this.#isScheduled = false;
      if (!this.reading) return;
      const input = this.#waiting.shift();
      this.readStart();
      if (input !== undefined) this.#deliver(input);
    });
  }

  #deliver(input: Input): void {
    if (this.isClosed || this.#hasEnded) return;
    if (Buffer.isBuffer(input)) this.bytesRead += input.length;
    else {
      this.#hasEnded = true;
      this.#hold();
    }
    this.#context.run(() => this.onInput(input));
  }

  /** Returns `done` in the caller's async context. Until it is called, the thread keeps running. */
  protected request<T>(type: string, done: (result: T) => void): (result: T) => void {
    const context = new Context(type, this.#host);
    this.#requests += 1;
    this.#hold();
    return (result) => {
      this.#requests -= 1;
      this.#hold();
      context.run(() => done(result));
    };
  }

  close(done?: () => void): void {
    if (!this.isClosed) {
      this.isClosed = true;
      this.#hold();
      this.release();
    }
    if (done !== undefined) this.#host.timers.setImmediate(() => this.#context.run(done));
  }

  // --- what keeps the thread running

  ref(): void {
    this.#hasRef = true;
    this.#hold();
  }

  unref(): void {
    this.#hasRef = false;
    this.#hold();
  }

  hasRef(): boolean {
    return this.#hasRef;
  }

  protected get waitsForInput(): boolean {
    return this.#hasRef && this.reading && !this.#hasEnded;
  }

  #hold(): void {
    const { handles } = this.#host;
    if (!this.isClosed && (this.waitsForInput || this.#requests > 0)) handles.add(this);
    else handles.delete(this);
  }

  // --- called by Node's HTTP agent, when it reuses a socket

  getAsyncId(): number {
    return this.#context.asyncId();
  }

  getProviderType(): string {
    return 'TCPWRAP';
  }

  asyncReset(): void {
    this.#context = new Context('TCPWRAP', this.#host);
  }
}

/** A handle for any stream, for TLS over something other than a socket. */
export class StreamHandle extends Handle {
  readonly #stream: Duplex;

  constructor(host: ThreadHost, stream: Duplex) {
    super(host);
    this.#stream = stream.pause();
    stream.on('data', (bytes: Buffer) => this.inputLater(Buffer.from(bytes)));
    stream.on('end', () => this.inputLater(null));
  }

  write(bytes: Uint8Array, done: Done): void {
    this.bytesWritten += bytes.length;
    this.#stream.write(bytes, (error) => done(error ? 'EPIPE' : null));
  }

  shutdown(done: () => void): void {
    this.#stream.end(() => done());
  }

  protected flow(isOn: boolean): void {
    if (isOn) this.#stream.resume();
    else this.#stream.pause();
  }

  protected release(): void {
    this.#stream.destroy();
  }

  /** Whatever feeds the stream keeps the thread running. */
  protected override get waitsForInput(): boolean {
    return false;
  }
}
