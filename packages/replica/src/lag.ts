/**
 * Ends the watches of a member that stays behind committed entries, whatever holds it up. It still
 * hears its leader and answers probes, so its watchers would take it for an idle cluster.
 * Requests that wait for those entries are sent to other members too.
 *
 * One committed entry is timed at a time, so a lag is noticed within twice the limit. No timer is
 * needed, since heartbeats or election timeouts keep arriving as inputs.
 */
import type { Index, PeerMessage, Term } from 'seedraft/core';
import type { Input, Member } from './member.ts';

/** For how many of the longest election timeouts a committed entry may stay unapplied. */
const TIMEOUTS = 2;

export class Lag {
  /** The core forgets the leader's commit index where that is beyond its own log. */
  leaderCommitIndex: Index = 0;
  /** The watches that were ended and refused since the start. */
  endedWatches = 0;
  refusedWatches = 0;
  /** Whether the member is behind, and has ended or refused a watch for it. */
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
  /** One slow message may take any time. With more, a slow link could lag without a limit. */
  #slowMessage: 'none' | 'arriving' | 'arrived' = 'none';

  constructor(member: Member, onOverdue: () => void) {
    this.#onOverdue = onOverdue;
    this.#member = member;
  }

  /** Returns whether a client may begin a watch, and counts a refusal. */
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
    // A pause of the process does not reach the limit alone, since the member may catch up at once.
    this.#waited += Math.min(now - this.#checkedAt, config.electionTimeoutMax);
    this.#checkedAt = now;

    const isArriving = input.type === 'Arriving' && input.from === raft.leader;
    if (state.index >= Math.min(this.#awaited, committed)) this.#await(committed);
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
    // An earlier leader's commits may be lost for good, if disks were restored from old copies.
    const known = rpc.term === this.#leaderTerm ? this.leaderCommitIndex : 0;
    this.leaderCommitIndex = Math.max(known, index);
    this.#leaderTerm = rpc.term;
  }

  /** A member that was late stays behind until it applies an entry in time, or has them all. */
  #await(committed: Index): void {
    this.#isBehind = this.#isOverdue && this.#member.state.index < committed;
    this.affectsWatches &&= this.#isBehind;
    this.#awaited = committed;
    this.#waited = 0;
    this.#isOverdue = false;
    this.#slowMessage = 'none';
  }

  /** This repeats while the lag lasts, since a watch in the member's process cannot be refused. */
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
