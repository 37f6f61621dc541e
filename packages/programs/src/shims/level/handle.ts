/**
 * One thread's handle on a database. It decides when each call takes effect and when it returns.
 */
import type { Batch } from '../../../../store/src/index.ts';
import type { Wait } from '../../kernel/files/disk.ts';
import { afterDisk } from '../fs/steps.ts';
import type { ProcessState, ThreadHost } from '../thread-host.ts';
import { Cursor, type Range } from './cursor.ts';
import { Database, resultOf, type Snapshot } from './database.ts';
import type { Directory, OpenOptions } from './directory.ts';

/** `clear` writes a batch when its keys exceed this size. */
const CLEAR_BYTES = 16 << 10;

interface Shared {
  readonly database: Database;
  handles: number;
}

/** The databases that each process has opened with `multithreading`, by location. */
const sharedIn = new WeakMap<ProcessState, Map<string, Shared>>();

interface Write {
  isDue: boolean;
  run(): void;
}

function settle<T>(
  run: () => T,
  resolve: (value: T) => void,
  reject: (error: Error) => void,
): void {
  const result = resultOf(run);
  if (result instanceof Error) reject(result);
  else resolve(result);
}

/** Runs an operation after the disk's latency. */
export function onDisk<T>(host: ThreadHost, wait: Wait, run: () => T): Promise<T> {
  return new Promise((resolve, reject) => {
    afterDisk(host, wait, () => settle(run, resolve, reject));
  });
}

export class Handle {
  readonly #host: ThreadHost;
  #database: Database | null = null;
  #release = (): void => {};
  /** The calls that `close` waits for. */
  readonly #pending = new Set<Promise<unknown>>();
  /** The pending writes, in the order in which they were called. */
  readonly #writes = new Set<Write>();

  constructor(host: ThreadHost) {
    this.#host = host;
    // Only a worker must release the database lock: the main thread's goes when the process exits.
    if (host.worker !== null) host.onEnd(() => this.#end());
  }

  /** Never null when used, since classic-level calls only `open` on a closed database. */
  get database(): Database {
    return this.#database!;
  }

  open(directory: Directory, options: OpenOptions): Promise<void> {
    const { state } = this.#host;
    const { location } = directory;
    if (!sharedIn.has(state)) sharedIn.set(state, new Map());
    const all = options.multithreading ? sharedIn.get(state)! : new Map<string, Shared>();

    return onDisk(this.#host, 'fsync', () => {
      const shared = all.get(location) ?? {
        database: new Database(directory, options),
        handles: 0,
      };
      all.set(location, shared);
      shared.handles += 1;
      this.#database = shared.database;
      this.#release = () => {
        shared.handles -= 1;
        if (shared.handles > 0) return;
        all.delete(location);
        shared.database.close();
      };
    });
  }

  async close(): Promise<void> {
    if (this.#pending.size > 0) {
      await Promise.allSettled(this.#pending);
      // Wait once more, so that the program sees the pending calls finish before `close` does.
      await onDisk(this.#host, 'read', () => {});
    }
    this.#end();
  }

  #end(): void {
    if (this.#database !== null) this.#release();
    this.#database = null;
  }

  #track<T>(call: Promise<T>): Promise<T> {
    const forget = (): void => void this.#pending.delete(call);
    this.#pending.add(call);
    call.then(forget, forget);
    return call;
  }

  /** Reads the database at once, but delivers the result only after a simulated disk delay. */
  read<T>(run: (database: Database) => T): Promise<T> {
    const result = resultOf(() => run(this.database));
    return this.#track(
      onDisk(this.#host, 'read', () => {
        if (result instanceof Error) throw result;
        return result;
      }),
    );
  }

  /** `changes` has the last value of each key, or null for a deletion. */
  write(changes: ReadonlyMap<string, Uint8Array | null>, sync: boolean): Promise<void> {
    const deletes: string[] = [];
    const puts: Batch['puts'][number][] = [];
    for (const [key, value] of changes) {
      if (value === null) deletes.push(key);
      else puts.push({ key, value });
    }
    return this.#inTurn(sync ? 'fsync' : 'write', () =>
      this.database.write({ deletes, puts }, sync),
    );
  }

  /** Deletes the keys that are in the range at the time of the call. The deletion is not atomic. */
  clear(range: Range, snapshot: Snapshot | undefined): Promise<void> {
    const cursor = new Cursor(this.database, range, snapshot);
    return this.#inTurn('write', () => {
      try {
        while (this.#clearSome(cursor));
      } finally {
        cursor.close();
      }
    });
  }

  #clearSome(cursor: Cursor): boolean {
    const deletes: string[] = [];
    let bytes = 0;
    while (bytes <= CLEAR_BYTES) {
      const row = cursor.next();
      if (row === null) break;
      deletes.push(row[0]);
      bytes += row[0].length;
    }
    // Like the real addon, skip a batch of zero bytes, even if it holds the empty key.
    if (bytes > 0) this.database.write({ deletes, puts: [] }, false);
    return bytes > 0;
  }

  /**
   * Applies writes in the order of their calls. Real writes run on a thread pool and can
   * occasionally overtake each other, which is simulated only while the disk is slow.
   */
  #inTurn(wait: Wait, apply: () => void): Promise<void> {
    const host = this.#host;
    const call = new Promise<void>((resolve, reject) => {
      const write: Write = { isDue: false, run: () => settle(apply, resolve, reject) };
      this.#writes.add(write);
      afterDisk(host, wait, () => {
        write.isDue = true;
        for (const next of this.#writes) {
          if (next.isDue) {
            this.#writes.delete(next);
            next.run();
          } else if (!host.files.disk.faults.isSlow) break;
        }
        void this.#work(this.database);
      });
    });
    return this.#track(call);
  }

  /** Does LevelDB's background work, one step at a time. */
  async #work(database: Database): Promise<void> {
    while (database.hasWork) {
      await onDisk(this.#host, 'fsync', () => database.inBackground('work'));
    }
  }

  /** Moves the memtable to a table, and merges all tables. */
  compact(): Promise<void> {
    const { database } = this;
    const run = async (): Promise<void> => {
      for (const step of ['switchLog', 'mergeAll'] as const) {
        await onDisk(this.#host, 'write', () => {
          // Finish pending background work in one go, since new writes could prolong it for ever.
          while (database.hasWork) database.inBackground('work');
          database.inBackground(step);
        });
        await this.#work(database);
      }
    };
    return this.#track(run());
  }
}
