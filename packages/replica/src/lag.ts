/**
 * Ends the watches of a member that is too slow to apply committed entries, for whatever reason.
 * Such a member still hears its leader and answers probes, so its watchers would wrongly conclude
 * that nothing changes. Requests that wait for those entries are also redirected to other members.
 *
 * The member measures how long the newest committed entry takes to be applied, and only then picks
 * another entry. So noticing a lag can take twice the time that TIMEOUTS allows. No timer is
 * needed, since heartbeats or election timeouts keep arriving as inputs.
 */
import type { Index, PeerMessage, Term } from '../../core/src/index.ts';
import type { Input, Member } from './member.ts';

/** How long a committed entry may stay unapplied, as a multiple of `electionTimeoutMax`. */
const TIMEOUTS = 2;

export class Lag {
  /** Tracked here because the core caps its commit index at the end of its own log. */
  leaderCommitIndex: Index = 0;
  /** How many watches were ended, and how many refused, because this member was lagging. */
  endedWatches = 0;
  refusedWatches = 0;
  /** Whether the member is lagging, and has ended or refused a watch for that reason. */
  affectsWatches = false;
  readonly #member: Member;
  readonly #onOverdue: () => void;
  #leaderTerm: Term = 0;
  #isBehind = false;
  /** The committed entry that is timed, and for how many ms it has waited. */
  #awaited: Index = 0;
  #waited = 0;
  #isOverdue = false;
  #checkedAt = 0;
  /** Whether the timed entry was chosen while the member had an entry of a known leader. */
  #isAwaitedCurrent = false;
  #hasCaughtUp = false;
  /** What a leader had committed when this member first heard one. */
  #firstCommitIndex: Index = 0;
  /**
   * The time that a large message takes to arrive does not count as lag. This holds for only one
   * message per awaited entry, or else a member on a slow link could fall behind without limit.
   */
  #slowMessage: 'none' | 'arriving' | 'arrived' = 'none';

  constructor(member: Member, onOverdue: () => void) {
    this.#onOverdue = onOverdue;
    this.#member = member;
  }

  /** Whether the member would need long for the stored entries that wait for its state machine. */
  get hasBacklog(): boolean {
    const { state, raft } = this.#member;
    const isStarting = state.index < Math.min(this.#firstCommitIndex, this.leaderCommitIndex);
    return state.index < raft.deliveredIndex && (this.#isBehind || isStarting);
  }

  /**
   * Whether the member has caught up with its present leader, and has applied committed entries in
   * time since. Under steady writes, such a member nearly always has a few entries left to apply.
   */
  get keepsUp(): boolean {
    return this.#hasCaughtUp && !this.#isBehind;
  }

  /** Returns whether a client may begin a watch. If not, counts the refusal. */
  admitWatch(): boolean {
    if (!this.#isBehind) return true;
    this.refusedWatches += 1;
    this.affectsWatches = true;
    return false;
  }

  afterInput(input: Input): void {
    const { raft, state, now, config } = this.#member;
    if (input.type === 'Receive' && input.rpc.from === raft.leader) this.#onLeader(input.rpc);
    const committed = Math.max(raft.commitIndex, this.leaderCommitIndex);
    // Cap the elapsed time, so that one pause of the process does not count as lag. The member may
    // catch up right after it.
    this.#waited += Math.min(now - this.#checkedAt, config.electionTimeoutMax);
    this.#checkedAt = now;

    const isArriving = input.type === 'Arriving' && input.from === raft.leader;
    const hasHeardLeader = this.#member.isLeader || this.#leaderTerm === raft.currentTerm;
    const isCurrent = raft.leader !== 0 && hasHeardLeader && raft.log.lastTerm === raft.currentTerm;
    this.#isAwaitedCurrent &&= isCurrent;
    this.#hasCaughtUp &&= isCurrent;
    if (state.index >= Math.min(this.#awaited, committed)) this.#await(committed, isCurrent);
    else if (isArriving && this.#slowMessage !== 'arrived') {
      this.#slowMessage = 'arriving';
      this.#waited = 0;
    } else if (this.#waited >= TIMEOUTS * config.electionTimeoutMax) this.#endWatches();
  }

  #onLeader(rpc: PeerMessage): void {
    if (this.#slowMessage === 'arriving') this.#slowMessage = 'arrived';
    if (rpc.type !== 'AppendEntries' && rpc.type !== 'InstallSnapshot') return;
    if (rpc.term < this.#leaderTerm) return;
    const index = rpc.type === 'AppendEntries' ? rpc.leaderCommit : rpc.snapshot.lastIncludedIndex;
    // Forget the commit index of an earlier leader. If disks were restored from old copies, the
    // entries up to that index may no longer exist.
    const known = rpc.term === this.#leaderTerm ? this.leaderCommitIndex : 0;
    this.leaderCommitIndex = Math.max(known, index);
    this.#firstCommitIndex ||= index;
    this.#leaderTerm = rpc.term;
  }

  /**
   * Starts timing the entry at index `committed`. The member stops counting as lagging if it
   * applied the previous timed entry in time, or has applied all committed entries.
   */
  #await(committed: Index, isCurrent: boolean): void {
    const { state, raft } = this.#member;
    // A new leader's commit index may be stale until an entry of its own term is committed.
    this.#hasCaughtUp ||= this.#isAwaitedCurrent && state.term === raft.currentTerm;
    this.#isAwaitedCurrent = isCurrent;
    this.#isBehind = this.#isOverdue && state.index < committed;
    this.affectsWatches &&= this.#isBehind;
    this.#awaited = committed;
    this.#waited = 0;
    this.#isOverdue = false;
    this.#slowMessage = 'none';
  }

  /**
   * Runs repeatedly while the member lags. Code in the member's own process can start watches
   * without asking `admitWatch`, and those watches must be ended too.
   */
  #endWatches(): void {
    const { watches } = this.#member.state;
    this.#isBehind = true;
    this.#isOverdue = true;
    this.#waited = 0;
    this.endedWatches += watches.size;
    this.affectsWatches ||= watches.size > 0;
    watches.loseAll();
    this.#onOverdue();
  }
}
