/** The functions of `fs` that read and change the metadata of files. */
import { FS_CONSTANTS } from '../../kernel/constants.ts';
import { assertInteger, assertSignal } from '../../kernel/errors.ts';
import { codeOf, fileError } from '../../kernel/files/errors.ts';
import type { Inode } from '../../kernel/files/inode.ts';
import type { Attributes } from '../../kernel/files/paths.ts';
import {
  descriptorOf,
  MAX_UINT32,
  modeBitsOf,
  modeOf,
  type Options,
  pathOf,
  secondsOf,
  throwIfAborted,
} from './arguments.ts';
import { type Stats, statsOf } from './stats.ts';
import type { Call, Caller, Steps } from './steps.ts';

const EXT4 = 0xef53;
const BLOCK_BYTES = 4096;
const INODES = 1_000_000;

/** The prefix of a system call: `l` does not follow a link, and `f` takes a descriptor. */
type Prefix = '' | 'l' | 'f';

/** Checks the argument, and returns a function that looks the file up. */
function lookUp({ host }: Caller, prefix: Prefix, name: string, file: unknown): () => Inode {
  const key = prefix === 'f' ? descriptorOf(file) : pathOf(file);
  return () =>
    typeof key === 'number'
      ? host.files.descriptors.get(key, prefix + name).inode
      : host.files.paths.get(key, prefix + name, prefix === '');
}

const reading = (prefix: Prefix) =>
  function* stat(caller: Caller, file: unknown, options?: unknown): Steps<Stats | undefined> {
    const find = lookUp(caller, prefix, 'stat', file);
    const { throwIfNoEntry, signal } = (options ?? {}) as Options;
    const isSync = caller.form === 'sync';
    // Node's asynchronous `lstat` ignores the option.
    const mayLack = throwIfNoEntry === false && (isSync || prefix === '');
    if (!isSync) assertSignal('options.signal', signal);
    yield 'read';
    if (!isSync) throwIfAborted({ signal });
    try {
      return statsOf(find(), options);
    } catch (error) {
      if (mayLack && ['ENOENT', 'ENOTDIR'].includes(codeOf(error))) return undefined;
      throw error;
    }
  };

const changing = (prefix: Prefix, name: string, parse: (...args: unknown[]) => Attributes): Call =>
  function* change(caller, file, ...args) {
    const find = lookUp(caller, prefix, name, file);
    const attributes = parse(...args);
    yield 'write';
    caller.host.files.paths.change(find(), attributes);
  };

const parseMode = (mode: unknown): Attributes => ({ mode: modeOf(mode) & 0o7777 });

function parseOwner(uid: unknown, gid: unknown): Attributes {
  assertInteger('uid', uid, -1, MAX_UINT32);
  assertInteger('gid', gid, -1, MAX_UINT32);
  const isSet = (id: number): boolean => id >>> 0 !== MAX_UINT32;
  return { ...(isSet(uid) && { uid }), ...(isSet(gid) && { gid }) };
}

function parseTimes(atime: unknown, mtime: unknown): Attributes {
  const millisOf = (time: unknown, name: string): number =>
    Math.round(secondsOf(time, name) * 1e6) / 1000;
  return { atime: millisOf(atime, 'atime'), mtime: millisOf(mtime, 'mtime') };
}

export const stat = reading('');
export const lstat = reading('l');
export const fstat = reading('f');
export const chmod = changing('', 'chmod', parseMode);
export const fchmod = changing('f', 'chmod', parseMode);
export const chown = changing('', 'chown', parseOwner);
export const lchown = changing('l', 'chown', parseOwner);
export const fchown = changing('f', 'chown', parseOwner);
export const utimes = changing('', 'utime', parseTimes);
export const lutimes = changing('l', 'utime', parseTimes);
export const futimes = changing('f', 'utime', parseTimes);

/** Root may do everything, except run a file that nobody may run. */
export function* access({ host }: Caller, given: unknown, how?: unknown): Steps {
  const [path, bits] = [pathOf(given), modeBitsOf(how)];
  yield 'read';
  const { kind, mode } = host.files.paths.get(path, 'access');
  const isDenied = bits & FS_CONSTANTS.X_OK && kind !== 'folder' && (mode & 0o111) === 0;
  if (isDenied) throw fileError('EACCES', 'access', path);
}

export function* statfs(caller: Caller, path: unknown, options?: unknown): Steps<object> {
  const find = lookUp(caller, '', 'statfs', path);
  yield 'read';
  find();

  const { free, all } = caller.host.files.space;
  const whole = (options as Options | undefined)?.bigint === true ? BigInt : Number;
  const available = whole(Math.floor(free / BLOCK_BYTES));
  return {
    type: whole(EXT4),
    bsize: whole(BLOCK_BYTES),
    frsize: whole(BLOCK_BYTES),
    blocks: whole(all / BLOCK_BYTES),
    bfree: available,
    bavail: available,
    files: whole(INODES),
    ffree: whole(INODES),
  };
}
