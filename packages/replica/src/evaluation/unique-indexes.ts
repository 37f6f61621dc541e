/**
 * A leader removes the indexes that its code lacks. Without a unique one it would accept
 * duplicates, so it leaves the leadership to a voter that declares the index, while there is one.
 */
import type { Evaluation } from '../contract/evaluation.ts';
import type { Announcements, Voter } from './announcements.ts';

export class UniqueIndexes {
  readonly #machine: Evaluation;
  readonly #announcements: Announcements;

  constructor(machine: Evaluation, announcements: Announcements) {
    this.#machine = machine;
    this.#announcements = announcements;
  }

  /** Whether a voter that may be running would keep a unique index that this member lacks. */
  get areKeptElsewhere(): boolean {
    if (this.#lacking.length === 0) return false;
    const { isComplete, recentVoters } = this.#announcements;
    return !isComplete || recentVoters.some((voter) => this.keepsMore(voter));
  }

  get #lacking(): readonly string[] {
    const { declared, droppedBy } = this.#machine.indexes;
    return droppedBy(declared);
  }

  /** Two members that each lack another index must not pass the leadership back and forth. */
  keepsMore({ version, declared }: Voter): boolean {
    if (declared === undefined || version !== this.#machine.head().version) return false;
    const lacking = this.#lacking;
    return (
      lacking.some((name) => declared.includes(name)) &&
      this.#machine.indexes.droppedBy(declared).length < lacking.length
    );
  }
}
