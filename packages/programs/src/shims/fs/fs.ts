/**
 * `node:fs` for one program, over the files of its machine. Calls with a callback or a promise take
 * as long as the disk does.
 */
import realFs from 'node:fs';
import { posix } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { fileError } from '../../kernel/file-system.ts';
import { runningThread, type ThreadHost } from '../thread-host.ts';
import { BigIntStats, Dirent, Stats } from './stats.ts';

type Data = string | ArrayBufferView;
type Options = BufferEncoding | null | undefined | Readonly<Record<string, unknown>>;
type Call = (...args: never[]) => unknown;

const FLAGS: readonly (readonly [number, string])[] = [
  [realFs.constants.O_APPEND, 'a'],
  [realFs.constants.O_TRUNC, 'w'],
  [realFs.constants.O_CREAT, 'a+'],
  [realFs.constants.O_RDWR, 'r+'],
  [realFs.constants.O_WRONLY, 'r+'],
];

function flagsOf(flags: unknown): string {
  if (typeof flags !== 'number') return String(flags ?? 'r').replace('s', '');
  const found = FLAGS.find(([bit]) => (flags & bit) !== 0)?.[1] ?? 'r';
  return (flags & realFs.constants.O_EXCL) === 0 ? found : `${found}x`;
}

function pathOf(path: unknown): string {
  const text = path instanceof URL ? fileURLToPath(path) : String(path);
  return posix.resolve(runningThread()?.state.cwd ?? '/', text);
}

function optionsOf(options: Options): Readonly<Record<string, unknown>> {
  return typeof options === 'object' && options !== null ? options : { encoding: options };
}

function bytesOf(data: Data, encoding: unknown): Uint8Array {
  if (typeof data === 'string') return Buffer.from(data, encoding as BufferEncoding);
  return new Uint8Array(data.buffer, data.byteOffset, data.byteLength);
}

/** Operations that end when the bytes are on the disk. */
const SYNCS = /sync$/i;
const WRITES = /^(write|append|copy|truncate|ftruncate|mk|rm|unlink|rename|link)/;

