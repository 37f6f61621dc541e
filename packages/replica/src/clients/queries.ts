/**
 * Serves queries, and requests for the whole state. A read may have to wait until the log is
 * applied up to its read index, until rows are loaded from disk, or until cluster time has been
 * brought up to date (query-time.ts). A read is also deferred while its connection's send buffer is
 * full, or while the time slice for running reads is used up (deferred-reads.ts).
 */
import { cutText } from '../../../codec/src/index.ts';
import type { Index, ProposalOutcome, ReadOutcome, RefusalCode } from '../../../core/src/index.ts';
import type { ReadMode } from '../contract/ports.ts';
import type { ClientReply, ReplyRoom } from '../contract/request.ts';
import { MachineError, MemberStopped, SnapshotThrew } from '../contract/stopped.ts';
import { Budget, type Work } from '../evaluation/budget.ts';
import type { Tables } from '../evaluation/tables.ts';
import { whyWrong, wrongStateRefusal } from '../guards/wrong-state.ts';
import type { Member } from '../member.ts';
import type { IndexJump } from '../membership/index-jump.ts';
import type { Snapshots } from '../snapshots/snapshots.ts';
import { Capture } from '../state/capture.ts';
import { describe } from '../state/machine-calls.ts';
import { DeferredReads } from './deferred-reads.ts';
import { QueryTime } from './query-time.ts';
import { type OpenRead, oldest, Reads, WHOLE_STATE } from './reads.ts';
import { refusal, type SendReply } from './reply.ts';
import { TableReads } from './table-reads.ts';

/** A placeholder reply, meaning that the rows for a read are loaded. */
const READY: ClientReply = { type: 'Ok', index: 0, value: null };

/** A placeholder reply, meaning that a read waits for cluster time to advance. */
const LATER: ClientReply = { type: 'Ok', index: 0, value: null };
/** Reads go on while nothing can be written, at the time of the last entry. */
const NO_ROOM: readonly RefusalCode[] = ['NO_SPACE', 'LOG_LIMIT', 'UNCOMMITTED_LIMIT'];
const MAX_REASON_LENGTH = 1000;

const NO_STATE = {
  reason: 'This member has no state until a leader has brought it up to date; ask another member.',
};

const DISK_FULL =
  'The disk of this member is full, so its state cannot catch up; free space, or ask another member.';

export class Queries {
  readonly tableReads: TableReads | null;
  readonly #member: Member;
  readonly #snapshots: Snapshots;
  readonly #jump: IndexJump;
  readonly #answer: SendReply;
  readonly #queryTime: QueryTime;
  readonly #reads = new Reads();
  readonly #deferred = new DeferredReads();
  /**
   * Limits how long reads may block the thread. If the state machine is defined with tables, its
   * reads share one budget with the rest of the user's code instead.
   */
  readonly #budget: Budget;
  readonly #work: Work[] = [{ isDue: () => this.#isDue(), run: () => this.#serveAll() }];
  /** The read whose rows are being loaded (state on disk only). */
  #held: OpenRead | null = null;
  /** Requests for the whole state, which wait until it is saved (state on disk only). */
  #captures: OpenRead[] = [];

