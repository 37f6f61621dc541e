/** Keeps a client's answered commands from resolving until its live queries include them. */

/**
 * An answered command waits for the live queries for at most this many ms plus one round trip,
 * since the member may never confirm that their results include the command.
 */
const MAX_WAIT = 1000;

interface Waiting {
  index: number;
  resolve(): void;
}

export class OwnCommands {
  /** The log index of the latest command that was answered. */
  answered = 0;
  /** The index of the latest command that has resolved. No older result may be shown. */
  resolved = 0;
  readonly #waiting = new Set<Waiting>();

  /** Resolves once the command is released, its time is over, or the signal is aborted. */
  add(index: number, signal: AbortSignal, mustWait: boolean, roundTrip = 0): Promise<void> {
    this.answered = Math.max(this.answered, index);
    return new Promise((done) => {
      const resolve = (): void => {
        clearTimeout(timer);
        signal.removeEventListener('abort', resolve);
        this.#waiting.delete(waiting);
        this.resolved = Math.max(this.resolved, waiting.index);
        done();
      };
      const waiting = { index, resolve };
      const timer = setTimeout(resolve, MAX_WAIT + roundTrip);
      signal.addEventListener('abort', resolve);
      this.#waiting.add(waiting);
      if (!mustWait || signal.aborted) resolve();
    });
  }

  release(upTo = Infinity): void {
    for (const { index, resolve } of this.#waiting) if (index <= upTo) resolve();
  }

  /** Forgets higher indexes, which belong to a cluster that no longer exists. */
  rewind(index: number): void {
    this.answered = Math.min(this.answered, index);
    this.resolved = Math.min(this.resolved, index);
    for (const one of this.#waiting) one.index = Math.min(one.index, index);
  }
}
