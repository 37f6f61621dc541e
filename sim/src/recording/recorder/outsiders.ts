/**
 * Records how the liveness phase fails the members outside the healed majority. It blocks their
 * links without reporting a fault, so the recorder reads the links.
 */
import type { MemberId } from '../../../../packages/core/src/index.ts';
import type { Mutable } from '../../clients/client.ts';
import type { Link } from '../../engine/link.ts';
import type { MemberView } from '../../plan/observer.ts';
import type { EventNumber, Outsider } from '../format/recording.ts';

export class OutsiderLog {
  readonly outsiders: Mutable<Outsider>[] = [];
  /** The outsiders that are not healed yet, each with its links to the healed majority. */
  readonly #failed = new Map<Mutable<Outsider>, readonly Link[]>();

  /** Call this when the phase has blocked the links. */
  begin(members: readonly MemberView[], core: readonly MemberId[], links: readonly Link[]): void {
    const isOpen = ({ blocks }: Link): boolean => blocks === 0;
    for (const { id, name, status } of members) {
      if (core.includes(id) || status === 'gone') continue;
      const outgoing = links.filter(({ from, to }) => from === id && core.includes(to));
      const incoming = links.filter(({ from, to }) => to === id && core.includes(from));
      const failure =
        status === 'down' ? 'down' : failureOf(outgoing.some(isOpen), incoming.some(isOpen));
      const outsider = { member: name, failure, healedBy: null } as const;
      this.outsiders.push(outsider);
      this.#failed.set(outsider, outgoing);
    }
  }

  /** Notes the outsiders that have been healed since the last call. */
  noteHealed(event: EventNumber): void {
    for (const [outsider, links] of this.#failed) {
      if (!links.some(({ healed }) => healed)) continue;
      outsider.healedBy = event;
      this.#failed.delete(outsider);
    }
  }
}

function failureOf(canSend: boolean, canReceive: boolean): Outsider['failure'] {
  if (canSend) return 'receives nothing';
  return canReceive ? 'sends nothing' : 'cut off';
}
