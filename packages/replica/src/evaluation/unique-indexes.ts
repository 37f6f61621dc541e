/**
 * A leader removes the indexes that its code lacks. Without a unique one it would accept
 * duplicates, so it leaves the leadership to a voter that declares the index, while there is one.
 * If that voter is down, or does not take over in time, the leader runs commands again. But it
 * keeps the index, and writes to its table wait, until every voter is known to lack it.
 */
import type { FollowerStatus } from '../../../core/src/index.ts';
import type { Evaluation } from '../contract/evaluation.ts';
import type { Member } from '../member.ts';
import { type Announcements, MAX_SILENCE, type Voter } from './announcements.ts';

/** Commands wait at most these ms for a voter that is catching up. */
const MAX_CATCH_UP = 30_000;

export class UniqueIndexes {
  readonly #member: Member;
  readonly #machine: Evaluation;
  readonly #announcements: Announcements;
  /**
   * For how many ms this member has led and waited since the change at `index`. The sum outlasts
   * its terms, since a voter may win elections and still be unable to run a command.
   */
  #wait = { index: 0, total: 0, notedAt: 0 };
  /** The value of that sum when a voter with the index was last seen catching up. */
  #progressAt = 0;
  /** In this term the member has stopped waiting, so its own changes begin no new wait. */
  #impatientTerm = 0;
  #followers: readonly FollowerStatus[] = [];

  constructor(member: Member, machine: Evaluation, announcements: Announcements) {
    this.#member = member;
    this.#machine = machine;
    this.#announcements = announcements;
  }

  /** Whether a voter that may be running would keep a unique index that this member lacks. */
  get areKeptElsewhere(): boolean {
    if (this.#lacking.length === 0) return false;
    const { isComplete, recentVoters, majority } = this.#announcements;
    if (!isComplete) return true;
    const keepers = recentVoters.filter((voter) => this.keepsMore(voter)).length;
    if (keepers === 0) return false;
    // If no majority is left without them, giving up the index would not commit any command.
    const others = 1 + recentVoters.length - keepers;
    const patience = MAX_SILENCE + keepers * this.#member.config.transferTimeout;
    const limit = Math.max(patience, Math.min(this.#progressAt + patience, MAX_CATCH_UP));
    const { currentTerm } = this.#member.raft;
    if (others >= majority && this.#waited() >= limit) this.#impatientTerm = currentTerm;
    return others < majority || this.#impatientTerm !== currentTerm;
  }

  /** Whether any voter, running or not, may declare a unique index that this member lacks. */
  get mayBeDeclared(): boolean {
    if (this.#lacking.length === 0) return false;
    return this.#announcements.lastKnownVoters.some((one) => one === null || this.keepsMore(one));
  }

  #waited(): number {
    return this.#wait.index === this.#machine.head().index ? this.#wait.total : 0;
  }

  /** A leader calls this after each input. A gap beyond a heartbeat is not time spent waiting. */
  noteWait(): void {
    if (this.#lacking.length === 0) return;
    const { now, config } = this.#member;
    const total = this.#waited() + Math.min(now - this.#wait.notedAt, config.heartbeatInterval);
    if (this.#noteProgress()) this.#progressAt = total;
    else if (this.#waited() === 0) this.#progressAt = 0;
    this.#wait = { index: this.#machine.head().index, total, notedAt: now };
  }

  /** Returns whether a lagging voter with the index has stored more since the last call. */
  #noteProgress(): boolean {
    const { followers, commitIndex } = this.#member.raft.status();
    const earlier = this.#followers;
    this.#followers = followers;
    return followers.some(({ id, matchIndex, snapshotOffset }) => {
      const before = earlier.find((one) => one.id === id);
      return (
        before !== undefined &&
        matchIndex < commitIndex &&
        (matchIndex > before.matchIndex || snapshotOffset > before.snapshotOffset) &&
        this.#announcements.recentVoters.some((voter) => voter.id === id && this.keepsMore(voter))
      );
    });
  }

  get #lacking(): readonly string[] {
    const { declared, droppedBy } = this.#machine.indexes;
    return droppedBy(declared);
  }

  /** Two members that each lack another index must not pass the leadership back and forth. */
  keepsMore({ version, declared, hasConflict }: Voter): boolean {
    if (hasConflict || declared === undefined || version !== this.#machine.head().version)
      return false;
    const lacking = this.#lacking;
    return (
      lacking.some((name) => declared.includes(name)) &&
      this.#machine.indexes.droppedBy(declared).length < lacking.length
    );
  }
}
