/**
 * Leadership transfer (dissertation 3.10): lets the target catch up, then tells it to start an
 * election, or gives up in bounded time. Also how a leader that must step down (removed, stuck
 * disk, overloaded links, unfit state) hands over.
 *
 * Invariants:
 * - A transfer sends TimeoutNow only to a target that has the whole log.
 * - The leader gives up its lease before it sends TimeoutNow, and appends nothing afterwards.
 * - The outcome `transferred` is reported only once the target is the leader.
 */
import type { MemberId } from './configuration.ts';
import { isDiskSlow } from './durability.ts';
import { campaign } from './election.ts';
import type { RefusalCode, TimeoutNow, TimeoutNowReply, TransferLeadership } from './message.ts';
import { event, reply, send } from './outbox.ts';
import { beginBackoff, isBackingOff } from './overload.ts';
import type { Progress } from './progress.ts';
import { becomeFollower } from './role.ts';
import type { RaftState } from './state.ts';
import { configurationInForce, findProgress, isQuorumGranted, isResponsive } from './tracker.ts';

/** The refusal of a member whose state is unfit. The peer protocol has no closer code. */
export const UNFIT: RefusalCode = 'LAGGING';

export function handleTransferLeadership(raft: RaftState, order: TransferLeadership): void {
  if (raft.role !== 'leader') {
    rejectTransfer(raft, order.id, raft.leader === 0 ? 'NO_LEADER' : 'NOT_LEADER');
    return;
  }
  const target = targetOf(raft, order.target);
  const refusal = target === raft.id ? null : checkTarget(raft, target);
  if (refusal !== null) {
    rejectTransfer(raft, order.id, refusal);
    return;
  }
  // The latest order replaces an earlier one: otherwise a mistyped target would block all writes
  // until the timeout.
  if (raft.transfer !== null) failTransfer(raft, 'TRANSFERRING');
  if (target === raft.id) confirmTransfer(raft, order.id, target);
  else beginTransfer(raft, order.id, target, order.target === 0);
}

const targetOf = (raft: RaftState, asked: MemberId): MemberId =>
  asked === 0 ? (bestSuccessor(raft)?.id ?? 0) : asked;

/** Whether an order for this target would begin a transfer now. */
export const wouldTransfer = (raft: RaftState, asked: MemberId): boolean =>
  raft.role === 'leader' && asked !== raft.id && checkTarget(raft, targetOf(raft, asked)) === null;

/** A transfer blocks all writes, so it only begins if the target can take over soon. */
export function checkTarget(raft: RaftState, target: MemberId): RefusalCode | null {
  if (target === 0) return 'LAGGING';
  const progress = findProgress(raft, target);
  if (progress === null) return 'UNKNOWN_MEMBER';
  if (!isVoter(raft, target)) return 'NOT_VOTER';
  return isResponsive(raft, progress) && progress.state !== 'snapshot' ? null : 'LAGGING';
}

/** With `isForAnyVoter`, the next voter is asked if the target declines. */
export function beginTransfer(
  raft: RaftState,
  id: number | null,
  target: MemberId,
  isForAnyVoter = false,
): void {
  const deadline = raft.now + raft.config.transferTimeout;
  const declined = isForAnyVoter ? [] : null;
  raft.transfer = { id, term: raft.currentTerm, target, deadline, sentAt: -Infinity, declined };
}

/**
 * Sends TimeoutNow once the target has every entry, and repeats it each heartbeat, since it may be
 * lost. No proposal is accepted meanwhile.
 */
export function advanceTransfer(raft: RaftState): void {
  const transfer = raft.transfer!;
  const progress = findProgress(raft, transfer.target);
  if (progress === null || !isVoter(raft, transfer.target)) {
    failTransfer(raft, 'UNKNOWN_MEMBER');
    return;
  }
  if (raft.now >= transfer.deadline) {
    failTransfer(raft, 'TRANSFER_TIMEOUT');
    return;
  }
  if (progress.matchIndex < raft.log.lastIndex) return;
  if (raft.now < transfer.sentAt + raft.config.heartbeatInterval) return;
  raft.transfer = { ...transfer, sentAt: raft.now };
  sendTimeoutNow(raft, transfer.target);
}

/**
 * From here on the target may win in spite of every follower's promise, so leases of this term are
 * no longer valid.
 */
