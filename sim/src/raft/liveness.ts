/**
 * The liveness phase at the end of a run. A random majority with a quorum of every possible
 * configuration is healed (liveness-core.ts selects it), and all other members fail for good.
 * Within a time limit the healed majority must be a working cluster again (L1..L7). Inside the
 * healed majority the broadcast time is far below the election timeout (Raft paper, 5.6), so a
 * failure cannot be bad luck.
 *
 * Members outside the healed majority stay down, are disconnected, or can only receive or only
 * send. Partial failures are left out, since Raft allows a standstill when some members hear a
 * leader and others do not. One-way members are used only with PreVote and CheckQuorum, without
 * which Raft guarantees nothing.
 */

import type { Index, MemberId, Raft } from '../../../packages/core/src/index.ts';
import type { Phase } from '../engine/system.ts';
import type { ClientOperation, MemberView } from '../plan/observer.ts';
import { everySetting, longestTimeout } from '../plan/settings.ts';
import type { Ledger } from '../properties/ledger.ts';
import { allVoters } from '../properties/quorum.ts';
import { type RuleDefinition, seconds } from '../properties/rule.ts';
import type { Micros } from '../time/clock.ts';
import type { Part, Text } from '../violations/text.ts';
import { join, msg, ref } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import { type CoreWorld, LivenessImpossible, pickCore } from './liveness-core.ts';
import { type HealedLimits, healedLimitsForAll } from './timing.ts';

/** The operations of the engine for the liveness phase, except for running events. */
export interface LivenessHost extends CoreWorld {
  /**
   * Ends the safety phase. No planned fault is injected or healed any more, and scheduled actions
   * of faults and operators are dropped. Clients finish their open operations and start no new
   * ones. Members and links keep their state: down, paused, slow or blocked.
   */
  freezeFaults(): void;
  /**
   * Heals the chosen majority for good. Its links, also those to clients, lose and reorder nothing,
   * and have a latency in [latency / 2, latency]. Its members are not slow, and their clocks stay
   * within `drift`. Each processing delay and each disk operation takes at most `latency`. Existing
   * damage to data remains. Returns the time by which all messages in transit have arrived.
   */
  healCore(core: readonly MemberId[], limits: HealedLimits): Micros;
  /**
   * Starts a write by a separate client, which knows all members, reaches only the healed majority,
   * and tries `first` first. The client never gives up, so `outcome` stays 'open' until it knows
   * the result.
   */
  submitFresh(core: readonly MemberId[], first: MemberId): Pick<ClientOperation, 'outcome'>;
  /**
   * Linearizable reads of these keys, one after the other, by a client like that of `submitFresh`:
   * they are added to the history, and the rules check their results. Returns a function for the
   * number of unanswered reads.
   */
  readBack(core: readonly MemberId[], first: MemberId, keys: readonly string[]): () => number;
  /** The keys that the workload has written. */
  writtenKeys(): readonly string[];
  /** Number of requests that this member received since its boot and has not answered. */
  unanswered(id: MemberId): number;
}

/** A world with its own event loop. */
export interface LivenessWorld extends LivenessHost {
  /**
   * Runs events until the predicate is true (checked first at the start, then after each event) or
   * `within` has passed; returns whether it became true.
   */
  runUntil(predicate: () => boolean, within: Micros): boolean;
}

/** The result of a phase without a violation. */
export type LivenessVerdict =
  | {
      readonly outcome: 'live';
      readonly core: readonly MemberId[];
      /** The time limit of each demand, in the plan's longest election timeouts. */
      readonly bound: number;
      readonly checks: Readonly<Record<string, number>>;
    }
  | { readonly outcome: 'inconclusive'; readonly reason: string };

export const isLivenessRule = (rule: string): boolean => rule.startsWith('L') && rule !== 'LIN';

