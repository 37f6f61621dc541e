/**
 * S23.majority: without `force`, a leader begins no change of members that would leave it without a
 * working majority. A voter is known to work only if the leader has heard from it since the request
 * arrived, and it has stored the log as it was then. So a request may be held until then. A change that only removes failing voters, or adds
 * working ones, cannot make things worse, and may always begin.
 */

import {
  type ChangeMembership,
  type Configuration,
  type Index,
  incomingVoters,
  type MemberId,
  type Message,
  type PeerMessage,
} from '../../../../packages/core/src/index.ts';
import { msg, ref } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { SimMember } from '../member.ts';
import { type ChangeOrder, isOrderOf } from './ordered-changes.ts';

interface Waiting {
  readonly order: ChangeOrder;
  /** The time and the end of the log at its arrival. */
  readonly since: number;
  readonly lastIndex: Index;
}

/** Checks one boot. Times are on the member's clock. */
export class GuardedChanges {
  readonly #member: SimMember;
  readonly #isChecked: boolean;
  /** The requests that have not reached the core, by their ids. */
  readonly #waiting = new Map<number, Waiting>();
  readonly #heardAt: number[] = [];
  /** The same for answers to this leader's entries, which show that a link works both ways. */
  readonly #answeredAt: number[] = [];
  #configuration: Configuration;

  /** Without `isChecked`, it only counts the requests that wait. */
  constructor(member: SimMember, isChecked: boolean) {
    this.#isChecked = isChecked;
    this.#member = member;
    this.#configuration = member.raft!.configuration;
  }

  /** The number of requests that may wait for the voters' answers. */
  get held(): number {
    let held = 0;
    for (const { order } of this.#waiting.values()) if (order.force !== true) held += 1;
    return held;
  }

  /** Even a forced change waits while the leader that it removes finishes its effects. */
  get isWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  asked(requestId: number, order: ChangeOrder): void {
    const { lastIndex } = this.#member.raft!.log;
    this.#waiting.set(requestId, { order, since: this.#member.clock(), lastIndex });
  }

  answered(requestId: number): void {
    this.#waiting.delete(requestId);
  }

  onStep(message: Message): void {
    if (message.type === 'Receive') this.#onReceive(message.rpc, message.at);
    else if (message.type === 'Arriving') this.#heardAt[message.from] = message.at;
    else if (message.type === 'ChangeMembership') this.#onChange(message);
    this.#configuration = this.#member.raft!.configuration;
  }

  #onReceive({ type, from, term }: PeerMessage, at: number): void {
    this.#heardAt[from] = at;
    if (type === 'AppendEntriesReply' && term === this.#member.raft!.currentTerm)
      this.#answeredAt[from] = at;
  }

  #onChange(change: ChangeMembership): void {
    const alike = [...this.#waiting].filter(([, { order }]) => isOrderOf(order, change));
    const [requestId, request] = alike.find(([, { order }]) => order.force) ?? alike[0] ?? [];
    if (request === undefined) return;
    this.#waiting.delete(requestId!);
    if (this.#isChecked && request.order.force !== true) this.#checkMajority(request, change.at);
  }

  #checkMajority({ since, lastIndex }: Waiting, now: number): void {
    const member = this.#member;
    const before = incomingVoters(this.#configuration);
    const after = incomingVoters(member.raft!.configuration);
    const heardAt = (id: MemberId): number =>
      id === member.id ? now : (this.#heardAt[id] ?? -Infinity);
    const { followers } = member.raft!.status();
    const lags = (id: MemberId): boolean =>
      followers.some((one) => one.id === id && one.matchIndex < lastIndex);
    const doubtful = after.filter((id) => heardAt(id) < since || lags(id));
    if (2 * doubtful.length < after.length) return;

    // A voter that answers can still fail to store entries, which takes time to find out.
    const patience = member.settings.electionTimeoutMin;
    const works = (id: MemberId): boolean =>
      id === member.id || now - Math.min(since, this.#answeredAt[id] ?? -Infinity) < patience;
    const removesWorking = before.some((id) => !after.includes(id) && works(id));
    if (!removesWorking && doubtful.every((id) => before.includes(id))) return;
    throw violated(
      'S23.majority',
      msg`${member} begins a change of members without force, although ${doubtful.length} of the ${after.length} voters that remain have not shown that they store entries, such as ${ref.member(doubtful[0]!)}`,
    );
  }
}