function sendTimeoutNow(raft: RaftState, to: MemberId): void {
  raft.leaseSurrendered = true;
  send(raft, { type: 'TimeoutNow', from: raft.id, to, term: raft.currentTerm });
}

function failTransfer(raft: RaftState, code: RefusalCode): void {
  const { id } = raft.transfer!;
  raft.transfer = null;
  rejectTransfer(raft, id, code);
}

function rejectTransfer(raft: RaftState, id: number | null, code: RefusalCode): void {
  if (id === null) return;
  const result = { outcome: 'rejected', code, leader: raft.leader } as const;
  reply(raft, { type: 'TransferReply', id, result });
}

function confirmTransfer(raft: RaftState, id: number | null, to: MemberId): void {
  if (id !== null)
    reply(raft, { type: 'TransferReply', id, result: { outcome: 'transferred', to } });
}

/**
 * Leadership is lost, perhaps to the target. The requester is answered once this member knows the
 * new leader, or when the time is up.
 */
export function endTransfer(raft: RaftState): void {
  const { id, target, deadline } = raft.transfer!;
  const isDecided = raft.leader !== 0 || raft.now >= deadline || raft.stopped;
  if (!isDecided) return;
  raft.transfer = null;
  if (raft.leader === target) confirmTransfer(raft, id, target);
  else if (raft.leader === 0 || raft.leader === raft.id)
    rejectTransfer(raft, id, 'TRANSFER_TIMEOUT');
  else rejectTransfer(raft, id, 'NOT_LEADER');
}

/**
 * The leader's order overrides the promise that this member gave to the same leader, and PreVote.
 */
export function handleTimeoutNow(raft: RaftState, rpc: TimeoutNow): void {
  if (raft.role === 'leader' || raft.role === 'candidate') return;
  const refusal = refusalOfTimeoutNow(raft, rpc);
  if (refusal === null) campaign(raft, true, 'the leader handed over');
  else refuseTimeoutNow(raft, rpc, refusal);
}

function refusalOfTimeoutNow(raft: RaftState, rpc: TimeoutNow): RefusalCode | null {
  if (!raft.electable) return 'NOT_VOTER';
  if (raft.leader !== 0 && raft.leader !== rpc.from) return 'NOT_LEADER';
  if (raft.repairUntil > 0 || isDiskSlow(raft)) return 'NOT_READY';
  if (!raft.isStateFit) return UNFIT;
  const isPreferred = priorityOf(raft, raft.id) > priorityOf(raft, rpc.from);
  if (isPreferred && isBackingOff(raft)) return 'NOT_READY';
  return raft.diskFull ? 'NO_SPACE' : null;
}

export function refuseTimeoutNow(raft: RaftState, rpc: TimeoutNow, reason: RefusalCode): void {
  send(raft, {
    type: 'TimeoutNowReply',
    from: raft.id,
    to: rpc.from,
    term: raft.currentTerm,
    reason,
  });
}

export function handleTimeoutNowReply(raft: RaftState, rpc: TimeoutNowReply): void {
  if (raft.role !== 'leader' || raft.transfer?.target !== rpc.from) return;
  const { transfer } = raft;
  const progress = findProgress(raft, rpc.from);
  if (progress !== null) progress.hasDeclined = true;
  if (transfer.sentAt === -Infinity) return;

  const declined = transfer.declined && [...transfer.declined, rpc.from];
  const next = declined && bestReadySuccessor(raft, declined);
  if (next) raft.transfer = { ...transfer, target: next.id, sentAt: -Infinity, declined };
  else {
    // Refusals are prompt and cost little, and a voter may become fit at any moment.
    raft.unfitOfferAt = raft.now + raft.config.electionTimeoutMin;
    failTransfer(raft, rpc.reason);
  }
}

/**
 * Runs at each heartbeat of a leader whose state is unfit. It stays leader until a voter takes over,
 * since all may be unfit. A transfer holds back changes of members, so one that times out is
 * followed by a pause.
 */
export function offerWhileUnfit(raft: RaftState): void {
  if (raft.transfer !== null || raft.now < raft.unfitOfferAt) return;
  const successor = bestReadySuccessor(raft, []);
  if (successor === null) return;
  const { transferTimeout, electionTimeoutMax } = raft.config;
  raft.unfitOfferAt = raft.now + transferTimeout + 2 * electionTimeoutMax;
  beginTransfer(raft, null, successor.id, true);
}

