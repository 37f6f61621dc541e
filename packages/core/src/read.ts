/**
 * Linearizable reads without log entries (section 8; dissertation 6.4): ReadIndex by rounds,
 * leases, reads through followers. Invariants: the index of a read is the commitIndex of a leader
 * that had committed in its term, and a quorum answered a round that began after the read arrived
 * (or a lease was valid); an answer to an older round never confirms a newer one.
 */
import type { MemberId } from './configuration.ts';
import { isSilenced } from './durability.ts';
import { isLeaseValid, timeRound } from './lease.ts';
import type { Index, ReadIndex, ReadIndexReply, RefusalCode } from './message.ts';
import { requestTimeout } from './options.ts';
import { reply, send } from './outbox.ts';
import { broadcastBeat } from './replication.ts';
import type { RaftState } from './state.ts';
import { findProgress, quorumOf } from './tracker.ts';

/**
 * A client of this member wants to read. Without a valid lease, a round of heartbeats confirms the
 * leader.
 */
export function handleRead(raft: RaftState, id: number, mode: 'readIndex' | 'lease'): void {
  if (raft.role !== 'leader') readThroughLeader(raft, id);
  else if (mode === 'lease' && hasCommittedInTerm(raft) && isLeaseValid(raft)) {
    answerRead(raft, id, 0, raft.commitIndex);
  } else queueRead(raft, id, 0);
}

// --- leader

/**
 * Step 1 of dissertation 6.4: before the first commit of its term a leader does not know what is
 * committed.
 */
function hasCommittedInTerm(raft: RaftState): boolean {
  return raft.commitIndex >= raft.termStartIndex;
}

function queueRead(raft: RaftState, id: number, origin: MemberId): void {
  const expiresAt = raft.now + requestTimeout(raft.config);
  if (!hasCommittedInTerm(raft)) {
    raft.pendingReads.push({ id, origin, index: 0, round: 0, expiresAt });
    return;
  }
  // If a round is in progress the read has to wait for the next one, since the answers to this one
  // may have been sent before the read arrived.
  const underWay = raft.pendingReads.length > 0 && raft.round > raft.confirmedRound;
  const { commitIndex: index, round } = raft;
  raft.pendingReads.push({ id, origin, index, round: round + 1, expiresAt });
  if (!underWay) startReadRound(raft);
}

/** Step 3: confirms that this member is still the leader, by the answers of a quorum. */
function startReadRound(raft: RaftState): void {
  beginRound(raft);
  broadcastBeat(raft, 'round');
  confirmRounds(raft);
}

/** Rounds are numbered and never reused; heartbeats are rounds too. */
export function beginRound(raft: RaftState): void {
  raft.round += 1;
  timeRound(raft);
}

/** The first commit of the term is known: reads that arrived before it get their index now. */
export function releaseEarlyReads(raft: RaftState): void {
  const first = raft.pendingReads[0];
  if (first === undefined || first.index !== 0 || !hasCommittedInTerm(raft)) return;
  raft.pendingReads = raft.pendingReads.map((read) =>
    read.index === 0 ? { ...read, index: raft.commitIndex, round: raft.round + 1 } : read,
  );
  startReadRound(raft);
}

/**
 * A quorum has answered some round: all reads that wait for it, or for an older one, are answered.
 */
export function confirmRounds(raft: RaftState): void {
  if (raft.pendingReads.length === 0) return;
  const confirmed = quorumOf(raft, 'ackedRound');
  if (confirmed > raft.confirmedRound) {
    raft.confirmedRound = confirmed;
    answerConfirmedReads(raft);
  }
  // Reads that arrived during the round share the next one.
  const waiting = raft.pendingReads[0];
  if (waiting !== undefined && waiting.index > 0 && waiting.round > raft.round)
    startReadRound(raft);
}

function answerConfirmedReads(raft: RaftState): void {
  const reads = raft.pendingReads;
  let done = 0;
  while (done < reads.length) {
    const read = reads[done]!;
    if (read.index === 0 || read.round > raft.confirmedRound) break;
    answerRead(raft, read.id, read.origin, read.index);
    done += 1;
  }
  reads.splice(0, done);
}

function answerRead(raft: RaftState, id: number, origin: MemberId, index: Index): void {
  if (origin === 0) {
    reply(raft, { type: 'ReadReply', id, result: { outcome: 'ready', index } });
    return;
  }
  sendReadReply(raft, origin, id, index, null);
  // A follower serves the read when it has applied `index`. Without this message it would learn
  // that commitIndex a heartbeat later.
  const progress = findProgress(raft, origin);
  if (progress !== null && progress.commitSent < index && progress.beat === 'none') {
    progress.beat = 'round';
  }
}

function rejectRead(raft: RaftState, id: number, origin: MemberId, code: RefusalCode): void {
  if (origin === 0) {
    const result = { outcome: 'rejected', code, leader: raft.leader } as const;
    reply(raft, { type: 'ReadReply', id, result });
  } else sendReadReply(raft, origin, id, 0, code);
}

