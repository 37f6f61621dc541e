/**
 * Enforces the size limits of the state. Every member holds the whole state, so it may grow only
 * while it is within the limit of every voter. Members announce their limits and the leader
 * enforces them; a mere "full" flag would arrive too late from a slow follower.
 */
import { type ForwardProposal, isVoterIn, type MemberId } from '../../../core/src/index.ts';
import { commandsIn } from '../contract/envelope.ts';
import type { StateLimit } from '../contract/messages.ts';
import type { Member } from '../member.ts';
import type { KnownPeers } from '../membership/known-peers.ts';

/**
 * How long a silent voter's limit stays in force, in ms: across a restart, but not for a dead
 * voter.
 */
const SILENT_VOTER_MS = 5000;

/**
 * The memory that commands under way may take beyond the limit. Any single command of the key-value
 * store on short names fits into it, so the state can be filled, and emptied when it is full.
 */
export const SPARE_BYTES = 48 * 1024 * 1024;

export class StateLimits {
  readonly #member: Member;
  readonly #peers: KnownPeers;
  readonly #own: StateLimit;
  /** This is not announced, since the disk of one follower must not stop the cluster. */
  readonly #isDiskNearlyFull: () => boolean;
  /** What the driver announced at the start. */
  readonly #announced: StateLimit | undefined;
  readonly #lastSeenAt = new Map<MemberId, number>();
  /** The size of the state here when a member announced that it is full. */
  readonly #fullAt = new Map<MemberId, number>();

  constructor(
    member: Member,
    peers: KnownPeers,
    own: StateLimit,
    isDiskNearlyFull = (): boolean => false,
  ) {
    this.#isDiskNearlyFull = isDiskNearlyFull;
    this.#member = member;
    this.#peers = peers;
    this.#own = own;
    this.#announced = peers.limit;
  }

  noteAlive(id: MemberId, at: number): void {
    this.#lastSeenAt.set(id, at);
  }

  /** Handles a member's first or repeated announcement of its limit. */
  announced(id: MemberId): void {
    if (this.#peers.get(id)?.limit?.isFull !== true) this.#fullAt.delete(id);
    else if (!this.#fullAt.has(id)) this.#fullAt.set(id, this.#member.state.size);
  }

  forget(id: MemberId): void {
    this.#lastSeenAt.delete(id);
    this.#fullAt.delete(id);
  }

  /** The member whose limit forbids growth, or 0. Only a leader hears from all voters. */
  get fullMember(): MemberId {
    const { id, isLeader, now, config } = this.#member;
    if (this.#exceeds(this.#own) || (isLeader && this.#isDiskNearlyFull())) return id;
    return isLeader
      ? this.fullVoter(now - Math.max(SILENT_VOTER_MS, config.electionTimeoutMax))
      : 0;
  }

  /** The bytes by which the state may grow until a voter is full. Negative beyond that limit. */
  get freeBytes(): number {
    const { raft, state, now, config } = this.#member;
    const since = now - Math.max(SILENT_VOTER_MS, config.electionTimeoutMax);
    const freeUnder = ({ bytes, heapBytes }: StateLimit): number =>
      Math.min(bytes - state.size, state.heapBytes > 0 ? heapBytes - state.heapBytes : Infinity);
    let free = freeUnder(this.#own);
    for (const [id, seenAt] of this.#lastSeenAt) {
      const limit = this.#peers.get(id)?.limit;
      if (limit !== undefined && seenAt >= since && isVoterIn(raft.configuration, id))
        free = Math.min(free, freeUnder(limit));
    }
    return free;
  }

  /** The bytes by which the state may grow on this member's heap. */
  get freeHeap(): number {
    return this.#own.heapBytes - this.#member.state.heapBytes;
  }

  /** The memory that the commands under way may take. On disk too, they pass through the heap. */
  get room(): number {
    return SPARE_BYTES + Math.max(0, Math.min(this.freeBytes, this.freeHeap));
  }

  hasRoomFor(bytes: number): boolean {
    return bytes <= SPARE_BYTES || bytes <= this.room;
  }

  /** Returns another voter that is at its limit and has sent a message since `since`, or 0. */
  fullVoter(since = -Infinity): MemberId {
    const { raft, state } = this.#member;
    const { configuration } = raft;
    for (let n = 0; n < configuration.members.length; n += 1) {
      const { id } = configuration.members[n]!;
      const limit = this.#peers.get(id)?.limit;
      if (limit === undefined) continue;
      const isFull = this.#exceeds(limit) || state.size >= (this.#fullAt.get(id) ?? Infinity);
      if (!isFull || !isVoterIn(configuration, id)) continue;
      if ((this.#lastSeenAt.get(id) ?? -Infinity) >= since) return id;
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
   * Announces when this member becomes full or stops being so. The same state has different sizes
   * on disk and in memory, so only the member itself can tell. The others record their own size at
   * that moment and accept writes below it, so a write after a deletion need not wait for the next
   * announcement.
   */
  onStateChanged(): void {
    const announced = this.#announced;
    if (announced === undefined) return;
    const isFull = this.#exceeds(announced);
    if (isFull === (this.#peers.limit!.isFull === true)) return;

    const { raft, transport, id } = this.#member;
    this.#peers.setLimit(isFull ? { ...announced, isFull } : announced);
    for (const other of raft.configuration.members) {
      if (other.id !== id) transport.send(this.#peers.introduction(other.id));
    }
  }

  #exceeds({ bytes, heapBytes }: StateLimit): boolean {
    const { state } = this.#member;
    return state.size > bytes || state.heapBytes > heapBytes;
  }
}
