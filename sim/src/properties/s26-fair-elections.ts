/**
 * S26, elections are neither forced nor delayed (section 5.2; dissertation 4.2.3 and 9.6). The
 * other rules allow a cluster that elects leaders too often or too late, which its users notice as
 * pauses.
 *
 * All times are those of the member's own clock, so faults of clocks excuse nothing. Counted:
 * requests for a vote or a pre-vote.
 */

import {
  type Arriving,
  type Configuration,
  type MemberId,
  memberOf,
  type PeerMessage,
  type PreVote,
  type RaftConfig,
  type RequestVote,
} from '../../../packages/core/src/index.ts';
import type { RecoveredMember } from '../../../packages/replica/src/index.ts';
import { BOUNDS } from '../violations/bounds.ts';
import type { Text } from '../violations/text.ts';
import { msg, ref } from '../violations/text.ts';
import { violated } from '../violations/violation.ts';
import { allVoters, isQuorum } from './quorum.ts';
import { type CoreStep, type Hooks, isRefused, Rule, type RuleDefinition } from './rule.ts';
import { compareLogs } from './s12-up-to-date-log.ts';
import type { MemberShadow } from './shadow.ts';

/** The election state of a member in one boot. */
interface Elector {
  readonly config: RaftConfig;
  /** Earlier boots may have promised to vote for nobody until then. */
  readonly boundUntil: number;
  /** The highest clock reading so far, since a clock may go back. */
  now: number;
  /** When its leader last contacted it, and whether that leader was reported down since. */
  lastContactAt: number;
  isAlarmed: boolean;
  /** When its leader last sent it a chunk of a snapshot. */
  lastChunkAt: number;
  /** Whether any of its configurations gave another voter a higher priority. */
  isOutranked: boolean;
  /** The configuration that `isOutranked` has seen last. */
  ranked: Configuration | null;
  /** The members that granted it a vote or a pre-vote in its current attempt. */
  granted: MemberId[];
  /** True from a transfer request until it sends TimeoutNow. */
  isHandingOver: boolean;
  /** When its leadership transfer began, or null if none is in progress. */
  transferBeganAt: number | null;
}

