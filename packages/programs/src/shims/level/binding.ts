/**
 * Implements classic-level's native addon (the functions of its binding.cc) on the simulated
 * LevelDB. The package's JavaScript runs unchanged, so each major version needs its own variant.
 */
import { refusal } from '../../loader/refusal.ts';
import type { ThreadHost } from '../thread-host.ts';
import { Cursor, type Range } from './cursor.ts';
import type { Database, Snapshot } from './database.ts';
import { Directory, levelError, type OpenOptions } from './directory.ts';
import { Handle, onDisk } from './handle.ts';
import { propertyOf } from './properties.ts';
import { bytesOf, type Encoded, encoded, encodedKey, keyOf } from './values.ts';

interface Encodings {
  readonly keyEncoding?: string;
  readonly valueEncoding?: string;
}
interface IteratorOptions extends Range, Encodings {
  readonly keys?: boolean;
  readonly values?: boolean;
  readonly highWaterMarkBytes?: number;
}
interface WriteOptions {
  readonly sync?: boolean;
}
interface Operation {
  readonly type: 'put' | 'del';
  readonly key: Encoded;
  readonly value: Encoded;
}

interface NativeIterator {
  readonly cursor: Cursor;
  readonly options: IteratorOptions;
  /** A shared byte that tells classic-level's JavaScript when the iterator has reached its end. */
  readonly state: Uint8Array;
  isAborted: boolean;
}
interface NativeBatch {
  readonly handle: Handle;
  readonly changes: Map<string, Uint8Array | null>;
}
interface NativeSnapshot {
  readonly database: Database;
  readonly snapshot: Snapshot;
}

const PAGE_BYTES = 16 << 10;
const FLAG_VALUE_AS_BUFFER = 4;
const FLAG_SHARED_KEY = 8;
const STATE_ENDED = 1;
const NOTHING = new Uint8Array(0);

const REMEDY = 'Install classic-level 1 to 3, or level 8 to 10.';

const isText = (encoding: string | undefined): boolean =>
  encoding !== 'buffer' && encoding !== 'view';

function lookUp(
  database: Database,
  key: Encoded,
  asText: boolean,
  at: NativeSnapshot | undefined,
): Encoded | undefined {
  const value = database.read(keyOf(key), at?.snapshot);
  return value === null ? undefined : encoded(value, asText);
}

function readPage({ cursor, options, state, isAborted }: NativeIterator, size: number): unknown[] {
  if (isAborted) {
    const error = levelError('LEVEL_ABORTED', 'Operation has been aborted');
    throw Object.assign(error, { name: 'AbortError' });
  }

  const { keys = true, values = true, highWaterMarkBytes = PAGE_BYTES } = options;
  const entries: unknown[] = [];
  for (let bytes = 0; bytes <= highWaterMarkBytes >>> 0 && entries.length < size;) {
    const row = cursor.next();
    if (row === null) {
      state[0] = STATE_ENDED;
      break;
    }
    const [key, value] = [keys ? row[0] : '', values ? row[1] : NOTHING];
    bytes += key.length + value.length;
    entries.push([
      encodedKey(key, isText(options.keyEncoding)),
      encoded(value, isText(options.valueEncoding)),
    ]);
  }
  return entries;
}

