/**
 * Remembers that a member has been a voter, so that it does not ask for a promotion after an
 * operator has demoted it. The configuration says that only from feature level 2 on, and the log
 * only until it is compacted. So the member creates the empty file `joined-INCARNATION` in its data
 * directory.
 */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { memberOf, type Raft } from '../../../core/src/index.ts';
import { DurableFiles } from '../../../store/src/level/index.ts';

type History = Pick<Raft, 'id' | 'commitIndex' | 'configurationIndex' | 'configurationAt'>;

export class JoinRecord {
  readonly #file: string;
  readonly #mayJoin: boolean;
  #isWritten: boolean;
  #hasEnded: boolean;

  constructor(directory: string, incarnation: string, mayJoin: boolean) {
    this.#file = path.join(directory, `joined-${incarnation}`);
    this.#mayJoin = mayJoin;
    this.#isWritten = existsSync(this.#file);
    this.#hasEnded = this.#isWritten;
  }

  /** Returns whether the join has ended, and records that. */
  update(raft: History): boolean {
    this.#hasEnded ||= hasBeenVoter(raft);
    if (!this.#hasEnded || this.#isWritten) return this.#hasEnded;
    // A member that is started without `join` may get that option later.
    const { configuration } = raft.configurationAt(raft.configurationIndex);
    if (this.#mayJoin || memberOf(configuration, raft.id)?.role === 'learner') this.#write();
    return true;
  }

  /**
   * Returns why the cluster cannot count on this member's vote yet, or null if it can. In a joint
   * configuration, the old voters need a majority without this member.
   */
  whyUnfinished(raft: History): string | null {
    if (!this.#hasEnded && !hasBeenVoter(raft)) return 'joining: this member is not a voter yet';
    const { outgoing, autoLeave } = raft.configurationAt(raft.commitIndex).configuration;
    if (!autoLeave || outgoing?.includes(raft.id) !== false) return null;
    return 'joining: the member that this one replaces is not removed yet';
  }

  #write(): void {
    try {
      const files = new DurableFiles();
      files.write(this.#file, new Uint8Array(0));
      files.syncDirectory(path.dirname(this.#file));
      this.#isWritten = true;
    } catch {
      // A member must run on a full disk. The next change of members, or start, tries again.
    }
  }
}

/**
 * Whether a committed configuration shows that this member is or was a voter. All but the latest
 * one are committed, since a leader begins no change before that.
 */
function hasBeenVoter(raft: History): boolean {
  const isCommitted = raft.commitIndex >= Math.max(1, raft.configurationIndex);
  for (let upTo = raft.configurationIndex - Number(!isCommitted); upTo >= 0;) {
    const { index, configuration } = raft.configurationAt(upTo);
    // The earlier ones are compacted.
    if (index > upTo) return false;
    const own = memberOf(configuration, raft.id);
    if (own !== undefined && (own.role !== 'learner' || own.demoted === true)) return true;
    upTo = index - 1;
  }
  return false;
}
