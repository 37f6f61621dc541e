/**
 * After a restore or a forced configuration the log jumps ahead, because the old cluster has
 * already handed out the next indexes as revisions and fencing tokens.
 *
 * Members are restored one by one, each with a target from its own clock (only a clock tells two
 * restores of one backup apart). So the log decides: the first leader proposes its target. A member
 * that applies this entry takes a snapshot with the target as its index, and replaces its log with
 * it. Others may get that snapshot from a leader.
 *
 * Invariants:
 * - Only no-ops follow the entry, so nothing is lost with the log: no leader that has it appends
 *   anything else.
 * - The term jumps too. Otherwise a member that has jumped would forget the term in which the entry
 *   was committed, and could elect one that lacks it (Figure 8).
 */
import { crc32c } from '../../../codec/src/index.ts';
import type { Entry, Propose } from '../../../core/src/index.ts';
import { encodeJump, isJump } from '../contract/envelope.ts';
import type { PlannedJump, RecoveredMember } from '../contract/ports.ts';
import type { Member } from '../member.ts';

/** The minimum number of indexes that a jump skips. */
export const MIN_JUMP = 1_000_000_000;

export class IndexJump {
  readonly #member: Member;
  /** The planned jump. Null if there is none, or the cluster has started without it. */
  #planned: PlannedJump | null;
  /** Kept up to date only while this member leads. */
  #isInLog = false;
  #inFlight = 0;
  #notBefore = 0;

  constructor(member: Member, { jump, core }: RecoveredMember) {
    this.#member = member;
    this.#planned = jump !== undefined && isUnused(jump, core) ? jump : null;
  }

  /** While this is true, nothing else may be proposed. */
  get isPending(): boolean {
    return this.#isInLog || this.#inFlight !== 0 || this.#isWanted() || this.#member.isAheadOfLog;
  }

  #isWanted(): boolean {
    return this.#planned !== null && this.#member.state.index < this.#planned.from + MIN_JUMP;
  }

  /** When the leader should propose the jump, on its local clock; Infinity if it should not. */
  get dueAt(): number {
    if (!this.#isWanted() || this.#inFlight !== 0) return Infinity;
    const { state, raft } = this.#member;
    return state.index === raft.log.lastIndex ? this.#notBefore : Infinity;
  }

  propose(at: number, id: number): Propose {
    const { state, config } = this.#member;
    this.#inFlight = id;
    this.#notBefore = at + config.heartbeatInterval;
    const { from, to } = this.#planned!;
    const [history, parent, , term] = this.#member.fork();
    const fork =
      state.cluster && ([history, parent, from, term, state.cluster.paused ?? []] as const);
    // No time passes, so that the state keeps the digest of the backup.
    const data = encodeJump(to, state.time.now, fork);
    return { type: 'Propose', at, proposals: [{ id, data, checksum: crc32c(data) }] };
  }

  /** Ends a proposal and returns whether it was this class's. */
  ended(id: number): boolean {
    if (id !== this.#inFlight) return false;
    this.#inFlight = 0;
    this.reconsider();
    return true;
  }

  /** Searches the unapplied entries for a jump. Called when the role changes. */
  reconsider(): void {
    const { state, raft, isLeader } = this.#member;
    this.#isInLog = false;
    if (!isLeader) return;
    for (let index = raft.log.lastIndex; index > state.index && !this.#isInLog; index -= 1) {
      const entry = raft.log.entryAt(index);
      if (entry === undefined) return;
      this.#isInLog = isJump(entry);
    }
  }

  noteApplied({ index, kind }: Entry): void {
    if (this.#planned !== null && index > this.#planned.from && kind !== 'noop') {
      this.#planned = null;
    }
  }
}

/**
 * Whether the jump is still to come: the log has not jumped, and no older version has appended to
 * it.
 */
function isUnused({ from }: PlannedJump, { snapshot, entries }: RecoveredMember['core']): boolean {
  const later = entries.filter(({ index }) => index > from);
  const isWhole = (snapshot?.lastIncludedIndex ?? 0) <= from || later[0]?.index === from + 1;
  return isWhole && later.every((entry) => entry.kind === 'noop' || isJump(entry));
}
