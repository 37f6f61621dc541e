/**
 * `classic-level` for one program: a LevelDB over the machine's files (sim/src/disk/leveldb.ts),
 * which writes real bytes in the real formats. Encodings, sublevels and the like are those of the
 * real one. Keys are text.
 */
import { posix } from 'node:path';
import {
  AbstractIterator,
  type AbstractIteratorOptions,
  AbstractLevel,
  AbstractSnapshot,
} from 'abstract-level';
import { utf8Decode, utf8Encode } from 'seedraft/codec';
import { SimulatedLevel } from '#simulator';
import { Exit } from '../../kernel/context.ts';
import type { ThreadHost } from '../thread-host.ts';
import { afterDisk } from './steps.ts';

/**
 * LevelDB's default size of a memtable, and classic-level's limit of what an iterator reads at
 * once.
 */
const WRITE_BUFFER_BYTES = 4 << 20;
const PAGE_BYTES = 16 << 10;

const SUPPORTED = {
  encodings: { view: true },
  has: true,
  getSync: true,
  explicitSnapshots: true,
  createIfMissing: true,
  errorIfExists: true,
};

interface Options {
  readonly createIfMissing: boolean;
  readonly errorIfExists: boolean;
  readonly writeBufferSize?: number;
}
interface Reading {
  readonly snapshot?: View;
}
interface Range extends Reading {
  readonly gt?: Uint8Array;
  readonly gte?: Uint8Array;
  readonly lt?: Uint8Array;
  readonly lte?: Uint8Array;
  readonly reverse: boolean;
  readonly limit: number;
  readonly highWaterMarkBytes?: number;
}
interface Write {
  readonly sync?: boolean;
}
interface Change {
  readonly type: 'put' | 'del';
  readonly key: Uint8Array;
  readonly value?: Uint8Array;
}
type Row = readonly [key: string, value: Uint8Array];

function levelError(code: string, message: string, cause?: unknown): Error {
  return Object.assign(new Error(message, { cause }), { code });
}

function textOf(key: Uint8Array): string {
  const text = utf8Decode(key);
  if (text !== null) return text;
  throw levelError('LEVEL_NOT_SUPPORTED', 'Keys of simulated databases are text, not any bytes.');
}

/** All rows at one moment. */
class View extends AbstractSnapshot {
  readonly rows: readonly Row[];

  constructor(options: object, rows: readonly Row[]) {
    // @ts-expect-error: databases pass their name as its owner.
    super(options);
    this.rows = rows;
  }
}

function selected(rows: readonly Row[], { gt, gte, lt, lte, reverse, limit }: Range): Row[] {
  const [above, from, below, to] = [gt, gte, lt, lte].map((key) => key && textOf(key));
  // LevelDB ignores `gt` if `gte` is given, and `lt` if `lte` is.
  const isAfter = (key: string): boolean =>
    from === undefined ? above === undefined || key > above : key >= from;
  const isBefore = (key: string): boolean =>
    to === undefined ? below === undefined || key < below : key <= to;
  const found = rows.filter(([key]) => isAfter(key) && isBefore(key));
  if (reverse) found.reverse();
  return limit < 0 ? found : found.slice(0, limit);
}

