/**
 * Bootstrap of a new cluster.
 *
 * Command-line flags name the initial members, and flags survive the loss of a disk. So a member
 * that starts with an empty directory cannot know whether it is new or has lost promises that it
 * made. It asks the others before it makes any.
 *
 * Every initial member introduces itself to all others. Each durably records the first incarnation
 * that it sees for every id, and never another. A member has bootstrapped once all others have
 * recorded its incarnation; it records its own last. Until then it does not vote, acknowledge
 * entries or campaign. If it later loses its disk, its successor can never bootstrap, because the
 * other members still bind the id to the old incarnation.
 *
 * The record is the bootstrap configuration, whose incarnations are filled in one by one. The cost
 * is that a cluster starts only after all initial members have reached each other. With any smaller
 * quorum, two members that never met a lost directory could begin a second history.
 */

import {
  type Configuration,
  changedMember,
  type MemberId,
  memberOf,
} from '../../../core/src/index.ts';
import type { Meet } from '../contract/messages.ts';
import type { RecoveredMember, Store, Transport } from '../contract/ports.ts';

/** The progress of a bootstrap. */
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
  readonly #retryInterval: number;
  readonly #others: readonly MemberId[];
  /** The durable configuration. */
  #bootstrap: Configuration;
  /** The durable configuration plus the incarnations received since. */
  #pending: Configuration;
  /** The configuration that is being written. */
  #writing: Configuration | null = null;
  /** Whether the disk has refused a write since the last round of introductions. */
  #isDiskFull = false;
  readonly #confirmedBy = new Set<MemberId>();
  readonly #refusedBy = new Set<MemberId>();
  /** Members that asked for their recorded incarnation, and are answered once it is durable. */
  readonly #askers = new Set<MemberId>();
  #isUnderWay: boolean;
  #dueAt: number;

  constructor(
    id: MemberId,
    recovered: RecoveredMember,
    retryInterval: number,
    at: number,
    ports: { readonly store: Store; readonly transport: Transport },
  ) {
    const { configuration } = recovered.core;
    this.#id = id;
    this.#incarnation = recovered.incarnation;
    this.#store = ports.store;
    this.#transport = ports.transport;
    this.#retryInterval = retryInterval;
    this.#bootstrap = configuration;
    this.#pending = configuration;
    this.#others = configuration.members.map((member) => member.id).filter((one) => one !== id);
    this.#isUnderWay = needsBootstrap(id, recovered) && this.#others.length > 0;
    this.#dueAt = at;
  }

  /** While this is true, the member must not make any promise. */
  get isUnderWay(): boolean {
    return this.#isUnderWay;
  }

  /** The progress, or null if this member has bootstrapped or is not an initial member. */
  get status(): BootstrapStatus | null {
    if (!this.#isUnderWay) return null;
    const waitingFor = this.#others.filter((id) => !this.#confirmedBy.has(id));
    return { waitingFor, refusedBy: [...this.#refusedBy] };
  }

  /** Returns the incarnation recorded for an initial member, or ''. */
  recordedIncarnation(id: MemberId): string {
    return memberOf(this.#pending, id)?.incarnation ?? '';
  }

  /** When `introduce` is next due, on the local clock in ms; Infinity if never. */
  get dueAt(): number {
    return this.#isUnderWay ? this.#dueAt : Infinity;
  }

  /**
   * Introduces this member to each member that has not confirmed it or has not introduced itself.
   * Repeated periodically, since messages may be lost.
   */
  introduce(at: number): void {
    this.#dueAt = at + this.#retryInterval;
    for (const id of this.#others) {
      if (!this.#confirmedBy.has(id) || this.recordedIncarnation(id) === '') this.#send(id, true);
    }
    this.#isDiskFull = false;
    this.#write();
  }

  /** Handles an introduction. `incarnation` was proven by the connection. */
  receive(incarnation: string, { from, held, asks }: Meet): void {
    if (incarnation === '' || !this.#others.includes(from)) return;
    if (held === this.#incarnation) this.#confirmedBy.add(from);
    else if (held !== '') this.#refusedBy.add(from);
    if (this.recordedIncarnation(from) === '')
      this.#pending = withIncarnation(this.#pending, from, incarnation);
    if (asks) {
      if (this.#durableIncarnation(from) === '') this.#askers.add(from);
      else this.#answer(from);
    }
    this.#write();
  }

  /** Called when the write is durable. */
  written(): void {
    if (this.#writing === null) return;
    this.#bootstrap = this.#writing;
    this.#writing = null;
    if (this.#durableIncarnation(this.#id) !== '') this.#isUnderWay = false;
    for (const id of this.#askers) {
      if (this.#durableIncarnation(id) === '') continue;
      this.#askers.delete(id);
      this.#answer(id);
    }
    this.#write();
  }

  /**
   * Called when the disk was full and nothing was written. The next round of introductions repeats
   * the write. A member that has bootstrapped makes no rounds, so it retries when it is asked.
   */
  refused(): void {
    this.#writing = null;
    this.#isDiskFull = this.#isUnderWay;
  }

  #write(): void {
    if (this.#writing !== null || this.#isDiskFull) return;
    const isConfirmed = this.#others.every((id) => this.#confirmedBy.has(id));
    const areAllKnown = this.#others.every((id) => this.recordedIncarnation(id) !== '');
    if (this.#isUnderWay && isConfirmed && areAllKnown) {
      this.#pending = withIncarnation(this.#pending, this.#id, this.#incarnation);
    }
    if (this.#pending === this.#bootstrap) return;
    this.#writing = this.#pending;
    this.#store.writeBootstrap(this.#writing);
  }

  /**
   * Asks for an answer only while the sender may learn something new, so that two members do not
   * answer each other for ever.
   */
  #answer(id: MemberId): void {
    const isSettled = this.#confirmedBy.has(id) || this.#refusedBy.has(id);
    this.#send(id, this.#isUnderWay && !isSettled);
  }

  #send(to: MemberId, asks: boolean): void {
    const held = this.#durableIncarnation(to);
    this.#transport.send({ type: 'Meet', from: this.#id, to, term: 0, held, asks });
  }

  #durableIncarnation(id: MemberId): string {
    return memberOf(this.#bootstrap, id)?.incarnation ?? '';
  }
}

/**
 * Whether this is an initial member that has not recorded its own incarnation. A member that has
 * voted, or holds an entry or a leader's snapshot, has bootstrapped whatever the record says, since
 * damage may have restored an older record.
 */
function needsBootstrap(id: MemberId, { core, incarnation }: RecoveredMember): boolean {
  const { configuration, hardState, snapshot, entries } = core;
  // Only a running cluster's snapshot can name this directory. A restored backup names none.
  if (snapshot && memberOf(snapshot.configuration, id)?.incarnation === incarnation) return false;
  const isPristine =
    hardState.votedFor === 0 &&
    hardState.term === (snapshot?.lastIncludedTerm ?? 0) &&
    entries.length === 0;
  return isPristine && incarnation !== '' && memberOf(configuration, id)?.incarnation === '';
}

function withIncarnation(
  configuration: Configuration,
  id: MemberId,
  incarnation: string,
): Configuration {
  const members = configuration.members.map((member) =>
    member.id === id ? changedMember(member, { incarnation }) : member,
  );
  const { outgoing, autoLeave, highestId } = configuration;
  return { members, outgoing, autoLeave, highestId };
}
