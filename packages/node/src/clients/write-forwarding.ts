/**
 * Decides whether a follower forwards a client's writes to the leader. The client is redirected
 * first. If it keeps coming back, it evidently cannot reach the leader (it may be behind a
 * forwarded port or a load balancer), and its writes are forwarded.
 */
import type { MemberId } from '../../../core/src/index.ts';

/**
 * A client's writes are forwarded once it has kept coming back for this long, in ms. A client gives
 * up on an unresponsive address after the same time.
 */
const FORWARD_AFTER_MS = 500;
/**
 * A client needs up to two seconds to notice that an address is unresponsive. A longer gap between
 * its writes means that it was served elsewhere.
 */
const MAX_GAP_MS = 5000;

export class WriteForwarding {
  #leader: MemberId = 0;
  #since = 0;
  #last = 0;
  #isForwarding = false;

  /** Records a write at `now` (ms), and returns whether to forward it instead of redirecting. */
  shouldForward(now: number, leader: MemberId): boolean {
    const isNewLeader = leader !== this.#leader;
    if (isNewLeader || (!this.#isForwarding && now - this.#last > MAX_GAP_MS)) this.#since = now;
    this.#leader = leader;
    this.#last = now;
    this.#isForwarding =
      (!isNewLeader && this.#isForwarding) || now - this.#since >= FORWARD_AFTER_MS;
    return this.#isForwarding;
  }
}
