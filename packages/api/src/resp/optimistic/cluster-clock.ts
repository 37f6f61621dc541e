/**
 * Estimates cluster time between log entries, to compute the remaining time of keys. Cluster time
 * advances only with writes, so the estimate continues from the last write by this process's clock.
 */
import type { Gateway } from '../../gateway.ts';

/** Duration for which the clocks of two machines agree within about a millisecond. */
const RECENT_MS = 10_000;

export class ClusterClock {
  readonly #gateway: Gateway;
  #offset = 0;
  #term = 0;
  #updatedAt = -Infinity;

  constructor(gateway: Gateway) {
    this.#gateway = gateway;
  }

  /** Updates the estimate. Call it after the reply to a write. */
  update(): void {
    const { clusterTime, term } = this.#gateway.status();
    const now = performance.now();
    const offset = clusterTime - now;
    // The reply with the shortest delay is the most exact. A new leader has a different clock.
    const isComparable = term === this.#term && now - this.#updatedAt < RECENT_MS;
    this.#offset = isComparable ? Math.max(this.#offset, offset) : offset;
    this.#term = term;
    this.#updatedAt = now;
  }

  /** The estimated cluster time, or null if there was no recent write. */
  get now(): number | null {
    const now = performance.now();
    return now - this.#updatedAt < RECENT_MS ? Math.round(now + this.#offset) : null;
  }
}
