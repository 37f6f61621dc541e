/** `fs.Dir`: an open folder, with the entries that it had when it was opened. */
import { FS_CONSTANTS } from '../../kernel/constants.ts';
import { assertInteger, assertType, codedError } from '../../kernel/errors.ts';
import { codeOf, fileError } from '../../kernel/files/errors.ts';
import type { ThreadHost } from '../thread-host.ts';
import { encoded, MAX_UINT32, optionsOf, pathOf } from './arguments.ts';
import { listed } from './names.ts';
import { type Dirent, direntOf } from './stats.ts';
import { type Callback, type Caller, runPromised, type Steps } from './steps.ts';

const closedError = (): Error => codedError(Error, 'ERR_DIR_CLOSED', 'Directory handle was closed');

export class Dir {
  readonly #host: ThreadHost;
  readonly #path: string;
  /** In reverse order. */
  readonly #entries: Dirent[];
  #fd: number | null;
  /** Asynchronous operations run one after another. */
  #queue: Promise<unknown> = Promise.resolve();
  #waiting = 0;

  constructor(host: ThreadHost, path: string, fd: number, entries: Dirent[]) {
    if (host === undefined) {
      throw codedError(TypeError, 'ERR_MISSING_ARGS', 'The "handle" argument must be specified');
    }
    this.#host = host;
    this.#path = path;
    this.#fd = fd;
    this.#entries = entries.reverse();
  }

  get path(): string {
    if (#path in this) return this.#path;
    throw codedError(TypeError, 'ERR_INVALID_THIS', 'Value of "this" must be of type Dir');
  }

  readSync(): Dirent | null {
    this.#assertIdle();
    return this.#read();
  }

  closeSync(): void {
    this.#assertIdle();
    this.#close();
  }

  read(callback?: Callback): Promise<Dirent | null> | undefined {
    if (callback !== undefined && this.#fd === null) throw closedError();
    return this.#enqueue(() => this.#read(), callback);
  }

  close(callback?: Callback): Promise<void> | undefined {
    return this.#enqueue(() => this.#close(), callback);
  }

  async *entries(): AsyncGenerator<Dirent> {
    try {
      for (let entry = await this.read(); entry; entry = await this.read()) yield entry;
    } finally {
      await this.close();
    }
  }

  [Symbol.asyncIterator](): AsyncGenerator<Dirent> {
    return this.entries();
  }

  [Symbol.dispose](): void {
    if (this.#fd !== null) this.closeSync();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#fd !== null) await this.close();
  }

  #assertIdle(): void {
    if (this.#waiting === 0) return;
    const message =
      'Cannot do synchronous work on directory handle with concurrent asynchronous operations';
    throw codedError(Error, 'ERR_DIR_CONCURRENT_OPERATION', message);
  }

  #read(): Dirent | null {
    if (this.#fd === null) throw closedError();
    return this.#entries.pop() ?? null;
  }

  #close(): void {
    if (this.#fd === null) throw closedError();
    this.#host.files.descriptors.close(this.#fd);
    this.#fd = null;
  }

  #enqueue<T>(operation: () => T, callback: Callback | undefined): Promise<T> | undefined {
    if (callback !== undefined) assertType('callback', callback, 'function');
    this.#waiting += 1;
    const result = this.#queue.then(() => runPromised(this.#host, this.#steps(operation)));
    this.#queue = result.catch(() => {});
    if (callback === undefined) return result;

    result.then(
      (value) => process.nextTick(callback, null, value),
      (error) => process.nextTick(callback, error),
    );
    return undefined;
  }

  *#steps<T>(operation: () => T): Steps<T> {
    yield 'read';
    this.#waiting -= 1;
    return operation();
  }
}

export function* opendir({ host }: Caller, folder: unknown, given?: unknown): Steps<Dir> {
  const [path, options] = [pathOf(folder), optionsOf(given)];
  const { bufferSize = 1 } = options;
  assertInteger('options.bufferSize', bufferSize, 1, MAX_UINT32);

  try {
    const entries = (yield* listed(host, path, options, false)).map((entry) =>
      direntOf(encoded(entry.name, options), entry.kind, entry.folder),
    );
    const fd = host.files.descriptors.open(path, FS_CONSTANTS.O_DIRECTORY, 0, host);
    return new Dir(host, path, fd, entries);
  } catch (error) {
    throw fileError(codeOf(error), 'opendir', path);
  }
}