  constructor(
    member: Member,
    snapshots: Snapshots,
    jump: IndexJump,
    answer: SendReply,
    tables: Tables | null,
    stopwatch: () => number,
  ) {
    this.#budget = new Budget(member.config, { now: stopwatch, isReloading: () => false });
    this.#member = member;
    this.#snapshots = snapshots;
    this.#jump = jump;
    this.#answer = answer;
    this.tableReads =
      tables &&
      new TableReads(member, tables, this.#reads, this.#deferred, {
        defers: (read) => !jump.isPending && this.#queryTime.defers(read),
        capture: (read) => this.#serveDue(read),
        answer,
      });
    this.#queryTime = new QueryTime(member, tables);
  }

  /** The time on the local clock at which `runDue` must be called. */
  get dueAt(): number {
    return this.#budget.dueAt;
  }

  get deferredTotal(): number {
    return this.#deferred.total;
  }

  /** The request id of the oldest read that waits only for its turn, or Infinity. */
  get oldestRead(): number {
    return Math.min(this.#reads.oldestDue(this.#member.state.index), this.#deferred.oldestReady);
  }

  /** The same for requests for the whole state, which wait until it is saved. */
  get oldestCapture(): number {
    return oldest(this.#captures);
  }

  /** Why the member refuses even stale reads of its state, or null if it answers them. */
  get whyNoReads(): string | null {
    const reason = whyWrong(this.#member.state);
    if (reason !== null) return reason;
    if (!this.#snapshots.loader.hasLoaded) return 'This member is loading a snapshot.';
    return this.#hasState() ? null : NO_STATE.reason;
  }

  runDue(at: number): void {
    if (at < this.#budget.dueAt) return;
    this.#budget.onTick(at);
    this.serveReads();
  }

  /** See `Replica.resumeReads`. */
  resume(): void {
    this.#deferred.resume();
    this.serveReads();
  }

  /** Returns the reply if that is immediate, and null if it is sent later. */
  begin(
    at: number,
    requestId: number,
    mode: ReadMode,
    query: unknown,
    connection?: ReplyRoom,
  ): ClientReply | null {
    const read = { requestId, mode, query, connection, readIndex: 0 };
    if (mode === 'stale') {
      if (!this.#snapshots.loader.hasLoaded) return refusal(this.#member, 'NOT_READY');
      if (!this.#hasState()) return { ...refusal(this.#member, 'NOT_READY'), ...NO_STATE };
      this.#reads.wait(read);
      this.serveReads();
      return null;
    }
    if (this.#reads.joinBatch(read)) return null;
    const id = this.#member.nextId();
    this.#reads.ask(id, read);
    this.#member.put({ type: 'Read', at, id, mode: mode === 'lease' ? 'lease' : 'readIndex' });
    return null;
  }

  /** Answers a request for the whole state with the saved rows. No write may be in progress. */
  captureSaved(requestId: number): ClientReply {
    const read = { requestId, query: WHOLE_STATE, connection: undefined, readIndex: 0 };
    return this.#serve({ ...read, mode: 'stale' })!;
  }

  /** See `Reads.endBatch`. */
  endBatch(): void {
    this.#reads.endBatch();
  }

  onReadReply(id: number, result: ReadOutcome): void {
    for (const read of this.#reads.take(id)) {
      if (result.outcome === 'rejected') {
        this.#answer(read.requestId, refusal(this.#member, result.code, result.leader));
      } else {
        read.readIndex = result.index;
        this.#reads.wait(read);
      }
    }
    if (result.outcome !== 'rejected') this.serveReads();
  }

  /**
   * Resumes the reads that waited for proposal `id`, if that is a tick: an entry proposed to
   * advance cluster time. Returns false for any other proposal.
   */
  onProposalReply(id: number, result: ProposalOutcome): boolean {
    const reads = this.#queryTime.ended(id);
    if (reads === null) return false;
    const code = result.outcome === 'rejected' ? result.code : null;
    for (const read of reads) {
      if (result.outcome === 'committed') {
        // The tick may be older than a read that has joined it.
        read.readIndex = Math.max(read.readIndex, result.index);
        this.#reads.wait(read);
      } else if (code !== null && NO_ROOM.includes(code)) this.#reads.wait(read);
      else this.#answer(read.requestId, refusal(this.#member, code ?? 'NOT_READY'));
    }
    this.serveReads();
    return true;
  }

  /**
   * Answers the reads whose index has been applied. With the state on disk, a read that
   * needs rows blocks the others until they are loaded.
   */
  serveReads(): void {
    const { state } = this.#member;
    if (state.disk !== null) this.serveHeld();
    if (this.#held !== null || state.isHeld || this.tableReads !== null) return;

    this.#budget.spendOn(this.#work, this.#member.now);
    if (this.#budget.isSpent) this.#deferDue();
  }

  #deferDue(): void {
    const { index } = this.#member.state;
    for (let read = this.#reads.next(index); read; read = this.#reads.next(index)) {
      this.#deferred.add(read);
    }
  }

  #isDue(): boolean {
    return this.#deferred.hasReady || this.#reads.hasDue(this.#member.state.index);
  }

  #serveAll(): void {
    for (let read = this.#nextDue(); read; read = this.#nextDue()) {
      const { requestId, connection } = read;
      if (connection?.isClosed) this.#answer(requestId, refusal(this.#member, 'NOT_READY'));
      else this.#serveDue(read);
      if (this.#held !== null) return;
      if (!this.#isDue() || this.#budget.left < 0) return;
    }
  }

  /**
   * Returns the next read to run. Reads normally run in order. But while deferred reads are ready
   * to run, the connections take turns.
   */
  #nextDue(): OpenRead | undefined {
    const { index } = this.#member.state;
    const deferred = this.#deferred;
    for (let read = this.#reads.next(index); read; read = this.#reads.next(index)) {
      if (!deferred.hasReady && !deferred.blocks(read)) return read;
      deferred.add(read);
    }
    return deferred.next();
  }

  /** Answers the held read if its rows are loaded. */
  serveHeld(): void {
    const held = this.#held;
    if (held === null || this.#member.state.isHeld) return;
    // Move the other due reads into their connections' queues, so that connections take turns at
    // loading rows from disk. Otherwise new stale reads, which have the lowest index, would always
    // come first.
    this.#deferDue();
    this.#budget.charge(this.#member.now, () => {
      const reply = this.#serve(held);
      if (reply === null) return;
      this.#held = null;
      if (reply !== LATER) this.#answer(held.requestId, reply);
    });
  }

  /** Answers requests for the whole state, which has now been saved up to `index`. */
  serveCaptures(index: Index): void {
    const captures = this.#captures;
    if (captures.length === 0) return;
    this.#captures = captures.filter((read) => read.readIndex > index);
    if (this.#captures.length > 0) this.#member.state.disk!.hurry();
    for (const read of captures) {
      if (read.readIndex <= index) this.#answer(read.requestId, this.#serve(read)!);
    }
  }

  /** Refuses the reads that wait for later entries, or for the rest of a snapshot. */
  refuseUncommitted(commitIndex: Index): void {
    const { isArriving } = this.#snapshots.receiver;
    if (isArriving && this.#held !== null) {
      this.#reads.wait(this.#held);
      this.#held = null;
    }
    for (const { requestId } of isArriving ? this.#takeAll() : this.#reads.beyond(commitIndex)) {
      this.#answer(requestId, refusal(this.#member, 'NO_LEADER'));
    }
  }

  /**
   * Call this when the entries after `index` cannot be applied for now. It refuses the reads that
   * wait for those entries.
   */
  refuseBeyond(index: Index, reason: string = DISK_FULL): void {
    this.#refuseAsNotReady(this.#reads.beyond(index), reason);
  }

  /** Refuses all waiting reads, since a full disk keeps the state from being loaded. */
  refuseAll(): void {
    this.#refuseAsNotReady([...this.#takeAll(), ...this.#captures.splice(0)], DISK_FULL);
  }

  /**
   * Requests for the whole state normally wait until its rows are written to disk. This answers
   * them without that write, for when the disk is full.
   */
  serveUnsavedCaptures(): void {
    for (const read of this.#captures.splice(0)) this.#answer(read.requestId, this.#serve(read)!);
  }

  #takeAll(): OpenRead[] {
    return [...this.#deferred.takeAll(), ...this.#reads.beyond(-1)];
  }

  #refuseAsNotReady(reads: readonly OpenRead[], reason: string): void {
    const { leader } = this.#member.raft;
    for (const { requestId } of reads) {
      this.#answer(requestId, { type: 'Refused', code: 'NOT_READY', leader, reason });
    }
  }

  /**
   * A new member replays the log from its beginning, and has a state once it reaches its addition.
   */
  #hasState(): boolean {
    const { id, state } = this.#member;
    return state.isComplete && id <= state.configuration.highestId;
  }

  #serveDue(read: OpenRead): void {
    const { state } = this.#member;
    if (read.query === WHOLE_STATE && state.disk !== null && state.isComplete) {
      this.#captures.push(read);
      state.disk.hurry();
      return;
    }
    const reply = this.#serve(read);
    this.#held = reply === null ? read : null;
    if (reply !== null && reply !== LATER) this.#answer(read.requestId, reply);
  }

  /** Computes the reply to a read. Returns null while its rows are being loaded. */
  #serve(read: OpenRead): ClientReply | null {
    const { requestId, mode, readIndex, query } = read;
    const { state, tracer, config } = this.#member;
    const isWhole = query === WHOLE_STATE;
    // There is no state that could be restored.
    if (isWhole && !state.isComplete) return refusal(this.#member, 'NOT_READY');
    if (!isWhole && state.isWrong) {
      // The read may have waited for its rows.
      if (read === this.#held) state.disk!.rows.unload();
      return wrongStateRefusal(this.#member);
    }
    if (!isWhole && state.disk !== null) {
      const waits = this.#catchQueryError(() => (state.calls.hasRowsFor(query) ? READY : null));
      if (waits !== READY) return waits;
    }

    const reply = this.#catchQueryError(() => {
      const value = isWhole ? new Capture(state, config.snapshotChunkBytes) : state.query(query);
      return { type: 'Ok', index: state.index, value };
    });
    const mayTick = !isWhole && state.calls.hasReadTime && !this.#jump.isPending;
    if (mayTick && this.#queryTime.defers(read)) return LATER;
    tracer?.onRead?.(requestId, mode, readIndex, state.index);
    return reply;
  }

  #catchQueryError(answer: () => ClientReply | null): ClientReply | null {
    try {
      return answer();
    } catch (thrown) {
      // A returned promise is an error of the state machine, and stops the member. Any other throw
      // may be the fault of the query, which changed nothing.
      const isFatal = thrown instanceof MachineError || thrown instanceof MemberStopped;
      if (isFatal && !(thrown instanceof SnapshotThrew)) throw thrown;
      this.#member.tracer?.onQueryError?.(thrown);
      const cause = cutText(describe(thrown), MAX_REASON_LENGTH);
      const reason = `The state machine failed on this query, and nothing was changed: ${cause}`;
      return { type: 'Refused', code: 'MACHINE_ERROR', leader: this.#member.raft.leader, reason };
    }
  }
}
