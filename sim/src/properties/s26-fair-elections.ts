/**
 * S26, elections are neither forced nor held up (section 5.2; dissertation 4.2.3 and 9.6). The
 * other rules allow a cluster that elects leaders too often or too late, which its users notice as
 * pauses.
 *
 * All times are those of the member's own clock, so faults of clocks excuse nothing. Counted:
 * requests for a vote or a pre-vote.
 */
import {
  type Configuration,
  type MemberId,
  memberOf,
  type PeerMessage,
  type PreVote,
  type RaftConfig,
  type RequestVote,
} from 'seedraft/core';
import type { RecoveredMember } from 'seedraft/replica';
import { isQuorum, votersEver } from './quorum.ts';
import { type Hooks, isRefused, Rule, type RuleDefinition, type Step } from './rule.ts';
import type { MemberShadow } from './shadow.ts';

/** A member in one boot. */
interface Elector {
  readonly config: RaftConfig;
  /** Earlier boots may have promised to vote for nobody until then. */
  readonly boundUntil: number;
  /** The latest time that it was told, since a clock may go back. */
  now: number;
  /** When it last heard its leader, and whether it was told since that the leader is gone. */
  heardAt: number;
  isAlarmed: boolean;
  /**
   * The most voters that any of its configurations preferred to it, and the last configuration that
   * was counted.
   */
  rank: number;
  ranked: Configuration | null;
  /**
   * Its election timer after the last step, and how often that has run out since it heard a leader.
   */
  deadline: number;
  timeouts: number;
  /** Who granted it a vote or a pre-vote in its present attempt. */
  granted: MemberId[];
  /** It was asked to hand over, and has not yet told its successor to campaign. */
  isHandingOver: boolean;
}

/**
 * A member waits one shortest timeout longer for each voter that is preferred to it, up to so many.
 */
const MAX_RANKS = 4;

