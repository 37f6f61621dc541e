/**
 * Leader election (sections 5.2, 5.4.1; dissertation 3.10, 4.2.3, 9.6): PreVote, RequestVote,
 * stickiness. Invariants: one vote per term, durable before it is sent; only for a log at least as
 * up to date; PreVote changes nothing durable.
 */
import { type MemberId, memberOf } from './configuration.ts';
import { isDiskSlow } from './durability.ts';
import type {
  Index,
  PreVote,
  PreVoteReply,
  RequestVote,
  RequestVoteReply,
  Term,
} from './message.ts';
import { hold, send } from './outbox.ts';
import { isBackingOff } from './overload.ts';
import {
  becomeCandidate,
  becomeFollower,
  becomeLeader,
  becomePreCandidate,
  resetElectionTimer,
  turnBetween,
  waitForElection,
} from './role.ts';
import type { RaftState } from './state.ts';
import { configurationInForce, isQuorumGranted, isVoterInForce } from './tracker.ts';

/**
 * A member whose state is unfit, or that recently stepped down because its links were overloaded,
 * waits this many election timeouts, so that others can win first. Then it campaigns anyway,
 * because it may be the only member that can win.
 */
const DEFERRED_TIMEOUTS = 2;

/** F2 RS.F.2 and F2 RS.C.4: the election timeout elapsed without a leader or a decision. */
export function onElectionTimeout(raft: RaftState): void {
  raft.leaderlessTimeouts += 1;
  if (raft.role === 'candidate' && raft.durableTerm !== raft.currentTerm) {
    // The requests of this candidate have not been sent yet. On a slow disk, a new term would only
    // delay them further.
    resetElectionTimer(raft);
    return;
  }
  const defers = letsOthersLead(raft) && raft.leaderlessTimeouts <= DEFERRED_TIMEOUTS;
  if (defers || !mayCampaign(raft)) {
    becomeFollower(raft, raft.currentTerm, 0, 'the leader fell silent');
    resetElectionTimer(raft);
    return;
  }
  const isLeaderDown = raft.leader !== 0 && raft.lastLeaderContact === -Infinity;
  startElection(raft, isLeaderDown ? 'the leader seems down' : 'the election timeout elapsed');
}

function letsOthersLead(raft: RaftState): boolean {
  return isBackingOff(raft) || (!raft.isStateFit && voterIds(raft).some((id) => id !== raft.id));
}

/**
 * Starts an election on an operator's order. If a lease relies on this member's promise to its
 * leader, the election waits until the promise expires.
 */
export function handleCampaign(raft: RaftState): void {
  if (raft.role === 'leader' || !mayCampaign(raft)) return;
  const promisedUntil = raft.config.leaseReads
    ? Math.max(raft.lastLeaderContact + raft.config.electionTimeoutMin, raft.refuseVotesUntil)
    : raft.refuseVotesUntil;
  if (raft.now < promisedUntil) {
    raft.electionDeadline = promisedUntil;
    return;
  }
  startElection(raft, 'ordered to campaign');
}

/**
 * A leader whose process has ended will send nothing more, so followers do not have to wait for
 * the full election timeout. They wait half a heartbeat, so that the others can notice it too,
 * and then take turns. The evidence may be false (a firewall that answers for a
 * leader behind it). Therefore it does not override a lease, and is ignored without PreVote, which
 * lets a majority object. The next message of the leader cancels it (hearLeader).
 */
export function handlePeerDown(raft: RaftState, id: MemberId): void {
  const { leaseReads, preVote, heartbeatInterval } = raft.config;
  if (raft.leader !== id || raft.role === 'leader' || leaseReads || !preVote) return;
  if (raft.now < raft.refuseVotesUntil) return;
  raft.lastLeaderContact = -Infinity;
  const longest = Math.min(2 * heartbeatInterval, raft.config.electionTimeoutMin);
  const wait = turnBetween(raft, heartbeatInterval >> 1, longest);
  raft.electionDeadline = Math.min(raft.electionDeadline, raft.now + wait);
}

