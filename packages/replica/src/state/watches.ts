/**
 * All watches of a member's state machine. They are not inputs of the loop: watchers cannot
 * influence the state, so they begin and end at once and need not be recorded or replayed.
 *
 * Invariant: a watch receives every change after its index and no other, until it is cancelled or
 * lost.
 */
import type { Index } from '../../../core/src/index.ts';
import { isUsersClass } from '../contract/classes.ts';
import { checkInput } from '../contract/input-schemas.ts';
import type { StateMachine } from '../contract/ports.ts';
import { detached } from './detached.ts';

/** Both methods are called in the middle of the member's work, and must not throw. */
export interface Watcher {
  onChange(index: Index, change: unknown): void;
  /** Changes were missed, and no more follow. */
  onLost(): void;
}

export interface Watch {
  /** Every change after this index is reported. */
  readonly index: Index;
  /**
   * @internal Whether this watch is a live query whose latest result is still valid at the applied
   * index.
   */
  isCurrent(): boolean;
  /** Further calls have no effect. */
  cancel(): void;
}

/** How far the state machine has applied the log. */
interface Progress {
  readonly index: Index;
  /** The last entry that has begun to change the state. It may be half applied. */
  readonly startedIndex: Index;
  readonly isRestoring?: boolean;
  readonly isWrong?: boolean;
}

export class Watches {
  readonly #machine: StateMachine;
  readonly #progress: Progress;
  readonly #open = new Map<Watch, Watcher>();

  constructor(machine: StateMachine, progress: Progress) {
    this.#machine = machine;
    this.#progress = progress;
  }

  /** @internal */
  get size(): number {
    return this.#open.size;
  }

  /** @internal Why the schema of a class refuses this watch, or null if it does not. */
  whyInvalid(query: unknown): string | null {
    const checked = checkInput(this.#machine, 'watch', query);
    return checked.ok ? null : checked.reason;
  }

  /** Starts a watch. Returns null if the state machine does not know the query. */
  begin(sent: unknown, watcher: Watcher): Watch | null {
    const checked = checkInput(this.#machine, 'watch', sent);
    if (!checked.ok) return null;
    const query = checked.value;
    // An entry that waits for rows has made some of its changes already, so the watch skips it.
    const index = Math.max(this.#progress.index, this.#progress.startedIndex);
    // A live query begins with its current result.
    const isLive = this.#machine.evaluation !== undefined;
    const isOfClass = isUsersClass(this.#machine);
    const stop = this.#subscribe(query, (at, change) => {
      if ((at > index || isLive) && !this.#progress.isWrong)
        watcher.onChange(at, isOfClass ? detached(change) : change);
    });
    if (stop === null) return null;

    const watch: Watch = {
      index,
      isCurrent: () =>
        !this.#progress.isWrong &&
        this.#machine.evaluation?.live.progress.isCurrent(query as object, this.#progress.index) ===
          true,
      cancel: () => {
        if (this.#open.delete(watch)) stop();
      },
    };
    this.#open.set(watch, watcher);
    return watch;
  }

  /**
   * Cancels all watches, and calls each watcher's `onLost`. This happens when the state is
   * replaced or wrong, or the member lags or stops. Watchers may start a new watch immediately.
   */
  loseAll(): void {
    for (const [watch, watcher] of [...this.#open]) {
      // An earlier watcher may have cancelled it.
      if (!this.#open.has(watch)) continue;
      watch.cancel();
      watcher.onLost();
    }
  }

  /** A throw counts as an unknown query: it may be the query's fault, and has changed nothing. */
  #subscribe(query: unknown, notify: Watcher['onChange']): (() => void) | null {
    // This watch is lost before any change: at the end of the restore, or after the next input.
    if (this.#progress.isRestoring || this.#progress.isWrong) return () => {};
    try {
      return this.#machine.watch?.(query, notify) ?? null;
    } catch {
      return null;
    }
  }
}
