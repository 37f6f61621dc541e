/**
 * A leader announces a commit only with its next entry or heartbeat, which a follower's live
 * queries would wait for. A read makes the leader send its commit index at once, so a follower that
 * has subscribers asks for one while it holds entries that it does not know to be committed.
 *
 * It also asks once in each election timeout. A follower whose messages are lost still gets
 * heartbeats, but no entries, and only the failure of a read tells it so.
 */
import type { Index } from '../../../core/src/index.ts';
import type { Member } from '../member.ts';

export class CommitProbe {
  readonly #member: Member;
  #id = 0;
  /** The last entry that it has asked about, and when to ask about the same one again. */
  #index: Index = 0;
  #againAt = 0;
  #delay = 0;
  #checkAt = 0;
  /** The first and the last refusal since a read has succeeded. */
  #refusedSince = Infinity;
  #refusedAt = 0;

  constructor(member: Member) {
    this.#member = member;
  }

  /** On the local clock. */
  get dueAt(): number {
    const { raft, isLeader, now, config } = this.#member;
    if (this.#id !== 0 || isLeader || raft.leader === 0) return Infinity;
    if (raft.durableIndex <= raft.commitIndex) return this.#checkAt;
    if (raft.durableIndex !== this.#index) return now;
    return this.#delay < config.heartbeatInterval ? this.#againAt : this.#checkAt;
  }

  /** True once for each time that reads have failed for longer than a change of leader takes. */
  takeFailure(): boolean {
    const { now, config } = this.#member;
    const hasFailed = this.#refusedAt - this.#refusedSince >= config.electionTimeoutMax;
    if (hasFailed) this.#refusedSince = now;
    return hasFailed;
  }

  send(at: number): void {
    const member = this.#member;
    this.#delay =
      member.raft.durableIndex === this.#index
        ? Math.min(2 * this.#delay, member.config.heartbeatInterval)
        : 1;
    this.#againAt = at + this.#delay;
    this.#checkAt = at + member.config.electionTimeoutMax;
    this.#index = member.raft.durableIndex;
    this.#id = member.nextId();
    member.put({ type: 'Read', at, id: this.#id, mode: 'readIndex' });
  }

  /** Ends a request to the core, and returns whether it came from here. */
  ended(id: number, isRefused: boolean): boolean {
    if (id !== this.#id) return false;
    this.#refusedAt = this.#member.now;
    this.#refusedSince = isRefused ? Math.min(this.#refusedSince, this.#refusedAt) : Infinity;
    this.#id = 0;
    return true;
  }
}
