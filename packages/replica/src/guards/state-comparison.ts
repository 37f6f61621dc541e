/**
 * Members compare their states, like etcd's corruption check. From time to time the leader names
 * the last index of its log. Each member computes its digest when it has applied that entry, and
 * sends it to all others. A member that a majority of the voters contradicts stops. Without a
 * majority, dispute.ts decides who may serve. Nothing is written to the log, so this needs no feature level.
 *
 * Corrupt rows can spoil the digests of a majority. So with keys and tables, a difference first
 * makes the members check their rows (row-repair.ts), and only those that pass have a say. A class
 * without a digest is compared by its results and snapshots (result-comparison.ts).
 */
import { hexOf } from '../../../codec/src/index.ts';
import { type Index, type MemberId, memberOf } from '../../../core/src/index.ts';
import type { StateDigest } from '../contract/messages.ts';
import type { StateMachine } from '../contract/ports.ts';
import { MemberStopped } from '../contract/stopped.ts';
import type { Member } from '../member.ts';
import type { KnownPeers } from '../membership/known-peers.ts';
import type { Snapshots } from '../snapshots/snapshots.ts';
import {
  comparableDigest,
  hasCheckableRows,
  haveOneShape,
  lacksDigest,
  versionOf,
} from './comparable.ts';
import { Dispute } from './dispute.ts';
import type { Replacement } from './replacement.ts';
import type { ReplayCheck } from './replay-check.ts';
import { ResultComparison } from './result-comparison.ts';
import { majorityIn, NO_DIGEST, type Report, type Round } from './rounds.ts';
import type { RowRepair } from './row-repair.ts';

/** Another member had another state at this index. */
export interface Difference {
  readonly id: MemberId;
  readonly index: Index;
  /** Whether a majority of the voters has the state of this member, so that the other one stops. */
  readonly isOutvoted: boolean;
  /** Present while one of the two is checking its rows, which may explain the difference. */
  readonly isChecking?: true;
}

/** The interval in ms is at least this, and grows with the state, which a definition hashes. */
const MIN_INTERVAL = 1000;
const BYTES_PER_MS = 250;
/** The digest of a class or of the store is updated incrementally. */
const MAX_INCREMENTAL_INTERVAL = 20_000;
/** Without new entries a state can still change: by a query, or by a restart. */
const IDLE_INTERVAL = 10_000;
/** The digests at this many indexes are kept, for members that lag. */
const KEPT_ROUNDS = 64;

export class StateComparison {
  readonly dispute: Dispute;
  /** Present for a class without a digest, unless the member keeps its state in rows. */
  readonly results: ResultComparison | null;
  readonly #member: Member;
  readonly #machine: StateMachine;
  readonly #peers: KnownPeers;
  readonly #snapshots: Snapshots;
  readonly #replay: ReplayCheck | null;
  readonly #repair: RowRepair | null;
  readonly #replacement: Replacement;
  readonly #hasRows: boolean;
  readonly #version: number;
  /** The digests that should equal this member's, by index. */
  readonly #rounds = new Map<Index, Map<MemberId, Report>>();
  readonly #differences = new Map<MemberId, Difference>();
  /** The other members whose rows had failed their check at their last digest. */
  readonly #corrupt = new Set<MemberId>();
  /** The index at which this member owes its digest, or 0. */
  awaitedIndex: Index = 0;
  /** The last index at which another member had the same digest. */
  agreedIndex: Index = 0;
  /** The leader's last request, and when the next is due if there are new entries, or none. */
  #askedIndex: Index = 0;
  #busyAt: number;
  #idleAt: number;
  #stop: { readonly at: number; readonly index: Index } | null = null;

