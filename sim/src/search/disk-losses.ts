/**
 * Decides when a run loses a disk. A system may permit only one loss, so its moment is drawn from
 * the whole run. If every crash could take the disk, an early one nearly always would.
 */

import type { StreamDraw } from '../workloads/user-workload.ts';

export class DiskLosses {
  readonly #draw: StreamDraw;
  /** The most steps before the first loss, and between two. */
  readonly #span: number;
  /** Whether a loss waits for the strategy to crash a member, which it does at rare steps. */
  readonly #awaitsCrash: boolean;
  #next: number;

  /** `length` is the number of steps of the run. */
  constructor(draw: StreamDraw, length: number) {
    this.#draw = draw;
    this.#span = Math.ceil(length / draw.pick([1, 1, 3, 10]));
    this.#awaitsCrash = draw.chance(0.6);
    this.#next = draw.integer(0, this.#span);
  }

  /** Whether a member should crash after so many steps, so that it can lose its disk. */
  needsCrash(steps: number): boolean {
    return !this.#awaitsCrash && steps >= this.#next;
  }

  /** Whether a crash after so many steps loses the disk. If so, draws the next loss. */
  takesDisk(steps: number): boolean {
    if (steps < this.#next) return false;
    this.#next = steps + this.#draw.integer(1, this.#span);
    return true;
  }
}
