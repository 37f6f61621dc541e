/**
 * The members of a definition with tables repeat their announcement every second, with their date
 * and the result of their dry run. This keeps what they said, and derives the cluster's date from
 * it.
 */
import { type Configuration, isVoterIn, type MemberId } from '../../../core/src/index.ts';
import type { About } from '../contract/messages.ts';
import type { Member } from '../member.ts';
import type { KnownPeers } from '../membership/known-peers.ts';

const INTERVAL = 1000;
/** A member that has been silent for longer is not counted on. */
export const MAX_SILENCE = 3 * INTERVAL;
/** How far the date of a command may be from the clocks of a majority, in ms. */
const MAX_SKEW = 2000;

export interface Voter {
  readonly id: MemberId;
  readonly version: number;
  /** Whether its dry run has passed. */
  readonly isReady: boolean;
  readonly declared: readonly string[] | undefined;
  readonly hasConflict: boolean;
}

export class Announcements {
  /** On the local clock. */
  dueAt: number;
  readonly #member: Member;
  readonly #peers: KnownPeers;
  readonly #wallClock: () => number;
  /** When each member was last heard, and by how much its date was ahead of the local clock. */
  readonly #heard = new Map<MemberId, { readonly at: number; readonly offset: number }>();
  #firstSentAt = Infinity;
  #known: { readonly configuration: Configuration; readonly voterIds: readonly MemberId[] } | null =
    null;

  constructor(member: Member, peers: KnownPeers, wallClock: () => number) {
    this.#member = member;
    this.#peers = peers;
    this.#wallClock = wallClock;
    this.dueAt = member.now;
  }

  note({ from, machine }: About, at: number): void {
    if (machine?.tables !== undefined)
      this.#heard.set(from, { at, offset: machine.tables.date - at });
  }

  forget(id: MemberId): void {
    this.#heard.delete(id);
  }

  send(): void {
    const { id, raft, transport, now } = this.#member;
    this.dueAt = now + INTERVAL;
    this.#firstSentAt = Math.min(this.#firstSentAt, now);
    for (const other of raft.configuration.members) {
      if (other.id !== id) transport.send(this.#peers.introduction(other.id));
    }
  }

  get #voterIds(): readonly MemberId[] {
    const { configuration } = this.#member.raft;
    if (this.#known?.configuration !== configuration) {
      const ids = configuration.members.map(({ id }) => id);
      this.#known = { configuration, voterIds: ids.filter((id) => isVoterIn(configuration, id)) };
    }
    return this.#known.voterIds;
  }

  get majority(): number {
    return Math.floor(this.#voterIds.length / 2) + 1;
  }

  /** The other voters that are running. */
  get voters(): Voter[] {
    return this.recentVoters.filter(({ id }) => this.#peers.isConnected(id));
  }

  /** Whether every voter that is running has had the time to announce itself to this member. */
  get isComplete(): boolean {
    const { id: self, now } = this.#member;
    if (now - this.#firstSentAt > MAX_SILENCE) return true;
    return this.#voterIds.every((id) => id === self || this.#heard.has(id));
  }

  /** The other voters that were running a moment ago. A broken connection may come back. */
  get recentVoters(): Voter[] {
    const { now } = this.#member;
    const voters: Voter[] = [];
    for (const id of this.#voterIds) {
      const isRecent = now - (this.#heard.get(id)?.at ?? -Infinity) <= MAX_SILENCE;
      const voter = isRecent ? this.#lastKnown(id) : null;
      if (voter !== null) voters.push(voter);
    }
    return voters;
  }

  /** What each other voter has announced last, or null for one that has not been heard. */
  get lastKnownVoters(): (Voter | null)[] {
    return this.#voterIds.filter((id) => id !== this.#member.id).map((id) => this.#lastKnown(id));
  }

  #lastKnown(id: MemberId): Voter | null {
    const machine = this.#peers.get(id)?.machine;
    if (!machine?.tables) return null;
    const { isReady, declared, hasConflict = false } = machine.tables;
    return { id, version: machine.version, isReady, declared, hasConflict };
  }

  /**
   * This member's date, unless that is far from the latest one that a majority of the clocks have
   * reached. So a minority with wrong clocks cannot move the time. Null while too few are known.
   */
  date(): number | null {
    const { id: self, now } = this.#member;
    const own = this.#wallClock();
    // A leader that is being removed counts too, or the one voter that is left would be a majority.
    const others = this.#voterIds.filter((id) => id !== self);
    const dates = [own, ...others.map((id) => now + (this.#heard.get(id)?.offset ?? -Infinity))];
    const reached = dates.sort((one, other) => (one > other ? -1 : 1))[dates.length >> 1]!;
    if (reached === -Infinity) return null;
    return Math.floor(Math.min(Math.max(own, reached - MAX_SKEW), reached + MAX_SKEW));
  }
}