export class FairElections extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S26',
    name: 'Elections are neither forced nor delayed',
    definition:
      'A follower waits at least an election timeout for its leader. Only a voter whose log needs no repair starts an election, and with PreVote only if a quorum would elect it. Except in a leadership transfer, a member grants no vote while a lease that it granted before a restart may still hold. With CheckQuorum, a member also grants no vote for an election timeout after it has heard from its leader, except in a transfer or if that leader is reported down.',
    antecedent: 'requests for a vote or a pre-vote received',
    catches: [
      'ONE-PRE-VOTE',
      'M34',
      'LEASE-ALARM',
      'LEARNER-NO-VOTE',
      'TRANSFER-STAYS',
      'BYTES-UNHEARD',
      'RECEIPT-UNHEARD',
      'FORWARD-UNHEARD',
      'BYTES-OF-THE-DEAD',
      'SLOW-LEADER-RETURNS',
      'HANDOVER-LOOP',
      'HANDOVER-FOR-ONE',
      'CORRUPT-SUCCESSOR',
      'RESTORING-LEADER',
    ],
  };
  readonly #electors: Elector[] = [];

  onBoot({ id, view }: MemberShadow, { core }: RecoveredMember): void {
    const now = view.clock();
    this.#electors[id] = {
      config: view.settings ?? this.ledger.config,
      boundUntil: now + (core.promised ?? 0),
      now,
      lastContactAt: -Infinity,
      isAlarmed: false,
      lastChunkAt: -Infinity,
      isOutranked: false,
      ranked: null,
      granted: [],
      isHandingOver: false,
      transferBeganAt: null,
    };
    this.#rank(this.#electors[id], id, view.raft!.configuration);
  }

  onStep(step: CoreStep): void {
    const { shadow, message, raft } = step;
    const elector = this.#electors[shadow.id]!;
    const { type, at } = message;
    if (at > elector.now) elector.now = at;
    if (raft.configuration !== elector.ranked) this.#rank(elector, shadow.id, raft.configuration);
    if (type === 'Receive') this.#received(step, elector, message.rpc);
    else if (type === 'Arriving') this.#onArriving(step, elector, message);
    else if (type === 'PeerDown') this.#noteAlarm(step, elector, message.id);
    // After a refusal an earlier transfer may go on.
    else if (type === 'TransferLeadership') elector.isHandingOver ||= !isRefused(step);

    if (elector.isHandingOver) this.#checkTransfer(step, elector);
    this.#checkTransferEnds(step, elector);
    if (step.role === 'candidate' && step.term !== shadow.term) this.#checkCampaign(step, elector);
    const { events } = step.effects;
    for (let i = 0; i < events.length; i += 1) {
      if (events[i]!.type !== 'BecameRole') continue;
      elector.granted = [];
      if (type === 'Tick' && step.role !== 'follower') this.#checkMayCampaign(step);
    }
  }

  /**
   * Checks that the member may campaign. It may if it votes in any configuration that could be the
   * committed one (dissertation 4.2.2).
   */
  #checkMayCampaign({ shadow, raft }: CoreStep): void {
    if (raft.repairUntil > 0) {
      throw this.violation(msg`${shadow} starts an election, although its log must be repaired`);
    }
    const { configurations, commit, id } = shadow;
    const possible = [configurations.at(commit), ...configurations.above(commit)];
    if (possible.some((one) => !one || allVoters(one.configuration).includes(id))) return;
    throw this.violation(msg`${shadow} starts an election, although it is not a voter`);
  }

  #rank(elector: Elector, id: MemberId, configuration: Configuration): void {
    const own = memberOf(configuration, id)?.priority ?? 0;
    elector.isOutranked ||= configuration.members.some(
      ({ role, priority }) => role === 'voter' && priority > own,
    );
    elector.ranked = configuration;
  }

  #received(step: CoreStep, elector: Elector, rpc: PeerMessage): void {
    const { role, term } = step.shadow;
    if (rpc.type === 'AppendEntries' || rpc.type === 'InstallSnapshot') {
      if (rpc.term !== step.term || rpc.from !== step.raft.leader) return;
      if (rpc.type === 'InstallSnapshot') elector.lastChunkAt = elector.now;
      this.#checkTimer(step, elector);
    } else if (rpc.type === 'RequestVote' || rpc.type === 'PreVote') {
      this.#checkRequest(step, elector, rpc);
    } else if (rpc.type === 'RequestVoteReply' || rpc.type === 'PreVoteReply') {
      const isAwaited =
        rpc.type === 'PreVoteReply'
          ? role === 'pre-candidate' && rpc.term === term + 1
          : role === 'candidate' && rpc.term === term;
      if (rpc.voteGranted && isAwaited) this.#checkGrant(step, elector, rpc.from);
    }
  }

  /** Arriving bytes from the leader count as a heartbeat, unless the leader is reported down. */
  #onArriving(step: CoreStep, elector: Elector, { from, rate }: Arriving): void {
    if (from !== step.raft.leader || rate < BOUNDS.leastBandwidth) return;
    if (!elector.isAlarmed) this.#checkTimer(step, elector);
    else if (step.raft.electionDeadline > step.shadow.electionDeadline) {
      throw violated(
        'S26.delay',
        msg`${step.shadow} postpones its election because bytes still arrive from ${ref.member(from)}, although that leader is reported down`,
      );
    }
  }

  #checkTimer({ shadow, raft }: CoreStep, elector: Elector): void {
    const { now, isOutranked, boundUntil, config } = elector;
    elector.lastContactAt = now;
    elector.isAlarmed = false;

    const wait = raft.electionDeadline - now;
    const min = config.electionTimeoutMin;
    const timeouts = isOutranked ? BOUNDS.outrankedTimeouts : 1;
    const max = Math.max(timeouts * config.electionTimeoutMax, boundUntil - now);
    if (wait >= min && wait <= max) return;

    const message = msg`${shadow} has heard from its leader, and sets its election timer to ${wait} ms instead of ${min} to ${max} ms`;
    throw wait < min ? this.violation(message) : violated('S26.delay', message);
  }

  /**
   * With PreVote and without leases, a follower is free to vote once its leader is reported gone.
   */
  #noteAlarm({ raft, role }: CoreStep, elector: Elector, gone: MemberId): void {
    const { now, boundUntil, config } = elector;
    const isHeeded = config.preVote && !config.leaseReads && now >= boundUntil;
    if (isHeeded && role !== 'leader' && gone === raft.leader) elector.isAlarmed = true;
  }

  #checkTransfer({ shadow, raft, effects }: CoreStep, elector: Elector): void {
    const { transferringTo, followers, lastIndex } = raft.status();
    const successor = followers.find(({ id }) => id === transferringTo);
    if (successor === undefined || effects.messages.some(({ type }) => type === 'TimeoutNow')) {
      elector.isHandingOver = false;
    } else if (successor.matchIndex === lastIndex) {
      throw violated(
        'S26.delay',
        msg`${shadow} hands leadership over to ${ref.member(successor.id)}, which has the whole log, but does not tell that member to start an election`,
      );
    }
  }

  /** A transfer blocks all writes. It begins with a request, or by itself at a leader's tick. */
  #checkTransferEnds({ shadow, raft, role, message }: CoreStep, elector: Elector): void {
    const isRequest = message.type === 'TransferLeadership';
    if (elector.transferBeganAt === null && !isRequest && message.type !== 'Tick') return;
    const target = role === 'leader' ? raft.status().transferringTo : 0;
    if (target === 0 || isRequest) elector.transferBeganAt = null;
    if (target === 0) return;

    elector.transferBeganAt ??= elector.now;
    const lasted = elector.now - elector.transferBeganAt;
    const { transferTimeout } = elector.config;
    if (message.type !== 'Tick' || lasted <= transferTimeout) return;
    throw violated(
      'S26.delay',
      msg`${shadow} is still handing leadership over to ${ref.member(target)} after ${lasted} ms, although its transferTimeout is ${transferTimeout} ms`,
    );
  }

  #checkGrant(step: CoreStep, elector: Elector, from: MemberId): void {
    elector.granted.push(from);
    const { shadow, role } = step;
    if (role !== shadow.role || !hasQuorum(step, elector)) return;
    throw violated(
      'S26.delay',
      msg`${shadow} stays ${role} in term ${ref.term(shadow.term)}, although ${ref.members(elector.granted)} have granted it enough votes`,
    );
  }

  #checkCampaign(step: CoreStep, elector: Elector): void {
    const { shadow, message, term } = step;
    if (message.type === 'Receive' && message.rpc.type === 'TimeoutNow') {
      this.#checkMayCampaign(step);
      return;
    }

    const campaigns = (): Text => msg`${shadow} campaigns in term ${ref.term(term)}`;
    if (elector.now < elector.boundUntil) {
      throw this.violation(
        msg`${campaigns()} while a lease that it granted before its restart may still hold`,
      );
    }
    if (!elector.config.preVote || hasQuorum(step, elector)) return;

    throw this.violation(
      msg`${campaigns()} without the pre-votes of a quorum of ${ref.configuration(step.raft.configuration)}`,
    );
  }

  #checkRequest(step: CoreStep, elector: Elector, rpc: RequestVote | PreVote): void {
    this.checks += 1;
    const isGranted = answerTo(step, rpc);
    if (isGranted === null) return;
    const { shadow, member } = step;
    const { now, lastContactAt, boundUntil, isAlarmed, config } = elector;
    const isExempt = rpc.type === 'RequestVote' && rpc.transfer;
    const hearsLeader = shadow.role === 'leader' || now < lastContactAt + config.electionTimeoutMin;
    const isBound = !isExempt && (now < boundUntil || (config.checkQuorum && hearsLeader));
    const what = (): Text =>
      msg`${ref.member(rpc.from)} its ${rpc.type === 'PreVote' ? 'pre-' : ''}vote for term ${ref.term(rpc.term)}`;
    if (isGranted) {
      if (isBound && !isAlarmed) {
        throw this.violation(
          msg`${shadow} grants ${what()}, although it must still wait for its current leader`,
        );
      }
      // Other rules check real votes. A leader may append in any step, after it has answered.
      if (rpc.type === 'RequestVote' || step.effects.persist !== null || mayGrant(step, rpc))
        return;
      throw this.violation(
        msg`${shadow} grants ${what()}, although it would have to refuse the real vote`,
      );
    }

    // A member whose disk has failed answers nobody.
    if (isBound || member.diskFaults === 'hindered' || !mayGrant(step, rpc)) return;
    if (hearsLeader && protectsSnapshot(step, elector, rpc)) return;
    throw violated('S26.delay', msg`${shadow} refuses ${what()} without a reason`);
  }
}

