/** `node:fs` for one thread: the synchronous, callback and promise forms of each function. */
import realFs from 'node:fs';
import { posix } from 'node:path';
import { promisify } from 'node:util';
import { assertType, codedError, invalidType } from '../../kernel/errors.ts';
import { watchShared } from '../realm/shared-objects.ts';
import type { ThreadHost } from '../thread-host.ts';
import { type Options, pathOf, secondsOf } from './arguments.ts';
import { CALLS } from './calls.ts';
import * as contents from './contents.ts';
import { Dir } from './dir.ts';
import { FileHandle } from './file-handle.ts';
import { glob } from './glob.ts';
import * as names from './names.ts';
import { BigIntStats, Dirent, Stats } from './stats.ts';
import {
  afterDisk,
  type Call,
  type Callback,
  type Caller,
  runAsync,
  runPromised,
  runSync,
} from './steps.ts';
import { type StreamClass, streamClassOf } from './streams.ts';
import { changesOf, FSWatcher, StatWatcher, watchersOf } from './watchers.ts';

type Module = Record<string, unknown>;
type Method = (...args: unknown[]) => unknown;

/** The functions that return a `Transfer`, and the names of its parts. */
const TRANSFERS: Readonly<Record<string, readonly [string, string]>> = {
  read: ['bytesRead', 'buffer'],
  readv: ['bytesRead', 'buffers'],
  write: ['bytesWritten', 'buffer'],
  writev: ['bytesWritten', 'buffers'],
};

/** Classes that all machines share. */
const CLASSES = Object.entries({
  BigIntStats,
  Dir,
  Dirent,
  FileHandle,
  FSWatcher,
  Stats,
  StatWatcher,
});

function syncForm(caller: Caller, name: string, call: Call): Method {
  if (!(name in TRANSFERS)) return (...args) => runSync(call(caller, ...args));
  return (...args) => (runSync(call(caller, ...args)) as contents.Transfer)[0];
}

function callbackForm(caller: Caller, name: string, call: Call): Method {
  const parts = TRANSFERS[name];
  const method = (...args: unknown[]): void => {
    const at = args.findLastIndex((arg) => typeof arg === 'function');
    if (at < 0) {
      // The first step only checks the other arguments.
      if (name !== 'write' && name !== 'writeFile') call(caller, ...args).next();
      throw invalidType(name === 'opendir' ? 'callback' : 'cb', 'of type function', undefined);
    }

    const done = args[at] as Callback;
    const resolve = (result: unknown): void => {
      if (parts !== undefined) done(null, ...(result as contents.Transfer));
      else if (result === undefined) done(null);
      else done(null, result);
    };
    runAsync(caller.host, call(caller, ...args.slice(0, at)), resolve, done);
  };
  if (parts === undefined) return method;

  const value = async (...args: unknown[]): Promise<object> => {
    const [bytes, data] = (await runPromised(
      caller.host,
      call(caller, ...args),
    )) as contents.Transfer;
    return { [parts[0]]: bytes, [parts[1]]: data };
  };
  return Object.defineProperty(method, promisify.custom, { value });
}

function promisesOf(host: ThreadHost): Module {
  const caller: Caller = { host, form: 'promise' };
  const promised =
    (call: Call) =>
    (...args: unknown[]): Promise<unknown> =>
      runPromised(host, call(caller, ...args));
  const promises: Module = {};
  for (const [name, , call] of CALLS) if (name in realFs.promises) promises[name] = promised(call);

  for (const name of ['readFile', 'writeFile', 'appendFile'] as const) {
    const byPath = promises[name] as Method;
    promises[name] = async (file: unknown, ...args: unknown[]) =>
      file instanceof FileHandle ? file[name](...args) : byPath(pathOf(file), ...args);
  }

  return Object.assign(promises, {
    async *glob(...args: unknown[]) {
      yield* (await promised(glob)(...args)) as unknown[];
    },
    mkdtempDisposable: async (...args: unknown[]) => {
      const path = await promised(names.mkdtemp)(...args);
      return disposable(host, path, promised(names.rm), Symbol.asyncDispose);
    },
    mkstemp: async (...args: unknown[]) => {
      const { path, fd } = (await promised(names.mkstemp)(...args)) as names.TemporaryFile;
      return { path, handle: new FileHandle(caller, fd) };
    },
    open: async (...args: unknown[]) =>
      new FileHandle(caller, (await promised(contents.open)(...args)) as number),
    realpath: promised(names.nativeRealpath),
    watch: (file: unknown, options?: unknown) => changesOf(host, file, options),
    lchmod: async () => {
      const message = 'The lchmod() method is not implemented';
      throw codedError(Error, 'ERR_METHOD_NOT_IMPLEMENTED', message);
    },
  });
}

