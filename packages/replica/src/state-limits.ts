/**
 * The limits of the state. Every member holds all of it, so it may grow only while all voters have
 * room, whatever their kinds and sizes. Members announce limits, which the leader enforces.
 */
import { type ForwardProposal, isVoterIn, type MemberId } from 'seedraft/core';
import { commandsIn } from './envelope.ts';
import type { KnownPeers, StateLimit } from './known-peers.ts';
import type { Member } from './member.ts';

/** The limit of a silent voter holds this long, ms: through a restart, and not for a dead one. */
const SILENCE = 5000;

export class StateLimits {
  readonly #member: Member;
  readonly #peers: KnownPeers;
  readonly #own: StateLimit;
  /** What the driver announced at the start. */
  readonly #announced: StateLimit | undefined;
  readonly #heardAt = new Map<MemberId, number>();

  constructor(member: Member, peers: KnownPeers, own: StateLimit) {
    this.#member = member;
    this.#peers = peers;
    this.#own = own;
    this.#announced = peers.limit;
  }

  heard(id: MemberId, at: number): void {
    this.#heardAt.set(id, at);
  }

  /** The member for whose sake the state must not grow; 0: none. Only a leader hears all voters. */
  get fullMember(): MemberId {
    const { id, isLeader, now, config } = this.#member;
    if (this.#exceeds(this.#own)) return id;
    return isLeader ? this.fullVoter(now - Math.max(SILENCE, config.electionTimeoutMax)) : 0;
  }

  /** Another voter that is at its limit, and was heard since this time; 0: none. */
  fullVoter(since = -Infinity): MemberId {
    const { configuration } = this.#member.raft;
    for (const { id } of configuration.members) {
      const limit = this.#peers.get(id)?.limit;
      if (limit === undefined || !this.#exceeds(limit) || !isVoterIn(configuration, id)) continue;
      if ((this.#heardAt.get(id) ?? -Infinity) >= since) return id;
    }
    return 0;
  }

  /** Whether the leader must refuse a proposal that another member has accepted. */
  refuses({ data }: ForwardProposal): boolean {
    return this.fullMember !== 0 && this.mayGrow(commandsIn({ kind: 'command', data }));
  }

  mayGrow(commands: readonly unknown[]): boolean {
    return !commands.every((command) => this.#member.state.neverGrows(command));
  }

  /**
   * A leader with its state on disk cannot know how much heap the state takes elsewhere. So a
   * member whose heap is full announces the size at which it is. Unlike a flag, that does not hold
   * up the write that follows a deletion.
   */
  onStateChanged(): void {
    const announced = this.#announced;
    if (announced === undefined) return;
    const { state, raft, transport, id } = this.#member;
    const { heapBytes } = state;
    const isFull = heapBytes > announced.heapBytes;
    const fitting = isFull ? Math.floor((state.size * announced.heapBytes) / heapBytes) : Infinity;
    const bytes = Math.min(announced.bytes, fitting);
    if (bytes === this.#peers.limit!.bytes) return;

    this.#peers.setLimit({ ...announced, bytes });
    for (const other of raft.configuration.members) {
      if (other.id !== id) transport.send(this.#peers.introduction(other.id));
    }
  }

  #exceeds({ bytes, heapBytes }: StateLimit): boolean {
    const { state } = this.#member;
    return state.size > bytes || state.heapBytes > heapBytes;
  }
}
