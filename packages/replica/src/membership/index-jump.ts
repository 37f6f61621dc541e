/**
 * After a restore or a forced configuration the log jumps ahead, because the old cluster has given
 * out the indexes that would come next, as revisions and fencing tokens.
 *
 * Members are restored one by one, each with a target from its own clock, so the log decides: the
 * first leader proposes its target. A member that applies this entry takes a snapshot with the
 * target as its index, and replaces its log by it. Others may get that snapshot from a leader.
 *
 * Invariants:
 * - Only no-ops follow the entry, so nothing is lost with the log: no leader that has it appends
 *   anything else.
 * - The term jumps too. Otherwise a member that has jumped would forget the term in which the entry
 *   was committed, and could elect one that lacks it (Figure 8).
 */
import { crc32c } from 'seedraft/codec';
import type { Entry, Propose } from 'seedraft/core';
import { encodeJump, isJump } from '../contract/envelope.ts';
import type { PlannedJump, RecoveredMember } from '../contract/ports.ts';
import type { Member } from '../member.ts';

/** The least number of indexes that a jump leaves out. */
export const MIN_JUMP = 1_000_000_000;

export class IndexJump {
  readonly #member: Member;
  /** Null: there was none, or the cluster has begun without it. */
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
    return this.#isInLog || this.#inFlight !== 0 || this.#isWanted || this.#member.isAheadOfLog;
  }

  get #isWanted(): boolean {
    return this.#planned !== null && this.#member.state.index < this.#planned.from + MIN_JUMP;
  }

  /** When the leader should propose, on its own clock; Infinity: not as things are. */
  get dueAt(): number {
    if (!this.#isWanted || this.#inFlight !== 0) return Infinity;
    const { state, raft } = this.#member;
    return state.index === raft.log.lastIndex ? this.#notBefore : Infinity;
  }

  propose(at: number, id: number): Propose {
    const { state, config } = this.#member;
    this.#inFlight = id;
    this.#notBefore = at + config.heartbeatInterval;
    // No time passes, so that the state keeps the digest of the backup.
    const data = encodeJump(this.#planned!.to, state.time.now);
    return { type: 'Propose', at, proposals: [{ id, data, checksum: crc32c(data) }] };
  }

  /** A proposal ended; true if it came from here. */
  ended(id: number): boolean {
    if (id !== this.#inFlight) return false;
    this.#inFlight = 0;
    this.reconsider();
    return true;
  }

  /** The role changed. */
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

/** False if the log has jumped already, or a version without jumps has used it. */
function isUnused({ from }: PlannedJump, { snapshot, entries }: RecoveredMember['core']): boolean {
  const later = entries.filter(({ index }) => index > from);
  const isWhole = (snapshot?.lastIncludedIndex ?? 0) <= from || later[0]?.index === from + 1;
  return isWhole && later.every((entry) => entry.kind === 'noop' || isJump(entry));
}
