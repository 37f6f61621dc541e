/**
 * LevelDB through classic-level. No other file imports it, and it is loaded only when a directory
 * is opened. Compression is off, because our own reader must be able to verify every byte; every
 * write is synced. Errors are converted to codes here.
 */
import { type FileHandle, open } from 'node:fs/promises';
import type { ClassicLevel, DatabaseOptions, Iterator, IteratorOptions } from 'classic-level';
import { offHeap } from '../../../codec/src/index.ts';
import type { Batch, WriteFailure } from '../format/engine.ts';
import type { Page } from '../rows/rows.ts';
import { codeOf } from './refusal.ts';
import { SnapshotGuard, withBriefSnapshot } from './snapshot-guard.ts';
import { PAGE_BYTES, View } from './view.ts';

type Level = ClassicLevel<string, Uint8Array>;

/** The functions of an open database that the engine uses. */
export interface Database {
  /** Atomic, and durable on return. Throws LevelDB's errors. */
  write(batch: Batch): Promise<void>;
  get(key: string): Promise<Uint8Array | null>;
  getMany(keys: readonly string[]): Promise<readonly (Uint8Array | null)[]>;
  getNow(key: string): Uint8Array | null;
  /**
   * Reads the first records from `from` (included) to `before` (excluded): at most `limit` and
   * about 256 KiB, but at least one if any exists.
   */
  read(from: string, before: string, limit: number, view?: View): Promise<Page>;
  /** The view must be closed. It may or may not see a write that is in progress. */
  freeze(): View;
  /** Compacts a range of keys in LevelDB's own thread, which frees the space of deleted values. */
  compact(first: string, last: string): Promise<void>;
  /** The approximate bytes that a range of keys takes in the tables, deleted values included. */
  sizeOf(from: string, before: string): Promise<number>;
  close(): Promise<void>;
}

export type Tuning = Pick<
  DatabaseOptions<string, Uint8Array>,
  'writeBufferSize' | 'maxFileSize' | 'maxOpenFiles'
>;

/**
 * `getSync` of classic-level 3.0.0 copies a string key into a buffer of its own. If a character of
 * several bytes lies across the end of that, it looks up the truncated key.
 */
const AS_BYTES = { keyEncoding: 'buffer', valueEncoding: 'buffer' } as const;

/**
 * Opens a database that must exist (`existing`), must not (`fresh`), or is created if needed
 * (`either`). Throws errors with LevelDB's codes: LEVEL_LOCKED, LEVEL_CORRUPTION, LEVEL_IO_ERROR.
 */
export async function openDatabase(
  location: string,
  which: 'existing' | 'fresh' | 'either',
  tuning: Tuning = {},
): Promise<Database> {
  const { ClassicLevel } = await import('classic-level').catch(withCodeOfMissingBinary);
  const level: Level = new ClassicLevel(location, {
    keyEncoding: 'utf8',
    valueEncoding: 'view',
    compression: false,
    ...tuning,
    createIfMissing: which !== 'existing',
    errorIfExists: which === 'fresh',
  });

  try {
    await level.open();
  } catch (thrown) {
    // classic-level wraps LevelDB's own error.
    throw thrown instanceof Error && thrown.cause instanceof Error ? thrown.cause : thrown;
  }

  // On macOS, the `fsync` that LevelDB calls leaves the data in the drive's cache. Node's sync asks
  // the drive to write all of its cache (`F_FULLFSYNC`), whichever file it is given.
  const driveCache = process.platform === 'darwin' ? await open(location) : null;
  const guard = new SnapshotGuard();
  return {
    write: (batch) => writeSynced(level, guard, driveCache, batch),
    // Single reads must not displace blocks that compactions need from the cache.
    get: async (key) => (await guard.get(() => level.get(key, { fillCache: false }))) ?? null,
    getMany: async (keys) =>
      (await guard.get(() => level.getMany([...keys]))).map((value) => value ?? null),
    getNow: (key) => level.getSync<Buffer, Uint8Array>(Buffer.from(key), AS_BYTES) ?? null,
    read: (from, before, limit, view) =>
      view?.read(from, before, limit) ?? readPage(level, from, before, limit),
    freeze: () => new View(iterate(level, {}), (key) => findKeyBefore(level, key)),
    compact: (first, last) => guard.compact(() => level.compactRange(first, last)),
    sizeOf: (from, before) => level.approximateSize(from, before),
    close: () => level.close().finally(() => driveCache?.close()),
  };
}

/** classic-level ships no binary for Windows or Alpine on arm64. */
function withCodeOfMissingBinary(thrown: unknown): never {
  const isMissing =
    codeOf(thrown) === 'ERR_DLOPEN_FAILED' || /No native build/.test(String(thrown));
  if (!isMissing) throw thrown;
  const message = `LevelDB has no binary that loads on ${process.platform} with ${process.arch}`;
  throw Object.assign(new Error(message, { cause: thrown }), { code: 'LEVEL_NO_BINARY' });
}

/** A larger batch is handed to LevelDB over several turns. It is written as a whole. */
const BYTES_PER_TURN = 1 << 20;

async function writeSynced(
  level: Level,
  guard: SnapshotGuard,
  driveCache: FileHandle | null,
  { deletes, puts }: Batch,
): Promise<void> {
  const batch = level.batch();
  for (const key of deletes) batch.del(key);
  let bytes = 0;
  for (const { key, value } of puts) {
    if (bytes >= BYTES_PER_TURN) {
      await new Promise((resolve) => setImmediate(resolve));
      bytes = 0;
    }
    batch.put(key, offHeap(value));
    bytes += value.length;
  }
  await guard.write(() => batch.write({ sync: true }));
  if (driveCache !== null) await driveCache.sync();
}

function iterate(
  level: Level,
  range: IteratorOptions<string, Uint8Array>,
): Iterator<Level, string, Uint8Array> {
  return withBriefSnapshot(level, (snapshot) =>
    level.iterator({ snapshot, fillCache: false, highWaterMarkBytes: PAGE_BYTES, ...range }),
  );
}

async function findKeyBefore(level: Level, key: string): Promise<string | undefined> {
  const iterator = iterate(level, { lt: key, reverse: true, values: false });
  try {
    return (await iterator.nextv(1))[0]?.[0];
  } finally {
    await iterator.close();
  }
}

async function readPage(level: Level, from: string, before: string, limit: number): Promise<Page> {
  const iterator = iterate(level, { gte: from, lt: before });
  try {
    const found = await iterator.nextv(limit);
    // A page may also end early because of its size in bytes, so a short one need not be the last.
    const isLast =
      found.length === 0 || (found.length < limit && (await iterator.nextv(1)).length === 0);
    return { rows: found.map(([key, value]) => ({ key, value })), isLast };
  } finally {
    await iterator.close();
  }
}

/**
 * The code for every failed write. LevelDB does not report whether the write or its sync failed,
 * nor how much of a record was written before the disk was full, so NO_SPACE can never be
 * guaranteed here. Instead, free space is checked before each write (level-engine.ts).
 */
export const WRITE_FAILED: WriteFailure = 'EIO';

export function isLocked(thrown: unknown): boolean {
  return codeOf(thrown) === 'LEVEL_LOCKED';
}

export function isCorrupt(thrown: unknown): boolean {
  return codeOf(thrown) === 'LEVEL_CORRUPTION';
}
