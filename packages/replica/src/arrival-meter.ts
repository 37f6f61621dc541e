import { MIN_BANDWIDTH } from '../../core/src/index.ts';

/**
 * Measures how fast one connection's unfinished message arrives. A sender cannot see through the
 * buffers of the network, so only the receiver can tell a slow link from a broken one.
 */
export class ArrivalMeter {
  /** How many bytes of the message had arrived at the last measurement, and when that was. */
  #bytes = 0;
  #at = 0;
  #latestBytes = Infinity;

  /**
   * Records that `bytes` bytes of the message have arrived. Returns the rate since the last
   * measurement in bytes per ms, or 0 if less than `interval` ms have passed or the rate is below
   * MIN_BANDWIDTH.
   */
  measure(at: number, bytes: number, interval: number): number {
    const isNewMessage = bytes <= this.#latestBytes;
    this.#latestBytes = bytes;
    const elapsed = at - this.#at;
    const rate = isNewMessage ? 0 : Math.floor((bytes - this.#bytes) / Math.max(1, elapsed));
    if (!isNewMessage && (elapsed < interval || rate < MIN_BANDWIDTH)) return 0;
    this.#bytes = bytes;
    this.#at = at;
    return rate;
  }

  /** Notes that the message is complete, or that its connection has closed. */
  reset(): void {
    this.#latestBytes = Infinity;
  }
}
