/** Slows the leader to the pace of each member that answers it. */
import { LEASE_MS } from './messages.ts';

/**
 * How many slots the leader may run ahead of a member. Members report their progress once per
 * heartbeat, so this also limits the commands per heartbeat interval.
 */
const MAX_LAG = 2000;

export class FlowControl {
  readonly #members = new Map<string, { applied: number; limit: number; heardAt: number }>();

  /**
   * A member that lags after an outage lets the leader propose one new command for every two that
   * the member applies. So it catches up while writes continue.
   */
  onProgress(from: string, applied: number, nextSlot: number, at: number): void {
    const last = this.#members.get(from);
    const isBack = last === undefined || at >= last.heardAt + LEASE_MS;
    const limit = isBack ? nextSlot + MAX_LAG : last.limit + (applied - last.applied) / 2;
    this.#members.set(from, { applied, limit: Math.max(limit, applied + MAX_LAG), heardAt: at });
  }

  admits(slot: number, at: number): boolean {
    const members = [...this.#members.values()];
    return members.every(({ limit, heardAt }) => slot < limit || at >= heardAt + LEASE_MS);
  }
}
