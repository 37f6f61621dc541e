/**
 * Decides when a member takes a snapshot, and when it tries again. `OwnSnapshots` writes the bytes.
 *
 * With the state on disk, the log is compacted to the saved rows and no snapshot bytes are written.
 * Those for followers are generated from the rows.
 */
import type { Index, SnapshotMetadata } from '../../../core/src/index.ts';
import { SnapshotRefused } from '../contract/stopped.ts';
import type { Member } from '../member.ts';
import type { IndexJump } from '../membership/index-jump.ts';
import type { Compaction } from './compaction.ts';
import type { SnapshotLoader } from './loader.ts';
import type { LatePieces, OwnSnapshots } from './own-snapshots.ts';
import type { SnapshotSender } from './sender.ts';

const RETRY_REFUSED_MS = 10_000;

/** The parts of a member that can need a snapshot. */
interface Needs {
  readonly jump: IndexJump;
  readonly sender: SnapshotSender;
  readonly loader: SnapshotLoader;
  readonly compaction: Compaction;
}

export class SnapshotTaker {
  /** True if the core asked for a snapshot and none has been taken since. */
  isWanted = false;
  /** When to try a snapshot that must not wait for further entries, on the local clock. */
  retryAt = Infinity;
  /** A snapshot is due as soon as the state has reached this index. */
  savedAt: Index = 0;
  /** True while the snapshot being taken is one that is to replace the state. */
  isCopying = false;
  readonly #member: Member;
  readonly #own: OwnSnapshots;
  readonly #jump: IndexJump;
  readonly #sender: SnapshotSender;
  readonly #loader: SnapshotLoader;
  readonly #compaction: Compaction;
  /** Whether the machine has refused the latest snapshot. */
  #isRefused = false;
  /**
   * The index up to which the rows must be saved before the next snapshot, or 0 (state on disk
   * only).
   */
  #awaitedIndex: Index = 0;

  constructor(member: Member, own: OwnSnapshots, { jump, sender, loader, compaction }: Needs) {
    this.#member = member;
    this.#own = own;
    this.#jump = jump;
    this.#sender = sender;
    this.#loader = loader;
    this.#compaction = compaction;
  }

  get isTaking(): boolean {
    return this.#own.isTaking || this.#awaitedIndex > 0;
  }

  /** Changes whenever bytes of a snapshot were taken, or rows were saved for one. */
  get progress(): string {
    const saved = this.#awaitedIndex > 0 && this.#member.state.disk!.rows.scanProgress;
    return `${this.#own.progress} ${saved}`;
  }

  /**
   * Takes a snapshot if the policy says so, or if the core asked for one and entries were applied
   * since the last. The state must be ready.
   */
  takeIfDue(): void {
    if (this.isTaking || (this.#isRefused && this.retryAt < Infinity)) return;
    const { state } = this.#member;

    if (this.#jump.isPending) {
      // A start knows by the entries that the jump is still to come, so they stay if they can.
      if (this.#member.isAheadOfLog || this.#sender.needsBytes || this.isWanted) this.take();
      return;
    }

    const hasNewEntries =
      state.isComplete && state.index > (this.#own.base?.lastIncludedIndex ?? 0);
    // The log is compacted to rows without writing the state.
    const isDue = this.isWanted || this.#own.isDue(state.disk === null ? state.size : 0);
    const isNeeded =
      this.#sender.needsBytes || this.#loader.hasLeftoverRows || this.#isReplacedByRows();
    if ((hasNewEntries && isDue) || isNeeded || this.#isOwed()) this.take();
  }

  /** Whether the state has reached `index`, or the end of a log cut since, and no snapshot has. */
  lacks(index: Index): boolean {
    const { state, raft } = this.#member;
    const saved = this.#own.base?.lastIncludedIndex ?? 0;
    if (index <= saved) return false;
    const reachable = Math.min(index, raft.log.lastIndex);
    return state.isComplete && saved < reachable && reachable <= state.index;
  }

  /** Whether the state is to be saved, or entries are to leave the log. */
  #isOwed(): boolean {
    const { isComplete } = this.#member.state;
    return this.lacks(this.savedAt) || (isComplete && this.#compaction.needsSnapshot);
  }

  /**
   * Whether the store still has the bytes of a snapshot although the rows hold the state. A start
   * would verify those bytes, which takes long for gigabytes.
   */
  #isReplacedByRows(): boolean {
    const { base } = this.#own;
    const { disk, isComplete } = this.#member.state;
    if (disk === null || !isComplete || base === null) return false;
    if (this.#own.hasInherited) return true;
    return base.size > 0 && this.#own.rowsOf(base.id) === undefined;
  }

  /** Takes a snapshot. The caller has checked that the state is ready and none is being taken. */
  take(): void {
    const { disk, index } = this.#member.state;
    if (disk !== null && !disk.isSaved(index)) {
      this.#awaitedIndex = index;
      disk.hurry();
    } else this.#begin();
  }

  #begin(): void {
    const { state, now } = this.#member;
    const keep = this.#compaction.plan();
    try {
      this.#own.begin(state, keep, state.disk === null || this.#sender.needsBytes);
      this.#isRefused = false;
    } catch (thrown) {
      if (!(thrown instanceof SnapshotRefused)) throw thrown;
      // A later command may remove the value that cannot be stored.
      this.#isRefused = true;
      this.isWanted = true;
      this.retryAt = now + RETRY_REFUSED_MS;
    }
  }

  /** Called when a write of rows is durable. */
  saved(): void {
    const disk = this.#member.state.disk!;
    if (this.#awaitedIndex === 0 || disk.saved === null) return;
    if (disk.saved.snapshot.lastIncludedIndex < this.#awaitedIndex) {
      disk.hurry();
      return;
    }
    this.#awaitedIndex = 0;
    this.#begin();
  }

  /** Begins to store the pieces of a snapshot that is to replace the state. */
  copy(snapshot: SnapshotMetadata, pieces: () => LatePieces): void {
    this.isCopying = true;
    this.#own.beginCopy(snapshot, pieces(), this.#compaction.plan());
  }

  /** Abandons a copy, unless it is already being sealed. */
  stopCopying(): void {
    if (!this.isCopying || this.#own.isSealing) return;
    this.#own.abandon();
    this.isCopying = false;
  }

  /** Abandons the snapshot being taken. Returns whether there was one. */
  abandon(): boolean {
    this.isCopying = false;
    const wasAwaited = this.#awaitedIndex > 0;
    this.#awaitedIndex = 0;
    return this.#own.abandon() || wasAwaited;
  }

  /** Called when the snapshot being taken could not be stored. */
  failed(): void {
    const { isAheadOfLog, now, config } = this.#member;
    this.isCopying = false;
    const isAwaited = this.isWanted || this.#sender.needsBytes || this.#isOwed();
    if (isAwaited || isAheadOfLog || this.#isReplacedByRows())
      this.retryAt = now + config.electionTimeoutMax;
  }
}
