/** An open file, as `fs.promises.open` returns it. */
import { EventEmitter } from 'node:events';
import { createInterface, type Interface } from 'node:readline';
import { codedError } from '../../kernel/errors.ts';
import { optionsOf } from './arguments.ts';
import * as contents from './contents.ts';
import * as metadata from './metadata.ts';
import { type Caller, runPromised, type Steps } from './steps.ts';

/** Keeps the descriptor open until the returned function is called. */
export const HOLD = Symbol('hold');

const WEB_CHUNK_BYTES = 16 * 1024;

type Streams = Pick<typeof import('node:fs'), 'createReadStream' | 'createWriteStream'>;

const invalidState = (reason: string): Error =>
  codedError(Error, 'ERR_INVALID_STATE', `Invalid state: ${reason}`);

export class FileHandle extends EventEmitter {
  readonly #caller: Caller;
  #fd: number;
  /** Operations in progress and streams, for which `close` waits. */
  #users = 0;
  #onUnused: (() => void) | null = null;
  #closing: Promise<void> | null = null;
  #hasWebStream = false;

  constructor(caller: Caller, fd: number) {
    super();
    this.#caller = caller;
    this.#fd = fd;
  }

  /** -1 once the file is closed. */
  get fd(): number {
    return this.#fd;
  }

  [HOLD](): () => void {
    this.#users += 1;
    return () => {
      this.#users -= 1;
      if (this.#users === 0) this.#onUnused?.();
    };
  }

  /** A property, since Node's also works without `this`. */
  close = (): Promise<void> => {
    if (this.#closing !== null) return this.#fd === -1 ? Promise.resolve() : this.#closing;
    this.#closing = new Promise((resolve) => {
      this.#onUnused = () => {
        const steps = contents.close(this.#caller, this.#fd);
        this.#fd = -1;
        this.#onUnused = null;
        resolve(runPromised(this.#caller.host, steps));
      };
    });
    if (this.#users === 0) this.#onUnused!();
    this.emit('close');
    return this.#closing;
  };

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #run<T>(
    syscall: string,
    call: (caller: Caller, fd: number, ...args: never[]) => Steps<T>,
    args: readonly unknown[] = [],
  ): Promise<T> {
    if (this.#fd === -1) throw Object.assign(new Error('file closed'), { code: 'EBADF', syscall });
    const release = this[HOLD]();
    try {
      return await runPromised(
        this.#caller.host,
        call(this.#caller, this.#fd, ...(args as never[])),
      );
    } finally {
      release();
    }
  }

  // --- contents

  async read(...args: unknown[]): Promise<{ bytesRead: number; buffer: unknown }> {
    const [bytesRead, buffer] = await this.#run('read', contents.read, args);
    return bare({ bytesRead, buffer });
  }

  async readv(...args: unknown[]): Promise<{ bytesRead: number; buffers: unknown }> {
    const [bytesRead, buffers] = await this.#run('readv', contents.readv, args);
    return bare({ bytesRead, buffers });
  }

  async write(...args: unknown[]): Promise<{ bytesWritten: number; buffer: unknown }> {
    const [bytesWritten, buffer] = await this.#run('write', contents.write, args);
    return bare({ bytesWritten, buffer });
  }

  async writev(...args: unknown[]): Promise<{ bytesWritten: number; buffers: unknown }> {
    const [bytesWritten, buffers] = await this.#run('writev', contents.writev, args);
    return bare({ bytesWritten, buffers });
  }

  readFile(...args: unknown[]): Promise<unknown> {
    return this.#run('readFile', contents.readFile, args);
  }

  writeFile(...args: unknown[]): Promise<void> {
    return this.#run('writeFile', contents.writeFile, args);
  }

  appendFile(...args: unknown[]): Promise<void> {
    return this.#run('writeFile', contents.writeFile, args);
  }

  truncate(...args: unknown[]): Promise<void> {
    return this.#run('ftruncate', contents.ftruncate, args);
  }

  sync(): Promise<void> {
    return this.#run('fsync', contents.fsync);
  }

  datasync(): Promise<void> {
    return this.#run('fdatasync', contents.fdatasync);
  }

  // --- metadata

  stat(...args: unknown[]): Promise<unknown> {
    return this.#run('fstat', metadata.fstat, args);
  }

  chmod(...args: unknown[]): Promise<unknown> {
    return this.#run('fchmod', metadata.fchmod, args);
  }

  chown(...args: unknown[]): Promise<unknown> {
    return this.#run('fchown', metadata.fchown, args);
  }

  utimes(...args: unknown[]): Promise<unknown> {
    return this.#run('futimes', metadata.futimes, args);
  }

  // --- streams

  get #streams(): Streams {
    return this.#caller.host.builtin('fs') as Streams;
  }

  createReadStream(options?: unknown): NodeJS.ReadableStream {
    return this.#streams.createReadStream('', { ...optionsOf(options), fd: this as never });
  }

  createWriteStream(options?: unknown): NodeJS.WritableStream {
    return this.#streams.createWriteStream('', { ...optionsOf(options), fd: this as never });
  }

  readLines(options?: unknown): Interface {
    return createInterface({ input: this.createReadStream(options), crlfDelay: Infinity });
  }

  readableWebStream(options?: unknown): ReadableStream {
    if (this.#fd === -1) throw invalidState('The FileHandle is closed');
    if (this.#closing !== null) throw invalidState('The FileHandle is closing');
    if (this.#hasWebStream) throw invalidState('The FileHandle is locked');
    const { autoClose = false } = optionsOf(options);
    this.#hasWebStream = true;

    let isOver = false;
    const end = (controller?: ReadableByteStreamController): Promise<void> | undefined => {
      if (isOver) return undefined;
      isOver = true;
      controller?.close();
      requestOf(controller)?.respond(0);
      return autoClose ? this.close() : undefined;
    };
    return new ReadableStream({
      type: 'bytes',
      autoAllocateChunkSize: WEB_CHUNK_BYTES,
      start: (controller) => void this.once('close', () => void end(controller)),
      pull: async (controller) => {
        const request = requestOf(controller)!;
        const { bytesRead } = await this.read(request.view);
        if (bytesRead === 0) await end(controller);
        else if (!isOver) request.respond(bytesRead);
      },
      cancel: () => end(),
    });
  }
}

interface ReadRequest {
  readonly view: ArrayBufferView;
  respond(bytes: number): void;
}

const requestOf = (controller?: ReadableByteStreamController): ReadRequest | undefined =>
  controller?.byobRequest as ReadRequest | undefined;

/** Node's results have no prototype. */
const bare = <T extends object>(result: T): T => Object.assign(Object.create(null), result);
