/** The archives of the log in a bucket. `replica/src/archive/README.md` describes their objects. */
import { buffer } from 'node:stream/consumers';
import { MIN_BANDWIDTH } from '../../../core/src/index.ts';
import type { NodeOptions } from '../../../node/src/index.ts';
import {
  claimsFolder,
  decodeSegment,
  formatSegmentName,
  type ListedSegment,
  logFolder,
  parseSegmentName,
  type Segment,
  type SegmentName,
} from '../../../replica/src/index.ts';
import type { S3Backups, StoredBackup } from './backups.ts';
import { ARCHIVE, type ArchivePlace, folderOf } from './location.ts';

/** This is one page of S3. */
const MAX_NAMES = 1000;
/**
 * Limits a whole request, to catch a store that is slow but never silent. Large uploads get more.
 */
const REQUEST_TIMEOUT_MS = 120_000;
/** A day has up to 21,600 small segments, so the latency of requests decides. */
const CONCURRENT_REQUESTS = 16;

export interface ArchiveBackup extends StoredBackup {
  readonly index: number;
  readonly takenAt: number;
  /** When the cluster's first backup was stored, if this backup's metadata records that. */
  readonly firstStored?: number;
}

/** The store through which a member uploads its log. */
export function memberArchive(
  { bucket: patient, prefix }: S3Backups,
  interval: number,
): NodeOptions['archive'] {
  // Fail fast: the archiver has its own retries, and reports the failure between them.
  const bucket = patient.with({ patience: 0 });
  const timeout = (bytes = 0): AbortSignal =>
    AbortSignal.timeout(REQUEST_TIMEOUT_MS + Math.ceil(bytes / MIN_BANDWIDTH));
  return {
    interval,
    storeOf(clusterId) {
      const root = folderOf(prefix, clusterId) + ARCHIVE;
      return {
        write: (key, bytes) => bucket.put(root + key, bytes, timeout(bytes.length)),
        async list(folder, after) {
          const within = root + folder;
          const names: string[] = [];
          for await (const { key } of bucket.list(within, timeout(), after && within + after)) {
            if (names.push(key.slice(within.length)) === MAX_NAMES) break;
          }
          return { names, hasMore: names.length === MAX_NAMES };
        },
      };
    },
  };
}

/** Yields the results in order, while the requests for the next ones run. */
export async function* concurrently<T, R>(
  items: readonly T[],
  request: (item: T) => Promise<R>,
): AsyncGenerator<R, void> {
  const running: Promise<R>[] = [];
  for (const item of items) {
    const result = request(item);
    // The error is thrown when its turn comes.
    result.catch(() => {});
    if (running.push(result) === CONCURRENT_REQUESTS) yield running.shift()!;
  }
  yield* running;
}

/** The archive of one history. */
export class S3Archive implements ArchivePlace {
  readonly backups: S3Backups;
  readonly folder: string;
  readonly history: string;
  readonly #log: string;

  constructor(backups: S3Backups, { folder, history }: ArchivePlace) {
    this.backups = backups;
    this.folder = folder;
    this.history = history;
    this.#log = folder + ARCHIVE + logFolder(history);
  }

  async names(): Promise<ListedSegment[]> {
    const names: ListedSegment[] = [];
    for await (const { key, modified } of this.backups.bucket.list(this.#log)) {
      const name = parseSegmentName(key.slice(this.#log.length));
      if (name !== null) names.push(Object.assign(name, { modified }));
    }
    return names;
  }

  /** The upload times of the members' ownership claims. Empty if the history has no archive. */
  async claims(): Promise<number[]> {
    const within = this.folder + ARCHIVE + claimsFolder(this.history);
    const dates: number[] = [];
    for await (const { modified } of this.backups.bucket.list(within)) dates.push(modified);
    return dates;
  }

  /** Downloads and verifies segments. Throws ArchiveError or S3Failure. */
  async *read(names: readonly SegmentName[]): AsyncGenerator<Segment, void> {
    const download = async (name: SegmentName): Promise<readonly [SegmentName, Buffer]> => [
      name,
      await buffer(this.backups.bucket.read(this.#keyOf(name))),
    ];
    for await (const [name, { buffer: memory, byteOffset, length }] of concurrently(
      names,
      download,
    ))
      yield decodeSegment(this.history, name, new Uint8Array(memory, byteOffset, length));
  }

  #keyOf(name: SegmentName): string {
    return this.#log + formatSegmentName(name);
  }
}