function disposable(host: ThreadHost, path: unknown, rm: Method, dispose: symbol): object {
  const folder = posix.resolve(host.state.cwd, String(path));
  const remove = (): unknown => rm(folder, { recursive: true, force: true });
  return { path, remove, [dispose]: remove };
}

function existenceOf(host: ThreadHost): Module {
  const existsSync = (path: unknown): boolean => {
    const { paths } = host.files;
    try {
      return paths.find(pathOf(path)) !== null;
    } catch {
      return false;
    }
  };
  const exists = (path: unknown, done: (isThere: boolean) => void): void => {
    assertType('cb', done, 'function');
    afterDisk(host, 'read', () => done(existsSync(path)));
  };
  const value = (path: unknown): Promise<boolean> => new Promise((done) => exists(path, done));
  return { existsSync, exists: Object.defineProperty(exists, promisify.custom, { value }) };
}

function streamsOf(fs: Module): Module {
  const [ReadStream, WriteStream] = [
    streamClassOf('ReadStream', fs),
    streamClassOf('WriteStream', fs),
  ];
  const creating = (name: string) =>
    // Old programs call these with `new`, which an arrow function would refuse.
    function create(path: unknown, options?: unknown): unknown {
      return new (fs[name] as StreamClass)(path, options);
    };
  return {
    ReadStream,
    WriteStream,
    FileReadStream: ReadStream,
    FileWriteStream: WriteStream,
    createReadStream: creating('ReadStream'),
    createWriteStream: creating('WriteStream'),
  };
}

function throwIfFailed(error: unknown): void {
  if (error !== null) throw error;
}

export function fsOf(host: ThreadHost): object {
  for (const [name, shared] of CLASSES) watchShared(`fs.${name}`, shared);
  if (host.worker?.closesFiles) {
    const { descriptors } = host.files;
    host.onEnd(() => descriptors.closeAllOf(host));
  }

  const sync: Caller = { host, form: 'sync' };
  const callback: Caller = { host, form: 'callback' };
  const fs: Record<string, Method> = {};
  for (const [name, syncName, call] of CALLS) {
    fs[name] = callbackForm(callback, name, call);
    fs[syncName] = syncForm(sync, name, call);
  }
  const { close, mkdtempSync, rmSync } = fs;
  Object.assign(fs.realpath!, { native: callbackForm(callback, 'realpath', names.nativeRealpath) });
  Object.assign(fs.realpathSync!, { native: syncForm(sync, 'realpath', names.nativeRealpath) });
  const openAsBlobSync = (path: unknown, { type = '' }: Options = {}): Blob => {
    assertType('options.type', type, 'string');
    const bytes = runSync(contents.readFile(sync, pathOf(path)));
    return new Blob([bytes as Buffer<ArrayBuffer>], { type: type as string });
  };

  return Object.assign(fs, existenceOf(host), streamsOf(fs), watchersOf(host), {
    close: (fd: unknown, done: unknown = throwIfFailed) => close!(fd, done),
    mkdtempDisposableSync: (...args: unknown[]) =>
      disposable(host, mkdtempSync!(...args), rmSync!, Symbol.dispose),
    openAsBlobSync,
    openAsBlob: (path: unknown, options?: Options) =>
      Promise.resolve(openAsBlobSync(path, options)),
    _toUnixTimestamp: secondsOf,
    promises: promisesOf(host),
    Dir,
    Dirent,
    Stats,
  });
}