/** The addon of classic-level 3. `user` names the package and its version. */
export function version3(host: ThreadHost, user: string) {
  const directoryAt = (location: string): Directory => new Directory(host, user, location);
  const keyBuffers = new WeakMap<Handle, Uint8Array>();

  const batch = (handle: Handle, operations: readonly Operation[], { sync }: WriteOptions) => {
    const changes: NativeBatch['changes'] = new Map();
    for (const { type, key, value } of operations) {
      changes.set(keyOf(key), type === 'put' ? bytesOf(value) : null);
    }
    return handle.write(changes, sync === true);
  };

  return {
    db_init: () => new Handle(host),
    db_open: (handle: Handle, location: string, options: OpenOptions) =>
      handle.open(directoryAt(location), options),
    db_close: (handle: Handle) => handle.close(),
    destroy_db: (location: string) => onDisk(host, 'write', () => directoryAt(location).destroy()),
    repair_db: (location: string) => onDisk(host, 'fsync', () => directoryAt(location).repair()),

    db_get: (handle: Handle, flags: number, key: Encoded, at?: NativeSnapshot) =>
      handle.read((database) => lookUp(database, key, !(flags & FLAG_VALUE_AS_BUFFER), at)),
    db_set_shared_buffer: (handle: Handle, bytes: Uint8Array) => void keyBuffers.set(handle, bytes),
    db_get_sync(handle: Handle, flags: number, given: Uint8Array | number, at?: NativeSnapshot) {
      const key =
        flags & FLAG_SHARED_KEY ? keyBuffers.get(handle)!.subarray(0, given as number) : given;
      return lookUp(handle.database, key as Uint8Array, !(flags & FLAG_VALUE_AS_BUFFER), at);
    },
    db_get_many: (handle: Handle, keys: Encoded[], options: Encodings, at?: NativeSnapshot) =>
      handle.read((database) =>
        keys.map((key) => lookUp(database, key, isText(options.valueEncoding), at)),
      ),
    db_has: (handle: Handle, key: Encoded, _fillCache: boolean, at?: NativeSnapshot) =>
      handle.read((database) => database.read(keyOf(key), at?.snapshot) !== null),
    db_has_many: (
      handle: Handle,
      keys: Encoded[],
      _fillCache: boolean,
      at: NativeSnapshot | undefined,
      found: ArrayBuffer,
    ) =>
      handle.read((database) => {
        const words = new Uint32Array(found);
        for (const [index, key] of keys.entries()) {
          if (database.read(keyOf(key), at?.snapshot) !== null) words[index >>> 5]! |= 1 << index;
        }
      }),

    db_put: (handle: Handle, key: Encoded, value: Encoded, options: WriteOptions) =>
      batch(handle, [{ type: 'put', key, value }], options),
    db_del: (handle: Handle, key: Encoded, options: WriteOptions) =>
      batch(handle, [{ type: 'del', key, value: NOTHING }], options),
    db_clear: (handle: Handle, range: Range, at?: NativeSnapshot) =>
      handle.clear(range, at?.snapshot),
    batch_do: batch,
    batch_init: (handle: Handle): NativeBatch => ({ handle, changes: new Map() }),
    batch_put: ({ changes }: NativeBatch, key: Encoded, value: Encoded) =>
      void changes.set(keyOf(key), bytesOf(value)),
    batch_del: ({ changes }: NativeBatch, key: Encoded) => void changes.set(keyOf(key), null),
    batch_clear: ({ changes }: NativeBatch) => changes.clear(),
    batch_write: ({ handle, changes }: NativeBatch, { sync }: WriteOptions) =>
      handle.write(changes, sync === true),

    db_approximate_size: (handle: Handle, start: Encoded, end: Encoded) =>
      handle.read(({ level }) => level.sizeOf(keyOf(start), keyOf(end))),
    db_compact_range: (handle: Handle) => handle.compact(),
    db_get_property: (handle: Handle, name: string) => propertyOf(handle.database.level, name),

    snapshot_init: ({ database }: Handle): NativeSnapshot => ({
      database,
      snapshot: database.snapshot(),
    }),
    snapshot_close: ({ database, snapshot }: NativeSnapshot) => database.release(snapshot),

    iterator_init: (
      { database }: Handle,
      state: Uint8Array,
      options: IteratorOptions,
      at?: NativeSnapshot,
    ): NativeIterator => {
      const cursor = new Cursor(database, options, at?.snapshot);
      return { cursor, options, state, isAborted: false };
    },
    iterator_seek: ({ cursor }: NativeIterator, key: Encoded) => cursor.seek(keyOf(key)),
    iterator_nextv: (iterator: NativeIterator, size: number) =>
      onDisk(host, 'read', () => readPage(iterator, size >>> 0 || 1)),
    iterator_abort(iterator: NativeIterator): void {
      iterator.isAborted = true;
    },
    iterator_close: ({ cursor }: NativeIterator) => cursor.close(),
  };
}