/**
 * Whether this member may start an election by itself: not as a learner, and not while its log
 * or its disk keeps it from leading.
 */
export function mayCampaign(raft: RaftState): boolean {
  return raft.electable && canLead(raft);
}

/**
 * Whether this member can lead: no acknowledged entries are missing, and its disk is neither
 * full nor slow.
 */
function canLead(raft: RaftState): boolean {
  return raft.repairUntil === 0 && !isDiskSlow(raft) && !raft.diskFull;
}

/**
 * Whether this member is a learner that blocks an election. The sender counts it among the voters,
 * but its own, later log says that it is a learner. So it never starts an election by itself and
 * has to refuse its vote, although perhaps nobody can win without it. In that case it becomes a
 * candidate too. It does not count its own vote, and hands over leadership once it has committed.
 */
function isInTheWay(
  raft: RaftState,
  { lastLogIndex, lastLogTerm }: RequestVote | PreVote,
): boolean {
  if (raft.electable || raft.role !== 'follower' || !canLead(raft)) return false;
  if (memberOf(configurationInForce(raft), raft.id) === undefined) return false;
  return !isBoundToALeader(raft) && !isUpToDate(raft, lastLogIndex, lastLogTerm);
}

function startElection(raft: RaftState, reason: string): void {
  if (raft.config.preVote) preCampaign(raft, reason);
  else campaign(raft, false, reason);
}

function preCampaign(raft: RaftState, reason: string): void {
  becomePreCandidate(raft, reason);
  const { lastIndex, lastTerm } = raft.log;
  for (const to of voterIds(raft)) {
    if (to === raft.id) continue;
    send(raft, {
      type: 'PreVote',
      from: raft.id,
      to,
      term: raft.currentTerm + 1,
      lastLogIndex: lastIndex,
      lastLogTerm: lastTerm,
    });
  }
  if (isVoterInForce(raft)) countPreVote(raft, raft.id);
}

/**
 * F2 RS.C.1, requests: one RequestVote to every voter. They are sent once the term and the
 * candidate's own vote are durable.
 */
export function campaign(raft: RaftState, transfer: boolean, reason: string): void {
  becomeCandidate(raft, reason);
  const { lastIndex, lastTerm } = raft.log;
  for (const to of voterIds(raft)) {
    if (to === raft.id) continue;
    send(raft, {
      type: 'RequestVote',
      from: raft.id,
      to,
      term: raft.currentTerm,
      lastLogIndex: lastIndex,
      lastLogTerm: lastTerm,
      transfer,
    });
  }
}

/** All voters of both halves, sorted, since the order of messages must be deterministic. */
function voterIds(raft: RaftState): readonly MemberId[] {
  if (raft.outgoingVoters.length === 0) return raft.incomingVoters;
  const ids = raft.incomingVoters.slice();
  for (const id of raft.outgoingVoters) if (!ids.includes(id)) ids.push(id);
  return ids.sort((a, b) => a - b);
}

/**
 * A candidate's own vote counts once it is durable, like any vote, and only if it is a voter in its
 * latest configuration.
 */
export function countOwnVote(raft: RaftState): void {
  if (raft.role !== 'candidate' || raft.durableTerm !== raft.currentTerm) return;
  if (raft.durableVotedFor !== raft.id || !isVoterInForce(raft)) return;
  countVote(raft, raft.id);
}

function countVote(raft: RaftState, from: MemberId): void {
  if (!raft.votesGranted.includes(from)) raft.votesGranted = [...raft.votesGranted, from];
  if (isQuorumGranted(raft, raft.votesGranted)) becomeLeader(raft);
}

function countPreVote(raft: RaftState, from: MemberId): void {
  if (!raft.votesGranted.includes(from)) raft.votesGranted = [...raft.votesGranted, from];
  if (isQuorumGranted(raft, raft.votesGranted)) {
    campaign(raft, false, 'a majority granted its pre-vote');
  }
}

