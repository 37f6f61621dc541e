/**
 * Compares the members of a class that has no `digest`. Its snapshot is too costly to hash in every
 * round, and equal states need not have equal snapshots. Its results are hashed anyway
 * (replay-check.ts), but an edited helper may rightly change them. So two members count as
 * different only if both differ: first the results of entries that both processes have applied with
 * equal code, and then their snapshots at one index. The other members then hash theirs too, to
 * take a side. state-comparison.ts decides what follows.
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
/** The next round waits 1 ms for so many hashed values, so that all finish. 5000 take about 1 ms. */
const VALUES_PER_MS_OF_PAUSE = 1000;
/** After equal snapshots, the next one waits 1 ms for so many values. The rounds go on. */
const VALUES_PER_MS_OF_REST = 100;
/** In ms. A difference that is not harmless waits this long too. */
const MAX_REST = 30_000;

/** What is known of this member and one other. */
interface Pair {
  /** Entries up to this one do not count: one of the two has not applied them, or they were harmless. */
  since: Index;
  /** The last index at which their snapshots were equal. */
  equalAt: Index;
  /** Their results up to this index have differed. It counts only if it is above `since`. */
  differedAt: Index;
  /** From the other member's last report. */
  isDoubted: boolean;
  differsFrom: readonly MemberId[];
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
  readonly #warnedOf = new Set<MemberId>();
  #hashing: { readonly index: Index; readonly hash: SnapshotHash } | null = null;
  /** The pause that this member's report asks for. */
  #pause = 0;
  /** No snapshot is hashed before this time, since the last ones were equal. */
  #restsUntil = 0;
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

  /** Whether snapshots must decide between two members, of which this one need not be one. */
  get needsSnapshot(): boolean {
    const { configuration } = this.#member.raft;
    for (const [id, { isDoubted, differsFrom }] of this.#pairs) {
      if (!memberOf(configuration, id)) this.#pairs.delete(id);
      else if (this.reaches(id)) {
        if (isDoubted || this.differsFrom(id)) return true;
        if (differsFrom.some((other) => this.reaches(other))) return true;
      }
    }
    return this.#isDoubted();
  }

  /** Whether that member's results have differed from this one's since their snapshots were equal. */
  differsFrom(id: MemberId): boolean {
    const pair = this.#pairs.get(id);
    return pair !== undefined && pair.differedAt > Math.max(pair.since, this.history.since);
  }

  #differing(): MemberId[] {
    return [...this.#pairs.keys()].filter((id) => this.differsFrom(id));
  }

  /** A member of 0.10.0, which announces no identity, would refuse a report of results. */
  reaches(id: MemberId): boolean {
    return this.#peers.isConnected(id) && this.#peers.get(id)?.machineIdentity !== undefined;
  }

