/**
 * The simulated world for running a protocol by a schedule (an explicit list of steps). No message
 * arrives, timer fires or write completes until a step says so. After the step `heal`, these happen
 * by themselves in simulated time, as in any other run.
 */

import { CLIENT_BASE, type Flight } from '../../engine/link.ts';
import type { Observer } from '../../plan/observer.ts';
import type { Micros } from '../../time/clock.ts';
import type { SimProtocolMember } from '../member.ts';
import { ProtocolWorld } from '../world.ts';

export class ScheduledWorld extends ProtocolWorld {
  /** The messages that were sent since the player last took them. */
  readonly sent: Flight[] = [];
  /** By member: the action that ends its disk's current sync. */
  readonly #syncs = new Map<SimProtocolMember, () => void>();
  #isTimed = false;

  override start(observers: readonly Observer[]): void {
    const { network, members } = this;
    network.heal([0, ...members.map(({ id }) => id)], 2);
    // The network's time of arrival means nothing here.
    const { trace } = network;
    network.isBypassed = trace === null;
    network.trace = trace && {
      onSend: (flight, arrival) => {
        const scheduled = flight.link!.to < CLIENT_BASE ? Infinity : this.now;
        trace.onSend(flight, this.#isTimed ? arrival : scheduled);
      },
      onLost: (flight, loss) => trace.onLost(flight, loss),
    };
    super.start(observers);
  }

  /** Only a pause explains why a member has not had its Tick. */
  override statusOf(member: SimProtocolMember): SimProtocolMember['status'] {
    return !this.#isTimed && member.deadline < member.clock() ? 'paused' : member.status;
  }

  /**
   * Switches from explicit steps to timed events. The caller must reschedule the members' ticks.
   */
  startTime(): void {
    this.#isTimed = true;
    this.network.isBypassed = false;
    for (const [member, endSync] of this.#syncs) {
      if (member.disk.pending) this.scheduleDisk(member, 0, endSync);
    }
  }

  override launch(flight: Flight, at: Micros): void {
    if (this.#isTimed) super.launch(flight, at);
    else this.sent.push(flight);
  }

  /**
   * Message objects are not reused while a schedule plays, because a later step may deliver the
   * same message again.
   */
  override recycle(flight: Flight): void {
    if (this.#isTimed) super.recycle(flight);
  }

  override scheduleTick(member: SimProtocolMember, at: Micros): void {
    if (this.#isTimed) super.scheduleTick(member, at);
  }

  override scheduleDisk(member: SimProtocolMember, delay: Micros, action: () => void): void {
    if (this.#isTimed) super.scheduleDisk(member, delay, action);
    else this.#syncs.set(member, action);
  }
}
