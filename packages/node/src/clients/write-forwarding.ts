/**
 * Decides whether a follower forwards a client's writes to the leader. At first the client is told
 * to contact the leader itself. If it returns again and again, it cannot reach the leader, for
 * instance behind a forwarded port or a load balancer.
 */
import type { MemberId } from 'seedraft/core';

/**
 * Time after which a returning client's writes are forwarded, ms: a client turns away from an
 * address that has not answered for so long.
 */
const IN_VAIN_MS = 500;
/**
 * A client needs up to two seconds to notice that an address does not answer. After a longer gap,
 * it was served elsewhere.
 */
const LONGEST_GAP_MS = 5000;

export class WriteForwarding {
  #leader: MemberId = 0;
  #since = 0;
  #last = 0;
  #isOn = false;

  /**
   * Call it for each write, with the time in ms. False: the client should contact the leader
   * itself.
   */
  isDue(now: number, leader: MemberId): boolean {
    const isNew = leader !== this.#leader;
    if (isNew || (!this.#isOn && now - this.#last > LONGEST_GAP_MS)) this.#since = now;
    this.#leader = leader;
    this.#last = now;
    this.#isOn = (!isNew && this.#isOn) || now - this.#since >= IN_VAIN_MS;
    return this.#isOn;
  }
}
