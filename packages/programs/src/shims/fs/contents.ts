/** The functions of `fs` that open, read and write files. */
import { FS_CONSTANTS } from '../../kernel/constants.ts';
import {
  assertInteger,
  assertType,
  invalidType,
  invalidValue,
  outOfRange,
} from '../../kernel/errors.ts';
import { codeOf, fileError } from '../../kernel/files/errors.ts';
import { notSimulated } from '../../loader/refusal.ts';
import type { ThreadHost } from '../thread-host.ts';
import {
  booleanOf,
  bytesOf,
  descriptorOf,
  flagsOf,
  modeBitsOf,
  modeOf,
  type Options,
  optionsOf,
  pathOf,
  throwIfAborted,
  viewOf,
} from './arguments.ts';
import type { Caller, Steps } from './steps.ts';

const { COPYFILE_EXCL, COPYFILE_FICLONE_FORCE, O_CREAT, O_EXCL, O_RDONLY, O_RDWR, O_WRONLY } =
  FS_CONSTANTS;

/** Node reads and writes whole files in parts of this size. */
const CHUNK_BYTES = 512 * 1024;
const DEFAULT_READ_BYTES = 16 * 1024;
const ENDLESS: ReadonlySet<string> = new Set(['zero', 'random', 'urandom']);

/** The number of bytes that a call has read or written, and the data that it was given. */
export type Transfer = readonly [bytes: number, data: unknown];

// --- descriptors

export function* open(
  { host }: Caller,
  path: unknown,
  flags?: unknown,
  mode?: unknown,
): Steps<number> {
  const [name, bits, permissions] = [pathOf(path), flagsOf(flags), modeOf(mode, 0o666)];
  yield bits & O_CREAT ? 'write' : 'read';
  return host.files.descriptors.open(name, bits, permissions, host);
}

export function* close({ host }: Caller, given: unknown): Steps {
  const fd = descriptorOf(given);
  yield 'read';
  host.files.descriptors.close(fd);
}

const syncing = (syscall: string) =>
  function* sync({ host }: Caller, given: unknown): Steps {
    const fd = descriptorOf(given);
    yield 'fsync';
    host.files.descriptors.sync(fd, syscall);
  };

export const fsync = syncing('fsync');
export const fdatasync = syncing('fdatasync');

export function* ftruncate({ host }: Caller, given: unknown, size: unknown = 0): Steps {
  const fd = descriptorOf(given);
  assertInteger('len', size);
  yield 'write';
  host.files.descriptors.truncate(fd, Math.max(0, size));
}

// --- reading

function readPositionOf(position: unknown): number | null {
  if (position === null || position === undefined) return null;
  if (typeof position === 'number') assertInteger('position', position, -1);
  else if (typeof position !== 'bigint') {
    throw invalidType('position', 'of type bigint or integer', position);
  } else if (position < -1n || position >= 2n ** 63n) {
    throw outOfRange('position', `>= -1 && <= ${2n ** 63n - 1n}`, position);
  }
  return position < 0 ? null : Number(position);
}

/** Other values mean the current position. */
const loosePositionOf = (position: unknown): number | null =>
  Number.isSafeInteger(position) && (position as number) >= 0 ? (position as number) : null;

/** Returns buffer, offset, length and position, from the forms that Node accepts. */
function readArgumentsOf({ form }: Caller, args: readonly unknown[]): readonly unknown[] {
  const [first, second] = args;
  const hasBuffer =
    form === 'sync' || ArrayBuffer.isView(first) || (form === 'callback' && args.length > 1);
  if (hasBuffer && args.length > 2 && (typeof second !== 'object' || second === null)) return args;
  if (hasBuffer && form === 'promise' && typeof second === 'number') return args;

  const options = (hasBuffer ? second : first) ?? {};
  assertType('options', options, 'object');
  const { buffer = Buffer.alloc(hasBuffer ? 0 : DEFAULT_READ_BYTES), ...range } =
    options as Options;
  return [hasBuffer ? first : buffer, range.offset, range.length, range.position];
}

export function* read(caller: Caller, given: unknown, ...args: unknown[]): Steps<Transfer> {
  const fd = descriptorOf(given);
  const [buffer, start, count, at] = readArgumentsOf(caller, args);
  if (!ArrayBuffer.isView(buffer)) {
    throw invalidType('buffer', 'an instance of Buffer, TypedArray, or DataView', buffer);
  }
  const offset = start ?? 0;
  assertInteger('offset', offset, 0);
  const room = buffer.byteLength - offset;
  const isAll = count === undefined || (count === null && caller.form === 'promise');
  const length = isAll ? room : (count as number) | 0;
  if (length === 0) return [0, buffer];

  if (buffer.byteLength === 0)
    throw invalidValue('buffer', buffer, 'is empty and cannot be written');
  if (length < 0) throw outOfRange('length', '>= 0', length);
  if (length > room) throw outOfRange('length', `<= ${room}`, length);
  const position = readPositionOf(at);

  yield 'read';
  const bytes = caller.host.files.descriptors.read(fd, length, position);
  viewOf(buffer).set(bytes, offset);
  return [bytes.length, buffer];
}

