/**
 * Admits each client request, passes it to the handler of its kind, and brings the results of the
 * core and the state machine back to it. Every request gets exactly one reply.
 */
import type { Entry, Proposal, ProposalOutcome, Reply } from '../../../core/src/index.ts';
import { replaysUsersCode } from '../contract/classes.ts';
import type { StateMachine } from '../contract/ports.ts';
import type { AskedRequest, ClientReply } from '../contract/request.ts';
import type { ReplicaSettings } from '../contract/settings.ts';
import type { Tables } from '../evaluation/tables.ts';
import { wrongStateRefusal } from '../guards/wrong-state.ts';
import type { Member } from '../member.ts';
import type { IndexJump } from '../membership/index-jump.ts';
import type { KnownPeers } from '../membership/known-peers.ts';
import type { RaiseLevel } from '../membership/raise-level.ts';
import type { Snapshots } from '../snapshots/snapshots.ts';
import { type Outcome, RESULT_LOST } from '../state/execution.ts';
import { AdminRequests } from './admin-requests.ts';
import { checkedRequest } from './checked-request.ts';
import { CommandWindow } from './command-window.ts';
import { Commands, isMalformedCommand } from './commands.ts';
import { Proposals } from './proposals.ts';
import { Queries } from './queries.ts';
import { WHOLE_STATE } from './reads.ts';
import { refusal, type SendReply } from './reply.ts';
import type { StateLimits } from './state-limits.ts';

export interface ClientOptions extends Pick<ReplicaSettings, 'maxOpenRequests'> {
  readonly machine: StateMachine;
  /** A clock in ms that advances while an input is handled. It limits the time spent on reads. */
  readonly stopwatch: () => number;
}

const BEHIND =
  'This member stays behind the cluster; ask another one, and check its disk and links.';

/** These requests need no state, so a member whose state is wrong serves them. */
const WITHOUT_STATE: readonly string[] = ['ChangeMembership', 'TransferLeadership'];

const UNKNOWN: Outcome = { refused: null, value: RESULT_LOST };

export class Clients {
  readonly queries: Queries;
  readonly admin: AdminRequests;
  /** Null if the machine cannot tell what its commands take. */
  readonly window: CommandWindow | null;
  readonly #commands: Commands;
  readonly #member: Member;
  readonly #snapshots: Snapshots;
  readonly #maxOpenRequests: number;
  readonly #jump: IndexJump;
  readonly #proposals = new Proposals();
  #open = 0;

  constructor(
    member: Member,
    snapshots: Snapshots,
    options: ClientOptions,
    raiseLevel: RaiseLevel,
    stateLimits: StateLimits,
    jump: IndexJump,
    peers: KnownPeers,
    tables: Tables | null,
  ) {
    this.#member = member;
    this.#snapshots = snapshots;
    this.#maxOpenRequests = options.maxOpenRequests;
    this.#jump = jump;
    const proposals = this.#proposals;
    const answer: SendReply = (requestId, reply) => this.#answer(requestId, reply);
    const checksReplay = replaysUsersCode(options.machine);
    this.queries = new Queries(member, snapshots, jump, answer, tables, options.stopwatch);
    this.admin = new AdminRequests(
      member,
      proposals,
      snapshots,
      raiseLevel,
      checksReplay,
      answer,
      tables?.grace ?? null,
    );
    this.#commands = new Commands(member, proposals, stateLimits, peers);
    const { definition, boundsCommands } = member.state;
    this.window =
      definition !== undefined || boundsCommands
        ? new CommandWindow(member, stateLimits, (asked) => this.#beginAdmitted(asked))
        : null;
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
      if (this.#open > this.#maxOpenRequests) {
        this.#answer(one.requestId, refusal(this.#member, 'OVERLOADED'));
      } else if (this.window?.admits(one) !== false) this.#start(at, one, proposals);
    }
    this.queries.endBatch();
    if (proposals.length > 0) this.#member.put({ type: 'Propose', at, proposals });
  }