export const LIVENESS_RULES: readonly RuleDefinition[] = [
  {
    id: 'L1',
    name: 'The healed majority converges',
    definition:
      'Within the time limit, the healed majority has one leader that all its members follow.',
    antecedent: 'liveness phases',
    catches: ['IN-THE-WAY', 'M34'],
  },
  {
    id: 'L2',
    name: 'The healed majority makes progress',
    definition:
      'Within the time limit, the healed majority acknowledges a new write, and answers a linearizable read of every key (up to 64 keys). A client that knows all members finds a healed one within an election timeout.',
    antecedent: 'liveness phases',
    catches: ['M12', 'M35', 'ONE-BY-ONE', 'WINDOW', 'SNAPSHOT-AT-REST'],
  },
  {
    id: 'L3',
    name: 'The healed majority keeps its leader',
    definition: 'Once the healed majority works, it keeps its leader for ten election timeouts.',
    antecedent: 'liveness phases',
    catches: ['M34'],
  },
  {
    id: 'L4',
    name: 'No joint configuration lasts',
    definition: 'Within the time limit, the healed majority leaves a joint configuration.',
    antecedent:
      'liveness phases that began with a joint configuration in the log of a healed member',
    catches: ['M35'],
  },
  {
    id: 'L5',
    name: 'Followers catch up',
    definition:
      'Within the time limit, every healed member has applied what its leader committed, and has no entries left to repair.',
    antecedent: 'liveness phases in which a healed member had fallen behind',
    catches: ['M12', 'EMPTY-LOG'],
  },
  {
    id: 'L6',
    name: 'No livelock because of a one-way connection',
    definition: 'A member that can only send or only receive does not prevent L1 to L7.',
    antecedent:
      'liveness phases with a running member outside the healed majority that is connected in one direction only',
    catches: ['M34'],
  },
  {
    id: 'L7',
    name: 'Every request ends',
    definition:
      'Within the time limit, every healed member has answered every request that it received since it started.',
    antecedent: 'requests open at a member when it was healed, or received since',
    catches: ['SWALLOW', 'BATCH-END', 'ID-ZERO'],
  },
  {
    id: 'L8',
    name: 'Valid requests succeed',
    definition:
      'During the drill, a final phase that puts the recovered cluster under load, every valid request succeeds within the time limit. This covers sessions, writes, reads, snapshots, backups, leadership transfers, membership changes and raising the feature level (the format version). A request may first be refused, but only with a transient error such as `OVERLOADED`.',
    antecedent: 'requests of drills',
    catches: ['HANDOVER-IGNORED', 'PROMOTE-AT-REST', 'NO-PREFERENCE'],
  },
  {
    id: 'L9',
    name: 'Progress under load',
    definition:
      'During the drill, a final phase that puts the recovered cluster under load, the leader does not change. Within the time limit, operations complete, members catch up, and `autoPromote` promotes learners.',
    antecedent: 'members that had to keep up with the load of a drill',
    catches: ['AUTO-PROMOTE-DEAD', 'STORED-ONE-BY-ONE', 'LARGE-STORED-ENTRY'],
  },
  {
    id: 'L10',
    name: 'No temporary state lasts',
    definition:
      'In a run with `steady`, while conditions stay the same and a healthy majority exists, every temporary state of a healthy member ends within 20 election timeouts, unless it may rightly last. Elections stay few, and followers catch up without a further write.',
    antecedent: 'steady runs that had a healthy majority for long enough',
    catches: [
      'REFUSED-CHUNK-AWAITED',
      'EMPTY-LOG-SENDS-NOTHING',
      'PRE-VOTE-POSTPONES',
      'INTRODUCTIONS-END',
      'READ-INDEX-ASKED-ONCE',
    ],
  },
];

/**
 * An election succeeds with a probability of at least one half once the network is healthy, so
 * fifty failed attempts are not bad luck.
 */
export const ELECTIONS = 50;
/** Duration of L3, in longest election timeouts. */
const TENURE = 10;
/** Maximum number of keys to read. */
const SAMPLE = 64;

/** Runs the complete phase of `livenessPhase`. */
export function runLiveness(world: LivenessWorld, ledger: Ledger): LivenessVerdict {
  const phase = livenessPhase(world, ledger);
  for (let next = phase.next(); ;) {
    if (next.done) return next.value;
    const { until, isMet } = next.value;
    next = phase.next(world.runUntil(isMet!, until - world.now));
  }
}

/**
 * Checks that the healed cluster makes progress. Throws a Violation of L1..L7, of S6 if committed
 * entries are lost, or an Error if the simulator has a bug.
 */
export function* livenessPhase(world: LivenessHost, ledger: Ledger): Phase<LivenessVerdict> {
  try {
    return yield* new LivenessPhase(world, ledger).run();
  } catch (thrown) {
    if (thrown instanceof LivenessImpossible)
      return { outcome: 'inconclusive', reason: thrown.message };
    throw thrown;
  }
}

