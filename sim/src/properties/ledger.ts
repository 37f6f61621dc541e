/**
 * The ledger: the data that all rules use. It records what every member claims and what is really
 * durable. This gives the history of the whole cluster: every entry ever appended, the committed
 * entries, the leader of each term, the configurations along each log, and acknowledgements to
 * clients in true time.
 *
 * It is filled only from writes and their completions, and never asks a member, whose answer could
 * be wrong. Entries lost to damaged disks stay on record, since the commits that relied on them
 * were correct. Entries are immutable, so copies are compared by reference.
 */

import type {
  Configuration,
  Entry,
  Index,
  MemberId,
  Persist,
  RaftConfig,
  Term,
} from '../../../packages/core/src/index.ts';
import type { RecoveredMember } from '../../../packages/replica/src/index.ts';
import { leasesHold } from '../plan/drift.ts';
import type { ClientOperation, Digest, MemberView, WorldView } from '../plan/observer.ts';
import { clocksKeepBound } from '../plan/settings.ts';
import type { Micros } from '../time/clock.ts';
import type { Text } from '../violations/text.ts';
import { join, msg, ref } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import { adopt, keepFormer, loadLog, makeDurable, reconcile } from './durable-state.ts';
import { type Decision, Promises, strangersCounted } from './promises.ts';
import { isQuorum } from './quorum.ts';
import type { CoreStep } from './rule.ts';
import { type ConfigurationAt, configurationOf, type LogShadow, MemberShadow } from './shadow.ts';
import type { Change } from './watch-oracle.ts';

/** An entry when it was first appended to any log, with the term of the previous entry. */
export interface Recorded {
  readonly entry: Entry;
  readonly prevTerm: Term;
  /** The first member that appended it, and when. */
  readonly by: MemberId;
  readonly at: Micros;
  /** Another entry with the same index and another term. */
  readonly next: Recorded | null;
}

export interface Leadership {
  readonly leader: MemberId;
  readonly at: Micros;
}

/** The first commit of an entry, in the current step. */
export interface Committing extends Decision {
  readonly from: Index;
  /** Whether it is really durable on a quorum. */
  readonly durableOnQuorum: boolean;
}

export interface SessionOutcome {
  readonly sessionId: number;
  readonly sequence: number;
  readonly kind: 'executed' | 'duplicate' | 'expired';
  readonly by: MemberId;
}

export class Ledger {
  readonly world: WorldView;
  readonly #shadows: (MemberShadow | undefined)[] = [];
  #memberCount = 0;
  readonly #recorded: (Recorded | undefined)[] = [];
  /** The committed entries by index. Index 0 holds null. */
  readonly canonical: (Recorded | null)[] = [null];
  /** The terms of the leaders that first committed each entry. */
  readonly commitTerms: Term[] = [0];
  /** Committed configurations, oldest first, beginning with the bootstrap configuration. */
  readonly committedConfigurations: ConfigurationAt[] = [];
  readonly leaders = new Map<Term, Leadership>();
  /** The highest term that had a leader. */
  latestLeaderTerm: Term = 0;
  /** Time of the last change of leader. */
  leaderChangedAt: Micros = -Infinity;
  /** The configuration of the current member before its step. */
  configurationBefore: Configuration | null = null;
  readonly received = new Promises();
  /** Set during a step that commits an entry for the first time; otherwise null. */
  committing: Committing | null = null;
  /** The highest index acknowledged to any client, by a write or a linearizable read. */
  acknowledged: Index = 0;
  /** Digests of the state machine by applied index, as first reported. */
  readonly digests: ({ readonly digest: Digest; readonly by: MemberId } | undefined)[] = [];
  /** What each entry changed in the key-value store, according to the reference model (S28). */
  readonly changes: (readonly Change[] | undefined)[] = [];
  /** By index: the earliest expiry of a key after that entry, according to the same model. */
  readonly deadlines: (number | undefined)[] = [];
  /** Bytes of the largest command so far. */
  largestEntry = 0;
  /** Outcomes of commands in sessions by index, as first reported. */
  readonly sessions: (SessionOutcome | undefined)[] = [];
  /** Index at which each session expired, as first reported. */
  readonly expired = new Map<number, Index>();