  #beginAdmitted(asked: readonly AskedRequest[]): void {
    const at = this.#member.now;
    const proposals: Proposal[] = [];
    for (const one of asked) this.#start(at, one, proposals);
    this.queries.endBatch();
    if (proposals.length > 0) this.#member.put({ type: 'Propose', at, proposals });
  }

  #start(at: number, asked: AskedRequest, proposals: Proposal[]): void {
    const reply = this.#begin(at, asked, proposals);
    if (reply !== null) this.#answer(asked.requestId, reply);
  }

  /** Starts a request. Returns its reply if that is immediate, and null if it is answered later. */
  #begin(
    at: number,
    { requestId, request: sent, connection }: AskedRequest,
    proposals: Proposal[],
  ): ClientReply | null {
    const request = checkedRequest(this.#member.state.calls, sent);
    if (typeof request === 'string') {
      const { leader } = this.#member.raft;
      return { type: 'Refused', code: 'BAD_REQUEST', leader, reason: request };
    }

    const isRead = request.type === 'Query' || request.type === 'Capture';
    if (!isRead && this.#jump.isPending) return refusal(this.#member, 'NOT_READY');
    if (this.#member.state.isWrong && !WITHOUT_STATE.includes(request.type)) {
      const reply = this.#answerWhileWrong(requestId, request);
      if (reply !== null) return reply;
    }

    switch (request.type) {
      case 'Query':
        return this.queries.begin(at, requestId, request.mode, request.query, connection);
      case 'Capture':
        return this.queries.begin(at, requestId, request.mode, WHOLE_STATE);
      case 'ChangeMembership':
        return this.admin.changeMembership(at, requestId, request);
      case 'TransferLeadership':
        return this.admin.transfer(at, requestId, request.target);
      case 'Snapshot':
        return this.admin.takeSnapshot(requestId);
      case 'RaiseLevel':
        return this.admin.raise(at, requestId, proposals);
      case 'Pause':
      case 'Resume':
        return this.admin.switch(at, requestId, request);
      default:
        return this.#commands.propose(at, requestId, request, proposals);
    }
  }

  /** A wrong state can still be copied. Returns null if the request takes its usual way. */
  #answerWhileWrong(requestId: number, request: AskedRequest['request']): ClientReply | null {
    const { awaitsRepair, disk } = this.#member.state;
    const isCopy = request.type === 'Capture' || request.type === 'Snapshot';
    // No other member would take it either.
    if (isMalformedCommand(request)) return refusal(this.#member, 'BAD_REQUEST');
    if (!isCopy || awaitsRepair) return wrongStateRefusal(this.#member);
    if (!disk?.isUnusable) return null;
    return request.type === 'Capture' && request.mode === 'stale' && disk.saved
      ? this.queries.captureSaved(requestId)
      : wrongStateRefusal(this.#member);
  }

  /** Handles the core's final outcome of a request. */
  onReply(reply: Reply): void {
    if (reply.type === 'ProposalReply') this.#onProposalReply(reply.id, reply.result);
    else if (reply.type === 'ReadReply') this.queries.onReadReply(reply.id, reply.result);
    else this.admin.onTransferReply(reply.id, reply.result);
  }

  #onProposalReply(id: number, result: ProposalOutcome): void {
    if (this.queries.onProposalReply(id, result)) return;
    const { raft, state } = this.#member;
    const { commitIndex, leader } = raft;
    if (state.isWrong) this.#proposals.forgetEarly();
    const answer = this.#proposals.decided(id, result, state.index, commitIndex, leader);
    const atLimit = this.#commands.onDecided(id, answer?.reply);
    const invalid = this.admin.onDecided(id, answer?.reply);
    if (answer !== null) this.#answer(answer.requestId, atLimit ?? invalid ?? answer.reply);
  }

  /**
   * Answers the request that waited for this entry to be applied. The result of a command on a
   * wrong state counts as unknown.
   */
  onApplied(entry: Entry, outcome: Outcome): void {
    const { state, raft } = this.#member;
    const known = state.isWrong && entry.kind === 'command' ? UNKNOWN : outcome;
    const answer = this.#proposals.applied(entry, known, raft.leader);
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
   * Answers requests that wait for entries beyond commitIndex, or for the rest of a snapshot.
   * Called when no leader is known: only a leader can bring them, and none may ever come (this
   * member may be removed or cut off for good).
   */
  failUncommittedRequests(): void {
    if (this.#open === 0) return;
    const { commitIndex } = this.#member.raft;
    this.queries.refuseUncommitted(commitIndex);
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
    this.queries.refuseBeyond(Math.max(state.index, raft.durableIndex));
    for (const { requestId } of this.window?.onFullDisk() ?? [])
      this.#answer(requestId, refusal(this.#member, 'NO_SPACE'));
  }

  /**
   * Called when this member lags behind the commit index. A follower then ends the requests that
   * wait for entries it has not yet received or stored, so that clients can try another member.
   */
  onLag(): void {
    const { state, raft, isLeader } = this.#member;
    if (isLeader) return;
    const stored = Math.max(state.index, raft.deliveredIndex);
    for (const { requestId, reply } of this.#proposals.beyond(stored))
      this.#answer(requestId, reply);
    this.queries.refuseBeyond(stored, BEHIND);
  }

  /** Answers requests that depend on rows which a full disk has refused. */
  onRowsRefused(): void {
    const { state } = this.#member;
    if (!this.#snapshots.isReady) {
      this.queries.refuseAll();
      return;
    }
    if (state.isFull) {
      this.onFullDisk();
      this.queries.refuseBeyond(state.index);
    }
    // If the state is in the middle of an entry, captures wait for the next attempt to write the
    // rows.
    if (!state.isHeld) this.queries.serveUnsavedCaptures();
  }

  /** Every answer leaves through this method. */
  #answer(requestId: number, reply: ClientReply): void {
    this.#open -= 1;
    this.window?.answered(requestId, reply.type === 'Unknown');
    this.#member.transport.reply(requestId, reply);
  }
}