type Version3 = ReturnType<typeof version3>;

/** The number by which classic-level 2 identifies the UTF-8 encoding. */
const TEXT_ENCODING = 1;

function version2(newest: Version3): object {
  return {
    ...newest,
    db_get: (handle: Handle, key: Encoded, encoding: number) =>
      newest.db_get(handle, encoding === TEXT_ENCODING ? 0 : FLAG_VALUE_AS_BUFFER, key),
  };
}

type Callback = (error: unknown, ...results: unknown[]) => void;

/** Converts the async function `call` to a function that takes a Node-style callback. */
function withCallback<Given extends unknown[]>(
  call: (...given: Given) => Promise<readonly unknown[]>,
): (...given: [...Given, Callback]) => void {
  return (...given) => {
    const callback = given.pop() as Callback;
    // Use nextTick, so that a throwing callback causes an uncaught exception, not a rejection.
    call(...(given as unknown as Given)).then(
      (results) => process.nextTick(callback, null, ...results),
      (error: unknown) => process.nextTick(callback, error),
    );
  };
}

const WITHOUT_RESULT =
  `batch_do batch_write db_clear db_close db_compact_range db_del db_open db_put
  destroy_db iterator_close repair_db`.split(/\s+/) as (keyof Version3)[];

/** Version 1 takes callbacks, and a missing key is an error. */
function version1(newest: Version3): object {
  const withoutResult = WITHOUT_RESULT.map((name) => [
    name,
    withCallback(async (...given: unknown[]) => {
      await (newest[name] as (...given: unknown[]) => unknown)(...given);
      return [];
    }),
  ]);
  return {
    ...newest,
    ...(Object.fromEntries(withoutResult) as object),
    db_get: withCallback(async (handle: Handle, key: Encoded, options: Encodings) => {
      const [value] = await newest.db_get_many(handle, [key], options);
      if (value === undefined) throw levelError('LEVEL_NOT_FOUND', 'NotFound: ');
      return [value];
    }),
    db_get_many: withCallback(async (handle: Handle, keys: Encoded[], options: Encodings) => [
      await newest.db_get_many(handle, keys, options),
    ]),
    db_approximate_size: withCallback(async (handle: Handle, start: Encoded, end: Encoded) => [
      await newest.db_approximate_size(handle, start, end),
    ]),
    iterator_init: (handle: Handle, options: IteratorOptions) =>
      newest.iterator_init(handle, new Uint8Array(1), options),
    iterator_nextv: withCallback(async (iterator: NativeIterator, size: number) => {
      iterator.state[0] = 0;
      return [await newest.iterator_nextv(iterator, size), iterator.state[0] === STATE_ENDED];
    }),
  };
}

const BY_MAJOR: Readonly<Record<string, (newest: Version3) => object>> = {
  1: version1,
  2: version2,
  3: (newest) => newest,
};

/** Returns the addon for a version of the package. Refuses a version that it does not know. */
export function bindingOf(host: ThreadHost, version: string): object {
  const user = `classic-level ${version}`;
  const adapt = BY_MAJOR[Number.parseInt(version, 10)];
  if (adapt === undefined) throw refusal(`loads ${user}`, REMEDY);

  // A later classic-level may call addon functions that are not simulated. Refuse those by name.
  const missing = new Proxy(
    {},
    {
      get: (plain, name): unknown => {
        if (typeof name !== 'string' || !/^[a-z]+_/.test(name)) return Reflect.get(plain, name);
        return () => {
          throw refusal(`calls ${name} in the addon of ${user}`, 'Install classic-level 3.0.0.');
        };
      },
    },
  );
  return Object.setPrototypeOf(adapt(version3(host, user)), missing) as object;
}
