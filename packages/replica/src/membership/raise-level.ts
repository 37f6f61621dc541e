/**
 * Raises the cluster's feature level: the leader proposes it once every member, including learners,
 * is connected and has announced a build that supports more. The level never falls. An entry that
 * needs a level stops each member that cannot read it, so a wrong decision here cannot make states
 * differ.
 */
import { crc32c } from '../../../codec/src/index.ts';
import type { MemberId, Proposal, Propose } from '../../../core/src/index.ts';
import { encodeRaise } from '../contract/envelope.ts';
import { HISTORY_LEVEL, VALIDATION_LEVEL } from '../contract/levels.ts';
import type { Member } from '../member.ts';
import type { KnownPeers } from './known-peers.ts';

/** When the level rises without a request. */
export interface RaisePolicy {
  /** How long all members must have supported a level, in ms. Infinity means never. */
  readonly after: number;
  /** Levels up to this one do not wait. */
  readonly atOnceUpTo: number;
  /**
   * Whether this member founds the cluster. A new cluster has no earlier version to roll back to,
   * so it does not wait for the level that its founders support.
   */
  readonly isFounder: boolean;
}

export class RaiseLevel {
  readonly #member: Member;
  readonly #peers: KnownPeers;
  readonly #after: number;
  #atOnceUpTo: number;
  #awaitsFounders: boolean;
  /** The highest level that all members support, and since when. */
  #reachable = 0;
  #since = 0;
  #inFlight = 0;
  #notBefore = 0;

  #hasCaughtUp = false;
  /** The archive needs a history, and this entry is the one that begins it. */
  readonly #archiver: { readonly needsFork: boolean } | null;
  /** The history and term for which a fork was requested. A later leader decides for itself. */
  #forkRequest = '';

  constructor(
    member: Member,
    peers: KnownPeers,
    policy: RaisePolicy,
    archiver: { readonly needsFork: boolean } | null,
  ) {
    this.#archiver = archiver;
    this.#member = member;
    this.#peers = peers;
    this.#after = policy.after;
    // The archive cannot begin without a history.
    this.#atOnceUpTo = Math.max(policy.atOnceUpTo, archiver === null ? 1 : HISTORY_LEVEL);
    this.#awaitsFounders = policy.isFounder;
  }

  /** The highest level that needs no waiting. */
  get #immediateLevel(): number {
    return this.#after === 0 ? this.#reachable : Math.min(this.#reachable, this.#atOnceUpTo);
  }

  /**
   * Whether entries that are proposed here record the validation of a definition's commands. Such
   * an entry raises the level itself, so a new cluster validates even its first commands. Null until
   * this member has learned the cluster's level after its start.
   */
  validates(): boolean | null {
    const { state, raft } = this.#member;
    if (Math.max(state.level, this.#immediateLevel) >= VALIDATION_LEVEL) return true;
    this.#hasCaughtUp ||= state.index > 0 && state.term === raft.currentTerm;
    return this.#hasCaughtUp ? false : null;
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
    if (level === this.#reachable) return;
    this.#reachable = level;
    this.#since = at;
    if (this.#awaitsFounders) this.#atOnceUpTo = Math.max(this.#atOnceUpTo, level);
    this.#awaitsFounders = false;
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
    const delay = this.#immediateLevel > state.level ? 0 : this.#after;
    return Math.max(this.#since + delay, this.#notBefore);
  }

  propose(at: number, id: number): Propose {
    this.#inFlight = id;
    this.#notBefore = at + this.#member.config.heartbeatInterval;
    const level = at >= this.#since + this.#after ? this.#reachable : this.#immediateLevel;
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

  /** Ends a proposal and returns whether it was this class's. */
  ended(id: number): boolean {
    if (id !== this.#inFlight) return false;
    this.#inFlight = 0;
    return true;
  }
}
