/**
 * Replaces a wrong state with that of another member. The member stops applying entries, fetches a
 * snapshot, and stores it. Only then is the state replaced. It keeps its log and its vote
 * throughout, so any number of members can do this at once.
 */
import type { InstallSnapshot, MemberId } from '../../../core/src/index.ts';
import type { Member } from '../member.ts';
import type { IndexJump } from '../membership/index-jump.ts';
import { FetchedSnapshot } from '../snapshots/fetched-snapshot.ts';
import type { Snapshots } from '../snapshots/snapshots.ts';
import type { Report } from './rounds.ts';

/** A source is given up after this many ms without a chunk or a digest. */
const SOURCE_TIMEOUT = 30_000;
/**
 * A source that answers may still be unable to take a snapshot, while the log grows here. It has
 * this many ms for each chunk, and twice as many at each new attempt, since the state may be large.
 */
const CHUNK_TIMEOUT = 600_000;
/** The pause after a failed attempt doubles up to this many ms. An attempt can fill the disk. */
const MAX_RETRY_DELAY = 600_000;

export class Replacement {
  /** Called when entries can be applied again, although the state was not replaced. */
  onResumed: () => void = () => {};
  /** Called when an attempt is over, and when any other snapshot has replaced the state. */
  onEnded: () => void = () => {};
  /** The member whose state is replacing this one, or 0. It is this one in `beginOwn`. */
  source: MemberId = 0;
  readonly #member: Member;
  readonly #snapshots: Snapshots;
  readonly #jump: IndexJump;
  #fetch: FetchedSnapshot | null = null;
  #rebuild: (() => void) | null = null;
  #heardAt = 0;
  #chunkAt = 0;
  /** It doubles with each failed attempt. */
  #backoff = 1;
  #retryAt = 0;
  /** When to look at the progress, on the local clock. */
  #pollAt = Infinity;

  constructor(member: Member, snapshots: Snapshots, jump: IndexJump) {
    this.#member = member;
    this.#snapshots = snapshots;
    this.#jump = jump;
  }

  get dueAt(): number {
    return Math.min(this.#pollAt, this.#fetch?.dueAt ?? Infinity);
  }

  /**
   * Begins to fetch the state of `source`, and returns whether it has. A leader does not, since it
   * must apply entries while others fetch. It hands over as soon as another voter is fit.
   */
  begin(source: MemberId): boolean {
    const { isLeader, now } = this.#member;
    if (this.source !== 0 || this.#jump.isPending || isLeader || now < this.#retryAt) return false;
    this.#suspend(source);
    this.#fetch = new FetchedSnapshot(this.#member, source);
    this.#fetch.ask();
    return true;
  }

  /** Suspends the state, and calls `rebuild` until that has replaced the state or given up. */
  beginOwn(rebuild: () => void): void {
    this.#suspend(this.#member.id);
    this.#rebuild = rebuild;
  }

  onDigest(from: MemberId, { check }: Report): void {
    if (from !== this.#fetch?.source) return;
    if (check === 'failed') this.giveUp();
    else this.#heardAt = this.#member.now;
  }

  /** Takes a chunk that was fetched. */
  receive(chunk: InstallSnapshot): void {
    const fetch = this.#fetch;
    if (fetch?.source !== chunk.from) return;
    const { raft, state, now } = this.#member;
    const { snapshot } = chunk;
    if (fetch.snapshot === null) {
      // The log must hold the entries after the snapshot, and the state must not go back.
      const index = snapshot.lastIncludedIndex;
      const fits = state.isSuspended && index >= state.index && index <= raft.deliveredIndex;
      if (!fits || chunk.offset !== 0 || snapshot.size === 0) return;
      this.#snapshots.replaceState(snapshot, () => Object.assign(fetch, { snapshot }));
    }
    this.#heardAt = now;
    if (fetch.snapshot === null) return;
    this.#chunkAt = now;
    // Another snapshot means that the source no longer has the one that was begun.
    const isNewer = snapshot.lastIncludedIndex >= fetch.snapshot.lastIncludedIndex;
    if (snapshot.id === fetch.snapshot.id ? !fetch.take(chunk) : isNewer) this.giveUp();
  }

  runDue(at: number): void {
    if (at < this.dueAt) return;
    const { isLeader, config, state } = this.#member;
    this.#pollAt = at + config.heartbeatInterval;
    const fetch = this.#fetch;
    const isLoading = this.#snapshots.loader.reading !== null || state.disk?.saved === null;
    if (isLoading) this.#fetch = null;
    else if (this.#rebuild !== null) this.#rebuild();
    else if (fetch === null) this.giveUp();
    else {
      const hasFailed = fetch.snapshot !== null && !this.#snapshots.isReplacing;
      const isLate =
        at - this.#heardAt > SOURCE_TIMEOUT || at - this.#chunkAt > CHUNK_TIMEOUT * this.#backoff;
      if (hasFailed || isLeader || isLate) this.giveUp();
      else if (fetch.dueAt <= at) fetch.ask();
    }
  }

  #suspend(source: MemberId): void {
    const { state, now } = this.#member;
    this.source = source;
    this.#heardAt = now;
    this.#chunkAt = now;
    this.#pollAt = now;
    state.awaitsRepair = true;
  }

  /** Goes on applying entries to the wrong state. A later round of digests begins the next attempt. */
  giveUp(): void {
    this.#fetch = null;
    if (!this.#snapshots.keepState()) return;
    const { now, config } = this.#member;
    const backoff = 2 * this.#backoff;
    this.end();
    this.#backoff = backoff;
    this.#retryAt = now + Math.min(config.electionTimeoutMax * backoff, MAX_RETRY_DELAY);
    this.onResumed();
  }

  /** Call this when a snapshot has replaced the state, wherever that came from. */
  end(): void {
    this.#fetch = null;
    this.#rebuild = null;
    this.source = 0;
    this.#backoff = 1;
    this.#pollAt = Infinity;
    this.#member.state.awaitsRepair = false;
    this.onEnded();
  }
}