export function fsOf(host: ThreadHost, hostDate: DateConstructor) {
  const statsOf = (path: string | number, syscall: string, options: Options): Stats =>
    optionsOf(options).bigint === true
      ? new BigIntStats(host.files.stat(path, syscall), hostDate)
      : new Stats(host.files.stat(path, syscall), Number, hostDate);

  const sync = {
    openSync: (path: unknown, flags?: unknown, mode?: number) =>
      host.files.open(pathOf(path), flagsOf(flags), mode),
    closeSync: (fd: number) => host.files.close(fd),
    readSync: (fd: number, into: ArrayBufferView, ...rest: unknown[]): number => {
      const named =
        typeof rest[0] === 'object' && rest[0] !== null
          ? (rest[0] as Record<string, number>)
          : null;
      const [offset = 0, length = into.byteLength - Number(offset), position = null] =
        named === null ? rest : [named.offset, named.length, named.position];
      const at = typeof position === 'bigint' ? Number(position) : (position as number | null);
      const bytes = host.files.read(fd, Number(length), at === -1 ? null : at);
      new Uint8Array(into.buffer, into.byteOffset, into.byteLength).set(bytes, Number(offset));
      return bytes.length;
    },
    writeSync: (fd: number, data: Data, ...rest: unknown[]): number => {
      const [first, second, third] = rest;
      const isText = typeof data === 'string';
      const all = bytesOf(data, isText ? (second ?? 'utf8') : undefined);
      const offset = isText ? 0 : Number(first ?? 0);
      const bytes = isText
        ? all
        : all.subarray(offset, offset + Number(second ?? all.length - offset));
      if (fd === 1 || fd === 2) {
        host.write(fd, Buffer.from(bytes).toString());
        return bytes.length;
      }
      const position = isText ? first : third;
      return host.files.write(fd, bytes, typeof position === 'number' ? position : null);
    },
    writevSync: (fd: number, chunks: ArrayBufferView[], position?: number): number =>
      sync.writeSync(
        fd,
        Buffer.concat(chunks.map((chunk) => bytesOf(chunk, null))),
        0,
        undefined,
        position,
      ),
    fsyncSync: (fd: number) => host.files.sync(fd),
    fdatasyncSync: (fd: number) => host.files.sync(fd),
    ftruncateSync: (fd: number, size = 0) => host.files.resize(fd, size),
    fstatSync: (fd: number, options?: Options) => statsOf(fd, 'fstat', options),

    readFileSync: (file: unknown, options?: Options): Buffer | string => {
      const bytes = withOpenFile(file, 'r', (fd) => {
        const parts: Uint8Array[] = [];
        for (;;) {
          const part = host.files.read(fd, 2 ** 30, null);
          if (part.length === 0) return Buffer.concat(parts);
          parts.push(part);
        }
      });
      const { encoding } = optionsOf(options);
      return typeof encoding === 'string' ? bytes.toString(encoding as BufferEncoding) : bytes;
    },
    writeFileSync: (file: unknown, data: Data, options?: Options): void => {
      const { encoding = 'utf8', flag = 'w', mode, flush } = optionsOf(options);
      withOpenFile(
        file,
        String(flag),
        (fd) => {
          host.files.write(fd, bytesOf(data, encoding), null);
          if (flush === true) host.files.sync(fd);
        },
        mode as number,
      );
    },
    appendFileSync: (file: unknown, data: Data, options?: Options): void =>
      sync.writeFileSync(file, data, { flag: 'a', ...optionsOf(options) }),
    truncateSync: (path: unknown, size = 0): void =>
      withOpenFile(path, 'r+', (fd) => host.files.resize(fd, size)),
    copyFileSync: (from: unknown, to: unknown, mode = 0): void => {
      const flag = (mode & realFs.constants.COPYFILE_EXCL) === 0 ? 'w' : 'wx';
      sync.writeFileSync(to, sync.readFileSync(from) as Buffer, { flag });
    },
    /** Copies the file, which is equivalent as long as neither name is written to. */
    linkSync: (from: unknown, to: unknown): void =>
      sync.copyFileSync(from, to, realFs.constants.COPYFILE_EXCL),

    existsSync: (path: unknown): boolean => host.files.has(pathOf(path)),
    accessSync: (path: unknown): void => void host.files.stat(pathOf(path), 'access'),
    statSync: (path: unknown, options?: Options) => {
      if (optionsOf(options).throwIfNoEntry === false && !sync.existsSync(path)) return undefined;
      return statsOf(pathOf(path), 'stat', options);
    },
    lstatSync: (path: unknown, options?: Options) => sync.statSync(path, options),
    statfsSync: () => {
      const { free, all } = host.files.space;
      const [bavail, blocks] = [Math.floor(free / 4096), all / 4096];
      return { type: 0xef53, bsize: 4096, blocks, bfree: bavail, bavail, files: 1e6, ffree: 1e6 };
    },
    realpathSync: (path: unknown): string => {
      host.files.stat(pathOf(path), 'lstat');
      return pathOf(path);
    },
    chmodSync: (path: unknown, mode: number) => host.files.change(pathOf(path), { mode }),
    utimesSync: (path: unknown): void => void host.files.stat(pathOf(path), 'utime'),

    readdirSync: (path: unknown, options?: Options) => {
      const at = pathOf(path);
      const { withFileTypes, recursive } = optionsOf(options);
      const names = host.files.list(at);
      const all =
        recursive === true ? host.files.below(at).map((name) => posix.relative(at, name)) : names;
      if (withFileTypes !== true) return all;
      return all.map((name) => {
        const { isFolder } = host.files.stat(posix.join(at, name), 'stat');
        return new Dirent(posix.basename(name), posix.dirname(posix.join(at, name)), isFolder);
      });
    },
    mkdirSync: (path: unknown, options?: Options | number): string | undefined => {
      const { recursive, mode } =
        typeof options === 'number' ? { mode: options } : optionsOf(options);
      const at = pathOf(path);
      if (recursive !== true) return void host.files.makeFolder(at, mode as number);
      if (host.files.has(at)) {
        if (!host.files.stat(at, 'mkdir').isFolder) throw fileError('EEXIST', 'mkdir', at);
        return undefined;
      }
      const first = sync.mkdirSync(posix.dirname(at), options);
      host.files.makeFolder(at, mode as number);
      return first ?? at;
    },
    mkdtempSync: (prefix: string): string => {
      for (let count = 0; ; count += 1) {
        const path = `${prefix}${count.toString(36).padStart(6, '0')}`;
        if (host.files.has(pathOf(path))) continue;
        host.files.makeFolder(pathOf(path), 0o700);
        return path;
      }
    },
    renameSync: (from: unknown, to: unknown) => host.files.rename(pathOf(from), pathOf(to)),
    unlinkSync: (path: unknown) => host.files.unlink(pathOf(path)),
    rmdirSync: (path: unknown) => host.files.removeFolder(pathOf(path)),
    rmSync: (path: unknown, options?: Options): void => {
      const { recursive, force } = optionsOf(options);
      const at = pathOf(path);
      if (force === true && !host.files.has(at)) return;
      if (!host.files.stat(at, 'rm').isFolder) {
        host.files.unlink(at);
        return;
      }
      if (recursive !== true) throw fileError('EISDIR', 'rm', at);
      for (const name of host.files.list(at)) sync.rmSync(posix.join(at, name), options);
      host.files.removeFolder(at);
    },
  };

  function withOpenFile<T>(file: unknown, flags: string, use: (fd: number) => T, mode?: number): T {
    if (typeof file === 'number') return use(file);
    const fd = host.files.open(pathOf(file), flags, mode);
    try {
      return use(fd);
    } finally {
      host.files.close(fd);
    }
  }

  // --- the same with callbacks and promises

  const promised =
    (name: string, call: Call) =>
    (...args: unknown[]): Promise<unknown> =>
      new Promise((resolve, reject) => {
        const kind = SYNCS.test(name) ? 'fsync' : WRITES.test(name) ? 'write' : 'read';
        const go = (): void => {
          try {
            resolve(Reflect.apply(call, null, args));
          } catch (error) {
            reject(error);
          }
        };
        // Standard output does not wait for the disk.
        if (args[0] === 1 || args[0] === 2) go();
        else host.files.later(kind, go);
      });

  const callbacks: Record<string, unknown> = {};
  const promises: Record<string, (...args: unknown[]) => Promise<unknown>> = {};
  for (const [full, call] of Object.entries(sync)) {
    const name = full.slice(0, -'Sync'.length);
    const run = promised(name, call as Call);
    promises[name] = run;
    const withCallback = (...args: unknown[]): void => {
      const done = args.pop() as (error: unknown, ...results: unknown[]) => void;
      const hasBuffer = name === 'read' || name.startsWith('write');
      run(...args).then(
        (result) => process.nextTick(done, null, result, ...(hasBuffer ? [args[1]] : [])),
        (error) => process.nextTick(done, error),
      );
    };

    callbacks[name] = withCallback;
    if (name !== 'read' && name !== 'write') continue;
    const both = async (...args: unknown[]) => ({
      [name === 'read' ? 'bytesRead' : 'bytesWritten']: await run(...args),
      buffer: args[1],
    });
    Object.defineProperty(withCallback, promisify.custom, { value: both });
  }
  callbacks.exists = (path: unknown, done: (isThere: boolean) => void) =>
    void promises.exists!(path).then((isThere) => done(isThere === true));

  const streams = {
    createReadStream: (path: unknown, options?: Options) =>
      realFs.createReadStream(pathOf(path), { ...optionsOf(options), fs: callbacks } as never),
    createWriteStream: (path: unknown, options?: Options) =>
      realFs.createWriteStream(pathOf(path), { ...optionsOf(options), fs: callbacks } as never),
  };

  /** An open file, as `fs.promises.open` returns it. */
  const handleOf = (fd: number) => {
    const on =
      (name: string) =>
      (...args: unknown[]) =>
        promises[name]!(fd, ...args);
    const withBuffer = (name: 'read' | 'write') =>
      (callbacks[name] as unknown as Record<symbol, Call>)[promisify.custom]!;
    const close = on('close');
    return {
      fd,
      close,
      [Symbol.asyncDispose ?? Symbol.for('nodejs.asyncDispose')]: close,
      readFile: on('readFile'),
      writeFile: on('writeFile'),
      appendFile: on('writeFile'),
      sync: on('fsync'),
      datasync: on('fdatasync'),
      truncate: on('ftruncate'),
      stat: on('fstat'),
      read: (...args: never[]) => withBuffer('read')(...([fd, ...args] as never[])),
      write: (...args: never[]) => withBuffer('write')(...([fd, ...args] as never[])),
      createReadStream: (options?: Options) =>
        streams.createReadStream('', { ...optionsOf(options), fd }),
      createWriteStream: (options?: Options) =>
        streams.createWriteStream('', { ...optionsOf(options), fd }),
      readLines: (options?: Options) =>
        createInterface({ input: streams.createReadStream('', { ...optionsOf(options), fd }) }),
    };
  };
  const open = async (...args: unknown[]) => handleOf((await promises.open!(...args)) as number);
  const { constants } = realFs;
  return {
    ...sync,
    ...callbacks,
    ...streams,
    constants,
    promises: { ...promises, open, constants },
  };
}
