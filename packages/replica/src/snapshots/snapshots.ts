/**
 * All snapshots of a member. One part takes them (taker.ts), one sends them (sender.ts), one
 * receives them (receiver.ts), one loads them (loader.ts), and one shortens the log
 * (compaction.ts). This class handles what concerns several parts, such as the store's completions.
 *
 * The state is *ready* unless a snapshot is about to replace it. It is not ready from boot until
 * the base snapshot is loaded, nor from the core's order to install a received snapshot until that
 * is loaded. Meanwhile committed entries wait, and the core continues.
 */
import type { Entry, Index, InstallSnapshot, SnapshotMetadata } from '../../../core/src/index.ts';
import type { FetchSnapshot } from '../contract/messages.ts';
import type { SnapshotPolicy } from '../contract/settings.ts';
import { writeFailed } from '../contract/stopped.ts';
import type { Member } from '../member.ts';
import type { IndexJump } from '../membership/index-jump.ts';
import { Compaction } from './compaction.ts';
import { SnapshotLoader } from './loader.ts';
import { type LatePieces, OwnSnapshots } from './own-snapshots.ts';
import { SnapshotReceiver } from './receiver.ts';
import { RETAIN_ELECTION_TIMEOUTS, SnapshotSender } from './sender.ts';
import { SnapshotTaker } from './taker.ts';
import { unreadable } from './transfer.ts';

/** Failures that concern only one snapshot, while the store continues to work (ports.ts). */
const SNAPSHOT_FAILURES: ReadonlySet<string> = new Set(['NO_SPACE', 'GAP', 'SNAPSHOT_INCOMPLETE']);

export class Snapshots {
  readonly taker: SnapshotTaker;
  readonly sender: SnapshotSender;
  readonly receiver: SnapshotReceiver;
  readonly loader: SnapshotLoader;
  readonly compaction: Compaction;
  readonly #member: Member;
  readonly #own: OwnSnapshots;
  /** The end of the log at a start that moves the state into memory, or 0. */
  #movedAt: Index = 0;

