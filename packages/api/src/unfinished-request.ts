/** Bounds the time of a request by its size, so that a slow link works and a trickle does not. */
import { MIN_BANDWIDTH } from 'seedraft/core';

export class UnfinishedRequest {
  readonly #grace: number;
  #deadline: number | null = null;

  /** A request gets `grace` ms, and the time that its bytes take at MIN_BANDWIDTH. */
  constructor(grace: number) {
    this.#grace = grace;
  }

  /** Notes that more bytes are there, and returns the ms that are left for the next ones. */
  received(bytes: number): number {
    const now = performance.now();
    this.#deadline = (this.#deadline ?? now + this.#grace) + bytes / MIN_BANDWIDTH;
    return this.#deadline - now;
  }

  /** The next bytes belong to another request. */
  reset(): void {
    this.#deadline = null;
  }
}