  /** Facts of the plan that rules need at many events. Plans have too many shapes for that. */
  readonly config: RaftConfig;
  readonly clocksKeepBound: boolean;
  readonly #hasBytes: boolean;

  constructor(world: WorldView) {
    this.world = world;
    this.config = world.plan.raft;
    this.clocksKeepBound = clocksKeepBound(world.plan);
    this.#hasBytes = world.plan.bytes;
  }

  get now(): Micros {
    return this.world.now;
  }

  /** Index of the last committed entry. */
  get committed(): Index {
    return this.canonical.length - 1;
  }

  get shadows(): readonly MemberShadow[] {
    return this.#shadows.filter((shadow) => shadow !== undefined);
  }

  /** Number of members that ever booted. */
  get memberCount(): number {
    return this.#memberCount;
  }

  shadow(view: MemberView): MemberShadow {
    return this.#shadows[view.id] ?? this.#begin(view);
  }

  /** Returns the shadow of a member, or undefined if it never booted. */
  shadowOf(id: MemberId): MemberShadow | undefined {
    return this.#shadows[id];
  }

  find(index: Index, term: Term): Recorded | null {
    let recorded = this.#recorded[index] ?? null;
    while (recorded !== null && recorded.entry.term !== term) recorded = recorded.next;
    return recorded;
  }

  /** Whether the log, or the snapshot below it, contains the entry (index, term). */
  contains(log: LogShadow, index: Index, term: Term): boolean {
    if (index > log.base) return log.termAt(index) === term;
    if (index === log.base) return log.baseTerm === term;
    const canonical = this.canonical[index];
    // A snapshot contains only committed entries. Before the first commit is known, this is assumed
    // to be true.
    return canonical === undefined || canonical === null || canonical.entry.term === term;
  }

  /** Whether the entry is durable, or was until the disk was lost or damaged. */
  durablyHolds(id: MemberId, index: Index, term: Term): boolean {
    const shadow = this.#shadows[id];
    if (shadow === undefined) return false;
    if (!shadow.hasAmnesia && this.contains(shadow.durable, index, term)) return true;
    return shadow.former !== null && this.contains(shadow.former, index, term);
  }

  /** Whether the entry is on a disk that exists, and was not lost through damage. */
  stillHolds(id: MemberId, index: Index, term: Term): boolean {
    const shadow = this.#shadows[id];
    if (shadow === undefined || !mayReturn(shadow)) return false;
    return this.contains(shadow.durable, index, term);
  }

  /** Whether the member may vote, now or after a restart, without knowing the entry. */
  mayVoteWithout(id: MemberId, index: Index, term: Term): boolean {
    const shadow = this.#shadows[id];
    // A voter that never booted has no entries.
    if (shadow === undefined) return true;
    if (!mayReturn(shadow) || shadow.repairUntil > 0) return false;
    return !this.contains(shadow.durable, index, term);
  }

  /** The configuration in force after the last committed entry. */
  get latestConfiguration(): ConfigurationAt | undefined {
    return this.committedConfigurations.at(-1);
  }

  /** The configuration that the committed entries up to `index` put into force. */
  configurationAt(index: Index): ConfigurationAt | undefined {
    return this.committedConfigurations.findLast((known) => known.index <= index);
  }

  strangersCounted(decision: Decision): MemberId[] {
    return strangersCounted(this.received, this.shadows, decision);
  }

  /** Describes the false promises that completed a quorum, as the end of a message. */
  describeUntrue(decision: Decision): Text {
    const untrue = this.received.untrue(decision).map((given) => {
      const what =
        given.type === 'AppendEntriesReply'
          ? msg`acknowledgement up to ${ref.index(given.matchIndex)}`
          : 'vote';
      return msg`${ref.member(given.from)}'s ${what} of term ${ref.term(given.term)}`;
    });
    return untrue.length === 0
      ? msg``
      : msg`; it counted these answers, although they were untrue: ${join(untrue)}`;
  }

  // --- updates by the rulebook

