/**
 * `fs.ReadStream` and `fs.WriteStream`: Node's own, which do all I/O through their option `fs`.
 * They are plain functions, since libraries such as graceful-fs extend them by calling them.
 */
import realFs from 'node:fs';
import { Readable, Writable } from 'node:stream';
import { codedError } from '../../kernel/errors.ts';
import { optionsOf, withoutUrl } from './arguments.ts';
import { FileHandle, HOLD } from './file-handle.ts';
import type { Callback } from './steps.ts';

type Stream = realFs.ReadStream | realFs.WriteStream;
export type StreamClass = new (path: unknown, options?: unknown) => Stream;

/** The functions through which a stream uses a handle. */
function callsOf(handle: FileHandle): object {
  const release = handle[HOLD]();
  const through =
    (method: 'read' | 'write' | 'writev' | 'sync' | 'close') =>
    (_fd: number, ...args: unknown[]): void => {
      const done = args.pop() as Callback;
      if (method === 'close') release();
      handle[method](...args).then((result) => done(null, ...Object.values(result ?? {})), done);
    };
  return {
    read: through('read'),
    write: through('write'),
    writev: through('writev'),
    fsync: through('sync'),
    close: through('close'),
  };
}

/** Returns the class for one thread, which calls whatever functions its module `fs` has by then. */
export function streamClassOf(name: 'ReadStream' | 'WriteStream', fs: object): StreamClass {
  const Real = realFs[name];

  function FileStream(this: unknown, path: unknown, given?: unknown): unknown {
    if (!(this instanceof FileStream)) return Reflect.construct(FileStream, [path, given]);
    const options = optionsOf(given);
    const { fd } = options;
    if (!(fd instanceof FileHandle)) {
      return Reflect.apply(Real, this, [withoutUrl(path), { ...options, fs: options.fs || fs }]);
    }

    if (options.fs) {
      const message = 'The FileHandle with fs method is not implemented';
      throw codedError(Error, 'ERR_METHOD_NOT_IMPLEMENTED', message);
    }
    const calls = {};
    // Node's constructor checks the options first: a handle must not be held if it throws.
    Reflect.apply(Real, this, [
      path,
      { ...options, fd: fd.fd, fs: Object.setPrototypeOf(calls, fs) },
    ]);
    Object.assign(calls, callsOf(fd));
    fd.on('close', () => (this as Stream).close());
    return undefined;
  }

  FileStream.prototype = Object.create(Real.prototype, {
    constructor: { value: FileStream, writable: true, configurable: true },
  });
  Object.defineProperty(FileStream, 'name', { value: name });
  return Object.setPrototypeOf(FileStream, name === 'ReadStream' ? Readable : Writable);
}
