/**
 * Decides whether a follower forwards a client's writes to the leader. The client is redirected
 * first. If it keeps coming back, it evidently cannot reach the leader (it may be behind a
 * forwarded port or a load balancer), and its writes are forwarded.
 */
import type { MemberId } from 'seedraft/core';

/**
 * A client's writes are forwarded once it has kept coming back for this long, in ms. A client gives
 * up on an unresponsive address after the same time.
 */
const IN_VAIN_MS = 500;
/**
 * A client needs up to two seconds to notice that an address is unresponsive. A longer gap between
 * its writes means that it was served elsewhere.
 */
const LONGEST_GAP_MS = 5000;

export class WriteForwarding {
  #leader: MemberId = 0;
  #since = 0;
  #last = 0;
  #isOn = false;

  /** Records a write at `now` (ms), and returns whether to forward it instead of redirecting. */
  isDue(now: number, leader: MemberId): boolean {
    const isNew = leader !== this.#leader;
    if (isNew || (!this.#isOn && now - this.#last > LONGEST_GAP_MS)) this.#since = now;
    this.#leader = leader;
    this.#last = now;
    this.#isOn = (!isNew && this.#isOn) || now - this.#since >= IN_VAIN_MS;
    return this.#isOn;
  }
}