class LivenessPhase {
  readonly #world: LivenessHost;
  readonly #ledger: Ledger;
  #core: MemberId[] = [];
  /** Running outsiders that can only receive or only send. */
  #oneWay: MemberView[] = [];
  readonly #timeout: Micros;
  #latency: Micros = 0;
  /** Until then, messages from before the healing may arrive, such as a TimeoutNow. */
  #lateUntil: Micros = 0;
  readonly #checks: Record<string, number> = { L1: 1, L2: 1, L3: 1, L4: 0, L5: 0, L6: 0, L7: 0 };

  constructor(world: LivenessHost, ledger: Ledger) {
    this.#world = world;
    this.#ledger = ledger;
    this.#timeout = longestTimeout(world.plan) * 1000;
  }

  *run(): Phase<LivenessVerdict> {
    const world = this.#world;
    world.freezeFaults();
    this.#core = pickCore(world, this.#ledger);
    this.#failOthers();
    this.#lateUntil = world.healCore(this.#core, this.#limits());
    for (const id of this.#core) this.#checks.L7 = (this.#checks.L7 ?? 0) + world.unanswered(id);

    const bound = this.#bound();
    const within = `${Math.ceil(bound / this.#timeout)} election timeouts`;
    yield* this.#demand(
      'L1',
      bound,
      () => this.#leader() !== null,
      () => `has no leader after ${within}`,
    );

    // A write would hide a follower that only a new entry sets going. For whole members, which write
    // entries by themselves, the steady runs ask this.
    if (world.plan.bare) yield* this.#catchUp(bound, within, this.#ledger.committed);

    const fresh = world.submitFresh(this.#core, world.draw.pick('first asked', this.#core));
    const acknowledged = () => fresh.outcome === 'ok';
    yield* this.#demand(
      'L2',
      bound,
      acknowledged,
      () => `has not acknowledged a fresh write after ${within}`,
    );
    yield* this.#readBack(bound);
    yield* this.#leaveJoint(bound, within);
    yield* this.#catchUp(bound, within);
    yield* this.#keepLeader(bound);
    yield* this.#answerAll(bound, within);
    // The leader may have held a change of members until now.
    yield* this.#leaveJoint(bound, within);
    const checks = this.#checks;
    return { outcome: 'live', core: this.#core, bound: Math.ceil(bound / this.#timeout), checks };
  }

  #limits(): HealedLimits {
    const limits = healedLimitsForAll(everySetting(this.#world.plan));
    if (limits === null) {
      throw new LivenessImpossible(
        'the shortest election timeout is only one millisecond above the heartbeat, which is the resolution of the clocks, so no leader can stay in office. Raise electionTimeout, or lower heartbeatInterval',
      );
    }
    this.#latency = limits.latency;
    return limits;
  }

  /** Whether members that cannot win an election are prevented from deposing leaders. */
  get #isStable(): boolean {
    const { preVote, checkQuorum } = this.#world.plan.raft;
    return preVote && checkQuorum;
  }

  #failOthers(): void {
    const world = this.#world;
    const shapes = this.#isStable
      ? (['cut off', 'receives nothing', 'sends nothing'] as const)
      : (['cut off'] as const);
    for (const view of world.members) {
      if (this.#core.includes(view.id) || view.raft === null) continue;
      const shape = world.draw.pick(`outsider ${view.id}`, shapes);
      if (shape !== 'cut off') this.#oneWay.push(view);
      for (const other of world.members) {
        if (other.id === view.id) continue;
        if (shape !== 'sends nothing') world.block(other.id, view.id);
        if (shape !== 'receives nothing') world.block(view.id, other.id);
      }
    }
    if (this.#oneWay.length > 0) this.#checks.L6 = 1;
  }

  // --- demands

  /**
   * Returns the time limit of a demand. It covers the elections and the slowest way of catching up:
   * one entry or chunk per message, one message at a time, each taking eight latencies.
   */
  #bound(): Micros {
    const { heartbeatInterval, snapshotChunkBytes } = this.#world.plan.raft;
    let last = this.#ledger.committed;
    let behind = 0;
    let bytes = 0;
    const shadows = this.#core.map((id) => this.#ledger.shadowOf(id)!);
    for (const { claimed } of shadows) last = Math.max(last, claimed.lastIndex);
    for (const { claimed, applied, view, configurations } of shadows) {
      behind = Math.max(behind, last - claimed.lastIndex, last - applied);
      bytes = Math.max(bytes, view.raft?.snapshot?.size ?? 0);
      if (configurations.latest?.configuration.outgoing != null) this.#checks.L4 = 1;
    }

    if (behind > 0) this.#checks.L5 = 1;
    const messages = 2 * behind + 2 * Math.ceil(bytes / Math.max(1, snapshotChunkBytes)) + 20;
    return ELECTIONS * this.#timeout + 40 * heartbeatInterval * 1000 + messages * 8 * this.#latency;
  }

  /**
   * Returns the leader of the healed majority if all of its `#followers` follow it, or else null.
   */
  #leader(): MemberView | null {
    for (const id of this.#core) {
      const view = this.#world.member(id);
      const { raft } = view;
      if (raft === null || raft.role !== 'leader') continue;
      if (this.#followers(raft).every((follower) => follows(follower, raft))) return view;
    }
    return null;
  }

  /**
   * Returns the members of the healed majority to which this leader replicates. Leaves out a member
   * that detected damage to its disk after healing, and therefore stopped. Such a member was never
   * counted towards the quorum, so the others must work without it.
   */
  #followers(leader: Raft): MemberView[] {
    return leader.configuration.members
      .filter(({ id }) => id !== leader.id && this.#core.includes(id))
      .map(({ id }) => this.#world.member(id))
      .filter(({ id, raft }) => raft !== null || !this.#world.impaired.includes(id));
  }

  /**
   * Reads the written keys, so that the rules can compare them with what was acknowledged. A read
   * takes at most two round trips and its answer.
   */
  *#readBack(bound: Micros): Phase<void> {
    const { draw } = this.#world;
    const keys = draw.shuffle('keys', this.#world.writtenKeys()).slice(0, SAMPLE);
    const left = this.#world.readBack(this.#core, draw.pick('first read', this.#core), keys);
    this.#checks.L7 = (this.#checks.L7 ?? 0) + keys.length;

    const within = bound + keys.length * 8 * this.#latency;
    const span = `${Math.ceil(within / this.#timeout)} election timeouts`;
    yield* this.#demand(
      'L2',
      within,
      () => left() === 0,
      () => `has left ${left()} of ${keys.length} reads unanswered after ${span}`,
    );
  }

  /**
   * Demands an answer to every request. By now its entry must be applied or superseded, its read
   * confirmed, or its member deposed.
   */
  *#answerAll(bound: Micros, within: string): Phase<void> {
    const silent = (): MemberId[] => this.#core.filter((id) => this.#world.unanswered(id) > 0);
    yield* this.#demand(
      'L7',
      bound,
      () => silent().length === 0,
      () => {
        const open = silent().map((id) => msg`${ref.member(id)} ${this.#world.unanswered(id)}`);
        return msg`still has unanswered requests after ${within} (by member): ${join(open)}`;
      },
    );
  }

