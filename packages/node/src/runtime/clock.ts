/**
 * The member's access to real time: a monotonic clock in whole milliseconds, the tick at the
 * replica's deadline, and timers for sockets. Timers may fire late, but never early.
 */
import { timerDelay } from '../../../basics/src/index.ts';

export type Cancel = () => void;

/** Either the host's clock, or the one that stands still during stalls (running-clock.ts). */
export type Clock = Pick<HostClock, 'now' | 'after'>;

export class HostClock {
  readonly #onDue: () => void;
  #timer: NodeJS.Timeout | undefined;
  #armedFor = Infinity;

  /** `onDue` is called when a deadline may have passed. */
  constructor(onDue: () => void) {
    this.#onDue = onDue;
  }

  /** A monotonic clock in whole milliseconds. */
  now(): number {
    return Math.floor(performance.now());
  }

  /**
   * Calls `onDue` at `deadline` or soon after. An earlier pending deadline stays; after it, the
   * caller must arm the clock again.
   */
  arm(deadline: number): void {
    if (deadline >= this.#armedFor) return;
    clearTimeout(this.#timer);
    this.#armedFor = deadline;
    const delay = timerDelay(Math.ceil(deadline - performance.now()));
    this.#timer = setTimeout(() => {
      this.#armedFor = Infinity;
      this.#onDue();
    }, delay);
  }

  /** Calls `action` after `delay` ms, unless cancelled. Does not keep the process alive. */
  after(delay: number, action: () => void): Cancel {
    const timer = setTimeout(action, timerDelay(delay));
    timer.unref();
    return () => clearTimeout(timer);
  }

  /** Resolves when `work` has settled, or after `timeout` ms. Never rejects. */
  waitFor(work: Promise<unknown>, timeout: number): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        cancel();
        resolve();
      };
      const cancel = this.after(timeout, done);
      work.then(done, done);
    });
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#armedFor = -Infinity;
  }
}
