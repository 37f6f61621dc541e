/**
 * A protocol's world in which nothing happens by itself: messages, ticks and writes await a step.
 */

import { CLIENT_BASE, type Flight } from '../../engine/link.ts';
import type { Observer } from '../../plan/observer.ts';
import type { SimProtocolMember } from '../member.ts';
import { ProtocolWorld } from '../world.ts';

export class ScheduledWorld extends ProtocolWorld {
  /** The messages that were sent since the player last took them. */
  readonly sent: Flight[] = [];

  override start(observers: readonly Observer[]): void {
    const { network, members } = this;
    network.heal([0, ...members.map(({ id }) => id)], 2);
    // The network's time of arrival means nothing here.
    const { trace } = network;
    network.trace = trace && {
      onSend: (flight) => trace.onSend(flight, flight.link!.to < CLIENT_BASE ? Infinity : this.now),
      onLost: (flight, loss) => trace.onLost(flight, loss),
    };
    super.start(observers);
  }

  /** Only a pause explains why a member has not had its Tick. */
  override statusOf(member: SimProtocolMember): SimProtocolMember['status'] {
    return member.deadline < member.clock() ? 'paused' : member.status;
  }

  override launch(flight: Flight): void {
    this.sent.push(flight);
  }
  override scheduleTick(): void {}
  override scheduleDisk(): void {}
}
