/**
 * The queries of a definition with tables run together, within the budget of the user's code. Until
 * they run, they stay among the open reads, so that they are refused whenever the open reads are.
 */
import type { ClientReply, ReplyRoom } from '../contract/request.ts';
import type { Tables, WaitingReads } from '../evaluation/tables.ts';
import type { Member } from '../member.ts';
import { type DeferredReads, hasRoom } from './deferred-reads.ts';
import { type OpenRead, type Reads, WHOLE_STATE } from './reads.ts';
import { refusal } from './reply.ts';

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
  readonly #deferred: DeferredReads;
  readonly #replies: Replies;

  constructor(
    member: Member,
    tables: Tables,
    reads: Reads,
    deferred: DeferredReads,
    replies: Replies,
  ) {
    this.#member = member;
    this.#tables = tables;
    this.#reads = reads;
    this.#deferred = deferred;
    this.#replies = replies;
  }

  get isDue(): boolean {
    const { state } = this.#member;
    return (this.#reads.hasDue(state.index) || this.#deferred.hasReady) && !state.isHeld;
  }

  serve(budget: number): void {
    const { state, raft, config, tracer, now } = this.#member;
    const { index } = state;
    const { leader } = raft;
    const all = this.#takeDue();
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
    const ordered = inTurns(due.toSorted((one, other) => one.dueSince! - other.dueSince!));
    // A member without a leader lets no request wait, so that its client can try another.
    const overdueAt = leader === 0 ? now : now - config.electionTimeoutMin;
    const rooms = new Map<ReplyRoom | undefined, { bytes: number }>();
    const waiting = ordered.map(({ query, dueSince, connection }) => {
      if (!rooms.has(connection)) rooms.set(connection, { bytes: connection?.room ?? Infinity });
      return { query, isOverdue: dueSince! <= overdueAt, room: rooms.get(connection)! };
    });
    const results = this.#tables.machine.query(waiting, budget);
    for (const [at, read] of ordered.entries()) {
      const result = results[at];
      if (!result) continue;
      if (!hasRoom(read.connection)) this.#defer(read);
      else if (!(result.readsTime && this.#replies.defers(read))) {
        tracer?.onRead?.(read.requestId, read.mode, read.readIndex, index);
        this.#replies.answer(read.requestId, { type: 'Ok', index, value: result.answer });
      }
    }
    this.#reads.putBack(ordered.filter((read, at) => results[at] === null && this.#admits(read)));
  }

  #takeDue(): OpenRead[] {
    const resumed: OpenRead[] = [];
    for (let read = this.#deferred.next(); read; read = this.#deferred.next()) resumed.push(read);
    const due = resumed.concat(this.#reads.takeDue(this.#member.state.index));
    return due.filter((read) => this.#admits(read));
  }

  /**
   * Whether the read may run now. It is refused if its connection is closed, and deferred if that
   * connection has too many unsent replies.
   */
  #admits(read: OpenRead): boolean {
    if (read.connection?.isClosed)
      this.#replies.answer(read.requestId, refusal(this.#member, 'NOT_READY'));
    else if (this.#deferred.blocks(read)) this.#defer(read);
    else return true;
    return false;
  }

  /** Time spent waiting for send buffer space does not count towards a read being overdue. */
  #defer(read: OpenRead): void {
    read.dueSince = undefined;
    this.#deferred.add(read);
  }
}

/** Orders reads round-robin: the first read of every connection, then the second, and so on. */
function inTurns(reads: OpenRead[]): OpenRead[] {
  if (reads.every(({ connection }) => connection === reads[0]!.connection)) return reads;
  const counts = new Map<ReplyRoom | undefined, number>();
  const rounds: OpenRead[][] = [];
  for (const read of reads) {
    const round = counts.get(read.connection) ?? 0;
    counts.set(read.connection, round + 1);
    if (round === rounds.length) rounds.push([]);
    rounds[round]!.push(read);
  }
  return rounds.flat();
}
