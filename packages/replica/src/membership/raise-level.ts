/**
 * Raises the cluster's feature level. A leader below the floor proposes that at once, and needs only
 * a majority. It proposes a higher level once every member, including learners, is connected and has
 * announced a build that supports it. The level never falls. An entry that needs a level stops each
 * member that cannot read it, so a wrong decision here cannot make states differ.
 */
import { crc32c } from '../../../codec/src/index.ts';
import type { MemberId, Proposal, Propose } from '../../../core/src/index.ts';
import { encodeRaise } from '../contract/envelope.ts';
import { FLOOR_LEVEL, HISTORY_LEVEL } from '../contract/levels.ts';
import type { Member } from '../member.ts';
import type { KnownPeers } from './known-peers.ts';

export class RaiseLevel {
  readonly #member: Member;
  readonly #peers: KnownPeers;
  /** How long all members must have supported a level above the floor, in ms. */
  readonly #after: number;
  readonly #floor: number;
  /** The highest level that all members support, which is at least the floor, and since when. */
  #reachable = 0;
  #since = 0;
  #inFlight = 0;
  #notBefore = 0;

  /** The archive needs a history, and this entry is the one that begins it. */
  readonly #archiver: { readonly needsFork: boolean } | null;
  /** The history and term for which a fork was requested. A later leader decides for itself. */
  #forkRequest = '';

  constructor(
    member: Member,
    peers: KnownPeers,
    after: number,
    archiver: { readonly needsFork: boolean } | null,
  ) {
    this.#archiver = archiver;
    this.#member = member;
    this.#peers = peers;
    this.#after = after;
    this.#floor = Math.min(FLOOR_LEVEL, peers.highestLevel);
  }

  /** Whether the applied entries leave the cluster below the floor. */
  isBelowFloor(): boolean {
    return this.#member.state.level < this.#floor;
  }

  /**
   * The members not known to support more than the cluster's level. Empty if this build does not
   * either.
   */
  get heldBackBy(): readonly MemberId[] {
    const { raft, state, id } = this.#member;
    if (this.#peers.highestLevel <= state.level) return [];
    return raft.configuration.members
      .filter((member) => member.id !== id && this.#levelOf(member.id) <= state.level)
      .map((member) => member.id);
  }

  /** A member that is not connected counts as old, since it may return in an older version. */
  #levelOf(id: MemberId): number {
    return this.#peers.isConnected(id) ? (this.#peers.get(id)?.level ?? 0) : 0;
  }

  /** Called when a peer has connected or disconnected, or the configuration has changed. */
  reconsider(at: number): void {
    const { raft, id } = this.#member;
    let level = this.#peers.highestLevel;
    for (const member of raft.configuration.members) {
      if (member.id !== id) level = Math.min(level, this.#levelOf(member.id));
    }
    level = Math.max(level, this.#floor);
    if (level === this.#reachable) return;
    this.#reachable = level;
    this.#since = at;
  }

  requestFork(): void {
    this.#forkRequest = this.#historyAndTerm;
  }

  get #historyAndTerm(): string {
    const { state, raft } = this.#member;
    return `${state.cluster?.history.id} ${raft.currentTerm}`;
  }

  get #needsFork(): boolean {
    if (this.#archiver?.needsFork) return true;
    return this.#forkRequest !== '' && this.#forkRequest === this.#historyAndTerm;
  }

  /** When to propose the raise, on the local clock; Infinity if there is nothing to raise. */
  get dueAt(): number {
    if (this.#inFlight !== 0) return Infinity;
    if (this.#needsFork) return this.#notBefore;
    // A new leader knows the cluster's level only once it has applied an entry of its own term.
    const { state, raft } = this.#member;
    if (!this.isPossible || state.term !== raft.currentTerm) return Infinity;
    return Math.max(this.isBelowFloor() ? 0 : this.#since + this.#after, this.#notBefore);
  }

  propose(at: number, id: number): Propose {
    this.#inFlight = id;
    this.#notBefore = at + this.#member.config.heartbeatInterval;
    const level = at >= this.#since + this.#after ? this.#reachable : this.#floor;
    return { type: 'Propose', at, proposals: [this.proposal(at, id, level)] };
  }

  get isPossible(): boolean {
    return this.#reachable > this.#member.state.level;
  }

  proposal(at: number, id: number, level = this.#reachable): Proposal {
    const { state } = this.#member;
    const forks = state.cluster ? this.#needsFork : level >= HISTORY_LEVEL;
    const fork = forks ? this.#member.fork() : undefined;
    const data = encodeRaise(Math.max(level, state.level), state.time.stamp(at), fork);
    return { id, data, checksum: crc32c(data) };
  }

  /** Whether this is the proposal that `propose` has returned. */
  isOwn({ proposals }: Propose): boolean {
    return proposals[0]?.id === this.#inFlight;
  }

  /** Ends a proposal and returns whether it was this class's. */
  ended(id: number): boolean {
    if (id !== this.#inFlight) return false;
    this.#inFlight = 0;
    return true;
  }
}
