/**
 * How far a worker's clock is ahead of its machine's. A worker that sleeps within a callback goes
 * on at once. Its timers, and what it sends to other threads, wait until the machine has caught up.
 */
import { MAX_DELAY_MS, type Timers } from './timers.ts';

/** A thread that sleeps so often in a row is taken to be in an endless loop. */
const MAX_SLEEPS = 10_000;

export class Lead {
  /** When the thread wakes, in microseconds on the machine's clock. */
  #until = 0;
  #sleeps = 0;
  #deferred: (() => void)[] = [];
  readonly #now: () => number;
  readonly #own: Timers;
  readonly #main: () => Timers;

  constructor(now: () => number, own: Timers, main: () => Timers) {
    this.#now = now;
    this.#own = own;
    this.#main = main;
  }

  get micros(): number {
    return this.#until === 0 ? 0 : Math.max(0, this.#until - this.#now());
  }

  /** Returns false if the thread has slept too often. */
  add(micros: number): boolean {
    this.#sleeps = this.micros === 0 ? 1 : this.#sleeps + 1;
    this.#until = this.#now() + this.micros + Math.ceil(micros);
    this.#own.pause(this.#until);
    return this.#sleeps < MAX_SLEEPS;
  }

  /** Runs actions in order, each once the machine's clock shows the thread's present time. */
  defer(action: () => void): void {
    const { micros } = this;
    if (micros === 0 && this.#deferred.length === 0) {
      action();
      return;
    }
    this.#deferred.push(action);
    const ms = Math.min(Math.ceil(micros / 1000), MAX_DELAY_MS);
    this.#main()
      .set(() => this.#deferred.shift()?.(), ms)
      .unref();
  }

  /** Forgets what the thread would have done after now. */
  cancel(): void {
    this.#until = 0;
    this.#deferred = [];
  }
}
