/**
 * Compares the members of a class that has no `digest`. Its snapshot is too costly to hash in every
 * round, and equal states need not have equal snapshots. Its results are hashed anyway
 * (replay-check.ts), but an edited helper may rightly change them. So two members count as
 * different only if both differ: first the results of entries that both processes have applied with
 * equal code, and then their snapshots at one index. state-comparison.ts decides what follows.
 */
import { type Index, type MemberId, memberOf } from '../../../core/src/index.ts';
import type { ResultReport } from '../contract/messages.ts';
import type { Member } from '../member.ts';
import type { KnownPeers } from '../membership/known-peers.ts';
import { COMPARED_ENTRIES, ResultHistory } from './result-history.ts';
import { NO_DIGEST, type Report, type Round } from './rounds.ts';
import { SnapshotHash } from './snapshot-hash.ts';

/** The ms between two steps of hashing a snapshot. */
const STEP_INTERVAL = 4;
/**
 * The next round waits 1 ms for so many hashed values, of which a member hashes about 5000 in a ms.
 * The short pause lets all members finish, and the long one follows snapshots that were equal.
 */
const VALUES_PER_MS_OF_PAUSE = { short: 1000, long: 100 };

/** What is known of this member and one other. */
interface Pair {
  /** Entries up to this one do not count: one of the two has not applied them, or they were harmless. */
  since: Index;
  /** The last index at which their snapshots were equal. */
  equalAt: Index;
  /** Their results up to this index have differed. It counts only if it is above `since`. */
  differedAt: Index;
  isDoubted: boolean;
}

export class ResultComparison {
  readonly history = new ResultHistory();
  /** When to hash the next chunks of a snapshot, on the local clock. */
  dueAt = Infinity;
  /** No round should begin before this time, since some member has hashed a large snapshot. */
  pausedUntil = 0;
  readonly #member: Member;
  readonly #peers: KnownPeers;
  readonly #onDigest: (index: Index, digest: string) => void;
  readonly #pairs = new Map<MemberId, Pair>();
  #hashing: { readonly index: Index; readonly hash: SnapshotHash } | null = null;
  /** The pause that this member's report asks for, and its next one will. */
  #pause = 0;
  #nextPause = 0;
  /** The size of the snapshot that it has hashed last. */
  #values = 0;
  /** Whether another member's state has replaced this one in the current dispute. */
  #isReplaced = false;

  /** `onDigest` gets the hash of this member's snapshot, or NO_DIGEST if none was needed. */
  constructor(member: Member, peers: KnownPeers, onDigest: (index: Index, digest: string) => void) {
    this.#member = member;
    this.#peers = peers;
    this.#onDigest = onDigest;
  }

  /** Whether snapshots must decide between this member and another one. */
  get needsSnapshot(): boolean {
    const { configuration } = this.#member.raft;
    for (const [id, pair] of this.#pairs) {
      if (!memberOf(configuration, id)) this.#pairs.delete(id);
      else if (this.reaches(id) && this.#isSuspected(pair)) return true;
    }
    return this.#isDoubted();
  }

  /** A member of 0.10.0, which announces no identity, would refuse a report of results. */
  reaches(id: MemberId): boolean {
    return this.#peers.isConnected(id) && this.#peers.get(id)?.machineIdentity !== undefined;
  }

  /** A dispute outlasts a restart, which forgets the results. So only snapshots can end it. */
  #isDoubted(): boolean {
    return this.#member.state.isDisputed && !this.#isReplaced;
  }