  boot(shadow: MemberShadow, recovered: RecoveredMember): void {
    const { core } = recovered;
    // A member promises nothing before its bootstrap, so losing its disk until then is not amnesia.
    if (!shadow.founded) {
      shadow.incarnation = recovered.incarnation;
      shadow.wiped = false;
      shadow.former = null;
    }

    shadow.hasAmnesia = shadow.incarnation !== recovered.incarnation;
    if (shadow.hasAmnesia && !shadow.wiped) this.wipe(shadow);
    if (!shadow.founded || shadow.hasAmnesia) adopt(shadow, recovered);
    else reconcile(shadow, recovered);

    shadow.boots += 1;
    this.#noteBootstrapped(shadow);
    shadow.up = true;
    shadow.pending.length = 0;
    shadow.unheard.length = 0;
    shadow.hearAll();
    shadow.role = 'follower';
    shadow.term = core.hardState.term;
    shadow.vote = core.hardState.votedFor;
    shadow.commit = shadow.view.raft?.commitIndex ?? core.snapshot?.lastIncludedIndex ?? 0;
    shadow.applied = core.applied;
    shadow.electionDeadline = -Infinity;
    shadow.repairUntil = Math.max(core.repairUntil, shadow.forgotten);
    this.#loadClaimed(shadow, recovered);
    if (this.committedConfigurations.length === 0 && core.configuration.members.length > 0) {
      const { configuration } = core;
      this.committedConfigurations.push({ index: 0, term: 0, configuration });
    }
  }

  crash(shadow: MemberShadow): void {
    this.#noteBootstrapped(shadow);
    shadow.up = false;
    shadow.role = 'follower';
  }

  wipe(shadow: MemberShadow): void {
    shadow.up = false;
    shadow.wiped = true;
    shadow.pending.length = 0;
    shadow.unheard.length = 0;
    if (shadow.hasAmnesia) return;
    keepFormer(shadow);
    shadow.durable.reset(0, 0);
  }

  /** Records the entries of a write, and applies it to the claimed log. */
  claim(shadow: MemberShadow, persist: Persist): void {
    const { claimed } = shadow;
    this.configurationBefore = shadow.configurations.latest?.configuration ?? null;
    shadow.pending.push(persist);
    const before = claimed.lastIndex;
    if (!claimed.absorb(persist)) {
      throw new Violation(
        'S3',
        msg`${shadow} appends entries that do not connect to the end of its log: after index ${ref.index(before)} it writes ${describeEntries(persist.entries)}`,
      );
    }

    const { entries } = persist;
    for (let i = 0; i < entries.length; i += 1) this.#record(shadow, entries[i]!);
    shadow.configurations.absorb(persist);
  }

  /** Collects the facts about a leader's first commit of entries. Called before `extend`. */
  weigh(step: CoreStep): void {
    const { shadow, commit: index } = step;
    const from = this.committed + 1;
    const term = shadow.claimed.termAt(index);
    const holds = (id: MemberId): boolean => this.durablyHolds(id, index, term);
    let { configuration } = shadow.configurations.latest!;
    let durableOnQuorum = isQuorum(configuration, holds);
    // A step that commits may also append the next configuration (to leave a joint one); the
    // previous one counts for the commit.
    const before = step.effects.persist === null ? null : this.configurationBefore;
    if (!durableOnQuorum && before !== null && before !== configuration) {
      configuration = before;
      durableOnQuorum = isQuorum(configuration, holds);
    }
    this.committing = { by: shadow.id, from, index, configuration, holds, durableOnQuorum };
  }

  electionOf({ id, configurations }: MemberShadow, term: Term): Decision {
    const holds = (voter: MemberId): boolean => this.#shadows[voter]?.votes.get(term) === id;
    return { by: id, configuration: configurations.latest!.configuration, index: 0, holds };
  }

  /** Appends to the committed entries, after the rules have accepted the commit. */
  extend(shadow: MemberShadow, commit: Index, term: Term): void {
    for (let index = this.committed + 1; index <= commit; index += 1) {
      const recorded = this.find(index, shadow.claimed.termAt(index));
      this.canonical.push(recorded);
      this.commitTerms.push(term);
      const configuration = recorded?.entry.configuration ?? null;
      if (recorded !== null && configuration !== null) {
        const at = { index, term: recorded.entry.term, configuration };
        this.committedConfigurations.push(at);
      }
    }
    this.committing = null;
  }