  constructor(
    member: Member,
    policy: SnapshotPolicy,
    boot: string,
    base: SnapshotMetadata | null,
    jump: IndexJump,
  ) {
    const { config, store, raft } = member;
    this.#member = member;
    this.#own = new OwnSnapshots(
      ...([policy, config.snapshotChunkBytes, store, boot, base, raft.log.firstIndex] as const),
      () => raft.neededAfter(this.#retainSince()),
      (snapshot) => this.#replaceLog(snapshot),
      () => member.state.isDisputed,
    );
    this.sender = new SnapshotSender(member, this.#own);
    this.receiver = new SnapshotReceiver(member, this.sender);
    this.compaction = new Compaction(member, policy, this.#own);
    this.loader = new SnapshotLoader(member, base);
    const { sender, loader, compaction } = this;
    this.taker = new SnapshotTaker(member, this.#own, { jump, sender, loader, compaction });
  }

  get isReady(): boolean {
    const { loader, receiver } = this;
    if (loader.isMoving || receiver.arriving.isUnderWay || this.#member.state.isSuspended)
      return false;
    return !receiver.isInstalling && loader.reading === null;
  }

  /** Whether a snapshot that replaces the state is being stored or loaded. */
  get isReplacing(): boolean {
    return this.taker.isCopying || this.receiver.isInstalling || this.loader.reading !== null;
  }

  /** Changes whenever bytes of a snapshot were taken or loaded. */
  get progress(): string {
    return `${this.taker.progress} ${this.loader.reading?.offset}`;
  }

  /** The newest durable snapshot. */
  get base(): SnapshotMetadata | null {
    return this.#own.base;
  }

  // --- reasons to take a snapshot

  /**
   * Takes over a stored snapshot that the rows have replaced. Its bytes can be deleted only after
   * another snapshot, which the first tick begins, since no entry may ever follow.
   */
  inherit(id: string): void {
    this.#own.inherit(id);
    this.taker.retryAt = this.#member.now;
  }

  /** Saves a disputed state once it has reached `index`, unless a snapshot has that entry already. */
  saveAt(index: Index): void {
    if (!this.#own.isDisputeOpen) return;
    this.taker.savedAt = index;
    this.takeIfDue();
  }

  /**
   * Ends a move of the state into memory. The store forgets the rows only when a snapshot has all
   * entries that the log has now, since the rows may have been saved at any of them.
   */
  endMove(): void {
    this.#movedAt = this.#member.raft.log.lastIndex;
    this.taker.savedAt = this.#movedAt;
  }

  /** Whether a move into memory waits only for this member's own snapshot. */
  get isEndingMove(): boolean {
    const { state, raft } = this.#member;
    const isApplied =
      state.isComplete && state.index >= Math.min(this.#movedAt, raft.log.lastIndex);
    // The base may still be the one that stands for the rows.
    return this.taker.lacks(this.#movedAt) || (this.loader.hasLeftoverRows && isApplied);
  }

  noteApplied(entry: Entry): void {
    this.#own.noteApplied(entry.data.length);
    this.compaction.noteApplied(entry);
  }

  takeIfDue(): void {
    if (!this.isReady) return;
    this.compaction.unloadIfDue();
    this.taker.takeIfDue();
  }

  /**
   * Handles the core's request for space in the log, or for a snapshot for a lagging follower. The
   * core asks only once.
   */
  want(reason: 'bytes' | 'lagging follower'): void {
    if (reason !== 'bytes' || !this.compaction.makeRoom()) this.taker.isWanted = true;
    this.takeIfDue();
  }

  /** Sends a chunk for the core, once its bytes have been read. */
  send(message: InstallSnapshot): void {
    if (!this.sender.send(message)) this.takeIfDue();
  }

  /** Sends a chunk to a member that replaces its state. */
  serve(request: FetchSnapshot): void {
    if (this.isReady && !this.sender.serve(request)) this.takeIfDue();
  }

  /**
   * When to try a snapshot that must not wait for further entries, or to release views, on the
   * local clock.
   */
  get dueAt(): number {
    return Math.min(this.taker.retryAt, this.sender.dueAt);
  }

  runDue(at: number): void {
    if (this.sender.dueAt <= at) this.sender.releaseUnused();
    if (this.taker.retryAt <= at) this.taker.retryAt = Infinity;
    this.takeIfDue();
  }

  // --- replacing the state or the log

  /**
   * Stores a snapshot at a committed index, and replaces the state with it once it is durable. The
   * log stays as it is. The state must be suspended at that index or before it. Returns false if
   * another snapshot is under way.
   */
  replaceState(snapshot: SnapshotMetadata, pieces: () => LatePieces): boolean {
    if (this.taker.isTaking || this.isReplacing) return false;
    this.taker.copy(snapshot, pieces);
    return true;
  }

  /** Called when a snapshot has replaced the state. The core must learn of a copy in memory. */
  restored(): void {
    const { base } = this.#own;
    const { raft, state } = this.#member;
    if (state.disk === null && base !== null && base.id !== raft.snapshot?.id)
      this.compaction.compactTo(base);
  }

  /** Undoes `replaceState`. Returns false if it is too late: the log may have been compacted. */
  keepState(): boolean {
    this.taker.stopCopying();
    return !this.isReplacing;
  }

  /**
   * Begins to install a received snapshot. Returns true if this abandons the snapshot being taken.
   */
  install(seq: number, snapshot: SnapshotMetadata): boolean {
    this.receiver.install(seq, snapshot);
    this.sender.forgetWaiting();
    return this.taker.abandon();
  }

  /**
   * Hands a local snapshot to the core if it is beyond the end of the log. Returns whether it was.
   */
  #replaceLog(snapshot: SnapshotMetadata): boolean {
    const { raft, now } = this.#member;
    if (snapshot.lastIncludedIndex <= raft.log.lastIndex) return false;
    this.receiver.end();
    this.#member.put({ type: 'Compact', at: now, snapshot, keep: 0, replacesLog: true });
    return true;
  }

  // --- completions of the store

  /** Called when a write of rows is durable. */
  saved(): void {
    this.loader.readNext();
    this.receiver.arriving.continue();
    this.taker.saved();
  }

  /**
   * Called when writes up to `seq` are durable. If they include an installation, starts loading the
   * snapshot. Returns true if it has already replaced the state.
   */
  persisted(seq: number): boolean {
    const snapshot = this.receiver.persisted(seq);
    if (snapshot === null) return false;
    this.taker.isWanted = false;

    // The rows hold an older state.
    this.loader.stopMoving();
    this.#own.installed(snapshot, this.#retainSince());

    // After a jump the state is there already.
    if (snapshot.lastIncludedIndex === this.#member.state.index) return true;
    if (snapshot.size > 0) {
      this.loader.load(snapshot);
      return false;
    }
    this.receiver.arriving.adopt(snapshot);
    this.loader.noteRestored(snapshot);
    return true;
  }

  written(id: string, offset: number): void {
    this.#own.written(id);
    this.receiver.written(id, offset);
  }

  /**
   * Lets the core compact its log to a sealed snapshot. Returns null if that had been abandoned.
   */
  sealed(id: string): SnapshotMetadata | null {
    const snapshot = this.#own.sealed(id, this.#retainSince());
    if (snapshot === null) return null;
    if (this.taker.isCopying) {
      this.taker.isCopying = false;
      this.#own.installed(snapshot, this.#retainSince());
      this.loader.load(snapshot);
      return snapshot;
    }
    this.taker.isWanted = false;
    this.compaction.compactTo(snapshot);
    if (snapshot.size > 0) this.#onBytesSealed();
    if (this.#member.isAheadOfLog) this.takeIfDue();
    return snapshot;
  }

  /**
   * Called when a snapshot with bytes is durable. Waiting followers get this one, and leftover rows
   * are deleted.
   */
  #onBytesSealed(): void {
    this.sender.onSealed();
    this.loader.deleteLeftoverRows();
  }

  /**
   * Handles bytes that were read. Returns true if they completed the snapshot and replaced the
   * state.
   */
  read(id: string, offset: number, bytes: Uint8Array): boolean {
    if (this.loader.reading?.awaits(id, offset)) return this.loader.add(bytes);
    for (const message of this.sender.outgoing.fill(id, offset, bytes))
      this.sender.transmit(message);
    return false;
  }

  /** Handles a failed write, seal or read. Returns true if it abandons the snapshot being taken. */
  failed(id: string, code: string): boolean {
    const loading = this.loader.reading?.metadata;
    if (loading?.id === id) throw unreadable(loading, `the store reported ${code}`);
    if (this.#own.failed(id)) {
      this.taker.failed();
      this.#stopIfStoreEnded(code);
      return true;
    }

    if (this.receiver.id === id) {
      this.#stopIfStoreEnded(code);
      this.receiver.refuse(id);
    } else if (this.sender.outgoing.abandon(id)) {
      // No follower can be brought up to date with a snapshot that cannot be read. The core will
      // ask for a new one, which is taken from memory.
      this.#own.forget(id);
      this.sender.reportUnavailable(id);
    }
    return false;
  }

  /**
   * Stops the member if the whole store has failed. A follower that is receiving a snapshot writes
   * nothing else, so this may be its only way to notice. If it merely refused the chunk, it would
   * neither catch up nor stop.
   */
  #stopIfStoreEnded(code: string): void {
    if (!SNAPSHOT_FAILURES.has(code)) throw writeFailed(this.#member.id, code);
  }

  #retainSince(): number {
    const { now, config } = this.#member;
    return now - RETAIN_ELECTION_TIMEOUTS * config.electionTimeoutMax;
  }
}
