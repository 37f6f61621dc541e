/**
 * Counts leader changes in a run, using the protocol's `leads` function. Since `state()` may be
 * costly, a member is checked only when it starts, times out, broadcasts or answers a client. A
 * leader that does none of these is missed. Checks become rarer while the leader stays the same.
 */

import type { SimProtocolMember } from './member.ts';
import type { Protocol, ProtocolEffects, ProtocolInput } from './protocol.ts';
import { RarerChecks } from './rarer-checks.ts';

export class Leaders {
  changes = 0;
  readonly #protocol: Protocol;
  /**
   * Whether each member claimed to be the leader when last checked. A deposed leader may keep
   * claiming that for a long time.
   */
  readonly #hasLed: boolean[] = [];
  #latest = 0;
  readonly #checks = new RarerChecks();

  constructor(protocol: Protocol) {
    this.#protocol = protocol;
  }

  onStep(
    member: SimProtocolMember,
    { type }: ProtocolInput,
    { send, replies }: ProtocolEffects,
  ): void {
    const { id } = member;
    const isActive = (send?.length ?? 0) > 1 || (replies?.length ?? 0) > 0;
    if (type !== 'Tick' && type !== 'Start' && (id === this.#latest || !isActive)) return;
    if (!this.#checks.isDue()) return;
    const leads = this.#leads(member);
    if (leads && !this.#hasLed[id]) {
      if (this.#latest > 0 && this.#latest !== id) this.changes += 1;
      this.#latest = id;
      this.#checks.reset();
    }
    this.#hasLed[id] = leads;
  }

  #leads({ instance }: SimProtocolMember): boolean {
    try {
      return this.#protocol.leads!(instance!.state()) === true;
    } catch {
      // The user's `leads` or `state` threw. Ignore that here, since statistics must not fail a
      // run. A fault that targets the leader calls the same functions, and does report the error.
      return false;
    }
  }
}
