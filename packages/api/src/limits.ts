/**
 * Limits for the resources that clients can use. They are the same for all protocols, and each port
 * counts separately.
 */
export interface ApiLimits {
  /** Maximum size of a request in bytes. After a larger one, the connection is closed. */
  readonly maxRequestBytes: number;
  readonly maxConnections: number;
  /** Requests per second from one address, and the size of a burst after an idle second. */
  readonly requestsPerSecond: number;
  /** Timeouts for silent connections, in ms: before the first request, and between requests. */
  readonly firstRequest: number;
  readonly idle: number;
  /** A client that reads none of its replies for this long, in ms, is disconnected. */
  readonly stall: number;
  /**
   * How many bytes the kernel may send from its buffer before it accepts more. The time that they
   * take at 128 kbit/s is added to `stall`. The default is 0 if `stall` is given.
   */
  readonly kernelBytes?: number;
  /** While a client has more unread bytes than this, its next request waits. */
  readonly maxBacklogBytes: number;
  /**
   * A subscriber with more unread bytes than this is disconnected, since pushed messages cannot
   * wait.
   */
  readonly maxPushedBytes: number;
  /**
   * Limit for the unread bytes of all connections. Above it, the clients with the largest backlog
   * are disconnected.
   */
  readonly maxAllBacklogBytes: number;
}

export const defaultApiLimits: ApiLimits = Object.freeze({
  maxRequestBytes: 1024 * 1024,
  maxConnections: 4096,
  requestsPerSecond: 20_000,
  firstRequest: 10_000,
  idle: 60_000,
  stall: 10_000,
  kernelBytes: 1536 * 1024,
  maxBacklogBytes: 1024 * 1024,
  maxPushedBytes: 4 * 1024 * 1024,
  maxAllBacklogBytes: 128 * 1024 * 1024,
});

/**
 * Maximum number of addresses that are tracked. The least recently used one is dropped, which only
 * resets its limit.
 */
const MAX_ADDRESSES = 4096;

/** Limits requests with a token bucket for each address. */
export class RateGate {
  readonly #perSecond: number;
  readonly #buckets = new Map<string, { tokens: number; at: number }>();

  constructor(perSecond: number) {
    this.#perSecond = perSecond;
  }

  admit(address: string, now = performance.now()): boolean {
    let bucket = this.#buckets.get(address);
    if (bucket === undefined) {
      bucket = { tokens: this.#perSecond, at: now };
      const oldest = this.#buckets.keys().next();
      if (this.#buckets.size >= MAX_ADDRESSES && !oldest.done) this.#buckets.delete(oldest.value);
    } else this.#buckets.delete(address);
    this.#buckets.set(address, bucket);

    bucket.tokens = Math.min(
      this.#perSecond,
      bucket.tokens + ((now - bucket.at) / 1000) * this.#perSecond,
    );
    bucket.at = now;
    if (bucket.tokens < 1) return false;
    bucket.tokens -= 1;
    return true;
  }
}
