/**
 * The queries of a definition with tables run together, within the budget of the user's code. Until
 * they run, they stay among the open reads, so that they are refused whenever the open reads are.
 */
import type { ClientReply } from '../contract/request.ts';
import type { Tables, WaitingReads } from '../evaluation/tables.ts';
import type { Member } from '../member.ts';
import { type OpenRead, type Reads, WHOLE_STATE } from './reads.ts';

interface Replies {
  /** Returns true if a read of the time has to wait for an entry, and is then served again. */
  defers(read: OpenRead): boolean;
  capture(read: OpenRead): void;
  answer(requestId: number, reply: ClientReply): void;
}

export class TableReads implements WaitingReads {
  readonly #member: Member;
  readonly #tables: Tables;
  readonly #reads: Reads;
  readonly #replies: Replies;

  constructor(member: Member, tables: Tables, reads: Reads, replies: Replies) {
    this.#member = member;
    this.#tables = tables;
    this.#reads = reads;
    this.#replies = replies;
  }

  get isDue(): boolean {
    const { state } = this.#member;
    return this.#reads.hasDue(state.index) && !state.isHeld;
  }

  serve(budget: number): void {
    const { state, raft, config, tracer, now } = this.#member;
    const { index } = state;
    const { leader } = raft;
    const all = this.#reads.takeDue(index);
    for (const read of all) if (read.query === WHOLE_STATE) this.#replies.capture(read);
    const due = all.filter(({ query }) => query !== WHOLE_STATE);
    const reason = this.#tables.whyNoQueries;
    if (reason !== null) {
      for (const { requestId } of due)
        this.#replies.answer(requestId, { type: 'Refused', code: 'NOT_READY', leader, reason });
      return;
    }

    // Stale reads have the lowest index, and must not overtake the others for ever.
    for (const read of due) read.dueSince ??= now;
    const ordered = due.toSorted((one, other) => one.dueSince! - other.dueSince!);
    // A member without a leader lets no request wait, so that its client can try another.
    const overdueAt = leader === 0 ? now : now - config.electionTimeoutMin;
    const waiting = ordered.map(({ query, dueSince }) => ({
      query,
      isOverdue: dueSince! <= overdueAt,
    }));
    const results = this.#tables.machine.query(waiting, budget);
    this.#reads.putBack(ordered.filter((_, at) => results[at] === null));
    for (const [at, read] of ordered.entries()) {
      const result = results[at];
      if (result && !(result.readsTime && this.#replies.defers(read))) {
        tracer?.onRead?.(read.requestId, read.mode, read.readIndex, index);
        this.#replies.answer(read.requestId, { type: 'Ok', index, value: result.answer });
      }
    }
  }
}
