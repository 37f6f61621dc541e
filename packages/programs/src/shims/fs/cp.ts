/** `fs.cp`, which copies a tree file by file. */
import { posix } from 'node:path';
import { types } from 'node:util';
import { assertType, codedError } from '../../kernel/errors.ts';
import type { Code } from '../../kernel/files/errors.ts';
import type { Inode } from '../../kernel/files/inode.ts';
import { modeBitsOf, type Options, pathOf, strictBooleanOf, systemError } from './arguments.ts';
import { copyFile } from './contents.ts';
import { mkdir, symlink, unlink } from './names.ts';
import type { Caller, Steps } from './steps.ts';

const REFUSALS = {
  EINVAL: ['EINVAL', 'Invalid src or dest'],
  EEXIST: ['EEXIST', 'Target already exists'],
  DIR_TO_NON_DIR: ['EISDIR', 'Cannot overwrite non-directory with directory'],
  NON_DIR_TO_DIR: ['ENOTDIR', 'Cannot overwrite directory with non-directory'],
  SOCKET: ['EINVAL', 'Cannot copy a socket file'],
  SYMLINK_TO_SUBDIRECTORY: ['EINVAL', 'Cannot overwrite symlink in subdirectory of self'],
} as const satisfies Record<string, readonly [Code, string]>;

function refusal(name: keyof typeof REFUSALS, path: string, message: string): Error {
  const [code, summary] = REFUSALS[name];
  return systemError(`ERR_FS_CP_${name}`, summary, { code, message, syscall: 'cp', path });
}

function settingsOf(given: unknown = {}) {
  assertType('options', given, 'object');
  const options = given as Options;
  if (options.filter !== undefined) assertType('options.filter', options.filter, 'function');
  const settings = {
    follows: strictBooleanOf(options, 'dereference'),
    failsIfExists: strictBooleanOf(options, 'errorOnExist'),
    overwrites: strictBooleanOf(options, 'force', true),
    keepsTimes: strictBooleanOf(options, 'preserveTimestamps'),
    isRecursive: strictBooleanOf(options, 'recursive'),
    keepsTargets: strictBooleanOf(options, 'verbatimSymlinks'),
    mode: modeBitsOf(options.mode),
    filter: options.filter as ((from: string, to: string) => unknown) | undefined,
  };
  if (!settings.follows || !settings.keepsTargets) return settings;
  const message =
    'Option "dereference" cannot be used in combination with option "verbatimSymlinks"';
  throw codedError(TypeError, 'ERR_INCOMPATIBLE_OPTION_PAIR', message);
}

const isWithin = (path: string, folder: string): boolean => `${path}/`.startsWith(`${folder}/`);

class Copy {
  readonly #caller: Caller;
  readonly #settings: ReturnType<typeof settingsOf>;

  constructor(caller: Caller, options: unknown) {
    this.#caller = caller;
    this.#settings = settingsOf(options);
  }

