/**
 * Binds ids to data directories. A member whose directory was lost or restored from an old copy
 * must not return under its old id: it could vote twice in a term, or deny entries that it
 * acknowledged. So every directory has a random incarnation, the configuration binds each id to
 * one, and messages with a different one are refused (MEMBER_WIPED).
 *
 * Initial members are bound during the bootstrap (bootstrap.ts). A member added later may be
 * unbound at first; the leader binds it with an `update` change on first contact. Until that entry
 * is in the log, each member accepts only the first incarnation that it saw.
 *
 * An id that is in no known configuration may send requests, since a lagging member must be able to
 * hear from the replacements of the members it knows. Its promises are ignored, though: a member
 * that was removed after losing its disk is no longer bound to an incarnation.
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
} from '../../../core/src/index.ts';

export class Incarnations {
  /** Number of refused messages. */
  refused = 0;
  readonly #firstSeen = new Map<MemberId, string>();
  /**
   * Milliseconds between two attempts to bind: only one configuration change can be in progress.
   */
  readonly #retryInterval: number;
  #inFlight = 0;
  #notBefore = 0;
  /** False once every member seen so far is known to be bound. */
  #unbound = true;

  /** Returns the incarnation recorded for an initial member, or ''. */
  readonly #recordedIncarnation: (id: MemberId) => string;

  constructor(
    id: MemberId,
    incarnation: string,
    retryInterval: number,
    recordedIncarnation: (id: MemberId) => string,
  ) {
    if (incarnation !== '') this.#firstSeen.set(id, incarnation);
    this.#recordedIncarnation = recordedIncarnation;
    this.#retryInterval = retryInterval;
  }

  /** Whether to accept this message, whose connection proved `incarnation`. Counts refusals. */
  admit(message: PeerMessage, incarnation: string, configuration: Configuration): boolean {
    const admitted = this.#isKnown(message, incarnation, memberOf(configuration, message.from));
    if (!admitted) this.refused += 1;
    return admitted;
  }

  /** Called when the leader or the configuration has changed. */
  reconsider(): void {
    this.#unbound = true;
  }

  /** When the leader should next bind members, on its local clock; Infinity if there is no need. */
  get dueAt(): number {
    return this.#unbound && this.#inFlight === 0 ? this.#notBefore : Infinity;
  }

  /**
   * Returns the proposal, with this `id`, that binds all unbound members seen so far. Returns null
   * if there are none.
   */
  bind(at: number, id: number, configuration: Configuration): ChangeMembership | null {
    this.#notBefore = at + this.#retryInterval;
    // A joint configuration accepts no other change, and ends soon.
    if (configuration.outgoing !== null) return null;

    const changes: MemberChange[] = [];
    for (const member of configuration.members) {
      if (member.incarnation !== '') continue;
      const incarnation = this.#recordedIncarnation(member.id) || this.#firstSeen.get(member.id);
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

  /** Ends a proposal and returns whether it was this class's. A failed one is repeated later. */
  ended(id: number): boolean {
    if (id !== this.#inFlight) return false;
    this.#inFlight = 0;
    return true;
  }

  #isKnown(message: PeerMessage, incarnation: string, member: Member | undefined): boolean {
    if (member === undefined && isPromise(message)) return false;
    const bound = member?.incarnation ?? '';
    return bound === '' ? this.#matchesFirstSeen(message.from, incarnation) : bound === incarnation;
  }

  #matchesFirstSeen(from: MemberId, incarnation: string): boolean {
    const first = this.#firstSeen.get(from) ?? (this.#recordedIncarnation(from) || undefined);
    if (first !== undefined) return first === incarnation;
    if (incarnation !== '') {
      this.#firstSeen.set(from, incarnation);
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
