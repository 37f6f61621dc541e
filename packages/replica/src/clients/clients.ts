/**
 * Takes each client request to its reply: refuses it, proposes it as an entry or passes it to the
 * core, and tracks which request waits for which result. Every request gets exactly one reply.
 */
import { crc32c } from 'seedraft/codec';
import type {
  Entry,
  Index,
  MemberChange,
  MemberId,
  Proposal,
  ProposalOutcome,
  ReadOutcome,
  RefusalCode,
  Reply,
  SnapshotMetadata,
  TransferOutcome,
} from 'seedraft/core';
import { type CommandRequest, encodeRequest } from '../contract/envelope.ts';
import type { ReadMode, ReplayLog } from '../contract/ports.ts';
import {
  type AskedRequest,
  type ClientRefusalCode,
  type ClientReply,
  refusalMessage,
  type SwitchRequest,
} from '../contract/request.ts';
import { MachineError, MemberStopped } from '../contract/stopped.ts';
import type { Tables } from '../evaluation/tables.ts';
import type { Member } from '../member.ts';
import type { IndexJump } from '../membership/index-jump.ts';
import type { KnownPeers } from '../membership/known-peers.ts';
import type { RaiseLevel } from '../membership/raise-level.ts';
import type { Snapshots } from '../snapshots/snapshots.ts';
import { Capture } from '../state/capture.ts';
import type { Outcome } from '../state/execution.ts';
import { describe } from '../state/machine-calls.ts';
import { CommandWindow } from './command-window.ts';
import { whyInvalid } from './invalid-change.ts';
import { whyMalformed } from './malformed-change.ts';
import { Proposals } from './proposals.ts';
import { QueryTime } from './query-time.ts';
import { type OpenRead, Reads, WHOLE_STATE } from './reads.ts';
import type { StateLimits } from './state-limits.ts';
import { entryForSwitch } from './switch-request.ts';
import { TableReads } from './table-reads.ts';
import type { Timestamps } from './timestamps.ts';

export interface ClientLimits {
  /**
   * Above this size of the state (`machine.size`, bytes), commands that may make it larger are
   * refused.
   */
  readonly maxStateBytes: number;
  /** The same limit for `machine.heapBytes`. Default: none. */
  readonly maxHeapBytes?: number;
  /** While this returns true, a leader treats the state as being at its limit. */
  readonly isDiskNearlyFull?: () => boolean;
  /** Above this number of open requests, new ones are refused (`OVERLOADED`). */
  readonly maxOpenRequests: number;
  /** @internal With it, the member stops if a replay differs from what it has recorded. */
  readonly replayLog?: ReplayLog;
}

/** A placeholder reply, meaning that the rows for a read are loaded. */
const READY: ClientReply = { type: 'Ok', index: 0, value: null };

/** A placeholder reply, meaning that a read waits for cluster time to advance. */
const LATER: ClientReply = { type: 'Ok', index: 0, value: null };
/** Reads go on while nothing can be written, at the time of the last entry. */
const NO_ROOM: readonly RefusalCode[] = ['NO_SPACE', 'LOG_LIMIT', 'UNCOMMITTED_LIMIT'];
const MAX_REASON_LENGTH = 1000;

const UNSTORABLE = {
  reason: "The state holds a value that cannot be stored; the member's log names it.",
};

const NO_STATE = {
  reason: 'This member has no state until a leader has brought it up to date; ask another member.',
};

const DISK_FULL =
  'The disk of this member is full, so its state cannot catch up; free space, or ask another member.';

export class Clients {
  readonly tableReads: TableReads | null;
  readonly #member: Member;
  readonly #snapshots: Snapshots;
  readonly #limits: ClientLimits;
  readonly #raiseLevel: RaiseLevel;
  readonly #timestamps: Timestamps;
  readonly #stateLimits: StateLimits;
  readonly #jump: IndexJump;
  readonly #peers: KnownPeers;
  readonly #queryTime: QueryTime;
  readonly #window: CommandWindow | null;
  readonly #proposals = new Proposals();
  /** Maps the id of a forwarded proposal to the voter whose limit may make the leader refuse it. */
  readonly #beyondLimitOf = new Map<number, MemberId>();
  readonly #reads = new Reads();
  /** Requested membership changes, by proposal id. */
  readonly #changes = new Map<number, readonly MemberChange[]>();
  /** Requests to transfer leadership, by their id in the core. */
  readonly #transfers = new Map<number, number>();
  /** The read whose rows are being loaded (state on disk only). */
  #held: OpenRead | null = null;
  /** Requests for the whole state, which wait until it is saved (state on disk only). */
  #captures: OpenRead[] = [];
  /** Requests that wait for the snapshot being taken. */
  #snapshotRequests: number[] = [];
  #open = 0;

