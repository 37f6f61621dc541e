/**
 * Estimates cluster time between entries, to compute the remaining time of keys: the value that a
 * member knows stands still while nobody writes. The answer to each write gives a recent value,
 * from which this process's clock continues.
 */
import type { Gateway } from '../../gateway.ts';

/** Duration for which the clocks of two machines agree within about a millisecond. */
const RECENT_MS = 10_000;

export class ClusterClock {
  readonly #gateway: Gateway;
  #ahead = 0;
  #term = 0;
  #learnedAt = -Infinity;

  constructor(gateway: Gateway) {
    this.#gateway = gateway;
  }

  /** Called after the answer to a write. */
  learn(): void {
    const { clusterTime, term } = this.#gateway.status();
    const now = performance.now();
    const ahead = clusterTime - now;
    // The answer with the shortest delay is the most exact; another leader has another clock.
    const isComparable = term === this.#term && now - this.#learnedAt < RECENT_MS;
    this.#ahead = isComparable ? Math.max(this.#ahead, ahead) : ahead;
    this.#term = term;
    this.#learnedAt = now;
  }

  /** Null: there was no write for a while. */
  get now(): number | null {
    const now = performance.now();
    return now - this.#learnedAt < RECENT_MS ? Math.round(now + this.#ahead) : null;
  }
}