  #isSuspected(pair: Pair): boolean {
    const hasDiffered = pair.differedAt > Math.max(pair.since, this.history.since);
    return hasDiffered || pair.isDoubted || this.#isDoubted();
  }

  /** Called when a snapshot has replaced the state. `isFetched`: it came from a chosen member. */
  onRestored(isFetched: boolean): void {
    this.#abandon();
    this.history.restart(this.#member.state.index);
    this.#isReplaced ||= isFetched;
  }

  // --- this member's report

  /** Begins the report on the current state, unless an earlier one is unfinished. */
  begin(): void {
    if (this.#hashing !== null) return;
    const { state } = this.#member;
    this.history.moveTo(state.index);
    this.#isReplaced &&= state.isDisputed;
    this.#askForPause(this.#nextPause);
    this.#nextPause = 0;
    const chunks = this.needsSnapshot ? this.#openSnapshot() : null;
    if (chunks === null) this.#onDigest(state.index, NO_DIGEST);
    else {
      this.#hashing = { index: state.index, hash: new SnapshotHash(chunks) };
      this.step();
    }
  }

  step(): void {
    const { now } = this.#member;
    const { index, hash } = this.#hashing!;
    let digest: string | null = NO_DIGEST;
    try {
      digest = hash.step();
    } catch {
      // Looking at a state must not stop its member.
      this.#abandon();
    }
    this.dueAt = digest === null ? now + STEP_INTERVAL : Infinity;
    if (digest === null) return;
    this.#hashing = null;
    this.#values = hash.values;
    this.#askForPause(hash.values / VALUES_PER_MS_OF_PAUSE.short);
    this.#onDigest(index, digest);
  }

  #openSnapshot(): Iterator<unknown> | null {
    const { state } = this.#member;
    try {
      return state.disk === null ? state.openSnapshot() : null;
    } catch {
      return null;
    }
  }

  #abandon(): void {
    try {
      this.#hashing?.hash.abandon();
    } catch {
      // The next snapshot that the member needs reports a faulty class.
    }
    this.#hashing = null;
    this.dueAt = Infinity;
  }

  #askForPause(milliseconds: number): void {
    this.#pause = Math.floor(milliseconds);
    this.#pauseFor(this.#pause);
  }

  #pauseFor(milliseconds: number): void {
    this.pausedUntil = Math.max(this.pausedUntil, this.#member.now + milliseconds);
  }

  reportFor(id: MemberId, index: Index): ResultReport {
    const { equalAt, differedAt } = this.#pairWith(id);
    const since = Math.max(this.history.since, equalAt);
    const hash = this.history.hashOf(firstOf(since, index), index);
    return { since, hash, differedAt, isDoubted: this.#isDoubted(), pause: this.#pause };
  }

  // --- the reports of others

  /** `report` is undefined if the member runs other code, whose results say nothing. */
  receive(id: MemberId, report: ResultReport | undefined): void {
    if (report === undefined) {
      this.#pairs.delete(id);
      return;
    }
    const pair = this.#pairWith(id);
    pair.since = Math.max(report.since, pair.equalAt);
    pair.isDoubted = report.isDoubted;
    this.#noteDifference(pair, report.differedAt);
    this.#pauseFor(report.pause);
  }

  /**
   * Returns the round as it counts for this member, whose report it must have. A member whose results
   * have not differed has the same digest. Any other is left out unless both have hashed a snapshot.
   */
  review(index: Index, round: Round): Round {
    const { id: self } = this.#member;
    const own = round.get(self)!;
    const counted = new Map<MemberId, Report>([[self, own]]);
    for (const [id, report] of round) {
      const pair = this.#pairs.get(id);
      if (pair === undefined) continue;
      // Of two members, the one that has applied more entries can compare them.
      const { since, hash } = report.results!;
      const ownHash =
        since < pair.equalAt ? null : this.history.hashOf(firstOf(since, index), index);
      if (hash !== null && ownHash !== null && hash !== ownHash) this.#noteDifference(pair, index);

      if (!this.#isSuspected(pair)) counted.set(id, { ...report, digest: own.digest });
      else if (own.digest !== NO_DIGEST && report.digest !== NO_DIGEST) {
        counted.set(id, report);
        if (report.digest !== own.digest) continue;
        this.#nextPause = this.#values / VALUES_PER_MS_OF_PAUSE.long;
        pair.equalAt = Math.max(pair.equalAt, index);
        pair.since = Math.max(pair.since, index);
      }
    }
    return counted;
  }

  /** Keeps the earliest difference that counts, so that equal snapshots after it clear it. */
  #noteDifference(pair: Pair, index: Index): void {
    if (pair.differedAt <= Math.max(pair.since, this.history.since))
      pair.differedAt = Math.max(pair.differedAt, index);
  }

  #pairWith(id: MemberId): Pair {
    let pair = this.#pairs.get(id);
    if (pair === undefined) {
      pair = { since: 0, equalAt: 0, differedAt: 0, isDoubted: false };
      this.#pairs.set(id, pair);
    }
    return pair;
  }
}

/** The entry after which the compared ones begin. */
const firstOf = (since: Index, index: Index): Index => Math.max(since, index - COMPARED_ENTRIES);