  /** Records that everything up to `seq` is durable. Calls `each` before recording each write. */
  durable(shadow: MemberShadow, seq: number, each: (persist: Persist) => void): void {
    const { pending } = shadow;
    let count = 0;
    for (; count < pending.length; count += 1) {
      const persist = pending[count]!;
      if (persist.seq > seq) break;
      each(persist);
      makeDurable(shadow, persist);
      // Damage is possible only in runs with real bytes.
      if (this.#hasBytes) shadow.unheard.push(persist);
    }
    dropFirst(pending, count);
  }

  /** Records that the member knows that everything up to `seq` is durable, and may rely on it. */
  tell(shadow: MemberShadow, seq: number): void {
    const { unheard } = shadow;
    if (unheard.length === 0) return;
    let count = 0;
    for (; count < unheard.length; count += 1) {
      const persist = unheard[count]!;
      if (persist.seq > seq) break;
      shadow.hear(persist);
    }
    dropFirst(unheard, count);
  }

  lead(leader: MemberId, term: Term): void {
    const previous = this.leaders.get(this.latestLeaderTerm);
    this.leaders.set(term, { leader, at: this.now });
    if (term < this.latestLeaderTerm) return;
    this.latestLeaderTerm = term;
    if (previous !== undefined && previous.leader !== leader) this.leaderChangedAt = this.now;
  }

  /**
   * Records an `ok` that a client received. Reads that are not linearizable create no obligation.
   */
  acknowledge(operation: ClientOperation): void {
    if (operation.outcome !== 'ok' || !this.promises(operation.mode, operation.invokedAt)) return;
    if (operation.index > this.acknowledged) this.acknowledged = operation.index;
  }

  /** Whether answers in this mode claim to be linearizable, for a request that began at `since`. */
  promises(mode: ClientOperation['mode'], since: Micros): boolean {
    if (mode === 'lease') return leasesHold(this.world.plan, since, this.now);
    return mode !== 'stale';
  }

  digest(shadow: MemberShadow, index: Index, digest: Digest): void {
    if (this.digests[index] === undefined) put(this.digests, index, { digest, by: shadow.id });
  }

  session(index: Index, outcome: SessionOutcome): void {
    put(this.sessions, index, outcome);
  }

  // --- implementation

  #begin(view: MemberView): MemberShadow {
    const shadow = new MemberShadow(view);
    this.#shadows[view.id] = shadow;
    this.#memberCount += 1;
    return shadow;
  }

  #noteBootstrapped(shadow: MemberShadow): void {
    if (shadow.view.replica?.bootstrap == null) shadow.founded = true;
  }

  #record(shadow: MemberShadow, entry: Entry): void {
    const { index, term } = entry;
    if (this.find(index, term) !== null) return;
    if (entry.data.length > this.largestEntry) this.largestEntry = entry.data.length;
    const prevTerm = shadow.claimed.termAt(index - 1);
    const next = this.#recorded[index] ?? null;
    put(this.#recorded, index, { entry, prevTerm, by: shadow.id, at: this.now, next });
  }

  #loadClaimed(shadow: MemberShadow, recovered: RecoveredMember): void {
    const { core } = recovered;
    loadLog(shadow.claimed, recovered);
    const base =
      core.snapshot === null
        ? { index: 0, term: 0, configuration: core.configuration }
        : configurationOf(core.snapshot);
    shadow.configurations.reset(base);
    for (const entry of core.entries) {
      if (entry.index > shadow.claimed.base) this.#record(shadow, entry);
      if (entry.kind === 'configuration' && entry.index > base.index) {
        shadow.configurations.push(entry);
      }
    }
  }
}

function mayReturn(shadow: MemberShadow): boolean {
  return !shadow.wiped && !shadow.hasAmnesia && shadow.view.status !== 'gone';
}

/** Sets an element without leaving holes, which make arrays slow. */
export function put<T>(list: (T | undefined)[], index: number, value: T): void {
  while (list.length < index) list.push(undefined);
  list[index] = value;
}

/**
 * Removes the first `count` elements. There is nearly always one, and `pop` is fastest for that.
 */
function dropFirst(list: unknown[], count: number): void {
  if (count < list.length) list.splice(0, count);
  else while (list.length > 0) list.pop();
}

export function describeEntries(entries: readonly Entry[]): Text {
  const first = entries[0];
  const last = entries[entries.length - 1];
  if (first === undefined || last === undefined) return msg`no entries`;

  const ends = first === last ? [first] : [first, last];
  return join(
    ends.map(({ index, term }) => ref.entry(index, term)),
    '..',
  );
}
