/**
 * Binds ids to data directories. A data directory that was lost or restored from an old copy must
 * not be used under its old id: the member would vote a second time in a term, or deny entries that
 * it acknowledged. So every directory has a random incarnation, the configuration binds each id to
 * an incarnation, and messages with another one are refused (MEMBER_WIPED).
 *
 * The first members of a cluster are bound when it is founded (founding.ts). A member that was
 * added later may be unbound at first: the leader binds it with an `update` change when it first
 * hears it. Until that entry is in the log, each member accepts only the first incarnation that it
 * heard.
 *
 * An id that is in no known configuration may send requests, since a member that lags must still
 * hear from the replacements of members it knows. But its promises are ignored: a member that was
 * removed after it lost its disk is no longer bound to an incarnation.
 */
import {
  type ChangeMembership,
  type Configuration,
  changedMember,
  type Member,
  type MemberChange,
  type MemberId,
  memberOf,
  type PeerMessage,
} from 'seedraft/core';

export class Incarnations {
  /** Number of refused messages. */
  refused = 0;
  readonly #heard = new Map<MemberId, string>();
  /**
   * Milliseconds between two attempts to bind: only one configuration change can be in progress.
   */
  readonly #spacing: number;
  #inFlight = 0;
  #notBefore = 0;
  /** False if every member that was heard is known to be bound. */
  #unbound = true;

  /** `heldTo` returns the incarnation recorded for a first member; '' if none. */
  readonly #heldTo: (id: MemberId) => string;

  constructor(
    id: MemberId,
    incarnation: string,
    spacing: number,
    heldTo: (id: MemberId) => string,
  ) {
    if (incarnation !== '') this.#heard.set(id, incarnation);
    this.#heldTo = heldTo;
    this.#spacing = spacing;
  }

  /** Whether to accept this message, whose connection proved `incarnation`. Counts refusals. */
  admit(message: PeerMessage, incarnation: string, configuration: Configuration): boolean {
    const admitted = this.#isKnown(message, incarnation, memberOf(configuration, message.from));
    if (!admitted) this.refused += 1;
    return admitted;
  }

  /** The leader or the configuration has changed. */
  reconsider(): void {
    this.#unbound = true;
  }

  /** When to bind members, on the leader's own clock; Infinity: not needed. */
  get dueAt(): number {
    return this.#unbound && this.#inFlight === 0 ? this.#notBefore : Infinity;
  }

  /**
   * The change that binds all members that were heard and are unbound; null if there are none. `id`
   * becomes the id of the proposal.
   */
  bind(at: number, id: number, configuration: Configuration): ChangeMembership | null {
    this.#notBefore = at + this.#spacing;
    // A joint configuration accepts no other change, and ends soon.
    if (configuration.outgoing !== null) return null;
    const changes: MemberChange[] = [];
    for (const member of configuration.members) {
      if (member.incarnation !== '') continue;
      const incarnation = this.#heldTo(member.id) || this.#heard.get(member.id);
      if (incarnation === undefined) continue;
      changes.push({ type: 'update', member: changedMember(member, { incarnation }) });
    }
    if (changes.length === 0) {
      this.#unbound = false;
      return null;
    }
    this.#inFlight = id;
    return { type: 'ChangeMembership', at, id, changes, mode: 'single' };
  }

  /** A proposal ended; true if it came from here. A failed one is repeated after the spacing. */
  ended(id: number): boolean {
    if (id !== this.#inFlight) return false;
    this.#inFlight = 0;
    return true;
  }

  #isKnown(message: PeerMessage, incarnation: string, member: Member | undefined): boolean {
    if (member === undefined && isPromise(message)) return false;
    const bound = member?.incarnation ?? '';
    return bound === '' ? this.#holdToFirst(message.from, incarnation) : bound === incarnation;
  }

  #holdToFirst(from: MemberId, incarnation: string): boolean {
    const first = this.#heard.get(from) ?? (this.#heldTo(from) || undefined);
    if (first !== undefined) return first === incarnation;
    if (incarnation !== '') {
      this.#heard.set(from, incarnation);
      this.#unbound = true;
    }
    return true;
  }
}

/** Messages that count towards a quorum, or advance the progress of their sender. */
function isPromise({ type }: PeerMessage): boolean {
  switch (type) {
    case 'RequestVoteReply':
    case 'PreVoteReply':
    case 'AppendEntriesReply':
    case 'InstallSnapshotReply':
      return true;
    default:
      return false;
  }
}
