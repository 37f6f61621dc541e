/**
 * A leader removes the indexes that its code lacks. Without a unique one it would accept
 * duplicates, so it leaves the leadership to a voter that declares the index, while there is one.
 * A voter that does not take over in time, as with a full disk, counts as stopped.
 */
import type { Evaluation } from '../contract/evaluation.ts';
import type { Member } from '../member.ts';
import { type Announcements, MAX_SILENCE, type Voter } from './announcements.ts';

export class UniqueIndexes {
  readonly #member: Member;
  readonly #machine: Evaluation;
  readonly #announcements: Announcements;
  /**
   * For how many ms this member has led and waited since the change at `index`. The sum outlasts
   * its terms, since a voter may win elections and still be unable to run a command.
   */
  #wait = { index: 0, total: 0, notedAt: 0 };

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
    return (
      others < majority ||
      this.#waited() < MAX_SILENCE + keepers * this.#member.config.transferTimeout
    );
  }

  #waited(): number {
    return this.#wait.index === this.#machine.head().index ? this.#wait.total : 0;
  }

  /** A leader calls this after each input. A gap beyond a heartbeat is not time spent waiting. */
  noteWait(): void {
    if (this.#lacking.length === 0) return;
    const { now, config } = this.#member;
    const total = this.#waited() + Math.min(now - this.#wait.notedAt, config.heartbeatInterval);
    this.#wait = { index: this.#machine.head().index, total, notedAt: now };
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
