/**
 * Open proposals. A committed proposal is answered only once it is applied, because the reply is
 * its result. The core's outcomes map to replies as follows:
 *
 * - committed: Ok with the result, or the session table's refusal
 * - rejected: Refused
 * - unknown: Unknown
 * - superseded: Refused with NOT_LEADER, but only if another entry is *committed* at that index.
 *
 * An entry that was merely overwritten here may survive on another member and be committed by a
 * later leader, so its reply is Unknown. The core guarantees this too; it is checked again because
 * a wrong refusal would lose an update.
 */
import {
  type Entry,
  type Index,
  InvariantError,
  type MemberId,
  type ProposalOutcome,
  type Term,
} from '../../../core/src/index.ts';
import type { ClientReply } from '../contract/request.ts';
import { type Outcome, RESULT_LOST } from '../state/execution.ts';

interface OpenProposal {
  readonly requestId: number;
  /** The applied index when the proposal was forwarded to the leader, or -1 if it was not. */
  readonly forwardedAt: Index;
}

interface Committed {
  readonly requestId: number;
  readonly term: Term;
}

/** An answer that can be sent now. */
export interface Answer {
  readonly requestId: number;
  readonly reply: ClientReply;
}

/** The number of kept outcomes at which pruning starts. */
const MIN_PRUNED = 256;
const NONE: readonly Answer[] = [];

export class Proposals {
  /** Proposals in the core, by proposal id. */
  readonly #proposed = new Map<number, OpenProposal>();
  /** Committed proposals that are not applied here yet. */
  readonly #committed = new Map<Index, Committed>();
  /**
   * Outcomes of entries applied since the oldest open proposal was forwarded. The leader's reply to
   * a forwarded proposal names only the index, and may arrive after the entry was applied here.
   */
  readonly #early = new Map<Index, Outcome>();
  #forwarded = 0;
  #pruneAt = MIN_PRUNED;

  /** Registers a proposal. `forwardedAt` is the applied index if another member leads, or -1. */
  open(id: number, requestId: number, forwardedAt: Index): void {
    this.#proposed.set(id, { requestId, forwardedAt });
    if (forwardedAt >= 0) this.#forwarded += 1;
  }

  /**
   * Takes the core's outcome of a proposal and returns the answer. Returns null if the entry must
   * be applied first; `applied` then returns the answer.
   */
  decided(
    id: number,
    result: ProposalOutcome,
    applied: Index,
    commitIndex: Index,
    leader: MemberId,
  ): Answer | null {
    const proposal = this.#proposed.get(id);
    if (proposal === undefined) {
      throw new InvariantError('S22', `the core answered proposal ${id}, which is not open`);
    }

    this.#proposed.delete(id);
    const { requestId, forwardedAt } = proposal;
    const reply = this.#replyTo(requestId, result, applied, commitIndex, leader);
    if (forwardedAt >= 0 && --this.#forwarded === 0) this.#early.clear();
    return reply === null ? null : { requestId, reply };
  }

  /** An entry was applied. Returns the answer to the request that waited for it, if any. */
  applied(entry: Entry, outcome: Outcome, leader: MemberId): Answer | null {
    if (this.#forwarded > 0) this.#keep(entry.index, outcome);
    if (this.#committed.size === 0) return null;
    const committed = this.#committed.get(entry.index);
    if (committed === undefined) return null;
    this.#committed.delete(entry.index);

    if (committed.term !== entry.term) {
      throw new InvariantError(
        'S5',
        `a request was told ${entry.index}@${committed.term} is committed, but ${entry.index}@${entry.term} was applied`,
      );
    }
    return { requestId: committed.requestId, reply: replyOf(entry.index, outcome, leader) };
  }

  /**
   * Ends the proposals up to `index`, which a snapshot has skipped. They took effect, but their
   * results are unknown here.
   */
  skipped(index: Index): readonly Answer[] {
    return this.#endUnseen((at) => at <= index);
  }

  /**
   * Ends the proposals committed beyond `index`. They took effect, but this member may never learn
   * their results.
   */
  beyond(index: Index): readonly Answer[] {
    return this.#endUnseen((at) => at > index);
  }

  /** Makes the results unknown that were computed before their proposals were decided. */
  forgetEarly(): void {
    this.#early.clear();
  }

  #endUnseen(isOver: (index: Index) => boolean): readonly Answer[] {
    if (this.#committed.size === 0) return NONE;
    const ended: Answer[] = [];
    for (const [at, { requestId, term }] of this.#committed) {
      if (!isOver(at)) continue;
      this.#committed.delete(at);
      ended.push({ requestId, reply: { type: 'Unknown', index: at, term } });
    }
    return ended;
  }

  #replyTo(
    requestId: number,
    result: ProposalOutcome,
    applied: Index,
    commitIndex: Index,
    leader: MemberId,
  ): ClientReply | null {
    switch (result.outcome) {
      case 'rejected':
        return { type: 'Refused', code: result.code, leader: result.leader };
      case 'unknown':
        return { type: 'Unknown', index: result.index, term: result.term };
      case 'superseded':
        return result.index <= commitIndex
          ? { type: 'Refused', code: 'NOT_LEADER', leader }
          : { type: 'Unknown', index: result.index, term: result.term };
      case 'committed': {
        const { index, term } = result;
        if (index > applied) {
          this.#committed.set(index, { requestId, term });
          return null;
        }
        const outcome = this.#early.get(index);
        return outcome === undefined
          ? { type: 'Unknown', index, term }
          : replyOf(index, outcome, leader);
      }
    }
  }

  #keep(index: Index, outcome: Outcome): void {
    this.#early.set(index, outcome);
    if (this.#early.size < this.#pruneAt) return;

    let oldest = index;
    for (const { forwardedAt } of this.#proposed.values()) {
      if (forwardedAt >= 0) oldest = Math.min(oldest, forwardedAt);
    }
    for (const kept of this.#early.keys()) if (kept <= oldest) this.#early.delete(kept);
    this.#pruneAt = 2 * this.#early.size + MIN_PRUNED;
  }
}

function replyOf(index: Index, outcome: Outcome, leader: MemberId): ClientReply {
  if (outcome.refused !== null) return { type: 'Refused', code: outcome.refused, leader };
  if (outcome.value === RESULT_LOST) return { type: 'Unknown', index, term: 0 };
  return { type: 'Ok', index, value: outcome.value ?? null };
}
