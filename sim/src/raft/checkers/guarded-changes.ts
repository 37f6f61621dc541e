/**
 * S23.majority: without `force`, a leader begins no change of members that would leave it without a
 * working majority. A voter is known to work only if the leader has heard from it since the request
 * arrived, so a request may be held until then. A change that only removes failing voters, or adds
 * working ones, cannot make things worse, and may always begin.
 */

import {
  type ChangeMembership,
  type Configuration,
  incomingVoters,
  type MemberId,
  type Message,
} from '../../../../packages/core/src/index.ts';
import { msg, ref } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { SimMember } from '../member.ts';
import { type ChangeOrder, isOrderOf } from './ordered-changes.ts';

/** Checks one boot. Times are on the member's clock. */
export class GuardedChanges {
  readonly #member: SimMember;
  /** The requests that have not reached the core, by their ids. */
  readonly #waiting = new Map<number, { readonly order: ChangeOrder; readonly since: number }>();
  readonly #heardAt: number[] = [];
  #configuration: Configuration;

  constructor(member: SimMember) {
    this.#member = member;
    this.#configuration = member.raft!.configuration;
  }

  /** The number of requests that may wait for the voters' answers. */
  get held(): number {
    let held = 0;
    for (const { order } of this.#waiting.values()) if (order.force !== true) held += 1;
    return held;
  }

  asked(requestId: number, order: ChangeOrder): void {
    this.#waiting.set(requestId, { order, since: this.#member.clock() });
  }

  answered(requestId: number): void {
    this.#waiting.delete(requestId);
  }

  onStep(message: Message): void {
    if (message.type === 'Receive') this.#heardAt[message.rpc.from] = message.at;
    else if (message.type === 'Arriving') this.#heardAt[message.from] = message.at;
    else if (message.type === 'ChangeMembership') this.#onChange(message);
    this.#configuration = this.#member.raft!.configuration;
  }

  #onChange(change: ChangeMembership): void {
    const alike = [...this.#waiting].filter(([, { order }]) => isOrderOf(order, change));
    const [requestId, request] = alike.find(([, { order }]) => order.force) ?? alike[0] ?? [];
    if (request === undefined) return;
    this.#waiting.delete(requestId!);
    if (request.order.force !== true) this.#checkMajority(request.since, change.at);
  }

  #checkMajority(since: number, now: number): void {
    const member = this.#member;
    const before = incomingVoters(this.#configuration);
    const after = incomingVoters(member.raft!.configuration);
    const heardAt = (id: MemberId): number =>
      id === member.id ? now : (this.#heardAt[id] ?? -Infinity);
    const silent = after.filter((id) => heardAt(id) < since);
    if (2 * silent.length < after.length) return;

    // A voter that answers can still fail to store entries, which takes time to find out.
    const patience = member.settings.electionTimeoutMin;
    const works = (id: MemberId): boolean => now - Math.min(since, heardAt(id)) < patience;
    const removesWorking = before.some((id) => !after.includes(id) && works(id));
    if (!removesWorking && silent.every((id) => before.includes(id))) return;
    throw violated(
      'S23.majority',
      msg`${member} begins a change of members without force, although it has not heard from ${silent.length} of the ${after.length} voters that remain, such as ${ref.member(silent[0]!)}`,
    );
  }
}