/**
 * Vote stickiness: a member that heard from a leader recently ignores other candidates
 * (dissertation 4.2.3). Only with CheckQuorum, which guarantees that a leader without a majority
 * steps down. It depends on time alone: a lease relies on this promise, and a higher term from
 * another message must not cancel it. It also holds while a lease that this member supported before
 * its restart may still be valid.
 */
export function isSticky(raft: RaftState): boolean {
  if (raft.now < raft.refuseVotesUntil) return true;
  return raft.config.checkQuorum && isBoundToALeader(raft);
}

/**
 * Whether the candidate seems to have been removed. A removed member never receives the entry that
 * removes it, so it starts elections forever (dissertation 4.2.3). Its log lacks that entry and
 * cannot win this member's vote, but without PreVote and CheckQuorum its terms would still depose
 * one leader after another. While there is no leader its terms do count: members that do not know
 * of the removal have adopted them, and refuse candidates of older terms. All of this also holds
 * for a member whose addition was overwritten.
 */
export function isFromRemoved(
  raft: RaftState,
  { from, lastLogIndex, lastLogTerm }: RequestVote,
): boolean {
  if (!isBoundToALeader(raft)) return false;
  // A member that needs a snapshot may not know of the removal, and each new leader would begin the
  // transfer again. So it suspects every candidate without an entry of the current term. That costs
  // little, since a candidate that needs this member's vote must also bring it up to date.
  if (isReceivingSnapshot(raft) && lastLogTerm < raft.currentTerm) return true;
  if (memberOf(configurationInForce(raft), from) !== undefined) return false;
  return !isUpToDate(raft, lastLogIndex, lastLogTerm);
}

/**
 * Repeated chunks do not count, because the leader may be unable to hear the answers. The period
 * is long enough for a lost chunk to be sent again.
 */
function isReceivingSnapshot({ incoming, now, config }: RaftState): boolean {
  return incoming !== null && now < incoming.receivedAt + 2 * config.electionTimeoutMax;
}

function isBoundToALeader(raft: RaftState): boolean {
  if (raft.now < raft.refuseVotesUntil) return true;
  if (raft.role === 'leader') return true;
  return raft.now < raft.lastLeaderContact + raft.config.electionTimeoutMin;
}

/**
 * Handles a RequestVote of this term (older ones were refused and newer ones adopted before).
 * Stickiness is checked again, since the term may have come with another message, and a promise to
 * the leader of an older term is still binding. Even a learner grants votes: it may have been
 * promoted without knowing it yet, and the candidate counts only voters.
 */
export function handleRequestVote(raft: RaftState, rpc: RequestVote): void {
  const bound = !rpc.transfer && isSticky(raft);
  const granted =
    !bound && mayVoteFor(raft, rpc.from) && isUpToDate(raft, rpc.lastLogIndex, rpc.lastLogTerm);
  if (granted) {
    grantVote(raft, rpc.from);
    return;
  }
  sendVoteReply(raft, rpc.from, false);
  if (!bound) giveWay(raft, rpc);
  if (isInTheWay(raft, rpc)) startElection(raft, 'a voter with an older log asked for its vote');
}

/** Whether the candidate's log is ahead of this member's. */
function hasMore(raft: RaftState, { lastLogIndex, lastLogTerm }: RequestVote | PreVote): boolean {
  const { lastIndex, lastTerm } = raft.log;
  return lastLogTerm > lastTerm || (lastLogTerm === lastTerm && lastLogIndex > lastIndex);
}

/** Elections succeed among members whose timeouts differ by less than this factor. */
const MAX_GIVE_WAY_TIMEOUTS = 8;

/**
 * If a better candidate is refused because it asks too late, this member waits as if it had voted
 * for it. Otherwise members that do not know the latest configuration, and cannot win, may be the
 * first to campaign in every term. The wait grows while no leader is elected, since the other one
 * may have a longer timeout.
 */
function giveWay(raft: RaftState, rpc: RequestVote): void {
  if (raft.leader !== 0 || !hasMore(raft, rpc)) return;
  const timeouts = Math.min(Math.max(1, raft.leaderlessTimeouts >> 1), MAX_GIVE_WAY_TIMEOUTS);
  const until = raft.now + timeouts * raft.electionTimeout;
  raft.electionDeadline = Math.max(raft.electionDeadline, until);
}