  *#leaveJoint(bound: Micros, within: string): Phase<void> {
    const left = (): boolean => {
      const raft = this.#leader()?.raft ?? null;
      if (raft === null) return false;
      return raft.configuration.outgoing === null && raft.commitIndex >= raft.configurationIndex;
    };
    yield* this.#retry(
      'L4',
      () => this.#leaves(bound, left),
      () => `is still in a joint configuration after ${within}`,
    );
  }

  /**
   * Waits until no joint configuration is in force, and acts as the operator who ends an explicit
   * one. Such a configuration may take effect late, from a delayed message.
   */
  *#leaves(bound: Micros, left: () => boolean): Phase<boolean> {
    const world = this.#world;
    let asked: Index = 0;
    const isNewlyExplicit = (): boolean => {
      const raft = this.#leader()?.raft ?? null;
      if (raft === null || raft.configurationIndex === asked) return false;
      return raft.configuration.outgoing !== null && !raft.configuration.autoLeave;
    };

    while (yield* this.#runUntil(() => left() || isNewlyExplicit(), bound)) {
      if (left()) return true;
      asked = this.#leader()?.raft?.configurationIndex ?? 0;
      world.changeMembership([], 'explicit');
    }
    return false;
  }

  *#catchUp(
    bound: Micros,
    within: string,
    target = this.#leader()?.raft?.commitIndex ?? this.#ledger.committed,
  ): Phase<void> {
    const behind = (): MemberView[] => {
      const raft = this.#leader()?.raft ?? null;
      if (raft === null) return [];
      const all = [this.#world.member(raft.id), ...this.#followers(raft)];
      return all.filter((view) => isBehind(view, target, raft));
    };

    const caughtUp = () => this.#leader() !== null && behind().length === 0;
    yield* this.#demand('L5', bound, caughtUp, () => {
      const members = behind().map(
        ({ id, replica, raft }) =>
          msg`${ref.member(id)} at ${replica?.appliedIndex ?? raft?.lastApplied ?? 0}${(raft?.repairUntil ?? 0) > 0 ? ', repairing' : ''}`,
      );
      return msg`has members that have not applied all entries up to ${target} after ${within}: ${join(members)}`;
    });
  }

  *#keepLeader(bound: Micros): Phase<void> {
    if (yield* this.#keptFor(bound)) return;
    const before = this.#oneWay;
    if (before.length > 0) {
      this.#cut(before);
      if (yield* this.#keptFor(bound)) throw this.#livelock(before, 'does not keep its leader');
    }
    throw this.#violation('L3', msg`does not keep its leader for ${TENURE} election timeouts`);
  }

  /**
   * Whether a leader lasts for the whole tenure. It may first hand over to members of higher
   * priority, or because a late request of an operator removes it.
   */
  *#keptFor(bound: Micros): Phase<boolean> {
    let former = -Infinity;
    while (yield* this.#runUntil(() => this.#leader() !== null, bound)) {
      const raft = this.#leader()!.raft!;
      const { currentTerm: term, configuration } = raft;
      const priority = configuration.members.find(({ id }) => id === raft.id)?.priority ?? 0;
      if (priority <= former) return false;
      const lost = () => raft.role !== 'leader' || raft.currentTerm !== term;
      const isEarly = this.#world.now <= this.#lateUntil;
      if (!(yield* this.#runUntil(lost, TENURE * this.#timeout))) return true;
      if (isEarly && this.#world.now <= this.#lateUntil + this.#timeout) continue;
      const isVoter = allVoters(raft.configuration).includes(raft.id);
      former = isVoter ? priority : -Infinity;
    }
    return false;
  }

  *#runUntil(isMet: () => boolean, within: Micros): Phase<boolean> {
    return yield { until: this.#world.now + within, isMet };
  }

  #demand(rule: string, bound: Micros, isMet: () => boolean, failing: () => Part): Phase<void> {
    return this.#retry(rule, () => this.#runUntil(isMet, bound), failing);
  }

  /**
   * Checks a demand while the world runs. If it fails, finds out whether an outsider that can only
   * receive or send is the cause.
   */
  *#retry(rule: string, demanded: () => Phase<boolean>, failing: () => Part): Phase<void> {
    if (yield* demanded()) return;
    const message = failing();
    const before = this.#oneWay;
    if (before.length > 0) {
      this.#cut(before);
      if (yield* demanded()) throw this.#livelock(before, message);
    }
    throw this.#violation(rule, message);
  }

  #cut(outsiders: readonly MemberView[]): void {
    for (const { id } of outsiders) {
      for (const other of this.#world.members) {
        if (other.id === id) continue;
        this.#world.block(other.id, id);
        this.#world.block(id, other.id);
      }
    }
    this.#oneWay = this.#oneWay.filter((view) => !outsiders.includes(view));
  }

  #livelock(outsiders: readonly MemberView[], what: Part): Violation {
    return this.#violation(
      'L6',
      msg`${what}. The cause is ${join(outsiders)}, connected in one direction only: the majority recovers once that link is cut`,
    );
  }

  #violation(rule: string, what: Part): Violation {
    const states = join(
      this.#core.map((id) => describe(this.#world.member(id))),
      '; ',
    );
    const message = msg`the healed majority {${ref.members(this.#core)}} ${what}`;
    return new Violation(rule, message, msg`(at ${seconds(this.#world.now)}: ${states})`);
  }
}

export function follows({ raft }: MemberView, leader: Raft): boolean {
  return raft !== null && raft.leader === leader.id && raft.currentTerm === leader.currentTerm;
}

/**
 * Whether a member lags. A repair beyond the leader's log does not count, since those entries do
 * not exist yet.
 */
function isBehind({ replica, raft }: MemberView, target: number, leader: Raft): boolean {
  if (raft === null || (replica?.appliedIndex ?? raft.lastApplied) < target) return true;
  return raft.repairUntil > 0 && raft.repairUntil <= leader.log.lastIndex;
}

/** Describes a member's state. Its indexes are not part of the subject, since none is at fault. */
export function describe({ id, raft, status }: MemberView): Text {
  if (raft === null) return msg`${ref.member(id)} ${status}`;
  const { role, currentTerm, commitIndex, log } = raft;
  return msg`${ref.member(id)} ${role} in term ${ref.term(currentTerm)}, log to ${log.lastIndex}@${ref.term(log.lastTerm)}, commit ${commitIndex}`;
}
