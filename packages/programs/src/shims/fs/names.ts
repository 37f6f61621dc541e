/** The functions of `fs` that list, create, rename and remove names. */
import { posix } from 'node:path';
import { assertInteger, assertType, invalidValue } from '../../kernel/errors.ts';
import { type Code, codeOf, fileError } from '../../kernel/files/errors.ts';
import type { Kind } from '../../kernel/files/inode.ts';
import type { ThreadHost } from '../thread-host.ts';
import {
  booleanOf,
  encoded,
  flagsOf,
  MAX_INT32,
  MAX_UINT32,
  modeOf,
  type Options,
  optionsOf,
  pathOf,
  strictBooleanOf,
  systemError,
} from './arguments.ts';
import { direntOf } from './stats.ts';
import type { Caller, Steps } from './steps.ts';

const LETTERS = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789';
const LINK_TYPES: readonly unknown[] = ['dir', 'file', 'junction'];

/** Runs a system call, and returns the code of its error or null. */
function attempt(call: () => void): Code | null {
  try {
    call();
    return null;
  } catch (error) {
    return codeOf(error);
  }
}

// --- links

export function* rename({ host }: Caller, from: unknown, to: unknown): Steps {
  const paths = [pathOf(from, 'oldPath'), pathOf(to, 'newPath')] as const;
  yield 'write';
  host.files.paths.rename(...paths);
}

export function* link({ host }: Caller, from: unknown, to: unknown): Steps {
  const paths = [pathOf(from, 'existingPath'), pathOf(to, 'newPath')] as const;
  yield 'write';
  host.files.paths.link(...paths);
}

export function* symlink({ host }: Caller, target: unknown, path: unknown, type?: unknown): Steps {
  const paths = [pathOf(target, 'target'), pathOf(path)] as const;
  if (type != null && !LINK_TYPES.includes(type)) {
    throw invalidValue('type', type, "must be one of: 'dir', 'file', 'junction', null, undefined");
  }
  yield 'write';
  host.files.paths.symlink(...paths);
}

export function* readlink(
  { host }: Caller,
  link: unknown,
  given?: unknown,
): Steps<string | Buffer> {
  const [options, path] = [optionsOf(given), pathOf(link)];
  yield 'read';
  const { kind, target } = host.files.paths.get(path, 'readlink', false);
  if (kind !== 'link') throw fileError('EINVAL', 'readlink', path);
  return encoded(target, options);
}

export function* nativeRealpath(
  { host }: Caller,
  file: unknown,
  given?: unknown,
): Steps<string | Buffer> {
  const [options, path] = [optionsOf(given), pathOf(file)];
  yield 'read';
  return encoded(host.files.paths.realpath(path), options);
}

/** Unlike the system's, Node's own version removes `..` before it follows links. */
export function* realpath(
  { host }: Caller,
  file: unknown,
  given?: unknown,
): Steps<string | Buffer> {
  const options = optionsOf(given);
  const path = posix.resolve(host.state.cwd, pathOf(file instanceof URL ? file : String(file)));
  yield 'read';

  const { paths } = host.files;
  const follow = (folder: string, name: string): string => {
    const at = posix.join(folder, name);
    if (paths.get(at, 'lstat', false).kind !== 'link') return at;
    paths.get(at, 'stat');
    return paths.realpath(at);
  };
  return encoded(path.split('/').reduce(follow, '/'), options);
}

export function* unlink({ host }: Caller, given: unknown): Steps {
  const path = pathOf(given);
  yield 'write';
  host.files.paths.unlink(path);
}

// --- folders

export interface Listed {
  readonly name: string;
  readonly kind: Kind;
  readonly folder: string;
  /** From the listed folder. */
  readonly relative: string;
}

/** Lists a folder, and with `recursive` those below it, level by level. */
export function* listed(
  host: ThreadHost,
  path: string,
  options: Options,
  follows: boolean,
): Steps<Listed[]> {
  const found: Listed[] = [];
  const folders = [{ folder: path, prefix: '' }];
  for (const { folder, prefix } of folders) {
    yield 'read';
    const { paths } = host.files;
    for (const [name, { kind }] of paths.list(folder)) {
      found.push({ name, kind, folder, relative: prefix + name });
      if (!options.recursive) continue;
      const below = posix.join(folder, name);
      if (paths.find(below, follows)?.kind !== 'folder') continue;
      folders.push({ folder: below, prefix: `${prefix}${name}/` });
    }
  }
  return found;
}

export function* readdir({ host }: Caller, path: unknown, given?: unknown): Steps<unknown[]> {
  const options = optionsOf(given);
  if (options.recursive !== null) booleanOf(options, 'recursive');
  const entries = yield* listed(host, pathOf(path), options, true);
  return options.withFileTypes
    ? entries.map(({ name, kind, folder }) => direntOf(encoded(name, options), kind, folder))
    : entries.map(({ relative }) => encoded(relative, options));
}