  get #paths() {
    return this.#caller.host.files.paths;
  }

  #absolute(...parts: string[]): string {
    return posix.resolve(this.#caller.host.state.cwd, ...parts);
  }

  *any(from: string, to: string): Steps {
    yield 'read';
    if (!(yield* this.#isWanted(from, to))) return;
    const { follows } = this.#settings;
    const source = this.#paths.get(from, follows ? 'stat' : 'lstat', follows);
    const existing = this.#paths.find(to, follows);
    this.#check(from, to, source, existing);

    const folder = posix.dirname(to);
    if (this.#paths.find(folder) === null) yield* mkdir(this.#caller, folder, { recursive: true });
    if (source.kind === 'folder') yield* this.#folder(from, to, source, existing);
    else if (source.kind === 'link') yield* this.#link(from, to, source, existing);
    else yield* this.#file(from, to, source, existing);
  }

  *#isWanted(from: string, to: string): Steps<boolean> {
    const { filter } = this.#settings;
    const answer = filter === undefined || filter(from, to);
    if (!types.isPromise(answer)) return Boolean(answer);
    if (this.#caller.form !== 'sync') return Boolean(yield answer);
    const message =
      'Expected boolean to be returned from the "filter" function but got an instance of Promise.';
    throw codedError(TypeError, 'ERR_INVALID_RETURN_VALUE', message);
  }

  #check(from: string, to: string, source: Inode, existing: Inode | null): void {
    const isFolder = source.kind === 'folder';
    if (source.kind === 'socket') throw refusal('SOCKET', to, `cannot copy a socket file: ${to}`);
    if (source === existing) throw refusal('EINVAL', to, 'src and dest cannot be the same');
    if (existing !== null && isFolder !== (existing.kind === 'folder')) {
      throw isFolder
        ? refusal(
            'DIR_TO_NON_DIR',
            to,
            `cannot overwrite non-directory ${to} with directory ${from}`,
          )
        : refusal(
            'NON_DIR_TO_DIR',
            to,
            `cannot overwrite directory ${to} with non-directory ${from}`,
          );
    }

    const target = this.#paths.find(from);
    if (target?.kind !== 'folder') return;
    for (let at = posix.dirname(this.#absolute(to)); at !== '/'; at = posix.dirname(at)) {
      if (!isFolder || this.#paths.find(at) !== target) continue;
      throw refusal('EINVAL', to, `cannot copy ${from} to a subdirectory of self ${to}`);
    }
  }

  *#folder(from: string, to: string, source: Inode, existing: Inode | null): Steps {
    if (!this.#settings.isRecursive) {
      const message = `${from} is a directory (not copied)`;
      const failure = { code: 'EISDIR', message, syscall: 'cp', path: from } as const;
      throw systemError('ERR_FS_EISDIR', 'Path is a directory', failure);
    }
    const { overwrites, failsIfExists } = this.#settings;
    if (existing === null) yield* mkdir(this.#caller, to);
    else if (failsIfExists && !overwrites) throw refusal('EEXIST', to, `${to} already exists`);
    for (const [name] of this.#paths.list(from, 'opendir')) {
      yield* this.any(posix.join(from, name), posix.join(to, name));
    }
    if (existing === null) this.#paths.change(this.#paths.get(to, 'chmod'), { mode: source.mode });
  }

  *#file(from: string, to: string, { atime, mtime }: Inode, existing: Inode | null): Steps {
    const { overwrites, failsIfExists, keepsTimes, mode } = this.#settings;
    if (existing !== null && !overwrites) {
      if (failsIfExists) throw refusal('EEXIST', to, `${to} already exists`);
      return;
    }
    if (existing !== null) yield* unlink(this.#caller, to);
    yield* copyFile(this.#caller, from, to, mode);
    if (keepsTimes) this.#paths.change(this.#paths.get(to, 'utime'), { atime, mtime });
  }

  *#link(from: string, to: string, source: Inode, existing: Inode | null): Steps {
    const { keepsTargets } = this.#settings;
    const target = keepsTargets
      ? source.target
      : this.#absolute(posix.dirname(from), source.target);

    if (existing?.kind === 'link') {
      const old = this.#absolute(posix.dirname(to), existing.target);
      const isFolder = this.#paths.find(from)?.kind === 'folder';
      if (isFolder && isWithin(old, target)) {
        throw refusal('EINVAL', to, `cannot copy ${target} to a subdirectory of self ${old}`);
      }
      if (isFolder && isWithin(target, old)) {
        throw refusal('SYMLINK_TO_SUBDIRECTORY', to, `cannot overwrite ${old} with ${target}`);
      }
      yield* unlink(this.#caller, to);
    }
    yield* symlink(this.#caller, target, to);
  }
}

export function* cp(caller: Caller, from: unknown, to: unknown, options?: unknown): Steps {
  yield* new Copy(caller, options).any(pathOf(from, 'src'), pathOf(to, 'dest'));
}