  constructor(
    member: Member,
    snapshots: Snapshots,
    limits: ClientLimits,
    raiseLevel: RaiseLevel,
    timestamps: Timestamps,
    stateLimits: StateLimits,
    jump: IndexJump,
    peers: KnownPeers,
    tables: Tables | null,
  ) {
    this.#member = member;
    this.#snapshots = snapshots;
    this.#limits = limits;
    this.#raiseLevel = raiseLevel;
    this.#timestamps = timestamps;
    this.#stateLimits = stateLimits;
    this.#jump = jump;
    this.#peers = peers;
    this.tableReads =
      tables &&
      new TableReads(member, tables, this.#reads, {
        defers: (read) => !jump.isPending && this.#queryTime.defers(read),
        capture: (read) => this.#serveDue(read),
        answer: (requestId, reply) => this.#answer(requestId, reply),
      });
    this.#queryTime = new QueryTime(member, tables);
    const { maxHeapBytes = Infinity } = limits;
    this.#window =
      member.state.definition === undefined
        ? null
        : new CommandWindow(member, maxHeapBytes, (asked) => this.#beginAdmitted(asked));
  }

  /**
   * Handles requests that arrived together, in order. Their commands are proposed together, which
   * takes one write and one message to each follower. Consecutive reads of one mode share a request
   * to the core.
   */
  ask(at: number, asked: readonly AskedRequest[]): void {
    const proposals: Proposal[] = [];
    for (const one of asked) {
      this.#open += 1;
      if (this.#open > this.#limits.maxOpenRequests) {
        this.#answer(one.requestId, this.#refusal('OVERLOADED'));
      } else if (this.#window?.admits(one) !== false) this.#start(at, one, proposals);
    }
    this.#reads.endBatch();
    if (proposals.length > 0) this.#member.put({ type: 'Propose', at, proposals });
  }

  #beginAdmitted(asked: readonly AskedRequest[]): void {
    const at = this.#member.now;
    const proposals: Proposal[] = [];
    for (const one of asked) this.#start(at, one, proposals);
    this.#reads.endBatch();
    if (proposals.length > 0) this.#member.put({ type: 'Propose', at, proposals });
  }

