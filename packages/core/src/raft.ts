/**
 * The state machine of a member, with the single entry point `step`. This file shows which rule
 * handles which message, and in which order a step is completed. The state is in state.ts, each
 * rule in the file named after it. Invariants: invariants.ts, asserted after every step.
 */

import { timeApplying } from './applying.ts';
import { commitByCounting, deliverCommitted } from './commit.ts';
import type { Configuration, MemberId } from './configuration.ts';
import { type CreateOptions, completeOptions } from './create.ts';
import type { Digest } from './digest.ts';
import { issuePersist, notePersisted, notePersistFailed, slowDiskDeadline } from './durability.ts';
import * as election from './election.ts';
import { onHeartbeatTimeout } from './heartbeat.ts';
import { assert, assertBasic, assertDelta } from './invariants.ts';
import { handleJump } from './jump.ts';
import { notePromise } from './lease.ts';
import type { LogView } from './log.ts';
import * as membership from './membership.ts';
import type {
  AppendEntriesReply,
  Effects,
  Index,
  InstallSnapshotReply,
  Message,
  PeerMessage,
  Role,
  SnapshotMetadata,
  Term,
} from './message.ts';
import { type Limits, type RaftOptions, validateConfig } from './options.ts';
import { beginStep, reply, takeEffects } from './outbox.ts';
import { digestState, forkState, plainState, restoreState } from './plain.ts';
import { noteHandover, noteRefusal } from './preference.ts';
import * as proposal from './proposal.ts';
import * as read from './read.ts';
import { handleArriving, handleReceipt } from './receipts.ts';
import { recover } from './recovery.ts';
import { advanceRepair } from './repair.ts';
import * as replication from './replication.ts';
import { becomeFollower } from './role.ts';
import * as snapshot from './snapshot.ts';
import { RaftState } from './state.ts';
import { type Status, statusOf } from './status.ts';
import * as tracker from './tracker.ts';
import * as transfer from './transfer.ts';
import { validateInput } from './validate-input.ts';

/**
 * One member. Deterministic: the same construction and the same messages give the same effects, on
 * any machine.
 * @throws InvariantError from `step` when an invariant is broken: the member must be stopped and
 * the step's effects discarded.
 */
export class Raft {
  readonly #raft: RaftState;

  constructor(options: RaftOptions | RaftState) {
    this.#raft = options instanceof RaftState ? options : recover(options);
  }

  /**
   * Creates a member with defaults for everything but `id` and `voters`.
   * @throws TypeError if an option is invalid.
   */
  static create(options: CreateOptions): Raft {
    return new Raft(completeOptions(options));
  }

  /** Restores a member from the result of `state()`. */
  static restore(state: unknown): Raft {
    return new Raft(restoreState(state));
  }

  /**
   * Processes one message and returns all effects.
   * @throws TypeError if the message has the wrong shape. Nothing has changed then.
   */
  step(message: Message): Effects {
    const raft = this.#raft;
    validateInput(message);
    beginStep(raft, message.at);
    if (raft.stopped) refuseStopped(raft, message);
    else {
      dispatch(raft, message);
      settle(raft);
    }
    assertBasic(raft);
    assertDelta(raft);
    return takeEffects(raft, issuePersist(raft));
  }