  /** A dispute outlasts a restart, which forgets the results. So it needs snapshots. */
  #isDoubted(): boolean {
    return this.#member.state.isDisputed && !this.#isReplaced;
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
    const { state, now } = this.#member;
    this.history.moveTo(state.index);
    this.#isReplaced &&= state.isDisputed;
    this.#pause = 0;
    const chunks = this.needsSnapshot && now >= this.#restsUntil ? this.#openSnapshot() : null;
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
    this.#pause = Math.floor(hash.values / VALUES_PER_MS_OF_PAUSE);
    this.#pauseFor(this.#pause);
    this.#onDigest(index, digest);
  }

  #openSnapshot(): Iterator<unknown> | null {
    try {
      return this.#member.state.openSnapshot();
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

  #pauseFor(milliseconds: number): void {
    this.pausedUntil = Math.max(this.pausedUntil, this.#member.now + milliseconds);
  }

  reportFor(id: MemberId, index: Index, isOutvoted: boolean): ResultReport {
    const { equalAt, differedAt } = this.#pairWith(id);
    const since = Math.max(this.history.since, equalAt);
    const hash = this.history.hashOf(firstOf(since, index), index);
    const [differsFrom, isDoubted] = [this.#differing(), this.#isDoubted()];
    return { since, hash, differedAt, differsFrom, isDoubted, isOutvoted, pause: this.#pause };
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
    pair.differsFrom = report.differsFrom;
    this.#noteDifference(pair, report.differedAt);
    this.#pauseFor(report.pause);
  }

  /**
   * Returns the round as it counts for this member, whose report it must have. A member that sides
   * with this one has its digest, and one that has no say is left out.
   */
  review(index: Index, round: Round): Round {
    const { id: self } = this.#member;
    const own = round.get(self)!;
    const others = [...round].filter(([id]) => this.#pairs.has(id));
    for (const [id, { results }] of others) {
      const pair = this.#pairs.get(id)!;
      this.#compareResults(pair, index, results!);
      if (!haveOneState(self, id, round)) continue;
      if (this.differsFrom(id) && !this.#warnedOf.has(id)) {
        this.#warnedOf.add(id);
        this.#member.tracer?.onOnlyResultsDiffer?.(id);
      }
      pair.equalAt = Math.max(pair.equalAt, index);
      pair.since = Math.max(pair.since, index);
    }
    this.#restIfEqual(round, own);

    const rivals = this.#differing().filter((id) => round.has(id) || this.reaches(id));
    const isOfRival = (digest: string): boolean =>
      rivals.some((id) => round.get(id)?.digest === digest);
    const counted = new Map<MemberId, Report>([[self, own]]);
    for (const [id, report] of others) {
      const { digest } = report;
      const haveHashed = own.digest !== NO_DIGEST && digest !== NO_DIGEST;
      if (haveHashed && (digest === own.digest || isOfRival(digest))) counted.set(id, report);
      else if (this.#sidesByResults(report.results!, rivals) && !rivals.includes(id))
        counted.set(id, { ...report, digest: own.digest });
      // A disputed state has nothing to lose, and must find the one that is to replace it.
      else if (haveHashed && this.#isDoubted()) counted.set(id, report);
    }
    return counted;
  }

  /** Of two members, the one that has applied more entries can compare them. */
  #compareResults(pair: Pair, index: Index, { since, hash }: ResultReport): void {
    const ownHash = since < pair.equalAt ? null : this.history.hashOf(firstOf(since, index), index);
    if (hash !== null && ownHash !== null && hash !== ownHash) this.#noteDifference(pair, index);
  }

  /**
   * Whether a member whose results have not differed from this one's has its state. That may only
   * mean that it has not applied the entries in question, so it must differ from the rivals too.
   */
  #sidesByResults({ differsFrom, isDoubted }: ResultReport, rivals: readonly MemberId[]): boolean {
    if (rivals.length === 0) return !isDoubted && !this.#isDoubted();
    return rivals.every((id) => differsFrom.includes(id));
  }

  /** The hash of one member ends the rest of the others, so that all hash in the next round. */
  #restIfEqual(round: Round, own: Report): void {
    const hashed = [...round.values()].filter(({ digest }) => digest !== NO_DIGEST);
    const rest = Math.min(this.#values / VALUES_PER_MS_OF_REST, MAX_REST);
    if (hashed.some(({ digest }) => digest !== own.digest)) this.#restsUntil = 0;
    else if (hashed.length > 1) this.#restsUntil = this.#member.now + rest;
  }

  /** Keeps the earliest difference that counts, so that equal snapshots after it clear it. */
  #noteDifference(pair: Pair, index: Index): void {
    if (pair.differedAt <= Math.max(pair.since, this.history.since))
      pair.differedAt = Math.max(pair.differedAt, index);
  }

  #pairWith(id: MemberId): Pair {
    let pair = this.#pairs.get(id);
    if (pair === undefined) {
      pair = { since: 0, equalAt: 0, differedAt: 0, isDoubted: false, differsFrom: [] };
      this.#pairs.set(id, pair);
    }
    return pair;
  }
}

/**
 * Whether the snapshots of a round show two members to have one state. They do if they are equal.
 * They also do if a third member has the snapshot of one and the results of the other, but not the
 * results of the first: then the results differ whatever the state is.
 */
function haveOneState(one: MemberId, other: MemberId, round: Round): boolean {
  const digestOf = (id: MemberId): string => round.get(id)!.digest;
  if (digestOf(one) === NO_DIGEST || digestOf(other) === NO_DIGEST) return false;
  if (digestOf(one) === digestOf(other)) return true;
  return [...round].some(([id, { digest, results }]) => {
    const differing = [one, other].filter((each) => results?.differsFrom.includes(each));
    const isThird = id !== one && id !== other;
    return isThird && differing.length === 1 && digest === digestOf(differing[0]!);
  });
}

/** The entry after which the compared ones begin. */
const firstOf = (since: Index, index: Index): Index => Math.max(since, index - COMPARED_ENTRIES);