  #start(at: number, { requestId, request }: AskedRequest, proposals: Proposal[]): void {
    const reply = this.#begin(at, requestId, request, proposals);
    if (reply !== null) this.#answer(requestId, reply);
  }

  /** Handles the core's final outcome of a request. */
  onReply(reply: Reply): void {
    if (reply.type === 'ProposalReply') this.#onProposalReply(reply.id, reply.result);
    else if (reply.type === 'ReadReply') this.#onReadReply(reply.id, reply.result);
    else this.#onTransferReply(reply.id, reply.result);
  }

  /** Answers the request that waited for this entry to be applied. */
  onApplied(entry: Entry, outcome: Outcome): void {
    const answer = this.#proposals.applied(entry, outcome, this.#member.raft.leader);
    if (answer !== null) this.#answer(answer.requestId, answer.reply);
  }

  /**
   * Called when a snapshot has replaced the state. The results of the entries in it are unknown
   * here.
   */
  onRestored(): void {
    const skipped = this.#proposals.skipped(this.#member.state.index);
    for (const { requestId, reply } of skipped) this.#answer(requestId, reply);
  }

  /**
   * Answers the reads whose index has been applied, in order. With the state on disk, a read that
   * needs rows blocks the others until they are loaded.
   */
  serveReads(): void {
    const { state } = this.#member;
    if (state.disk !== null) this.serveHeld();
    if (this.#held !== null || state.isHeld || this.tableReads !== null) return;

    for (let read = this.#reads.next(state.index); read; read = this.#reads.next(state.index)) {
      this.#serveDue(read);
      if (this.#held !== null) return;
    }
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

  /** Answers the held read if its rows are loaded. */
  serveHeld(): void {
    const held = this.#held;
    if (held === null || this.#member.state.isHeld) return;
    const reply = this.#serve(held);
    if (reply === null) return;
    this.#held = null;
    if (reply !== LATER) this.#answer(held.requestId, reply);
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

  /**
   * Answers requests that wait for entries beyond commitIndex, or for the rest of a snapshot.
   * Called when no leader is known: only a leader can bring them, and none may ever come (this
   * member may be removed or cut off for good).
   */
  failUncommittedRequests(): void {
    if (this.#open === 0) return;
    const { commitIndex } = this.#member.raft;
    const { isArriving } = this.#snapshots;
    if (isArriving && this.#held !== null) {
      this.#reads.wait(this.#held);
      this.#held = null;
    }
    for (const { requestId } of this.#reads.beyond(isArriving ? -1 : commitIndex)) {
      this.#answer(requestId, this.#refusal('NO_LEADER'));
    }
    for (const { requestId, reply } of this.#proposals.beyond(commitIndex)) {
      this.#answer(requestId, reply);
    }
  }

  /**
   * Answers requests that wait for unapplied entries, since a full disk delays those indefinitely.
   */
  onFullDisk(): void {
    const { state, raft } = this.#member;
    for (const { requestId, reply } of this.#proposals.beyond(state.index)) {
      this.#answer(requestId, reply);
    }
    this.#refuseForFullDisk(this.#reads.beyond(Math.max(state.index, raft.durableIndex)));
  }

  /** Answers requests that depend on rows which a full disk has refused. */
  onRowsRefused(): void {
    const { state } = this.#member;
    if (!this.#snapshots.isReady) {
      this.#refuseForFullDisk([...this.#reads.beyond(-1), ...this.#captures.splice(0)]);
      return;
    }
    if (state.isFull) {
      this.onFullDisk();
      this.#refuseForFullDisk(this.#reads.beyond(state.index));
    }
    // If the state is in the middle of an entry, captures wait for the next attempt to write the
    // rows.
    if (state.isHeld) return;
    for (const read of this.#captures.splice(0)) this.#answer(read.requestId, this.#serve(read)!);
  }

  #refuseForFullDisk(reads: readonly OpenRead[]): void {
    const { leader } = this.#member.raft;
    for (const { requestId } of reads) {
      this.#answer(requestId, { type: 'Refused', code: 'NOT_READY', leader, reason: DISK_FULL });
    }
  }

  onSnapshotTaken(snapshot: SnapshotMetadata): void {
    const requests = this.#snapshotRequests;
    this.#snapshotRequests = [];
    for (const requestId of requests) this.#answer(requestId, takenReply(snapshot));
  }

  /** Refuses the requests that waited for a snapshot that has failed. */
  onSnapshotFailed(code: RefusalCode): void {
    const requests = this.#snapshotRequests;
    this.#snapshotRequests = [];
    for (const requestId of requests) this.#answer(requestId, this.#refusal(code));
  }

  /** Starts a request. Returns its reply if that is immediate, and null if it is answered later. */
  #begin(
    at: number,
    requestId: number,
    request: AskedRequest['request'],
    proposals: Proposal[],
  ): ClientReply | null {
    const isRead = request.type === 'Query' || request.type === 'Capture';
    if (!isRead && this.#jump.isPending) return this.#refusal('NOT_READY');

    switch (request.type) {
      case 'Query':
        return this.#query(at, requestId, request.mode, request.query);
      case 'Capture':
        return this.#query(at, requestId, request.mode, WHOLE_STATE);
      case 'ChangeMembership': {
        const { mode } = request;
        const reason = whyMalformed(request.changes, mode);
        if (reason !== null) return { type: 'Refused', code: 'BAD_REQUEST', leader: 0, reason };
        const lasting = this.#member.state.level >= 2;
        const changes = request.changes.map((change) =>
          change.type === 'demote' ? { ...change, lasting } : change,
        );
        const id = this.#member.nextId();
        this.#proposals.open(id, requestId, -1);
        this.#changes.set(id, changes);
        this.#member.put({ type: 'ChangeMembership', at, id, changes, mode });
        return null;
      }
      case 'TransferLeadership': {
        const id = this.#member.nextId();
        this.#transfers.set(id, requestId);
        this.#member.put({ type: 'TransferLeadership', at, id, target: request.target });
        return null;
      }
      case 'Snapshot':
        return this.#takeSnapshot(requestId);
      case 'RaiseLevel':
        return this.#raise(at, requestId, proposals);
      case 'Pause':
      case 'Resume':
        return this.#switch(at, requestId, request);
      default:
        return this.#propose(at, requestId, request, proposals);
    }
  }

  #propose(
    at: number,
    requestId: number,
    request: CommandRequest,
    proposals: Proposal[],
  ): ClientReply | null {
    const { state, raft, config, isLeader } = this.#member;
    const time = this.#timestamps.forRequest(at);
    const validations = state.definition && this.#validate(request);
    const data = encodeRequest(request, time ?? 0, validations ?? undefined);
    if (data === null) return this.#refusal('BAD_REQUEST');
    if (validations === null) return this.#refusal(raft.leader === 0 ? 'NO_LEADER' : 'NOT_READY');
    if (data.length > config.maxEntryBytes) return this.#tooLarge(data.length);

    const limits = this.#stateLimits;
    const full = limits.fullMember;
    if (full !== 0 && limits.mayGrow(commandsOf(request))) return this.#atLimit(full);
    if (time === null) return this.#refusal('NOT_READY');

    const id = this.#member.nextId();
    this.#proposals.open(id, requestId, config.forwardProposals && !isLeader ? state.index : -1);
    proposals.push({ id, data, checksum: crc32c(data) });
    const voter = isLeader ? 0 : limits.fullVoter();
    if (voter !== 0 && limits.mayGrow(commandsOf(request))) this.#beyondLimitOf.set(id, voter);
    return null;
  }

  /** Returns undefined if the entry records no validations, and null if that is not known yet. */
  #validate(request: CommandRequest): readonly unknown[] | undefined | null {
    const { state } = this.#member;
    const commands = commandsOf(request);
    if (!Array.isArray(commands) || commands.length === 0) return undefined;
    const validates = this.#raiseLevel.validates();
    if (validates !== true) return validates === null ? null : undefined;
    const whoLacks = (name: string): string | null => this.#peers.whoLacks(name);
    return commands.map((command) => state.calls.validate(command, whoLacks));
  }

  /** A switch is proposed alone, so that it does not wait for the evaluation of commands. */
  #switch(at: number, requestId: number, request: SwitchRequest): ClientReply | null {
    const data = entryForSwitch(this.#member, this.#peers, request);
    if ('type' in data) return data;
    const id = this.#member.nextId();
    this.#proposals.open(id, requestId, -1);
    this.#member.put({ type: 'Propose', at, proposals: [{ id, data, checksum: crc32c(data) }] });
    return null;
  }

  #raise(at: number, requestId: number, proposals: Proposal[]): ClientReply | null {
    const { state, isLeader } = this.#member;
    if (!isLeader) return this.#refusal('NOT_LEADER');
    if (this.#raiseLevel.isPossible) {
      const id = this.#member.nextId();
      this.#proposals.open(id, requestId, -1);
      proposals.push(this.#raiseLevel.proposal(at, id));
      return null;
    }
    if (this.#raiseLevel.heldBackBy.length > 0) return this.#refusal('LEVEL_HELD_BACK');
    return { type: 'Ok', index: state.index, value: state.level };
  }

  #atLimit(full: MemberId): ClientReply {
    const { id, raft } = this.#member;
    if (full === id) return this.#refusal('STATE_LIMIT');
    const reason = `Member ${full} is at its limit. ${refusalMessage('STATE_LIMIT')}`;
    return { type: 'Refused', code: 'STATE_LIMIT', leader: raft.leader, reason };
  }

  #tooLarge(bytes: number): ClientReply {
    const { maxEntryBytes } = this.#member.config;
    const reason =
      `The command has ${bytes} bytes, and one may have ${maxEntryBytes}. Split the value over several keys, or keep it ` +
      'elsewhere and store where it is.';
    return { type: 'Refused', code: 'ENTRY_TOO_LARGE', leader: this.#member.raft.leader, reason };
  }

  #query(at: number, requestId: number, mode: ReadMode, query: unknown): ClientReply | null {
    const read = { requestId, mode, query, readIndex: 0 };
    if (mode === 'stale') {
      if (!this.#snapshots.hasLoaded) return this.#refusal('NOT_READY');
      if (!this.#hasState()) return { ...this.#refusal('NOT_READY'), ...NO_STATE };
      if (this.#member.state.disk === null && this.tableReads === null) return this.#serve(read);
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

  /**
   * A new member replays the log from its beginning, and has a state once it reaches its addition.
   */
  #hasState(): boolean {
    const { id, state } = this.#member;
    return state.isComplete && id <= state.configuration.highestId;
  }

  /** Computes the reply to a read. Returns null while its rows are being loaded. */
  #serve(read: OpenRead): ClientReply | null {
    const { requestId, mode, readIndex, query } = read;
    const { state, tracer, config } = this.#member;
    const isWhole = query === WHOLE_STATE;
    // There is no state that could be restored.
    if (isWhole && !state.isComplete) return this.#refusal('NOT_READY');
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
      if (thrown instanceof MachineError || thrown instanceof MemberStopped) throw thrown;
      this.#member.tracer?.onQueryError?.(thrown);
      const cause = describe(thrown)
        .slice(0, MAX_REASON_LENGTH)
        .replace(/\p{Cs}/gu, '?');
      const reason = `The state machine failed on this query, and nothing was changed: ${cause}`;
      return { type: 'Refused', code: 'MACHINE_ERROR', leader: this.#member.raft.leader, reason };
    }
  }

  #takeSnapshot(requestId: number): ClientReply | null {
    const snapshots = this.#snapshots;
    if (!snapshots.isTaking) {
      const { index, isComplete } = this.#member.state;
      if (!snapshots.isReady || !isComplete) return this.#refusal('NOT_READY');
      if (snapshots.base?.lastIncludedIndex === index) return takenReply(snapshots.base);
      // The code of a user's machine may change after this, and must not meet the entries again.
      if (this.#limits.replayLog !== undefined) snapshots.dropApplied();
      snapshots.take();
      if (!snapshots.isTaking) return { ...this.#refusal('MACHINE_ERROR'), ...UNSTORABLE };
    }
    this.#snapshotRequests.push(requestId);
    return null;
  }

  /** Continues the reads that waited for a tick. */
  #onTick(reads: readonly OpenRead[], result: ProposalOutcome): void {
    const code = result.outcome === 'rejected' ? result.code : null;
    for (const read of reads) {
      if (result.outcome === 'committed') {
        read.readIndex = result.index;
        this.#reads.wait(read);
      } else if (code !== null && NO_ROOM.includes(code)) this.#reads.wait(read);
      else this.#answer(read.requestId, this.#refusal(code ?? 'NOT_READY'));
    }
    this.serveReads();
  }

  #onProposalReply(id: number, result: ProposalOutcome): void {
    const reads = this.#queryTime.ended(id);
    if (reads !== null) {
      this.#onTick(reads, result);
      return;
    }

    const { raft, state } = this.#member;
    const { commitIndex, leader } = raft;
    const answer = this.#proposals.decided(id, result, state.index, commitIndex, leader);

    const changes = this.#changes.get(id);
    this.#changes.delete(id);
    const full = this.#beyondLimitOf.get(id);
    this.#beyondLimitOf.delete(id);
    if (answer === null) return;
    const { requestId, reply } = answer;

    // The peer protocol has no STATE_LIMIT, so the leader sends LOG_LIMIT instead.
    if (full !== undefined && reply.type === 'Refused' && reply.code === 'LOG_LIMIT') {
      this.#answer(requestId, this.#atLimit(full));
      return;
    }

    const isInvalid = reply.type === 'Refused' && reply.code === 'INVALID_CHANGE';
    if (isInvalid)
      this.#answer(requestId, { ...reply, ...whyInvalid(raft.configuration, changes!) });
    else this.#answer(requestId, reply);
  }

  #onReadReply(id: number, result: ReadOutcome): void {
    for (const read of this.#reads.take(id)) {
      if (result.outcome === 'rejected') {
        this.#answer(read.requestId, this.#refusal(result.code, result.leader));
      } else {
        read.readIndex = result.index;
        this.#reads.wait(read);
        this.serveReads();
      }
    }
  }

  #onTransferReply(id: number, result: TransferOutcome): void {
    const requestId = this.#transfers.get(id)!;
    this.#transfers.delete(id);
    const { commitIndex } = this.#member.raft;
    this.#answer(
      requestId,
      result.outcome === 'rejected'
        ? this.#refusal(result.code, result.leader)
        : { type: 'Ok', index: commitIndex, value: result.to },
    );
  }

  #refusal(code: ClientRefusalCode, leader = this.#member.raft.leader): ClientReply {
    return { type: 'Refused', code, leader };
  }

  /** Every answer leaves through this method. */
  #answer(requestId: number, reply: ClientReply): void {
    this.#open -= 1;
    this.#window?.answered(requestId);
    this.#member.transport.reply(requestId, reply);
  }
}

function commandsOf(request: CommandRequest): readonly unknown[] {
  if (request.type === 'Command') return [request.command];
  return request.type === 'Batch' ? request.commands : [];
}

function takenReply(snapshot: SnapshotMetadata): ClientReply {
  return { type: 'Ok', index: snapshot.lastIncludedIndex, value: snapshot.id };
}