export function* mkdir(
  { host, form }: Caller,
  folder: unknown,
  given?: unknown,
): Steps<string | undefined> {
  const isMode = typeof given === 'number' || typeof given === 'string';
  const options = isMode ? { mode: given } : ((given ?? {}) as Options);
  const path = pathOf(folder);
  const [isRecursive, mode] = [booleanOf(options, 'recursive'), modeOf(options.mode, 0o777)];
  yield 'write';

  const { paths } = host.files;
  if (!isRecursive) return void paths.mkdir(path, mode);
  let first: string | undefined;
  const make = (at: string): Code | null => {
    let code = attempt(() => paths.mkdir(at, mode));
    const parent = at.slice(0, Math.max(0, at.lastIndexOf('/')));
    if (code === 'ENOENT' && parent !== '')
      code = make(parent) ?? attempt(() => paths.mkdir(at, mode));
    if (code === null) first ??= at;
    if (code !== 'EEXIST') return code;

    if (paths.find(at)?.kind === 'folder') return null;
    if (at !== path && form !== 'sync') return 'ENOTDIR';
    return attempt(() => paths.get(at, 'stat')) ?? (at === path ? 'EEXIST' : 'ENOTDIR');
  };
  const code = make(path);
  if (code !== null) throw fileError(code, 'mkdir', path);
  return first;
}

/** Calls `create` with random names until one is free, and returns that name. */
function* temporary(
  { host }: Caller,
  [start, given]: readonly unknown[],
  syscall: string,
  create: (path: string) => void,
): Steps<string | Buffer> {
  const [options, prefix] = [optionsOf(given), pathOf(start, 'prefix')];
  yield 'write';
  for (;;) {
    const letters = Array.from({ length: 6 }, () => LETTERS[host.chance() % LETTERS.length]);
    const path = prefix + letters.join('');
    const code = attempt(() => create(path));
    if (code === null) return encoded(path, options);
    if (code !== 'EEXIST') throw fileError(code, syscall, `${prefix}XXXXXX`);
  }
}

export function mkdtemp(caller: Caller, ...args: unknown[]): Steps<string | Buffer> {
  return temporary(caller, args, 'mkdtemp', (path) => caller.host.files.paths.mkdir(path, 0o700));
}

export interface TemporaryFile {
  readonly path: string | Buffer;
  readonly fd: number;
}

export function* mkstemp(caller: Caller, prefix: unknown, given?: unknown): Steps<TemporaryFile> {
  const { host } = caller;
  const args = [prefix, Buffer.isBuffer(prefix) ? 'buffer' : given];
  let fd = -1;
  const path = yield* temporary(caller, args, 'mkstemp', (name) => {
    fd = host.files.descriptors.open(name, flagsOf('wx+'), 0o600, host);
  });
  return { path, fd };
}

// --- removing

/** Removes one name per step, and tries again if other code adds one meanwhile. */
function* removeAll(host: ThreadHost, path: string, retries: number): Steps {
  yield 'write';
  const kind = host.files.paths.find(path, false)?.kind;
  if (kind === undefined) return;
  if (kind !== 'folder') return host.files.paths.unlink(path);

  for (let left = retries; ; left -= 1) {
    const code = attempt(() => host.files.paths.rmdir(path));
    if (code === null || code === 'ENOENT') return;
    if (code !== 'ENOTEMPTY' || left < 0) throw fileError(code, 'rmdir', path);
    for (const [name] of host.files.paths.list(path)) {
      yield* removeAll(host, `${path}/${name}`, retries);
    }
    yield 'write';
  }
}

export function* rm({ host }: Caller, file: unknown, given: unknown = {}): Steps {
  const path = pathOf(file);
  assertType('options', given, 'object');
  const options = given as Options;
  const { retryDelay = 0, maxRetries = 0 } = options;
  const isRecursive = strictBooleanOf(options, 'recursive');
  assertInteger('options.retryDelay', retryDelay, 0, MAX_INT32);
  assertInteger('options.maxRetries', maxRetries, 0, MAX_UINT32);
  const isForced = strictBooleanOf(options, 'force');
  yield 'read';

  const { paths } = host.files;
  if (isForced && attempt(() => paths.get(path, 'lstat', false)) === 'ENOENT') return;
  if (paths.get(path, 'lstat', false).kind === 'folder' && !isRecursive) {
    const failure = { code: 'EISDIR', message: 'is a directory', syscall: 'rm', path } as const;
    throw systemError('ERR_FS_EISDIR', 'Path is a directory', failure);
  }
  yield* removeAll(host, path, maxRetries);
}

export function* rmdir({ host }: Caller, folder: unknown, given: unknown = {}): Steps {
  const path = pathOf(folder);
  const { recursive } = (given ?? {}) as Options;
  if (recursive !== undefined) {
    throw invalidValue('options.recursive', recursive, 'is no longer supported');
  }
  assertType('options', given, 'object');
  yield 'write';
  host.files.paths.rmdir(path);
}
