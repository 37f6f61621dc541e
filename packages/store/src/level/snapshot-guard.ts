/**
 * Keeps LevelDB's snapshots from doing harm. classic-level 3.0.0 contains LevelDB 1.20, which has
 * the bug https://github.com/google/leveldb/issues/320. A compaction keeps several versions of a
 * key if one of them is newer than a snapshot, and may split them over two tables. The table with
 * the newer version can then move down alone, and point reads find the older one. If the newer one
 * is a deletion, a later compaction drops it, and the key is back for good.
 *
 * So every snapshot must be released before a write that it does not see leaves the write buffer.
 * The binding takes one for each iterator and each asynchronous get, even if nobody asks for it.
 */

interface Snapshot {
  close(): Promise<void>;
}

/**
 * Lends a snapshot to `create`, which makes an iterator with it. An iterator keeps its own tables and
 * write buffers, and needs the snapshot only for its sequence number.
 */
export function withBriefSnapshot<S extends Snapshot, Result>(
  level: { snapshot(): S },
  create: (snapshot: S) => Result,
): Result {
  const snapshot = level.snapshot();
  try {
    // abstract-level would refuse each read of the iterator, since its snapshot is closed.
    return create(Object.assign(Object.create(snapshot) as S, { ref: ignore, unref: ignore }));
  } finally {
    // The binding releases it within this call.
    void snapshot.close();
  }
}

function ignore(): void {}

/**
 * Orders the gets of a database, whose snapshots last until they end, with the two calls that can
 * flush the write buffer. A write flushes it before it adds its own batch, so it waits only for the
 * gets that began before the previous write ended. A requested compaction flushes it at a moment
 * that we cannot see, so while one runs, gets and writes take turns.
 */
export class SnapshotGuard {
  /** The gets in progress. These promises never reject. */
  readonly #gets = new Set<Promise<unknown>>();
  /** The gets that may not see the last write. */
  #staleGets: readonly Promise<unknown>[] = [];
  #compactions = 0;
  /** Resolves when the last call in the queue has had its turn. Null if the queue is empty. */
  #queue: Promise<void> | null = null;

  get<Result>(run: () => Promise<Result>): Promise<Result> {
    if (this.#compactions === 0) return this.#track(run());
    return new Promise((resolve, reject) => {
      this.#inTurn(async () => void this.#track(run()).then(resolve, reject)).catch(reject);
    });
  }

  write(run: () => Promise<void>): Promise<void> {
    return this.#inTurn(async () => {
      const awaited = this.#compactions === 0 ? this.#staleGets : [...this.#gets];
      if (awaited.length > 0) await Promise.all(awaited);
      try {
        await run();
      } finally {
        this.#staleGets = [...this.#gets];
      }
    });
  }

  async compact(run: () => Promise<void>): Promise<void> {
    this.#compactions += 1;
    try {
      await this.#inTurn(async () => void (await Promise.all(this.#staleGets)));
      await run();
    } finally {
      this.#compactions -= 1;
    }
  }

  #track<Result>(get: Promise<Result>): Promise<Result> {
    const forget = (): boolean => this.#gets.delete(ended);
    const ended: Promise<unknown> = get.then(forget, forget);
    this.#gets.add(ended);
    return get;
  }

  #inTurn(run: () => Promise<void>): Promise<void> {
    const turn = this.#queue === null ? run() : this.#queue.then(run);
    const leave = (): void => {
      if (this.#queue === queue) this.#queue = null;
    };
    const queue = turn.then(leave, leave);
    this.#queue = queue;
    return turn;
  }
}