export class FairElections extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S26',
    name: 'Elections are neither forced nor held up',
    definition:
      'A follower waits for its leader for an election timeout, neither shorter nor longer, and only a voter with a whole log starts an election. With PreVote a member campaigns only when a quorum would vote for it, and a quorum of votes takes effect at once. A member grants every vote that it may grant, none while it hears its leader (with CheckQuorum), and none before the promises of its earlier starts have run out. A leader that hands over tells its successor to campaign as soon as that has the whole log.',
    antecedent: 'requests for a vote or a pre-vote received',
    catches: ['ONE-PRE-VOTE', 'M34', 'LEASE-ALARM'],
  };
  readonly #electors: Elector[] = [];

  onBoot({ id, view }: MemberShadow, { core }: RecoveredMember): void {
    const now = view.clock();
    this.#electors[id] = {
      config: view.settings ?? this.ledger.world.plan.raft,
      boundUntil: now + (core.promised ?? 0),
      now,
      heardAt: -Infinity,
      isAlarmed: false,
      rank: 0,
      ranked: null,
      granted: [],
      isHandingOver: false,
      deadline: view.raft!.electionDeadline,
      timeouts: 0,
    };
    this.#rank(this.#electors[id], id, view.raft!.configuration);
  }

  onStep(step: Step): void {
    const { shadow, message, raft } = step;
    const elector = this.#electors[shadow.id]!;
    if (message.at > elector.now) elector.now = message.at;
    if (raft.configuration !== elector.ranked) this.#rank(elector, shadow.id, raft.configuration);
    if (elector.now >= elector.deadline) elector.timeouts += 1;
    if (message.type === 'Receive') this.#received(step, elector, message.rpc);
    else if (message.type === 'PeerDown') this.#checkAlarm(step, elector, message.id);
    // After a refusal an earlier transfer may go on.
    else if (message.type === 'TransferLeadership') elector.isHandingOver ||= !isRefused(step);
    if (elector.isHandingOver) this.#checkTransfer(step, elector);
    if (step.role === 'candidate' && step.term !== shadow.term) this.#checkCampaign(step, elector);
    elector.deadline = raft.electionDeadline;
    const { events } = step.effects;
    for (let i = 0; i < events.length; i += 1) {
      if (events[i]!.type !== 'BecameRole') continue;
      elector.granted = [];
      if (message.type === 'Tick' && step.role !== 'follower') this.#checkRight(step);
    }
  }

  /**
   * A voter of any configuration that may be the committed one may be needed (dissertation 4.2.2).
   */
  #checkRight({ shadow, raft }: Step): void {
    if (raft.repairUntil > 0) {
      throw this.violation(`${shadow.name} starts an election, although its log must be repaired`);
    }
    const { configurations, commit, id } = shadow;
    const possible = [configurations.at(commit), ...configurations.above(commit)];
    if (possible.some((one) => !one || votersEver(one.configuration).includes(id))) return;
    throw this.violation(`${shadow.name} is no voter, and starts an election`);
  }

  #rank(elector: Elector, id: MemberId, configuration: Configuration): void {
    const own = memberOf(configuration, id)?.priority ?? 0;
    const preferred = configuration.members.filter(
      ({ role, priority }) => role === 'voter' && priority > own,
    );
    elector.rank = Math.max(elector.rank, Math.min(preferred.length, MAX_RANKS));
    elector.ranked = configuration;
  }

  #received(step: Step, elector: Elector, rpc: PeerMessage): void {
    const { role, term } = step.shadow;
    if (rpc.type === 'AppendEntries' || rpc.type === 'InstallSnapshot') {
      if (rpc.term === step.term && rpc.from === step.raft.leader) this.#checkTimer(step, elector);
    } else if (rpc.type === 'RequestVote' || rpc.type === 'PreVote') {
      if (rpc.term < term) this.#checkLateRequest(step, elector, rpc);
      this.#checkRequest(step, elector, rpc);
    } else if (rpc.type === 'RequestVoteReply' || rpc.type === 'PreVoteReply') {
      const isAwaited =
        rpc.type === 'PreVoteReply'
          ? role === 'pre-candidate' && rpc.term === term + 1
          : role === 'candidate' && rpc.term === term;
      if (rpc.voteGranted && isAwaited) this.#checkGrant(step, elector, rpc.from);
    }
  }

  #checkTimer({ shadow, raft }: Step, elector: Elector): void {
    const { now, rank, boundUntil, config } = elector;
    elector.heardAt = now;
    elector.isAlarmed = false;
    elector.timeouts = 0;
    const wait = raft.electionDeadline - now;
    const least = config.electionTimeoutMin;
    const most = Math.max(config.electionTimeoutMax + rank * least, boundUntil - now);
    if (wait >= least && wait <= most) return;
    throw this.violation(
      `${shadow.name} has heard its leader and will wait ${wait} ms for it, not ${least} to ${most}`,
    );
  }

  /**
   * With PreVote and without leases, a follower that is told that its leader is gone waits for two
   * heartbeats at most.
   */
  #checkAlarm({ shadow, raft, role }: Step, elector: Elector, gone: MemberId): void {
    const { now, boundUntil, config } = elector;
    const isHeeded = config.preVote && !config.leaseReads && now >= boundUntil;
    if (!isHeeded || role === 'leader' || gone !== raft.leader) return;
    elector.isAlarmed = true;
    const wait = raft.electionDeadline - now;
    if (wait <= 2 * config.heartbeatInterval) return;
    throw this.violation(
      `${shadow.name} is told that its leader is gone, and waits ${wait} ms more`,
    );
  }

  #checkTransfer({ shadow, raft, effects }: Step, elector: Elector): void {
    const { transferringTo, followers, lastIndex } = raft.status();
    const successor = followers.find(({ id }) => id === transferringTo);
    if (successor === undefined || effects.messages.some(({ type }) => type === 'TimeoutNow')) {
      elector.isHandingOver = false;
    } else if (successor.matchIndex === lastIndex) {
      throw this.violation(
        `${shadow.name} hands over to ${this.ledger.name(successor.id)}, which has its whole log, but does not tell it to campaign`,
      );
    }
  }

  #checkGrant(step: Step, elector: Elector, from: MemberId): void {
    elector.granted.push(from);
    const { shadow, role } = step;
    if (role !== shadow.role || !hasQuorum(step, elector)) return;
    throw this.violation(
      `${shadow.name} stays ${role} in term ${shadow.term}, although ${this.ledger.names(elector.granted)} would elect it`,
    );
  }

  #checkCampaign(step: Step, elector: Elector): void {
    const { shadow, message, term } = step;
    if (message.type === 'Receive' && message.rpc.type === 'TimeoutNow') {
      this.#checkRight(step);
      return;
    }
    const campaigns = `${shadow.name} campaigns in term ${term}`;
    if (elector.now < elector.boundUntil) {
      throw this.violation(`${campaigns} before the promises of its earlier starts have run out`);
    }
    if (!elector.config.preVote || hasQuorum(step, elector)) return;
    throw this.violation(
      `${campaigns} without the pre-votes of a quorum of ${this.ledger.describe(step.raft.configuration)}`,
    );
  }

  /**
   * Only after several elections in vain does a member give way to a candidate of an older term.
   */
  #checkLateRequest(
    { shadow, raft, effects }: Step,
    elector: Elector,
    rpc: RequestVote | PreVote,
  ): void {
    const { timeouts, deadline, now } = elector;
    if (timeouts > 1 || now >= deadline || raft.electionDeadline <= deadline) return;
    // The new deadline is that of an election which it begins now.
    if (effects.messages.some(({ type }) => type === 'PreVote' || type === 'RequestVote')) return;
    throw this.violation(
      `${shadow.name} puts off its election for ${this.ledger.name(rpc.from)}, which asks for the older term ${rpc.term}`,
    );
  }

  #checkRequest(step: Step, elector: Elector, rpc: RequestVote | PreVote): void {
    this.checks += 1;
    const isGranted = answerTo(step, rpc);
    if (isGranted === null) return;
    const { shadow, member } = step;
    const { now, heardAt, boundUntil, isAlarmed, config } = elector;
    const isOrdered = rpc.type === 'RequestVote' && rpc.transfer;
    const hearsLeader = shadow.role === 'leader' || now < heardAt + config.electionTimeoutMin;
    const isBound = !isOrdered && (now < boundUntil || (config.checkQuorum && hearsLeader));
    const what = `${this.ledger.name(rpc.from)} its ${rpc.type === 'PreVote' ? 'pre-' : ''}vote for term ${rpc.term}`;
    if (isGranted) {
      if (isBound && !isAlarmed) {
        throw this.violation(`${shadow.name} grants ${what}, although it is bound to a leader`);
      }
      // Other rules judge real votes. A leader may append in any step, after it has answered.
      if (rpc.type === 'RequestVote' || step.effects.persist !== null || mayGrant(step, rpc))
        return;
      throw this.violation(`${shadow.name} grants ${what}, although it could not grant the vote`);
    }
    // A member whose disk has failed answers nobody.
    if (isBound || member.diskFaults === 'hindered' || !mayGrant(step, rpc)) return;
    throw this.violation(`${shadow.name} refuses ${what} without a reason`);
  }
}

function hasQuorum({ shadow, raft }: Step, { granted }: Elector): boolean {
  return isQuorum(raft.configuration, (id) => id === shadow.id || granted.includes(id));
}

/**
 * Whether the request was granted; null: the answer waits for a write, or the vote was given
 * before.
 */
function answerTo(
  { shadow, effects, term, vote }: Step,
  rpc: RequestVote | PreVote,
): boolean | null {
  if (rpc.type === 'RequestVote') {
    if (shadow.term === rpc.term && shadow.vote === rpc.from) return null;
    return term === rpc.term && vote === rpc.from;
  }
  for (const sent of effects.messages) if (sent.type === 'PreVoteReply') return sent.voteGranted;
  return null;
}

function mayGrant({ shadow, raft }: Step, rpc: RequestVote | PreVote): boolean {
  const isFree = rpc.type === 'RequestVote' && rpc.term === shadow.term && shadow.vote === 0;
  if ((rpc.term <= shadow.term && !isFree) || raft.repairUntil > 0) return false;
  const { lastIndex, lastTerm } = shadow.claimed;
  return rpc.lastLogTerm === lastTerm ? rpc.lastLogIndex >= lastIndex : rpc.lastLogTerm > lastTerm;
}
