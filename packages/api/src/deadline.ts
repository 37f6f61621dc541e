/** The deadline of one request to a gateway, with the back-off between its attempts. */
import type { GatewayLimits } from './gateway.ts';

const MIN_BACKOFF_MS = 10;
export const MAX_BACKOFF_MS = 100;
/** The limit for extending a timeout: long enough to send the largest entry at MIN_BANDWIDTH. */
const LONGEST_WAIT_MS = 300_000;
/** A slow transfer between members counts as over once it has made no progress for this many ms. */
const TRANSFER_GAP_MS = 1500;

export class Deadline {
  readonly #began = performance.now();
  readonly #limits: GatewayLimits;
  readonly #sinceTransfer: () => number;
  #until: number;
  #leaderlessSince = Infinity;
  #pause = MIN_BACKOFF_MS;

  /** The timeout restarts with each slow transfer, since the request may be queued behind it. */
  constructor(limits: GatewayLimits, sinceTransfer = (): number => Infinity) {
    this.#limits = limits;
    this.#sinceTransfer = sinceTransfer;
    this.#until = this.#began + limits.within;
  }

  /** The ms until the deadline. Ask again after that time, since a slow transfer extends it. */
  left(): number {
    const now = performance.now();
    if (now >= this.#until) {
      const moved = now - this.#sinceTransfer() + this.#limits.within;
      this.#until = Math.max(this.#until, Math.min(moved, this.#began + LONGEST_WAIT_MS));
    }
    return this.#until - now;
  }

  /**
   * Waits until no slow transfer is in progress. The transfer may be an earlier attempt of this
   * request, and a retry would compete with it for the link.
   */
  async waitForTransfer(): Promise<void> {
    while (this.#sinceTransfer() < TRANSFER_GAP_MS && this.left() > 0)
      await new Promise((resolve) => setTimeout(resolve, MAX_BACKOFF_MS));
  }

  /** Starts or stops the clock of the shorter timeout, which applies while no leader is known. */
  noteLeader(isKnown: boolean): void {
    this.#leaderlessSince = isKnown ? Infinity : Math.min(this.#leaderlessSince, performance.now());
  }

  /** Waits before the next attempt. Returns false if the deadline has passed. */
  async wait(isLeaderKnown: boolean, longest: number): Promise<boolean> {
    this.noteLeader(isLeaderKnown);
    const now = performance.now();
    const end = Math.min(now + this.left(), this.#leaderlessSince + this.#limits.leaderless);
    if (now >= end) return false;

    const pause = Math.min(this.#pause, longest, end - now);
    this.#pause = Math.min(2 * this.#pause, longest);
    await new Promise((resolve) => setTimeout(resolve, pause));
    return true;
  }
}
