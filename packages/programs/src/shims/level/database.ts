/**
 * An open LevelDB: the files and memtable of sim/src/disk/leveldb.ts, with snapshots, the order of
 * keys, and LevelDB's handling of errors. Nothing here takes time; handle.ts decides when it runs.
 */

import type { SimulatedLevel } from '../../../../../sim/src/index.ts';
import type { Batch } from '../../../../store/src/index.ts';
import { Exit } from '../../kernel/context.ts';
import { type Directory, isCompression, type OpenOptions } from './directory.ts';

export interface Snapshot {
  /** How many writes the database had applied when the snapshot was taken. */
  readonly writes: number;
}

/** The value of a key before a write, or the error that occurred when reading that value. */
interface Overwritten {
  readonly write: number;
  readonly value: Uint8Array | null | Error;
}

/** Returns the result of `run`, or the error that it throws. */
export function resultOf<T>(run: () => T): T | Error {
  try {
    return run();
  } catch (error) {
    if (error instanceof Exit) throw error;
    return error as Error;
  }
}

export class Database {
  readonly level: SimulatedLevel;
  readonly #directory: Directory;
  readonly #unlock: () => void;
  #isClosed = false;
  /** After a failed sync or compaction, LevelDB refuses all writes until it is opened again. */
  #failure: Error | null = null;
  #writes = 0;
  readonly #snapshots = new Set<Snapshot>();
  #newestSnapshot = 0;
  /** The former values of each key, oldest first. They are kept while any snapshot is open. */
  readonly #overwritten = new Map<string, Overwritten[]>();
  /** The sorted keys that any snapshot may see. Null until the first iterator needs them. */
  #keys: string[] | null = null;
  /** Those of `#keys` that have no value any more. */
  readonly #deleted = new Set<string>();

  constructor(directory: Directory, options: OpenOptions) {
    this.#directory = directory;
    [this.level, this.#unlock] = directory.open(options);
  }

  close(): void {
    this.#isClosed = true;
    this.#unlock();
  }

  // --- reading

  /** Takes a snapshot of the present, or a copy of one that is still open. */
  snapshot(original?: Snapshot): Snapshot {
    if (this.#snapshots.size === 0) {
      for (const key of this.#deleted) this.#keys!.splice(this.#indexOf(key), 1);
      this.#deleted.clear();
    }
    const snapshot = { writes: original?.writes ?? this.#writes };
    this.#snapshots.add(snapshot);
    this.#newestSnapshot = Math.max(this.#newestSnapshot, snapshot.writes);
    return snapshot;
  }

  release(snapshot: Snapshot): void {
    this.#snapshots.delete(snapshot);
    if (this.#snapshots.size === 0) this.#overwritten.clear();
  }

  read(key: string, snapshot?: Snapshot): Uint8Array | null {
    const old =
      snapshot && this.#overwritten.get(key)?.find(({ write }) => write > snapshot.writes);
    if (old !== undefined) {
      if (old.value instanceof Error) throw old.value;
      return old.value;
    }

    const value = this.level.read(key);
    const { defect } = this.level;
    if (value !== 'EIO' && (defect === null || !isCompression(defect))) return value;
    throw this.#directory.errorOf(defect ?? 'truncated block read');
  }

  /** Yields the keys from `from` on, or backwards from it. Some may have no value in a snapshot. */
  *keysFrom(from: string | undefined, isReverse: boolean): Iterable<string> {
    this.#keys ??= this.#listKeys();
    const keys = this.#keys;
    if (!isReverse) {
      for (let at = this.#indexOf(from ?? ''); at < keys.length; at += 1) yield keys[at]!;
      return;
    }
    const end = from === undefined ? keys.length : this.#indexOf(`${from}\0`);
    for (let at = end - 1; at >= 0; at -= 1) yield keys[at]!;
  }

  #listKeys(): string[] {
    const present = new Set(this.level.keys());
    const { defect } = this.level;
    if (defect !== null) throw this.#directory.errorOf(defect);
    for (const key of this.#overwritten.keys()) if (!present.has(key)) this.#deleted.add(key);
    return [...present, ...this.#deleted].sort();
  }

  /** The index of the first key that is greater than or equal to `key`. */
  #indexOf(key: string): number {
    const keys = this.#keys!;
    let [low, high] = [0, keys.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (keys[middle]! < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  // --- writing

  write(batch: Batch, sync: boolean): void {
    if (this.#failure !== null) throw this.#failure;
    this.#writes += 1;
    if (this.#snapshots.size > 0) {
      for (const key of batch.deletes) this.#keepForSnapshots(key);
      for (const { key } of batch.puts) this.#keepForSnapshots(key);
    }

    this.level.append(batch, () => {
      if (sync) this.#orFail(() => this.level.syncLog());
    });

    const keys = this.#keys;
    if (keys === null) return;
    for (const key of batch.deletes) if (keys[this.#indexOf(key)] === key) this.#deleted.add(key);
    for (const { key } of batch.puts) {
      const at = this.#indexOf(key);
      if (keys[at] === key) this.#deleted.delete(key);
      else keys.splice(at, 0, key);
    }
  }

  #keepForSnapshots(key: string): void {
    const values = this.#overwritten.get(key) ?? [];
    if ((values.at(-1)?.write ?? 0) > this.#newestSnapshot) return;
    values.push({ write: this.#writes, value: resultOf(() => this.read(key)) });
    this.#overwritten.set(key, values);
  }

  #orFail(run: () => void): void {
    const result = resultOf(run);
    if (!(result instanceof Error)) return;
    this.#failure = result;
    throw result;
  }

  // --- background work

  get hasWork(): boolean {
    return this.level.hasWork && this.#isWorking();
  }

  #isWorking(): boolean {
    return !this.#isClosed && this.#failure === null;
  }

  /** Runs or schedules a step of compaction. If it fails, the next write reports the error. */
  inBackground(step: 'work' | 'switchLog' | 'mergeAll'): void {
    if (this.#isWorking()) resultOf(() => this.#orFail(() => this.level[step]()));
  }
}