function viewsOf(buffers: unknown): Uint8Array[] {
  if (Array.isArray(buffers) && buffers.every(ArrayBuffer.isView)) return buffers.map(viewOf);
  throw invalidType('buffers', 'an ArrayBufferView[]', buffers);
}

export function* readv(
  { host }: Caller,
  given: unknown,
  buffers: unknown,
  at?: unknown,
): Steps<Transfer> {
  const fd = descriptorOf(given);
  const views = viewsOf(buffers);
  yield 'read';

  const total = views.reduce((sum, { length }) => sum + length, 0);
  const bytes = host.files.descriptors.read(fd, total, loosePositionOf(at));
  let offset = 0;
  for (const view of views) {
    view.set(bytes.subarray(offset, offset + view.length));
    offset += view.length;
  }
  return [bytes.length, buffers];
}

// --- writing

function* writeBytes(host: ThreadHost, fd: number, bytes: Uint8Array, at?: unknown): Steps {
  const output = host.files.descriptors.outputOf(fd);
  if (output !== null) {
    // Standard output does not wait for the disk.
    host.write(output, Buffer.from(bytes).toString());
    return;
  }
  yield host.files.descriptors.isSynchronous(fd) ? 'fsync' : 'write';
  host.files.descriptors.write(fd, bytes, loosePositionOf(at));
}

export function* write(
  { host }: Caller,
  given: unknown,
  data: unknown,
  ...args: unknown[]
): Steps<Transfer> {
  const fd = descriptorOf(given);
  if (!ArrayBuffer.isView(data)) {
    const [position, encoding] = args;
    const bytes = bytesOf('buffer', data, Buffer.isEncoding(encoding as string) && encoding);
    const { length } = data as string;
    if (encoding === 'hex' && length % 2 !== 0) {
      throw invalidValue('encoding', encoding, `is invalid for data of length ${length}`);
    }
    yield* writeBytes(host, fd, bytes, position);
    return [bytes.length, data];
  }

  const named = typeof args[0] === 'object' ? (args[0] as Options | null) : null;
  const [start, count, position] = named ? [named.offset, named.length, named.position] : args;
  const offset = start ?? 0;
  assertInteger('offset', offset, 0);
  const room = data.byteLength - offset;
  const length = typeof count === 'number' ? count : room;
  if (room < 0) throw outOfRange('offset', `<= ${data.byteLength}`, offset);
  if (length > room) throw outOfRange('length', `<= ${room}`, length);
  if (length < 0) throw outOfRange('length', '>= 0', length);
  assertInteger('length', length, 0, 2 ** 31 - 1);

  yield* writeBytes(host, fd, viewOf(data).subarray(offset, offset + length), position);
  return [length, data];
}

export function* writev(
  { host }: Caller,
  given: unknown,
  buffers: unknown,
  at?: unknown,
): Steps<Transfer> {
  const fd = descriptorOf(given);
  const views = viewsOf(buffers);
  const bytes = Buffer.concat(views);
  if (views.length > 0) yield* writeBytes(host, fd, bytes, at);
  return [bytes.length, buffers];
}

// --- whole files

/** Opens and closes the file around `use`, unless it is given as a descriptor. */
function* withFile<T>(
  caller: Caller,
  file: unknown,
  options: Options,
  use: (fd: number) => Steps<T>,
): Steps<T> {
  const { host, form } = caller;
  const isOpen = typeof file === 'number' && (file | 0) === file;
  if (!isOpen) pathOf(file);
  if (form !== 'sync' && (options.signal as AbortSignal | undefined)?.aborted) {
    yield 'read';
    throwIfAborted(options);
  }
  if (isOpen) return yield* use(descriptorOf(file));

  const fd = yield* open(caller, file, options.flag, options.mode);
  try {
    return yield* use(fd);
  } finally {
    host.files.descriptors.close(fd);
  }
}

function* readAll({ host, form }: Caller, fd: number, options: Options): Steps<Buffer> {
  const parts: Buffer[] = [];
  for (;;) {
    yield 'read';
    if (form !== 'sync') throwIfAborted(options);
    const { descriptors } = host.files;
    const { kind, target } = descriptors.get(fd, 'fstat').inode;
    if (kind === 'device' && ENDLESS.has(target)) throw notSimulated(`reads all of /dev/${target}`);

    const part = Buffer.from(descriptors.read(fd, CHUNK_BYTES, null));
    parts.push(part);
    if (part.length < CHUNK_BYTES) return parts.length === 1 ? part : Buffer.concat(parts);
  }
}

