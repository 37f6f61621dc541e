/**
 * Gives a request a deadline that grows with the bytes received. A client on a slow link meets the
 * deadline, but a client that sends only a few bytes now and then does not.
 */
import { MIN_BANDWIDTH } from '../../core/src/index.ts';

export class UnfinishedRequest {
  readonly #grace: number;
  #deadline: number | null = null;

  /** A request gets `grace` ms, and the time that its bytes take at MIN_BANDWIDTH. */
  constructor(grace: number) {
    this.#grace = grace;
  }

  /** Extends the deadline for the bytes just received, and returns the ms that remain. */
  received(bytes: number): number {
    const now = performance.now();
    this.#deadline = (this.#deadline ?? now + this.#grace) + bytes / MIN_BANDWIDTH;
    return this.#deadline - now;
  }

  /** Clears the deadline, so that the next request gets a new one. */
  reset(): void {
    this.#deadline = null;
  }
}
