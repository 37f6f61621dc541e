/**
 * Founding of a cluster. Command-line flags name the first members, and flags survive the loss of a
 * disk. So a member that starts with them and an empty directory cannot know whether it is new, or
 * made promises that it has lost. Before it makes any, it asks the others.
 *
 * Every first member introduces itself to all others. Each records durably, for every id, the first
 * incarnation that it heard, and never another one. A member is *founded* once all others have
 * recorded its own incarnation; it records that last. Until then it does not vote, acknowledge
 * entries or campaign. If it loses its disk later, its successor is never founded, because the
 * members that kept their disks hold the id to the old incarnation.
 *
 * The record is the bootstrap configuration, into which the incarnations are filled one by one. The
 * cost: a cluster begins only after each first member has heard from each other one.
 */

import { type Configuration, changedMember, type MemberId, memberOf } from 'seedraft/core';
import type { Meet } from '../contract/messages.ts';
import type { RecoveredMember, Store, Transport } from '../contract/ports.ts';

/** Progress of a founding. */
export interface BootstrapStatus {
  /** Members that have not confirmed this member yet. */
  readonly waitingFor: readonly MemberId[];
  /**
   * Members that have recorded this id for another data directory. They never confirm this member.
   */
  readonly refusedBy: readonly MemberId[];
}

export class Bootstrap {
  readonly #id: MemberId;
  readonly #incarnation: string;
  readonly #store: Store;
  readonly #transport: Transport;
  /** Milliseconds between two rounds of introductions. */
  readonly #spacing: number;
  readonly #others: readonly MemberId[];
  /** The durable configuration. */
  #bootstrap: Configuration;
  /** The same with the incarnations heard since. */
  #heard: Configuration;
  /** The configuration that is being written. */
  #writing: Configuration | null = null;
  readonly #vouchers = new Set<MemberId>();
  readonly #refusers = new Set<MemberId>();
  /** Members that asked for their recorded incarnation, and are answered once it is durable. */
  readonly #askers = new Set<MemberId>();
  #isUnderWay: boolean;
  #dueAt: number;

  constructor(
    id: MemberId,
    recovered: RecoveredMember,
    spacing: number,
    at: number,
    ports: { readonly store: Store; readonly transport: Transport },
  ) {
    const { configuration } = recovered.core;
    this.#id = id;
    this.#incarnation = recovered.incarnation;
    this.#store = ports.store;
    this.#transport = ports.transport;
    this.#spacing = spacing;
    this.#bootstrap = configuration;
    this.#heard = configuration;
    this.#others = configuration.members.map((member) => member.id).filter((one) => one !== id);
    this.#isUnderWay = needsBootstrap(id, recovered) && this.#others.length > 0;
    this.#dueAt = at;
  }

  /** While this is true, the member must not make any promise. */
  get isUnderWay(): boolean {
    return this.#isUnderWay;
  }

  /** Null: founded, or not a first member. */
  get status(): BootstrapStatus | null {
    if (!this.#isUnderWay) return null;
    const waitingFor = this.#others.filter((id) => !this.#vouchers.has(id));
    return { waitingFor, refusedBy: [...this.#refusers] };
  }

  /** The incarnation recorded for a first member; '' if there is none. */
  heldTo(id: MemberId): string {
    return memberOf(this.#heard, id)?.incarnation ?? '';
  }

  /** When `introduce` is due, on the own clock in ms; Infinity: never. */
  get dueAt(): number {
    return this.#isUnderWay ? this.#dueAt : Infinity;
  }

  /**
   * Introduces this member to all others that have not confirmed it, or have not been heard, and
   * repeats that in case messages are lost.
   */
  introduce(at: number): void {
    this.#dueAt = at + this.#spacing;
    for (const id of this.#others) {
      if (!this.#vouchers.has(id) || this.heldTo(id) === '') this.#send(id, true);
    }
    // Repeats a write that failed for lack of disk space.
    this.#write();
  }

  /** `incarnation` was proven by the connection. */
  receive(incarnation: string, { from, held, asks }: Meet): void {
    if (incarnation === '' || !this.#others.includes(from)) return;
    if (held === this.#incarnation) this.#vouchers.add(from);
    else if (held !== '') this.#refusers.add(from);
    if (this.heldTo(from) === '') this.#heard = bound(this.#heard, from, incarnation);
    if (asks) {
      if (this.#durably(from) === '') this.#askers.add(from);
      else this.#answer(from);
    }
    this.#write();
  }

  /** The write is durable. */
  written(): void {
    if (this.#writing === null) return;
    this.#bootstrap = this.#writing;
    this.#writing = null;
    if (this.#durably(this.#id) !== '') this.#isUnderWay = false;
    for (const id of this.#askers) {
      if (this.#durably(id) === '') continue;
      this.#askers.delete(id);
      this.#answer(id);
    }
    this.#write();
  }

  /** The disk was full, and nothing was written. */
  refused(): void {
    this.#writing = null;
  }

  #write(): void {
    if (this.#writing !== null) return;
    const isVouchedFor = this.#others.every((id) => this.#vouchers.has(id));
    const isAllHeard = this.#others.every((id) => this.heldTo(id) !== '');
    if (this.#isUnderWay && isVouchedFor && isAllHeard) {
      this.#heard = bound(this.#heard, this.#id, this.#incarnation);
    }
    if (this.#heard === this.#bootstrap) return;
    this.#writing = this.#heard;
    this.#store.writeBootstrap(this.#writing);
  }

  /**
   * Asks for an answer only while the sender may learn something new, so that two members do not
   * answer each other for ever.
   */
  #answer(id: MemberId): void {
    const isSettled = this.#vouchers.has(id) || this.#refusers.has(id);
    this.#send(id, this.#isUnderWay && !isSettled);
  }

  #send(to: MemberId, asks: boolean): void {
    const held = this.#durably(to);
    this.#transport.send({ type: 'Meet', from: this.#id, to, term: 0, held, asks });
  }

  #durably(id: MemberId): string {
    return memberOf(this.#bootstrap, id)?.incarnation ?? '';
  }
}

/**
 * Whether this is a first member that has not recorded its own incarnation. A member that has voted
 * or holds an entry was founded, whatever the record says: damage may have restored an older one.
 */
function needsBootstrap(id: MemberId, { core, incarnation }: RecoveredMember): boolean {
  const { configuration, hardState, snapshot, entries } = core;
  const isPristine =
    hardState.votedFor === 0 &&
    hardState.term === (snapshot?.lastIncludedTerm ?? 0) &&
    entries.length === 0;
  return isPristine && incarnation !== '' && memberOf(configuration, id)?.incarnation === '';
}

function bound(configuration: Configuration, id: MemberId, incarnation: string): Configuration {
  const members = configuration.members.map((member) =>
    member.id === id ? changedMember(member, { incarnation }) : member,
  );
  const { outgoing, autoLeave, highestId } = configuration;
  return { members, outgoing, autoLeave, highestId };
}
