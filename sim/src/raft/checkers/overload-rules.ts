/**
 * Checks a leader whose links are slow. It must limit its queue of uncommitted entries according to
 * the links' rate (S25.link-queue), and must back off after handing over leadership (S26.overload).
 */

import {
  type Effects,
  entrySize,
  type MemberId,
  type Message,
  memberOf,
} from '../../../../packages/core/src/index.ts';
import type { MemberView, Observer } from '../../plan/observer.ts';
import { BOUNDS } from '../../violations/bounds.ts';
import { msg } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { World } from '../world.ts';

export class OverloadRules implements Observer {
  readonly #world: World;
  /**
   * The link rates that followers have reported, keyed by leader and then by follower. A follower
   * reports its rate in a `Receipt` message. The rate is forgotten when any other message arrives
   * from that follower.
   */
  readonly #rates = new Map<MemberId, Map<MemberId, { rate: number; at: number }>>();
  /** When each member last stepped down because of overloaded links, by its own clock. */
  readonly #handedOverAt = new Map<MemberId, number>();

  constructor(world: World) {
    this.#world = world;
  }

  onBoot({ id }: MemberView): void {
    this.#rates.delete(id);
    this.#handedOverAt.delete(id);
  }

  onStep(member: MemberView, message: Message, { events, persist }: Effects): void {
    const { id, raft } = member;
    if (message.type === 'Receive') {
      const { rpc, at } = message;
      if (rpc.type === 'Receipt' && rpc.term === raft!.currentTerm) {
        if (!this.#rates.has(id)) this.#rates.set(id, new Map());
        this.#rates.get(id)!.set(rpc.from, { rate: rpc.rate, at });
      } else this.#rates.get(id)?.delete(rpc.from);
    } else if (message.type === 'Propose' && persist !== null && this.#isChecked('S25'))
      this.#checkQueue(member, message.at);

    for (const event of events) {
      if (event.type === 'BecameRole') {
        this.#rates.delete(id);
        if (event.role === 'candidate') this.#checkCampaign(member, message);
      } else if (event.type === 'LinksOverloaded') {
        this.#checkBackoff(member, message.at, 'does so again');
        this.#handedOverAt.set(id, message.at);
      }
    }
  }

  #isChecked(rule: string): boolean {
    return this.#world.rules?.includes(rule) ?? true;
  }

  /** Counts only entries of the same size, because the leader has a quota for each size class. */
  #checkQueue(member: MemberView, now: number): void {
    const { log, commitIndex, configuration } = member.raft!;
    const { electionTimeoutMax: timeout } = member.settings ?? this.#world.plan.raft;
    const others = configuration.members.filter(({ id }) => id !== member.id);
    const rates = others.map(({ id }) => {
      const receipt = this.#rates.get(member.id)?.get(id);
      return receipt !== undefined && now - receipt.at < timeout ? receipt.rate : Infinity;
    });
    const rate = Math.max(...rates);
    if (rate === Infinity || !others.some(({ role }) => role === 'voter')) return;

    const size = entrySize(log.entryAt(log.lastIndex)!);
    let ahead = 0;
    for (let index = commitIndex + 1; index < log.lastIndex; index += 1) {
      const other = entrySize(log.entryAt(index)!);
      if (other === size) ahead += other;
    }
    if (ahead <= BOUNDS.workFactor * (rate * timeout + size)) return;
    throw violated(
      'S25.link-queue',
      msg`${member} appends an entry, although ${ahead} bytes of equally large entries are still uncommitted. Its fastest link needs ${Math.floor(ahead / rate)} ms to send them`,
    );
  }

  #checkCampaign(member: MemberView, message: Message): void {
    if (message.type !== 'Receive' || message.rpc.type !== 'TimeoutNow') return;
    const priorityOf = (id: MemberId): number =>
      memberOf(member.raft!.configuration, id)?.priority ?? 0;
    if (priorityOf(member.id) > priorityOf(message.rpc.from))
      this.#checkBackoff(member, message.at, 'uses its priority to become leader again');
  }

  #checkBackoff(member: MemberView, now: number, what: string): void {
    const elapsed = now - (this.#handedOverAt.get(member.id) ?? -Infinity);
    const { electionTimeoutMax } = member.settings ?? this.#world.plan.raft;
    if (elapsed >= BOUNDS.backoffTimeouts * electionTimeoutMax || !this.#isChecked('S26')) return;
    throw violated(
      'S26.overload',
      msg`${member} gave up leadership because its links were overloaded, and ${what} only ${elapsed} ms later`,
    );
  }
}