/**
 * Whether the member may finish a snapshot first. A candidate without an entry of the leader's term
 * may have been removed, and would then interrupt every transfer (dissertation 4.2.3).
 */
function protectsSnapshot(
  { shadow }: CoreStep,
  { now, lastChunkAt, config }: Elector,
  rpc: RequestVote | PreVote,
): boolean {
  if (rpc.type === 'PreVote' || rpc.transfer || rpc.lastLogTerm >= shadow.term) return false;
  return now < lastChunkAt + 2 * config.electionTimeoutMax;
}

function hasQuorum({ shadow, raft }: CoreStep, { granted }: Elector): boolean {
  return isQuorum(raft.configuration, (id) => id === shadow.id || granted.includes(id));
}

/**
 * Whether the request was granted. Returns null if the answer waits for a write, or the vote was
 * given before.
 */
function answerTo(
  { shadow, effects, term, vote }: CoreStep,
  rpc: RequestVote | PreVote,
): boolean | null {
  if (rpc.type === 'RequestVote') {
    if (shadow.term === rpc.term && shadow.vote === rpc.from) return null;
    return term === rpc.term && vote === rpc.from;
  }
  for (const sent of effects.messages) if (sent.type === 'PreVoteReply') return sent.voteGranted;
  return null;
}

function mayGrant({ shadow, raft }: CoreStep, rpc: RequestVote | PreVote): boolean {
  const isFree = rpc.type === 'RequestVote' && rpc.term === shadow.term && shadow.vote === 0;
  if ((rpc.term <= shadow.term && !isFree) || raft.repairUntil > 0) return false;
  return compareLogs(rpc, shadow.claimed) >= 0;
}