export function* readFile(caller: Caller, file: unknown, given?: unknown): Steps<Buffer | string> {
  const options = optionsOf(given);
  const bytes = yield* withFile(caller, file, options, (fd) => readAll(caller, fd, options));
  return options.encoding ? bytes.toString(options.encoding as BufferEncoding) : bytes;
}

function* writeAll({ host, form }: Caller, fd: number, bytes: Uint8Array, options: Options): Steps {
  const size = host.files.descriptors.outputOf(fd) === null ? CHUNK_BYTES : bytes.length;
  for (let offset = 0; offset < bytes.length; offset += size) {
    if (form !== 'sync' && offset > 0) throwIfAborted(options);
    yield* writeBytes(host, fd, bytes.subarray(offset, offset + size));
  }
}

function isIterable(data: unknown): data is Iterable<unknown> | AsyncIterable<unknown> {
  if (typeof data !== 'object' || data === null || ArrayBuffer.isView(data)) return false;
  return Symbol.iterator in data || Symbol.asyncIterator in data;
}

function* writeEach(
  caller: Caller,
  fd: number,
  data: Iterable<unknown> | AsyncIterable<unknown>,
  options: Options,
): Steps {
  const parts = (async function* each() {
    yield* data;
  })();
  try {
    for (;;) {
      const { done, value } = (yield parts.next()) as IteratorResult<unknown>;
      if (done) return;
      const encoding = (options.encoding || 'utf8') as BufferEncoding;
      throwIfAborted(options);
      const bytes = ArrayBuffer.isView(value)
        ? viewOf(value)
        : Buffer.from(value as string, encoding);
      yield* writeAll(caller, fd, bytes, options);
    }
  } finally {
    yield parts.return();
  }
}

const writing = (defaultFlag: string) =>
  function* writeWhole(caller: Caller, file: unknown, data: unknown, given?: unknown): Steps {
    const own = optionsOf(given);
    const options: Options = { ...own, flag: own.flag || defaultFlag, flush: own.flush ?? false };
    const flushes = booleanOf(options, 'flush');
    const isStream = caller.form === 'promise' && isIterable(data);
    const source = isStream ? data : bytesOf('data', data, options.encoding);

    yield* withFile(caller, file, options, function* writeTo(fd) {
      if (caller.form !== 'sync') throwIfAborted(options);
      // Only here does Node write no bytes, which fails if the file is not open for writing.
      const writesEmpty = caller.form === 'callback' && (flushes || typeof file === 'number');
      if (writesEmpty && (source as Uint8Array).length === 0)
        yield* writeBytes(caller.host, fd, source as Uint8Array);
      if (source instanceof Uint8Array) yield* writeAll(caller, fd, source, options);
      else yield* writeEach(caller, fd, source, options);
      if (flushes) yield* fsync(caller, fd);
      // Closing is a step of its own, so the new contents are visible before the call ends.
      if (fd !== file) yield 'read';
    });
  };

export const writeFile = writing('w');
export const appendFile = writing('a');

export function* truncate(caller: Caller, file: unknown, size: unknown = 0): Steps {
  assertInteger('len', size);
  yield* withFile(caller, file, { flag: O_RDWR }, (fd) => ftruncate(caller, fd, size));
}

export function* copyFile(caller: Caller, source: unknown, target: unknown, how?: unknown): Steps {
  const [from, to, bits] = [pathOf(source, 'src'), pathOf(target, 'dest'), modeBitsOf(how)];
  const { host } = caller;
  const flag = O_WRONLY | O_CREAT | (bits & COPYFILE_EXCL ? O_EXCL : 0);

  function* copy(input: number, output: number): Steps {
    const [original, copied] = [input, output].map(
      (fd) => host.files.descriptors.get(fd, 'fstat').inode,
    );
    if (original === copied) return;
    try {
      if (copied!.size > 0) host.files.descriptors.truncate(output, 0);
      if (copied!.kind === 'file') host.files.paths.change(copied!, { mode: original!.mode });
      if (bits & COPYFILE_FICLONE_FORCE) throw fileError('ENOTSUP', 'copyfile');
      yield* writeAll(caller, output, yield* readAll(caller, input, {}), {});
    } catch (error) {
      // As libuv does, so that no partial copy stays.
      if (host.files.paths.find(to, false) !== null) host.files.paths.unlink(to);
      throw error;
    }
  }

  try {
    yield* withFile(caller, from, { flag: O_RDONLY }, (input) =>
      withFile(caller, to, { flag }, (output) => copy(input, output)),
    );
  } catch (error) {
    throw fileError(codeOf(error), 'copyfile', from, to);
  }
}
