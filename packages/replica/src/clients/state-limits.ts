/**
 * Enforces the size limits of the state. Every member holds the whole state, so it may grow only
 * while it is within the limit of every voter. Members announce their limits and the leader
 * enforces them; a mere "full" flag would arrive too late from a slow follower.
 */
import { type ForwardProposal, isVoterIn, type MemberId } from '../../../core/src/index.ts';
import { commandsIn } from '../contract/envelope.ts';
import type { StateLimit } from '../contract/messages.ts';
import type { StateMachine } from '../contract/ports.ts';
import type { Member } from '../member.ts';
import type { KnownPeers } from '../membership/known-peers.ts';

/**
 * How long a silent voter's limit stays in force: across a restart, but not for a dead voter. Longer
 * election timeouts make that longer, but shorter ones make no restart quicker.
 */
const SILENT_VOTER_MS = 5000;
const SILENT_TIMEOUTS = 5;

/**
 * The memory that commands under way may take beyond the limit. Any single command of the key-value
 * store on short names fits into it, so the state can be filled, and emptied when it is full.
 */
export const SPARE_BYTES = 48 * 1024 * 1024;

/**
 * Whether a machine can still free space while it counts as full. Only then does a nearly full disk
 * count as the limit.
 */
export const knowsDeletions = (machine: StateMachine): boolean =>
  machine.evaluation !== undefined || (machine.neverGrows !== undefined && !machine.definedMachine);

export class StateLimits {
  readonly #member: Member;
  readonly #peers: KnownPeers;
  readonly #own: StateLimit;
  /** This is not announced, since the disk of one follower must not stop the cluster. */
  readonly #isDiskNearlyFull: () => boolean;
  /** What the driver announced at the start. */
  readonly #announced: StateLimit;
  readonly #lastSeenAt = new Map<MemberId, number>();
  /** The size of the state here when a member announced that it is full. */
  readonly #fullAt = new Map<MemberId, number>();

  constructor(member: Member, peers: KnownPeers, own: StateLimit, isDiskNearlyFull: () => boolean) {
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
    else if (!this.#fullAt.has(id)) this.#fullAt.set(id, this.#member.state.limitedSize);
  }

  forget(id: MemberId): void {
    this.#lastSeenAt.delete(id);
    this.#fullAt.delete(id);
  }

  /** The member whose limit forbids growth, or 0. Only a leader hears from all voters. */
  get fullMember(): MemberId {
    const { id, isLeader } = this.#member;
    if (this.#exceeds(this.#own) || (isLeader && this.#isDiskNearlyFull())) return id;
    return isLeader ? this.fullVoter(this.#aliveSince()) : 0;
  }

  /** A voter that was last heard before this time counts as dead. */
  #aliveSince(): number {
    const { now, config } = this.#member;
    return now - Math.max(SILENT_VOTER_MS, SILENT_TIMEOUTS * config.electionTimeoutMin);
  }

  /** The bytes by which the state may grow until a voter is full. Negative beyond that limit. */
  get freeBytes(): number {
    const { raft, state } = this.#member;
    const since = this.#aliveSince();
    const freeUnder = ({ bytes, heapBytes }: StateLimit): number =>
      Math.min(
        bytes - state.limitedSize,
        state.heapBytes > 0 ? heapBytes - state.heapBytes : Infinity,
      );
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
      const isFull =
        this.#exceeds(limit) || state.limitedSize >= (this.#fullAt.get(id) ?? Infinity);
      if (!isFull || !isVoterIn(configuration, id)) continue;
      if ((this.#lastSeenAt.get(id) ?? -Infinity) >= since) return id;
    }
    return 0;
  }

  /**
   * Whether the leader must refuse a proposal that another member has accepted. The state may have
   * grown since. `mostBytes` is what the proposal can take in any state.
   */
  refuses({ data }: ForwardProposal, mostBytes: number): boolean {
    const isFull = this.fullMember !== 0;
    if (!isFull && mostBytes <= SPARE_BYTES) return false;
    const commands = commandsIn({ kind: 'command', data });
    if (isFull && this.mayGrow(commands)) return true;
    return !this.hasRoomFor(this.#member.state.neededBytesOf(commands, SPARE_BYTES) ?? Infinity);
  }

  /** Every command adds its result to its session. Beyond the limit, results get the spare bytes. */
  mayGrow(commands: readonly unknown[]): boolean {
    const { state } = this.#member;
    const hasTooManyResults = state.resultBytes > SPARE_BYTES;
    return commands.some((command) => hasTooManyResults || !state.neverGrows(command));
  }

  /**
   * Announces when this member becomes full or stops being so. The same state has different sizes
   * on disk and in memory, so only the member itself can tell. The others record their own size at
   * that moment and accept writes below it, so a write after a deletion need not wait for the next
   * announcement.
   */
  onStateChanged(): void {
    const announced = this.#announced;
    const isFull = this.#exceeds(announced);
    if (isFull === (this.#peers.limit.isFull === true)) return;

    const { raft, transport, id } = this.#member;
    this.#peers.setLimit(isFull ? { ...announced, isFull } : announced);
    for (const other of raft.configuration.members) {
      if (other.id !== id) transport.send(this.#peers.introduction(other.id));
    }
  }

  #exceeds({ bytes, heapBytes }: StateLimit): boolean {
    const { state } = this.#member;
    return state.limitedSize > bytes || state.heapBytes > heapBytes;
  }
}
