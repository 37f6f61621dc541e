/**
 * A watch as an async iterator. Events are buffered until the loop reads them, up to a limit.
 * Beyond it the watch fails as lost, since a loop that is too slow would otherwise use unlimited
 * memory.
 */
import type { Driver } from './driver.ts';
import { Fifo } from './engine/fifo.ts';
import type { Outcome } from './engine/index.ts';
import { errorOf, failure, SeedraftError } from './error.ts';

export interface WatchEvent {
  /** The index of the entry that caused the event. */
  readonly index: number;
  readonly value: unknown;
}

const MAX_KEPT = 16_384;

export class Watcher implements AsyncIterableIterator<WatchEvent> {
  readonly #stop: () => void;
  #kept = new Fifo<WatchEvent>();
  #end: SeedraftError | 'done' | null = null;
  #waiting: (() => void) | null = null;

  /** Starts the watch, waiting for a member without a time limit. For `needsLeader`, see `Ask`. */
  constructor(driver: Driver, query: unknown, needsLeader = false) {
    const onEvent = (index: number, value: unknown) => {
      if (this.#kept.length >= MAX_KEPT) this.#overrun();
      else this.#kept.push({ index, value });
      this.#wake();
    };
    this.#stop = driver.begin({ type: 'watch', query, onEvent, needsLeader }, (outcome) =>
      this.#finish(endOf(outcome)),
    );
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /**
   * The first event has the value null: all changes by entries after its index will follow. Rejects
   * with WATCH_LOST if changes were missed.
   */
  async next(): Promise<IteratorResult<WatchEvent, undefined>> {
    while (this.#kept.length === 0) {
      if (this.#end === 'done') return { done: true, value: undefined };
      if (this.#end !== null) throw this.#end;
      await new Promise<void>((resolve) => {
        this.#waiting = resolve;
      });
    }
    return { done: false, value: this.#kept.shift()! };
  }

  /** Ends the watch. */
  async return(): Promise<IteratorResult<WatchEvent, undefined>> {
    this.#kept = new Fifo();
    this.#finish('done');
    this.#stop();
    return { done: true, value: undefined };
  }

  #overrun(): void {
    const reason = 'Changes arrived faster than they were read. Read the watched data again.';
    this.#finish(failure('WATCH_LOST', reason));
    this.#stop();
  }

  #finish(end: SeedraftError | 'done'): void {
    this.#end ??= end;
    this.#wake();
  }

  #wake(): void {
    const waiting = this.#waiting;
    this.#waiting = null;
    waiting?.();
  }
}

/**
 * Runs `follow` on a started watch and yields its output, restarting both whenever the watch is
 * lost. `follow` must read the current state first. Ends when the client is closed or the signal
 * aborted.
 */
export async function* keepWatching<T>(
  driver: Driver,
  query: unknown,
  signal: AbortSignal | undefined,
  follow: (changes: Watcher) => AsyncIterable<T>,
): AsyncGenerator<T, undefined> {
  const isAborted = (): boolean => signal?.aborted === true;
  while (!isAborted()) {
    const watcher = new Watcher(driver, query, true);
    const stop = (): void => void watcher.return();
    signal?.addEventListener('abort', stop, { once: true });
    try {
      if (!(await watcher.next()).done) yield* follow(watcher);
      return undefined;
    } catch (thrown) {
      const code = thrown instanceof SeedraftError ? thrown.code : null;
      if (isAborted() || code === 'CLOSED') return undefined;
      if (code !== 'WATCH_LOST') throw thrown;
    } finally {
      signal?.removeEventListener('abort', stop);
      await watcher.return();
    }
  }
  return undefined;
}

/** Returns the error that ended a watch, or `done` if the reader or the client ended it. */
function endOf(outcome: Outcome): SeedraftError | 'done' {
  if (outcome.ok || outcome.code === 'ABORTED' || outcome.code === 'CLOSED') return 'done';
  return errorOf(outcome);
}