function sendReadReply(
  raft: RaftState,
  to: MemberId,
  id: number,
  index: Index,
  refusal: RefusalCode | null,
): void {
  const message: ReadIndexReply = {
    type: 'ReadIndexReply',
    from: raft.id,
    to,
    term: raft.currentTerm,
    id,
    index,
    refusal,
  };
  send(raft, message);
}

/** Leadership is lost: no round can be confirmed any more. */
export function rejectPendingReads(raft: RaftState): void {
  for (const { id, origin } of raft.pendingReads) rejectRead(raft, id, origin, 'NOT_LEADER');
  raft.pendingReads = [];
}

/**
 * A majority may be silent forever, or unable to commit. Without CheckQuorum the leader never steps
 * down, so its reads need a time limit.
 */
export function expirePendingReads(raft: RaftState): void {
  const reads = raft.pendingReads;
  const code = hasCommittedInTerm(raft) ? 'NO_LEADER' : 'NO_COMMIT_IN_TERM';
  while (reads.length > 0 && reads[0]!.expiresAt <= raft.now) {
    const { id, origin } = reads.shift()!;
    rejectRead(raft, id, origin, code);
  }
}

// --- follower

/** A follower or learner requests an index for reads of its clients. */
export function handleReadIndex(raft: RaftState, rpc: ReadIndex): void {
  if (raft.role !== 'leader') rejectRead(raft, rpc.id, rpc.from, 'NOT_LEADER');
  else queueRead(raft, rpc.id, rpc.from);
}

/** Reads that arrive while a request is in flight wait, and then share the next request. */
function readThroughLeader(raft: RaftState, id: number): void {
  if (raft.leader === 0) {
    rejectRead(raft, id, 0, 'NO_LEADER');
    return;
  }
  const expiresAt = raft.now + requestTimeout(raft.config);
  if (raft.readRequest !== 0) {
    raft.forwardedReads.push({ id, request: 0, expiresAt });
    return;
  }
  raft.forwardTerm = raft.currentTerm;
  raft.forwardLeader = raft.leader;
  const request = raft.nextRequest;
  raft.readRequest = request;
  raft.nextRequest += 1;
  raft.forwardedReads.push({ id, request: raft.readRequest, expiresAt });
  askForReadIndex(raft);
}

/**
 * Asks again if the answer is late. Reads that have arrived meanwhile get a new request now, since
 * they could expire while they wait for two slow answers in a row. Without such reads the same
 * request is repeated: whichever copy is answered, its index was taken after the reads arrived.
 */
export function retryReadIndex(raft: RaftState): void {
  if (raft.forwardedReads.at(-1)?.request === 0) sendWaitingReads(raft);
  else askForReadIndex(raft);
}

function askForReadIndex(raft: RaftState): void {
  // This step lost the leader: there is nobody to ask, and the end of the step rejects these reads.
  if (raft.leader === 0) return;
  raft.readRetryAt = raft.now + raft.config.electionTimeoutMin;
  send(raft, {
    type: 'ReadIndex',
    from: raft.id,
    to: raft.leader,
    term: raft.currentTerm,
    id: raft.readRequest,
  });
}

/** An answer serves all reads that arrived before its request was first sent. */
export function handleReadIndexReply(raft: RaftState, rpc: ReadIndexReply): void {
  // A higher id belongs to a request from before a restart, whose index may be outdated.
  if (raft.readRequest === 0 || rpc.id > raft.readRequest) return;
  const reads = raft.forwardedReads;
  let done = 0;
  while (done < reads.length) {
    const { id, request } = reads[done]!;
    if (request === 0 || request > rpc.id) break;
    if (rpc.refusal === null) answerRead(raft, id, 0, rpc.index);
    else rejectRead(raft, id, 0, rpc.refusal);
    done += 1;
  }
  reads.splice(0, done);
  if (rpc.id !== raft.readRequest) return;
  raft.readRequest = 0;
  raft.readRetryAt = Infinity;
  if (reads.length > 0) sendWaitingReads(raft);
}

function sendWaitingReads(raft: RaftState): void {
  const request = raft.nextRequest;
  raft.readRequest = request;
  raft.nextRequest += 1;
  raft.forwardedReads = raft.forwardedReads.map((read) =>
    read.request === 0 ? { id: read.id, request, expiresAt: read.expiresAt } : read,
  );
  askForReadIndex(raft);
}

/** The leader that was asked no longer leads, cannot be asked, or does not answer. */
export function endForwardedReads(raft: RaftState): void {
  const reads = raft.forwardedReads;
  const changed = raft.forwardTerm !== raft.currentTerm || raft.forwardLeader !== raft.leader;
  const code = changed ? 'NO_LEADER' : isSilenced(raft) ? 'NOT_READY' : null;
  let ended = 0;
  while (ended < reads.length) {
    const { id, expiresAt } = reads[ended]!;
    if (code === null && expiresAt > raft.now) break;
    rejectRead(raft, id, 0, code ?? 'NO_LEADER');
    ended += 1;
  }
  reads.splice(0, ended);
  if (reads.length > 0) return;
  raft.readRequest = 0;
  raft.readRetryAt = Infinity;
}