  get id(): MemberId {
    return this.#raft.id;
  }
  get role(): Role {
    return this.#raft.role;
  }
  get currentTerm(): Term {
    return this.#raft.currentTerm;
  }
  get votedFor(): MemberId {
    return this.#raft.votedFor;
  }
  /** The leader's id, or 0 if unknown. */
  get leader(): MemberId {
    return this.#raft.leader;
  }
  get commitIndex(): Index {
    return this.#raft.commitIndex;
  }
  /** The last applied index, as reported by `Applied`. */
  get lastApplied(): Index {
    return this.#raft.lastApplied;
  }
  /** The last index that was handed over in `commits`. */
  get deliveredIndex(): Index {
    return this.#raft.deliveredIndex;
  }
  /** The log is durable here up to this index, according to answered persists. */
  get durableIndex(): Index {
    return this.#raft.durableIndex;
  }
  /** Messages that wait for a write to become durable. */
  get heldMessages(): number {
    return this.#raft.held.length;
  }
  get log(): LogView {
    return this.#raft.log;
  }
  /**
   * The index up to which acknowledged entries may be missing, or 0. This member neither votes nor
   * acknowledges until a leader has restored them.
   */
  get repairUntil(): Index {
    return this.#raft.repairUntil;
  }
  /** The latest snapshot this member could send, or null. */
  get snapshot(): SnapshotMetadata | null {
    return this.#raft.snapshot;
  }
  /**
   * The index after which followers that have answered since `since` still need entries. It is the
   * end of the log if there are no such followers.
   */
  neededAfter(since: number): Index {
    return snapshot.neededAfter(this.#raft, since);
  }
  /** The configuration in force: the latest in the log. */
  get configuration(): Configuration {
    return tracker.configurationInForce(this.#raft);
  }
  get configurationIndex(): Index {
    return tracker.configurationIndexInForce(this.#raft);
  }
  /**
   * The configuration in force at `index` (not before the log's base) and the index of its entry,
   * as a snapshot taken there contains them.
   */
  configurationAt(index: Index): { readonly index: Index; readonly configuration: Configuration } {
    return tracker.configurationAt(this.#raft, index);
  }

  /** @internal Whether `TransferLeadership` to this target would begin a transfer now. */
  wouldTransfer(target: MemberId): boolean {
    return transfer.wouldTransfer(this.#raft, target);
  }
  /** @internal */
  get isTransferring(): boolean {
    return this.#raft.transfer !== null;
  }
  /** @internal See `Fitness.isBusy`. */
  get deferredOfferAt(): number {
    return this.#raft.deferredOfferAt;
  }
  /** @internal */
  get isDiskFull(): boolean {
    return this.#raft.diskFull;
  }

  /** The metadata for `Compact` of a snapshot with `size` bytes, taken at `lastApplied`. */
  snapshotMetadata(size: number): SnapshotMetadata {
    return snapshot.metadataOfApplied(this.#raft, size);
  }

  /** The time at which it needs the next Tick, on its own clock in ms, or Infinity. */
  get deadline(): number {
    return deadlineOf(this.#raft);
  }

  /**
   * The time at which it starts an election unless it hears from a leader first, on its own clock
   * in ms. It is Infinity for a leader.
   */
  get electionDeadline(): number {
    return this.#raft.electionDeadline;
  }

  /** An independent copy with the same future behaviour and no shared mutable state. */
  fork(): Raft {
    return new Raft(forkState(this.#raft));
  }
  /**
   * Two 32-bit lanes over the whole state: equal digests mean equal behaviour from here on. Costs
   * O(changes to the log since the last call).
   */
  digest(): Digest {
    return digestState(this.#raft);
  }
  /**
   * Plain data (for structuredClone) from which `restore` recreates the member. Shares immutable
   * records: do not change it.
   */
  state(): unknown {
    return plainState(this.#raft);
  }
  /** A summary for people and dashboards. */
  status(): Status {
    return statusOf(this.#raft);
  }
  /** @internal Makes Node's `console.log` print `status()`, as it cannot see private fields. */
  [Symbol.for('nodejs.util.inspect.custom')](): Status {
    return this.status();
  }
}

// --- input messages

function dispatch(raft: RaftState, message: Message): void {
  switch (message.type) {
    case 'Receive':
      receive(raft, message.rpc);
      break;
    case 'Persisted':
      notePersisted(raft, message.seq);
      election.countOwnVote(raft);
      break;
    case 'Propose':
      proposal.handlePropose(raft, message.proposals);
      break;
    case 'Applied':
      noteApplied(raft, message.index);
      break;
    case 'Tick':
      tick(raft);
      break;
    case 'Read':
      read.handleRead(raft, message.id, message.mode);
      break;
    case 'ChangeMembership':
      membership.handleChangeMembership(raft, message);
      break;
    case 'TransferLeadership':
      transfer.handleTransferLeadership(raft, message);
      break;
    case 'Campaign':
      election.handleCampaign(raft);
      break;
    case 'PeerDown':
      election.handlePeerDown(raft, message.id);
      break;
    case 'Fitness':
      raft.isStateFit = message.isFit;
      raft.isBusy = message.isBusy === true;
      break;
    case 'Arriving':
      handleArriving(raft, message);
      break;
    case 'PersistFailed':
      notePersistFailed(raft, message);
      if (raft.stopped) becomeFollower(raft, raft.currentTerm, 0, 'a write failed');
      break;
    case 'SnapshotStored':
      snapshot.handleSnapshotStored(raft, message);
      break;
    case 'SnapshotUnavailable':
      snapshot.handleSnapshotUnavailable(raft, message.snapshotId);
      break;
    case 'Compact':
      if (message.replacesLog) handleJump(raft, message.snapshot);
      else snapshot.handleCompact(raft, message);
      break;
    case 'Resize':
      resize(raft, message.limits);
      break;
  }
}

function resize(raft: RaftState, limits: Partial<Limits>): void {
  const config = { ...raft.config, ...limits };
  assert(validateConfig(config).length === 0, 'local', 'the driver set limits that are not valid');
  raft.config = config;
}

function noteApplied(raft: RaftState, index: Index): void {
  assert(index <= raft.deliveredIndex, 'local', 'the driver applied an entry never delivered');
  snapshot.repeatEarlyRequest(raft, index);
  if (index > raft.lastApplied) raft.lastApplied = index;
}

function receive(raft: RaftState, rpc: PeerMessage): void {
  if (rpc.to !== raft.id || rpc.from === raft.id) return;
  if (rpc.term > raft.currentTerm && !adoptTerm(raft, rpc)) return;
  if (rpc.term < raft.currentTerm) receiveStale(raft, rpc);
  else receiveCurrent(raft, rpc);
}

/** F2 RS.A.2, and its exceptions. Returns false if the message must be ignored. */
function adoptTerm(raft: RaftState, rpc: PeerMessage): boolean {
  // A PreVote has a term that no member has entered yet, and so does a reply that grants it.
  if (rpc.type === 'PreVote' || (rpc.type === 'PreVoteReply' && rpc.voteGranted)) return true;
  if (rpc.type === 'RequestVote' && !rpc.transfer) {
    if (election.isSticky(raft) || election.isFromRemoved(raft, rpc)) return false;
  }
  becomeFollower(raft, rpc.term, 0, `it received a message of term ${rpc.term}`);
  return true;
}

/** A message of an older term: requests are refused with the current term, replies are ignored. */
function receiveStale(raft: RaftState, rpc: PeerMessage): void {
  switch (rpc.type) {
    case 'AppendEntries':
      replication.refuseStaleAppend(raft, rpc);
      break;
    case 'InstallSnapshot':
      snapshot.refuseStaleSnapshot(raft, rpc);
      break;
    case 'RequestVote':
      election.refuseStaleVote(raft, rpc);
      break;
    case 'PreVote':
      election.handlePreVote(raft, rpc);
      break;
    case 'TimeoutNow':
      transfer.refuseTimeoutNow(raft, rpc, 'NOT_LEADER');
      break;
    case 'ReadIndex':
      read.handleReadIndex(raft, rpc);
      break;
    case 'ForwardProposal':
      proposal.handleForwardProposal(raft, rpc);
      break;
    default:
      break;
  }
}

function receiveCurrent(raft: RaftState, rpc: PeerMessage): void {
  switch (rpc.type) {
    case 'AppendEntries':
      replication.handleAppendEntries(raft, rpc);
      break;
    case 'AppendEntriesReply':
    case 'InstallSnapshotReply':
      receiveFollowerReply(raft, rpc);
      break;
    case 'InstallSnapshot':
      snapshot.handleInstallSnapshot(raft, rpc);
      break;
    case 'RequestVote':
      if (rpc.transfer) noteHandover(raft, rpc.from, rpc.term - 1);
      election.handleRequestVote(raft, rpc);
      break;
    case 'RequestVoteReply':
      election.handleRequestVoteReply(raft, rpc);
      break;
    case 'PreVote':
      election.handlePreVote(raft, rpc);
      break;
    case 'PreVoteReply':
      election.handlePreVoteReply(raft, rpc);
      break;
    case 'TimeoutNow':
      noteHandover(raft, raft.id, rpc.term);
      transfer.handleTimeoutNow(raft, rpc);
      break;
    case 'TimeoutNowReply':
      noteRefusal(raft, rpc);
      transfer.handleTimeoutNowReply(raft, rpc);
      break;
    case 'ReadIndex':
      read.handleReadIndex(raft, rpc);
      break;
    case 'ReadIndexReply':
      read.handleReadIndexReply(raft, rpc);
      break;
    case 'ForwardProposal':
      proposal.handleForwardProposal(raft, rpc);
      break;
    case 'ForwardProposalReply':
      proposal.handleForwardProposalReply(raft, rpc);
      break;
    case 'Receipt':
      handleReceipt(raft, rpc);
      break;
  }
}

/** A follower of this leader answered: updates its last contact, its round and its progress. */
function receiveFollowerReply(
  raft: RaftState,
  rpc: AppendEntriesReply | InstallSnapshotReply,
): void {
  if (raft.role !== 'leader' || rpc.round > raft.round) return;
  const progress = tracker.findProgress(raft, rpc.from);
  if (progress === null) return;
  progress.lastContact = raft.now;
  if (rpc.type === 'AppendEntriesReply') {
    notePromise(raft, progress, rpc.round, rpc.promise);
    replication.handleAppendEntriesReply(raft, progress, rpc);
  } else snapshot.handleInstallSnapshotReply(raft, progress, rpc);
  membership.noteCatchUp(raft, progress);
  if (rpc.round > progress.ackedRound) {
    progress.ackedRound = rpc.round;
    read.confirmRounds(raft);
  }
}

// --- time

function tick(raft: RaftState): void {
  if (raft.role === 'leader') {
    if (raft.now >= diskDeadline(raft)) transfer.onSlowDisk(raft);
    if (raft.now >= raft.heartbeatDeadline) onHeartbeatTimeout(raft);
  } else if (raft.now >= electionDeadline(raft)) election.onElectionTimeout(raft);
  if (raft.now >= raft.readRetryAt) read.retryReadIndex(raft);
}

/** A member that can neither start an election nor lose a leader does not need a timer. */
function electionDeadline(raft: RaftState): number {
  if (raft.electable || raft.leader !== 0 || raft.role !== 'follower') return raft.electionDeadline;
  return Infinity;
}

function diskDeadline(raft: RaftState): number {
  return Math.max(slowDiskDeadline(raft), raft.diskCheckAt);
}

function deadlineOf(raft: RaftState): number {
  if (raft.stopped) return Infinity;
  let deadline = raft.readRetryAt;
  if (raft.role === 'leader') {
    deadline = Math.min(deadline, raft.heartbeatDeadline, diskDeadline(raft));
  } else deadline = Math.min(deadline, electionDeadline(raft));
  if (raft.transfer !== null) deadline = Math.min(deadline, raft.transfer.deadline);
  const forwarded = raft.forwardedProposals[0];
  return forwarded === undefined ? deadline : Math.min(deadline, forwarded.expiresAt);
}

// --- completing a step

/**
 * Completes a step, always in this order: commit, membership changes, transfer, send, deliver,
 * answer.
 */
function settle(raft: RaftState): void {
  if (raft.role === 'leader') settleLeader(raft);
  else if (raft.repairUntil > 0) advanceRepair(raft);
  deliverCommitted(raft);
  if (raft.role === 'follower') timeApplying(raft);
  settleOutcomes(raft);
  snapshot.watchLogBytes(raft);
}

function settleLeader(raft: RaftState): void {
  if (raft.commitCheckDue) commitByCounting(raft);
  const committed = raft.commitIndex > raft.beforeCommitIndex;
  if (committed) read.releaseEarlyReads(raft);
  // This member was elected again before it learned the result of an earlier transfer.
  if (raft.transfer !== null && raft.transfer.term !== raft.currentTerm) transfer.endTransfer(raft);
  membership.leaveCommittedJoint(raft);
  if (raft.config.autoPromote) membership.promoteCaughtUpLearner(raft);
  if (raft.transfer !== null) {
    transfer.advanceTransfer(raft);
    // A transfer that has just failed no longer holds back the end of a joint change.
    if (raft.transfer === null) membership.leaveCommittedJoint(raft);
  }
  replication.flushAppends(raft);
  if (committed) membership.stepDownIfRemoved(raft);
}

function settleOutcomes(raft: RaftState): void {
  if (raft.role === 'leader') {
    if (raft.proposals.length > 0) proposal.endCommittedProposals(raft);
    if (raft.pendingReads.length > 0) read.expirePendingReads(raft);
  } else {
    if (raft.proposals.length > 0) proposal.endAllProposals(raft);
    if (raft.jointChange !== null) membership.endJointChange(raft);
    if (raft.pendingReads.length > 0) read.rejectPendingReads(raft);
    if (raft.transfer !== null) transfer.endTransfer(raft);
  }
  if (raft.forwardedProposals.length > 0) proposal.endForwardedProposals(raft);
  if (raft.forwardedReads.length > 0) read.endForwardedReads(raft);
}

// --- stopped

/**
 * After a failed write this member sends nothing, but every request still gets its single answer.
 */
function refuseStopped(raft: RaftState, message: Message): void {
  const refused = { outcome: 'rejected', code: 'STOPPED', leader: 0 } as const;
  if (message.type === 'Propose') {
    for (const { id } of message.proposals)
      reply(raft, { type: 'ProposalReply', id, result: refused });
  } else if (message.type === 'ChangeMembership') {
    reply(raft, { type: 'ProposalReply', id: message.id, result: refused });
  } else if (message.type === 'Read') {
    reply(raft, { type: 'ReadReply', id: message.id, result: refused });
  } else if (message.type === 'TransferLeadership') {
    reply(raft, { type: 'TransferReply', id: message.id, result: refused });
  }
}