// --- hand-over

function isVoter(raft: RaftState, id: MemberId): boolean {
  return raft.incomingVoters.includes(id);
}

export function priorityOf(raft: RaftState, id: MemberId): number {
  const member = configurationInForce(raft).members.find((candidate) => candidate.id === id);
  return member?.priority ?? 0;
}

/**
 * Chooses a successor among the responsive voters. It first considers those that have all committed
 * entries and have not declined to take over, since a voter that declined may keep declining for
 * minutes. If there are none, it considers the rest. The highest matchIndex wins. Ties go to the
 * higher priority, then to the lowest id.
 */
function bestSuccessor(raft: RaftState, peers: readonly Progress[] = raft.peers): Progress | null {
  const willing = peers.filter(
    ({ hasDeclined, matchIndex }) => !hasDeclined && matchIndex >= raft.commitIndex,
  );
  return bestAmong(raft, willing) ?? bestAmong(raft, peers);
}

/** The best of the voters for which a transfer may begin, apart from those that have `declined`. */
function bestReadySuccessor(raft: RaftState, declined: readonly MemberId[]): Progress | null {
  const isReady = ({ id }: Progress): boolean =>
    !declined.includes(id) && checkTarget(raft, id) === null;
  return bestSuccessor(raft, raft.peers.filter(isReady));
}

function bestAmong(raft: RaftState, peers: readonly Progress[]): Progress | null {
  let best: Progress | null = null;
  for (const progress of peers) {
    if (!isVoter(raft, progress.id) || !isResponsive(raft, progress)) continue;
    if (best === null || progress.matchIndex > best.matchIndex) best = progress;
    else if (
      progress.matchIndex === best.matchIndex &&
      priorityOf(raft, progress.id) > priorityOf(raft, best.id)
    ) {
      best = progress;
    }
  }
  return best;
}

/**
 * Steps down now, and lets the best match start an election without waiting for the election
 * timeout. If its log lacks the last entries, it loses the election to a member that has them, like
 * any candidate.
 */
export function handOver(
  raft: RaftState,
  reason: string,
  successor: Progress | null = bestSuccessor(raft),
): void {
  if (successor !== null) sendTimeoutNow(raft, successor.id);
  becomeFollower(raft, raft.currentTerm, 0, reason);
}

/**
 * "No faux leader": a leader whose disk has not completed a write for an election timeout steps
 * down, if there is another voter. With a full disk it can still serve reads, so it offers
 * leadership without stepping down.
 */
export function onSlowDisk(raft: RaftState): void {
  raft.diskCheckAt = raft.now + raft.config.electionTimeoutMax;
  if (!raft.peers.some((progress) => isVoter(raft, progress.id))) return;
  if (!raft.diskFull) {
    handOver(raft, 'a write to its disk has been pending for longer than an election timeout');
    return;
  }
  const successor = raft.transfer === null ? bestSuccessor(raft) : null;
  if (successor?.matchIndex === raft.log.lastIndex) beginTransfer(raft, null, successor.id, true);
}

/**
 * A leader whose links stay overloaded steps down at once, since a normal leadership transfer would
 * first have to send the whole queue. It does so only if the responsive followers form a quorum by
 * themselves. Its log is the longest, so it would refuse to vote for any of them.
 */
export function onLastingOverload(raft: RaftState): void {
  if (raft.transfer !== null || isBackingOff(raft)) return;
  const responsive = raft.peers.filter((progress) => isResponsive(raft, progress));
  const ids = responsive.map(({ id }) => id);
  if (!isQuorumGranted(raft, ids)) return;
  // Choose successors in the order of ids, so that two slow voters do not keep swapping the lead.
  const able = responsive.filter(
    ({ id, matchIndex }) => isVoter(raft, id) && matchIndex >= raft.commitIndex,
  );
  beginBackoff(raft);
  event(raft, { type: 'LinksOverloaded', uncommittedBytes: raft.uncommittedBytes });
  handOver(raft, 'its links cannot carry the load', able.find(({ id }) => id > raft.id) ?? able[0]);
}
