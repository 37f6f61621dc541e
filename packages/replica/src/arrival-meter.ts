import { MIN_BANDWIDTH } from 'seedraft/core';

/**
 * Measures how fast one connection's unfinished message arrives. A sender cannot see through the
 * buffers of the network, so only the receiver can tell a slow link from a broken one.
 */
export class ArrivalMeter {
  /** The bytes of the message at the last measurement or at its beginning, and the time then. */
  #bytes = 0;
  #at = 0;
  #latestBytes = Infinity;

  /**
   * Notes that `bytes` of the message are there. Returns the bytes per millisecond since the last
   * measurement, if `interval` ms have passed and they reach MIN_BANDWIDTH. Otherwise it returns 0.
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