  constructor(
    member: Member,
    machine: StateMachine,
    peers: KnownPeers,
    snapshots: Snapshots,
    replay: ReplayCheck | null,
    repair: RowRepair | null,
    replacement: Replacement,
  ) {
    this.#member = member;
    this.#machine = machine;
    this.#peers = peers;
    this.#snapshots = snapshots;
    this.#replay = replay;
    this.#repair = repair;
    this.#replacement = replacement;
    this.dispute = new Dispute(member, replacement, (report) => this.#counts(report));
    this.#hasRows = hasCheckableRows(machine);
    this.results =
      lacksDigest(machine) && member.state.disk === null
        ? new ResultComparison(member, peers, (index, digest) => this.#send(index, digest))
        : null;
    this.#version = versionOf(machine);
    this.#busyAt = member.now + MIN_INTERVAL;
    this.#idleAt = this.#busyAt;
  }

  /** A difference lasts until that member has the same digest again, or is removed. */
  get differences(): readonly Difference[] {
    const { configuration } = this.#member.raft;
    return [...this.#differences.values()].filter(({ id }) => memberOf(configuration, id));
  }

  /** On the local clock; Infinity if nothing is due. */
  get dueAt(): number {
    return this.#stop?.at ?? Math.min(this.#requestAt(), this.results?.dueAt ?? Infinity);
  }

  #requestAt(): number {
    const { isLeader, raft } = this.#member;
    if (!isLeader) return Infinity;
    const at = raft.log.lastIndex === this.#askedIndex ? this.#idleAt : this.#busyAt;
    return Math.max(at, this.results?.pausedUntil ?? 0);
  }

  /** Starts a comparison if one is due. Throws MemberStopped if this member has diverged. */
  runDue(at: number): void {
    if (at < this.dueAt) return;
    if (this.#stop !== null) {
      throw new MemberStopped(
        'STATE_DIVERGED',
        `at entry ${this.#stop.index} the state of member ${this.#member.id} differs from that of a majority of the voters.`,
      );
    }

    if (this.results !== null && at >= this.results.dueAt) this.results.step();
    if (at < this.#requestAt()) return;
    const { lastIndex } = this.#member.raft.log;
    this.#broadcast(lastIndex, { version: this.#version, digest: '' });
    this.#onRequest(lastIndex);
  }

  receive(message: StateDigest): void {
    const { from, index, version, digest } = message;
    if (message.isAccepted) this.dispute.onAccepted(from);
    if (digest === '') this.#onRequest(index);
    else if (this.results !== null) {
      const results = version === this.#version ? message.results : undefined;
      this.results.receive(from, results);
      if (results !== undefined) this.#note(from, index, message);
    } else if (haveOneShape(version, this.#version) && message.results === undefined)
      this.#note(from, index, message);
  }

  /** Followers keep the interval too, or a pause that costs the leader would repeat at once. */
  #onRequest(index: Index): void {
    const { state, now } = this.#member;
    const most = state.definition === undefined ? MAX_INCREMENTAL_INTERVAL : Infinity;
    const bytes = this.results === null ? state.size : 0;
    const interval = Math.min(Math.max(MIN_INTERVAL, Math.ceil(bytes / BYTES_PER_MS)), most);
    this.#busyAt = now + interval;
    this.#idleAt = now + Math.max(interval, IDLE_INTERVAL);
    // An idle cluster asks for the same index again, and a member may have died since it answered.
    const isRepeat = index === this.#askedIndex;
    if (isRepeat && (this.#hasRows || this.results !== null)) this.#rounds.delete(index);
    this.#askedIndex = index;
    this.dispute.onRequest();
    // Code that is not deterministic cannot rebuild this state from the log, and the operator may
    // yet choose it.
    if (state.isDisputed && this.#replay !== null) this.#snapshots.saveAt(state.index);
    if (state.isWrong) this.#hurry();
    if (state.isSuspended && state.disk?.isCorrupt) this.#send(index, NO_DIGEST);
    else this.#await(index);
  }

  /** An earlier index stays awaited, or a member that always lags would never answer. */
  #await(index: Index): void {
    const { state } = this.#member;
    const isAwaiting = this.awaitedIndex > state.index && this.awaitedIndex < index;
    if (index < state.index || isAwaiting) return;
    this.awaitedIndex = index;
    if (index === state.index && this.#snapshots.isReady && !state.isHeld) this.report();
  }

  /** Lets a disputed state serve, and tells the others before any of them can have copied it. */
  accept(): void {
    if (!this.dispute.accept()) return;
    this.#await(this.#member.state.index);
    // A replay of the entries so far might give yet another state.
    this.#snapshots.compaction.dropApplied();
    this.#snapshots.takeIfDue();
  }

  /** Called when a snapshot has replaced the state. `isFetched`: the state was a wrong one. */
  onRestored(isFetched: boolean): void {
    const { id, state } = this.#member;
    this.results?.onRestored(isFetched);
    // The digests of a disputed state say nothing about the one that has replaced it.
    if (state.isDisputed) for (const round of this.#rounds.values()) round.delete(id);
    if (this.awaitedIndex > 0 && this.awaitedIndex === state.index) this.report();
  }

  /** Computes and sends the digest. Called when the awaited index is the applied one. */
  report(): void {
    const { state } = this.#member;
    const index = this.awaitedIndex;
    this.awaitedIndex = 0;
    // After a jump the state is at another index than its entry.
    if (index !== state.index) return;
    if (this.results !== null) {
      this.results.begin();
      return;
    }
    const own = comparableDigest(this.#machine, state);
    if (own === null) return;

    this.#replay?.noteState(index, this.#version, own.lo);
    this.#send(index, hexOf(own.hi) + hexOf(own.lo));
  }

  #send(index: Index, digest: string): void {
    const check = this.#repair?.status ?? 'passed';
    const report = { version: this.#version, digest, ...(this.#hasRows && { check }) };
    this.#broadcast(index, report);
    this.#note(this.#member.id, index, report);
  }

  #broadcast(index: Index, report: Report): void {
    const { id: from, raft, transport } = this.#member;
    for (const { id: to } of raft.configuration.members) {
      if (to === from || !this.#peers.isConnected(to)) continue;
      const isAccepted =
        this.dispute.isAccepted && report.digest !== '' && report.check !== 'failed';
      const results = report.digest === '' ? null : this.results;
      if (results?.reaches(to) === false) continue;
      const isOutvoted = this.#differences.get(to)?.isOutvoted === true;
      const message = {
        type: 'StateDigest',
        from,
        to,
        term: 0,
        index,
        ...report,
        ...(results && { results: results.reportFor(to, index, isOutvoted) }),
      } as const;
      transport.send(isAccepted ? { ...message, isAccepted } : message);
    }
  }

  #note(id: MemberId, index: Index, report: Report): void {
    const round = this.#rounds.get(index) ?? new Map<MemberId, Report>();
    // An idle cluster repeats its index, and the other reports may be of members that have stopped.
    const isRepeat = id === this.#member.id && round.has(id);
    this.#rounds.set(index, round.set(id, report));
    if (this.#rounds.size > KEPT_ROUNDS) this.#rounds.delete(Math.min(...this.#rounds.keys()));

    const { id: self, raft } = this.#member;
    if (report.check === 'failed' && id !== self) this.#corrupt.add(id);
    else this.#corrupt.delete(id);
    const own = round.get(self);
    this.#replacement.onDigest(id, report);
    if (own?.check === 'failed') this.#repair!.onRound(round);
    else if (own !== undefined && this.#repair?.status !== 'failed') {
      const counted = this.results?.review(index, round) ?? round;
      this.dispute.onReport(isRepeat || !counted.has(id) ? null : id, index, counted);
      this.#compare(index, counted, own);
    }
    if (this.dispute.isOpen || this.results?.needsSnapshot) this.#hurry();
    if (!this.#hasRows) return;

    const differs = this.differences.length > 0;
    if (differs || report.check === 'failed') this.#hurry();
    const isAnyCorrupt = [...this.#corrupt].some((other) => memberOf(raft.configuration, other));
    if (differs || isAnyCorrupt) this.#repair?.checkNow();
    else this.#repair?.onAgreement();
  }

  #compare(index: Index, round: Round, report: Report): void {
    const { id: self, raft, now, config } = this.#member;
    const own = report.digest;
    // Members that agree only by their results have different digests, so they tell of a majority.
    const majority =
      majorityIn(round, raft.configuration, (one) => this.#counts(one)) ??
      [...round.values()].find((one) => one.results?.isOutvoted && one.digest !== own)?.digest ??
      null;
    for (const [other, its] of round) {
      if (other === self || index < (this.#differences.get(other)?.index ?? 0)) continue;
      if (its.check === 'failed') this.#differences.delete(other);
      else if (its.digest === own) {
        this.#differences.delete(other);
        this.agreedIndex = Math.max(this.agreedIndex, index);
      } else {
        const isOutvoted =
          majority === own && this.#counts(its) && (this.results?.differsFrom(other) ?? true);
        const isChecking = its.check === 'unchecked' || report.check === 'unchecked';
        this.#differences.set(other, {
          id: other,
          index,
          isOutvoted,
          ...(isChecking && { isChecking }),
        });
      }
    }
    const isOutvoted = majority !== null && majority !== own && this.#counts(report);
    if (!isOutvoted || this.#replacement.source !== 0 || this.dispute.isChosen(round, majority))
      return;
    this.dispute.condemn(index);
    // Not at once, so that the others still get its digest, and can name it.
    this.#stop ??= { at: now + config.heartbeatInterval, index };
  }

  /** Makes the next comparison due soon, since a repair or a verdict waits for it. */
  #hurry(): void {
    const at = this.#member.now + MIN_INTERVAL;
    this.#busyAt = Math.min(this.#busyAt, at);
    this.#idleAt = Math.min(this.#idleAt, at);
  }

  /** Tells the others, so that they check their rows. */
  onCorruption(): void {
    this.#differences.clear();
    this.#send(this.#member.state.index, NO_DIGEST);
  }

  /** Only members with the same code count: other code of a class may mean another digest. */
  #counts({ version, check }: Report): boolean {
    return version === this.#version && (!this.#hasRows || check === 'passed');
  }
}