export function classicLevelOf(host: ThreadHost): object {
  /** Runs an operation after the disk's latency. */
  const onDisk = <T>(kind: 'read' | 'write' | 'fsync', run: () => T): Promise<T> =>
    new Promise((resolve, reject) => {
      afterDisk(host, kind, () => {
        try {
          resolve(run());
        } catch (error) {
          if (error instanceof Exit) throw error;
          const { code, message } = error as NodeJS.ErrnoException;
          const isKnown = code?.startsWith('LEVEL_') === true;
          reject(isKnown ? error : levelError('LEVEL_IO_ERROR', `IO error: ${message}`, error));
        }
      });
    });

  class Iterator extends AbstractIterator<ClassicLevel, unknown, unknown> {
    readonly #rows: readonly Row[];
    readonly #range: Range;
    #at = 0;

    constructor(level: ClassicLevel, range: Range, rows: readonly Row[]) {
      super(level, range as AbstractIteratorOptions<unknown, unknown>);
      this.#range = range;
      this.#rows = selected(rows, range);
    }

    async _next(): Promise<unknown> {
      return (await this._nextv(1))[0];
    }

    _nextv(size: number): Promise<unknown[]> {
      return onDisk('read', () => {
        const { highWaterMarkBytes: most = PAGE_BYTES } = this.#range;
        const found: unknown[] = [];
        for (let bytes = 0; found.length < size && (bytes <= most || found.length === 0); ) {
          const row = this.#rows[this.#at];
          if (row === undefined) break;
          this.#at += 1;
          const key = utf8Encode(row[0]);
          bytes += key.length + row[1].length;
          found.push([key, Uint8Array.from(row[1])]);
        }
        return found;
      });
    }

    _seek(target: Uint8Array): void {
      const wanted = textOf(target);
      const { reverse } = this.#range;
      const at = this.#rows.findIndex(([key]) => (reverse ? key <= wanted : key >= wanted));
      this.#at = at < 0 ? this.#rows.length : at;
    }
  }

  class ClassicLevel extends AbstractLevel<Uint8Array, unknown, unknown> {
    readonly location: string;
    #level: SimulatedLevel | null = null;
    #unlock = (): void => {};

    constructor(location: string, options: object = {}) {
      super(SUPPORTED, options);
      this.location = posix.resolve(host.state.cwd, location);
    }

    _open(options: Options): Promise<void> {
      return onDisk('fsync', () => this.#begin(options));
    }

    #begin({ createIfMissing, errorIfExists, writeBufferSize }: Options): void {
      const { location } = this;
      const { files } = host;
      if (files.paths.find(location) === null) files.paths.mkdir(location, 0o755);
      const unlock = files.lock(location);
      if (unlock === null) {
        throw levelError(
          'LEVEL_LOCKED',
          `IO error: lock ${location}/LOCK: already held by process`,
        );
      }

      try {
        const folder = files.folder(location);
        const size = writeBufferSize ?? WRITE_BUFFER_BYTES;
        const exists = folder.has('CURRENT');
        if (exists ? errorIfExists : !createIfMissing) {
          const why = exists
            ? 'exists (error_if_exists is true)'
            : 'does not exist (create_if_missing is false)';
          throw levelError('LEVEL_INVALID_ARGUMENT', `Invalid argument: ${location}: ${why}`);
        }
        this.#level = exists
          ? SimulatedLevel.open(folder, size)
          : SimulatedLevel.create(folder, size, []);
        for (const name of ['LOCK', 'LOG']) if (!folder.has(name)) folder.create(name);
      } catch (error) {
        unlock();
        throw error;
      }
      this.#unlock = unlock;
    }

    async _close(): Promise<void> {
      this.#unlock();
      this.#level = null;
    }

    // --- reading

    #read(key: string): Uint8Array | undefined {
      const found = this.#level!.read(key);
      if (found === 'EIO') throw levelError('LEVEL_IO_ERROR', 'IO error: read failed');
      return found === null ? undefined : Uint8Array.from(found);
    }

    get #rows(): Row[] {
      return Array.from(this.#level!.keys(), (key) => [key, this.#read(key)!]);
    }

    _getSync(key: Uint8Array, { snapshot }: Reading): Uint8Array | undefined {
      const text = textOf(key);
      if (snapshot === undefined) return this.#read(text);
      return snapshot.rows.find(([name]) => name === text)?.[1];
    }

    _get(key: Uint8Array, options: Reading): Promise<Uint8Array | undefined> {
      return onDisk('read', () => this._getSync(key, options));
    }

    _getMany(
      keys: readonly Uint8Array[],
      options: Reading,
    ): Promise<readonly (Uint8Array | undefined)[]> {
      return onDisk('read', () => keys.map((key) => this._getSync(key, options)));
    }

    async _has(key: Uint8Array, options: Reading): Promise<boolean> {
      return (await this._get(key, options)) !== undefined;
    }

    async _hasMany(keys: readonly Uint8Array[], options: Reading): Promise<readonly boolean[]> {
      return (await this._getMany(keys, options)).map((value) => value !== undefined);
    }

    _iterator(range: Range): Iterator {
      return new Iterator(this, range, range.snapshot?.rows ?? this.#rows);
    }

    _snapshot(options: object): View {
      return new View(options, this.#rows);
    }

    // --- writing

    _put(key: Uint8Array, value: Uint8Array, options: Write): Promise<void> {
      return this._batch([{ type: 'put', key, value }], options);
    }

    _del(key: Uint8Array, options: Write): Promise<void> {
      return this._batch([{ type: 'del', key }], options);
    }

    async _clear(range: Range): Promise<void> {
      const rows = selected(range.snapshot?.rows ?? this.#rows, range);
      const changes = rows.map(([key]) => ({ type: 'del', key: utf8Encode(key) }) as const);
      if (changes.length > 0) await this._batch(changes, {});
    }

    async _batch(changes: readonly Change[], { sync = false }: Write): Promise<void> {
      const level = this.#level!;
      // The last change of a key counts.
      const last = new Map(changes.map(({ type, key, value }) => [textOf(key), { type, value }]));
      const deletes: string[] = [];
      const puts: { key: string; value: Uint8Array }[] = [];
      for (const [key, { type, value }] of last) {
        if (type === 'del') deletes.push(key);
        else puts.push({ key, value: Uint8Array.from(value!) });
      }

      await onDisk(sync ? 'fsync' : 'write', () => {
        level.append({ deletes, puts });
        if (sync) level.syncLog();
        this.#workOn(level);
      });
    }

    /** Performs LevelDB's background work, one step at a time. */
    #workOn(level: SimulatedLevel): void {
      if (!level.hasWork || this.#level !== level) return;
      void onDisk('fsync', () => level.work()).then(() => this.#workOn(level));
    }

    /** Compacts nothing, since tables are merged as they grow. */
    async compactRange(): Promise<void> {
      await this.open();
    }

    /** Reports no size, since `compactRange` could free none of it. */
    async approximateSize(): Promise<number> {
      await this.open();
      return 0;
    }
  }
  return { ClassicLevel };
}