/** F2 RV.1: a candidate of an older term gets no vote, and learns the current term. */
export function refuseStaleVote(raft: RaftState, rpc: RequestVote): void {
  sendVoteReply(raft, rpc.from, false);
  // One such request may just be late.
  if (raft.leaderlessTimeouts > 1) giveWay(raft, rpc);
}

/** F2 RV.2, first half: votedFor is null or this candidate. */
function mayVoteFor(raft: RaftState, candidate: MemberId): boolean {
  if (raft.repairUntil > 0) return false;
  return raft.votedFor === 0 || raft.votedFor === candidate;
}

/**
 * F2 RV.2, second half (section 5.4.1): the candidate's last entry has a later term, or the same
 * term and an index at least as high.
 */
function isUpToDate(raft: RaftState, lastLogIndex: Index, lastLogTerm: Term): boolean {
  const { lastIndex, lastTerm } = raft.log;
  if (lastLogTerm !== lastTerm) return lastLogTerm > lastTerm;
  return lastLogIndex >= lastIndex;
}

/** The vote becomes durable before the reply is sent. */
function grantVote(raft: RaftState, candidate: MemberId): void {
  if (raft.votedFor !== candidate) {
    raft.votedFor = candidate;
    raft.hardStateDirty = true;
  }
  waitForElection(raft);
  sendVoteReply(raft, candidate, true);
}

function sendVoteReply(raft: RaftState, to: MemberId, voteGranted: boolean): void {
  const message: RequestVoteReply = {
    type: 'RequestVoteReply',
    from: raft.id,
    to,
    term: raft.currentTerm,
    voteGranted,
  };
  const durable = raft.durableTerm === raft.currentTerm && raft.durableVotedFor === raft.votedFor;
  if (voteGranted && !durable) hold(raft, message);
  else send(raft, message);
}

/** F2 RS.C.2: votes are counted once per voter, and only in the term of the request. */
export function handleRequestVoteReply(raft: RaftState, rpc: RequestVoteReply): void {
  if (raft.role !== 'candidate' || !rpc.voteGranted) return;
  countVote(raft, rpc.from);
}

/**
 * Dissertation 9.6: would this member vote for `from` in `rpc.term`? The request changes neither
 * term nor vote here.
 */
export function handlePreVote(raft: RaftState, rpc: PreVote): void {
  const voteGranted =
    rpc.term > raft.currentTerm &&
    raft.repairUntil === 0 &&
    !isSticky(raft) &&
    isUpToDate(raft, rpc.lastLogIndex, rpc.lastLogTerm);
  send(raft, {
    type: 'PreVoteReply',
    from: raft.id,
    to: rpc.from,
    term: voteGranted ? rpc.term : raft.currentTerm,
    voteGranted,
  });
  if (voteGranted && shouldWithdrawFor(raft, rpc)) {
    becomeFollower(raft, raft.currentTerm, 0, 'another member is a candidate at the same time');
  }
  if (isInTheWay(raft, rpc)) preCampaign(raft, 'a voter with an older log asked for its vote');
}

/**
 * Two pre-candidates whose requests cross would grant each other's, and then split the vote. So the
 * one with the shorter log, or else the higher id, withdraws. It does so only in its first attempt,
 * since the other may be unable to win.
 */
function shouldWithdrawFor(raft: RaftState, rpc: PreVote): boolean {
  if (raft.role !== 'pre-candidate' || raft.leaderlessTimeouts !== 1) return false;
  return hasMore(raft, rpc) || rpc.from < raft.id;
}

export function handlePreVoteReply(raft: RaftState, rpc: PreVoteReply): void {
  if (raft.role !== 'pre-candidate' || !rpc.voteGranted) return;
  if (rpc.term !== raft.currentTerm + 1) return;
  countPreVote(raft, rpc.from);
}
