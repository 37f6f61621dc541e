/**
 * All snapshots of a member: the one being taken, the one being received, those being sent, and the
 * one being loaded. This class interprets the store's completions.
 *
 * The state is *ready* unless a snapshot is about to replace it. It is not ready from boot until
 * the base snapshot is loaded, nor from the core's order to install a received snapshot until that
 * is loaded. Meanwhile committed entries wait, and the core continues.
 *
 * With the state on disk, the log is compacted to the saved rows and no snapshot bytes are written.
 * Those for followers are generated from the rows.
 */
import {
  type AppendEntries,
  type Entry,
  entrySize,
  type Index,
  type InstallSnapshot,
  type SnapshotChunk,
  type SnapshotMetadata,
} from 'seedraft/core';
import type { FetchSnapshot } from '../contract/messages.ts';
import type { RowStore, SavedState } from '../contract/ports.ts';
import type { MachineOnDisk, Row } from '../contract/rows.ts';
import { SnapshotRefused, writeFailed } from '../contract/stopped.ts';
import type { Member } from '../member.ts';
import type { IndexJump } from '../membership/index-jump.ts';
import { RowsToMemory } from '../rows/rows-to-memory.ts';
import { ArrivingState } from './arriving-state.ts';
import { type LatePieces, OwnSnapshots, type SnapshotPolicy } from './own-snapshots.ts';
import { RETAIN_ELECTION_TIMEOUTS, SnapshotSender } from './sender.ts';
import { sinkFor } from './sinks.ts';
import { IncomingSnapshot, OutgoingEntries, SnapshotReading, unreadable } from './transfer.ts';

const RETRY_REFUSED_MS = 10_000;
/** Failures that concern only one snapshot, while the store continues to work (ports.ts). */
const SNAPSHOT_FAILURES: ReadonlySet<string> = new Set(['NO_SPACE', 'GAP', 'SNAPSHOT_INCOMPLETE']);

export class Snapshots {
  /** The archive of the log holds compaction back. */
  archiver: { readonly entriesToKeep: number } | null = null;
  readonly #member: Member;
  readonly #policy: SnapshotPolicy;
  readonly #jump: IndexJump;
  readonly #own: OwnSnapshots;
  readonly sender: SnapshotSender;
  readonly #outgoingEntries: OutgoingEntries;
  readonly #incoming: IncomingSnapshot;
  readonly #arriving: ArrivingState;
  /** A received snapshot that becomes durable with persist `seq`. */
  #installing: { readonly seq: number; readonly snapshot: SnapshotMetadata } | null = null;
  /** A durable snapshot that is being read into memory. */
  #reading: SnapshotReading | null = null;
  /** True if the core asked for a snapshot and none has been taken since. */
  #wanted = false;
  #retryAt = Infinity;
  /** Entries up to this index are to leave the log, so that no member applies them again. */
  #dropUpTo: Index = 0;
  /** Whether the machine has refused the latest snapshot. */
  #isRefused = false;
  /** The size of the entries applied since entries were last unloaded from memory. */
  #unloadable = 0;
  /** Entries to keep before the snapshot being taken. */
  #keep = 0;
  /** Whether the snapshot that was durable at boot is in memory. */
  #hasLoaded: boolean;
  /**
   * The index up to which the rows must be saved before the next snapshot, or 0 (state on disk
   * only).
   */
  #awaitedIndex: Index = 0;
  /** True while the snapshot being taken is one that is to replace the rows. */
  #isCopying = false;
  /** Rows that are being moved into memory, or are not deleted yet. */
  #leftoverRows: RowsToMemory | null = null;
  #isMoving = false;

  constructor(
    member: Member,
    policy: SnapshotPolicy,
    boot: string,
    base: SnapshotMetadata | null,
    jump: IndexJump,
  ) {
    const { config, store } = member;
    this.#member = member;
    this.#policy = policy;
    this.#jump = jump;

    const { raft } = member;
    this.#own = new OwnSnapshots(
      ...([policy, config.snapshotChunkBytes, store, boot, base, raft.log.firstIndex] as const),
      () => raft.neededAfter(this.#retainSince()),
      (snapshot) => this.#replaceLog(snapshot),
    );
    this.sender = new SnapshotSender(member, this.#own);
    this.#outgoingEntries = new OutgoingEntries(store, config);
    this.#arriving = new ArrivingState(member);
    this.#incoming = new IncomingSnapshot(store, this.#arriving);

    // A snapshot of size 0 stands for the saved rows.
    this.#hasLoaded = base === null || base.size === 0;
    if (!this.#hasLoaded) this.#read(base!);
  }

  /**
   * Takes over a stored snapshot that the rows have replaced. Its bytes can be deleted only after
   * another snapshot, which the first tick begins, since no entry may ever follow.
   */
  inherit(id: string): void {
    this.#own.inherit(id);
    this.#retryAt = this.#member.now;
  }

  /** Starts moving a state that was on disk into memory. */
  moveToMemory(
    store: RowStore,
    machine: MachineOnDisk,
    saved: SavedState,
    isCheckable = false,
  ): void {
    const member = this.#member;
    this.#isMoving = true;
    this.#hasLoaded = false;
    const { snapshotChunkBytes } = member.config;
    this.#leftoverRows = new RowsToMemory(
      store,
      machine,
      saved,
      snapshotChunkBytes,
      member.state.meter(),
      isCheckable,
      (bytes) => {
        this.#isMoving = false;
        member.state.restore(saved.snapshot, bytes, member.now);
        this.#noteRestored(saved.snapshot);
      },
    );
  }

  /** Takes rows for a move into memory. Returns true if they complete it. */
  rowsRead(token: number, page: readonly Row[], isLast: boolean): boolean {
    const wasMoving = this.#isMoving;
    this.#leftoverRows?.read(token, page, isLast);
    return wasMoving && !this.#isMoving;
  }

  get isReady(): boolean {
    if (this.#isMoving || this.#arriving.isUnderWay || this.#member.state.isSuspended) return false;
    return this.#installing === null && this.#reading === null;
  }

  /** Whether the state cannot be read until a leader has sent the rest of a snapshot. */
  get isArriving(): boolean {
    return this.#arriving.isUnderWay && this.#installing === null;
  }

  get hasLoaded(): boolean {
    return this.#hasLoaded && !this.#member.state.isRestoring;
  }

  get isTaking(): boolean {
    return this.#own.isTaking || this.#awaitedIndex > 0;
  }

  get isLoading(): boolean {
    return this.#reading !== null;
  }

  /** Changes whenever bytes of a snapshot were taken or loaded. */
  get progress(): string {
    const saved = this.#awaitedIndex > 0 && this.#member.state.disk!.rows.scanProgress;
    return `${this.#own.progress} ${saved} ${this.#reading?.offset}`;
  }

  /** The newest durable snapshot. */
  get base(): SnapshotMetadata | null {
    return this.#own.base;
  }

  noteApplied(entry: Entry): void {
    this.#own.noteApplied(entry.data.length);
    this.#unloadable += entrySize(entry);
  }

  /**
   * Takes a snapshot if the policy says so, or if the core asked for one and entries were applied
   * since the last.
   */
  takeIfDue(): void {
    if (!this.isReady) return;
    const { state, isAheadOfLog } = this.#member;
    if (this.#canUnload() && !isAheadOfLog) this.#unloadApplied();
    if (this.isTaking || (this.#isRefused && this.#retryAt < Infinity)) return;

    if (this.#jump.isPending) {
      // A start knows by the entries that the jump is still to come, so they stay if they can.
      if (isAheadOfLog || this.sender.needsBytes || this.#wanted) this.take();
      return;
    }

    const hasNewEntries = state.isComplete && state.index > (this.base?.lastIncludedIndex ?? 0);
    // The log is compacted to rows without writing the state.
    const isDue =
      this.#wanted ||
      this.#dropUpTo > (this.base?.lastIncludedIndex ?? 0) ||
      this.#own.isDue(state.disk === null ? state.size : 0);
    const isNeeded =
      this.sender.needsBytes || this.#leftoverRows !== null || this.#isReplacedByRows();
    if ((hasNewEntries && isDue) || isNeeded) this.take();
  }

  /**
   * Hands a local snapshot to the core if it is beyond the end of the log. Returns whether it was.
   */
  #replaceLog(snapshot: SnapshotMetadata): boolean {
    const { raft, now } = this.#member;
    if (snapshot.lastIncludedIndex <= raft.log.lastIndex) return false;
    this.#incoming.abandon();
    this.#member.put({ type: 'Compact', at: now, snapshot, keep: 0, replacesLog: true });
    return true;
  }

  /**
   * Whether the store still has the bytes of a snapshot although the rows hold the state. A start
   * would verify those bytes, which takes long for gigabytes.
   */
  #isReplacedByRows(): boolean {
    const { base } = this;
    const { disk, isComplete } = this.#member.state;
    if (disk === null || !isComplete || base === null) return false;
    if (this.#own.hasInherited) return true;
    return base.size > 0 && this.#own.rowsOf(base.id) === undefined;
  }

  /**
   * Handles the core's request for space in the log, or for a snapshot for a lagging follower. The
   * core asks only once.
   */
  want(reason: 'bytes' | 'lagging follower'): void {
    const { isLeader, raft, state, isAheadOfLog } = this.#member;
    if (reason !== 'bytes' || !this.#canUnload() || isAheadOfLog) this.#wanted = true;
    // A follower reads entries that wait for the state back from the disk. A leader refuses new
    // commands instead (LOG_LIMIT), since clients wait for it.
    else this.#unload(isLeader ? state.index : raft.deliveredIndex);
    this.takeIfDue();
  }

  #canUnload(): boolean {
    return this.#own.storedFrom > 0 && this.base !== null;
  }

  /**
   * Unloads applied entries from memory when they take a quarter of the log's limit there. They
   * stay on disk, so the log can be long and snapshots of a large state rare.
   */
  #unloadApplied(): void {
    const { config, state } = this.#member;
    if (this.#unloadable * 4 > config.maxLogBytes) this.#unload(state.index);
  }

  #unload(to: Index): void {
    this.#unloadable = 0;
    this.#compact(this.base!, this.#entriesToKeep(), to);
  }

  /**
   * When to try a snapshot that must not wait for further entries, or to release views, on the
   * local clock.
   */
  get dueAt(): number {
    return Math.min(this.#retryAt, this.sender.dueAt);
  }

  runDue(at: number): void {
    if (this.sender.dueAt <= at) this.sender.releaseUnused();
    if (this.#retryAt <= at) this.#retryAt = Infinity;
    this.takeIfDue();
  }

  /**
   * Stores a snapshot at a committed index, and replaces the rows with it once it is durable. The
   * log stays as it is. The state must be suspended at that index or before it. Returns false if
   * another snapshot is under way.
   */
  replaceRows(snapshot: SnapshotMetadata, pieces: () => LatePieces): boolean {
    if (this.isTaking || this.isReplacing) return false;
    this.#isCopying = true;
    this.#own.beginCopy(snapshot, pieces(), this.#entriesToKeep());
    return true;
  }

  /** Whether a snapshot that replaces the state is being stored or loaded. */
  get isReplacing(): boolean {
    return this.#isCopying || this.#installing !== null || this.#reading !== null;
  }

  /** Undoes `replaceRows`. Returns false if it is too late: the log may have been compacted. */
  keepRows(): boolean {
    if (this.#isCopying && !this.#own.isSealing) {
      this.#own.abandon();
      this.#isCopying = false;
    }
    return !this.isReplacing;
  }

  /** Makes the next snapshot due, and keeps none of the applied entries before it. */
  dropApplied(): void {
    this.#dropUpTo = this.#member.state.index;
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
    this.#keep = this.#entriesToKeep();
    try {
      this.#own.begin(state, this.#keep, state.disk === null || this.sender.needsBytes);
      this.#isRefused = false;
    } catch (thrown) {
      if (!(thrown instanceof SnapshotRefused)) throw thrown;
      // A later command may remove the value that cannot be stored.
      this.#isRefused = true;
      this.#wanted = true;
      this.#retryAt = now + RETRY_REFUSED_MS;
    }
  }

  /** Called when a write of rows is durable. */
  saved(): void {
    this.#readNext();
    this.#arriving.continue();
    const disk = this.#member.state.disk!;
    if (this.#awaitedIndex === 0 || disk.saved === null) return;
    if (disk.saved.snapshot.lastIncludedIndex < this.#awaitedIndex) {
      disk.hurry();
      return;
    }
    this.#awaitedIndex = 0;
    this.#begin();
  }

  /**
   * Begins to install a received snapshot. Returns true if this abandons the snapshot being taken.
   */
  install(seq: number, snapshot: SnapshotMetadata): boolean {
    this.#installing = { seq, snapshot };
    this.#incoming.installed();
    this.sender.forgetWaiting();
    this.#isCopying = false;
    const wasAwaited = this.#awaitedIndex > 0;
    this.#awaitedIndex = 0;
    return this.#own.abandon() || wasAwaited;
  }

  /**
   * Called when writes up to `seq` are durable. If they include an installation, starts loading the
   * snapshot. Returns true if it has already replaced the state.
   */
  persisted(seq: number): boolean {
    if (this.#installing === null || seq < this.#installing.seq) return false;
    const { snapshot } = this.#installing;
    this.#installing = null;
    this.#wanted = false;

    // The rows hold an older state.
    this.#leftoverRows?.stopReading();
    this.#isMoving = false;
    this.#own.installed(snapshot, this.#retainSince());

    // After a jump the state is there already.
    if (snapshot.lastIncludedIndex === this.#member.state.index) return true;
    if (snapshot.size > 0) {
      this.#read(snapshot);
      return false;
    }
    this.#arriving.adopt(snapshot);
    this.#noteRestored(snapshot);
    return true;
  }

  /**
   * Called when entries were committed. If a snapshot is arriving for an empty state, the entries
   * start at index 1 and make it unnecessary. Any other snapshot is unnecessary once the entries
   * reach its index.
   */
  committed(): void {
    const { id } = this.#incoming;
    if (id === null) return;
    if (this.isArriving || this.#incoming.endsBy(this.#member.raft.commitIndex)) this.#refuse(id);
  }

  /** Sends a chunk for the core, once its bytes have been read. */
  send(message: InstallSnapshot): void {
    if (!this.sender.send(message)) this.takeIfDue();
  }

  /** Sends a chunk to a member that repairs its rows. */
  serve(request: FetchSnapshot): void {
    if (this.isReady && !this.sender.serve(request)) this.takeIfDue();
  }

  /** Sends entries that the core no longer has, once they have been read. */
  sendStored(message: AppendEntries): void {
    this.#outgoingEntries.fetch(message);
  }

  entriesRead(from: Index, entries: readonly Entry[]): void {
    const messages = this.#outgoingEntries.fill(from, entries);
    for (const message of messages ?? []) this.#member.transport.send(message);
    // The entries may also have been deleted while they were asked for. Then the core knows
    // already, or will with the seal.
    if (messages !== null || this.base === null || !this.#own.keeps(from)) return;
    // They cannot be read: followers get a snapshot again.
    this.#own.noteUnreadable();
    this.#compact(this.base, this.#keep);
  }

  /** Stores a chunk that the core received. */
  store(chunk: SnapshotChunk): void {
    if (!this.#incoming.store(chunk)) this.#refuse(chunk.snapshot.id);
  }

  /**
   * Abandons a transfer and informs the core, which answers no chunk while it waits for a write.
   */
  #refuse(id: string): void {
    this.#incoming.abandon();
    this.sender.reportUnavailable(id);
  }

  /**
   * Ends a complete transfer. The core has either ordered the installation or no longer needs it.
   */
  received(): void {
    this.#incoming.abandon();
  }

  written(id: string, offset: number): void {
    this.#own.written(id);
    const { now } = this.#member;
    const message = this.#incoming.written(now, id, offset);
    if (message !== null) this.#member.put(message);
  }

  /**
   * Lets the core compact its log to a sealed snapshot. Returns null if that had been abandoned.
   */
  sealed(id: string): SnapshotMetadata | null {
    const snapshot = this.#own.sealed(id, this.#retainSince());
    if (snapshot === null) return null;
    if (this.#isCopying) {
      this.#isCopying = false;
      this.#own.installed(snapshot, this.#retainSince());
      this.#read(snapshot);
      return snapshot;
    }
    this.#wanted = false;
    this.#compact(snapshot, this.#keep);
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
    this.#leftoverRows?.delete();
    this.#leftoverRows = null;
  }

  #compact(base: SnapshotMetadata, keep: number, unloadTo = 0): void {
    const { now: at, raft, state } = this.#member;
    // The core accepts a snapshot that replaces the rows only once it has been loaded.
    const snapshot = base.lastIncludedIndex > state.index ? raft.snapshot : base;
    if (snapshot === null) return;
    const { storedFrom } = this.#own;
    this.#member.put({ type: 'Compact', at, snapshot, keep, storedFrom, unloadTo });
  }

  /**
   * Number of newest applied entries to keep within the limits of the policy: a few large ones can
   * be larger than the snapshot.
   */
  #entriesToKeep(): number {
    const { state, raft } = this.#member;
    const { keepBytes } = this.#policy;
    const since = this.#dropUpTo === 0 ? Infinity : state.index - this.#dropUpTo;
    const keep = Math.min(this.#policy.keep, since);
    // A snapshot of a state on disk ends with the rows that were saved last.
    const unsaved = state.index - (state.disk?.saved?.snapshot.lastIncludedIndex ?? state.index);
    const unarchived = this.archiver ? Math.min(this.archiver.entriesToKeep - unsaved, since) : 0;
    if (keepBytes === undefined || unarchived >= keep) return Math.max(keep, unarchived);
    let bytes = 0;
    for (let kept = 0; kept < keep; kept += 1) {
      bytes += raft.log.entryAt(state.index - kept)?.data.length ?? Infinity;
      if (bytes > keepBytes) return Math.max(kept, unarchived);
    }
    return keep;
  }

  /**
   * Handles bytes that were read. Returns true if they completed the snapshot and replaced the
   * state.
   */
  read(id: string, offset: number, bytes: Uint8Array): boolean {
    const reading = this.#reading;
    if (reading?.awaits(id, offset)) return this.#load(reading, bytes);
    for (const message of this.sender.outgoing.fill(id, offset, bytes)) {
      this.#member.transport.send(message);
    }
    return false;
  }

  /** Handles a failed write, seal or read. Returns true if it abandons the snapshot being taken. */
  failed(id: string, code: string): boolean {
    if (this.#reading?.metadata.id === id) {
      throw unreadable(this.#reading.metadata, `the store reported ${code}`);
    }
    if (this.#own.failed(id)) {
      this.#isCopying = false;
      this.#stopIfStoreEnded(code);
      if (
        this.#wanted ||
        this.sender.needsBytes ||
        this.#member.isAheadOfLog ||
        this.#isReplacedByRows()
      )
        this.#retryAt = this.#member.now + this.#member.config.electionTimeoutMax;
      return true;
    }

    if (this.#incoming.id === id) {
      this.#stopIfStoreEnded(code);
      this.#refuse(id);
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

  #load(reading: SnapshotReading, bytes: Uint8Array): boolean {
    const isWhole = reading.add(bytes, () => this.#readNext());
    if (isWhole) this.#noteRestored(reading.metadata);
    return isWhole;
  }

  #noteRestored(snapshot: SnapshotMetadata): void {
    const { tracer, state } = this.#member;
    this.#reading = null;
    this.#hasLoaded = true;
    state.watches.loseAll();
    tracer?.onRestore?.(snapshot, state.digest());
  }

  #read(snapshot: SnapshotMetadata): void {
    const { store, config, state } = this.#member;
    const sink = sinkFor(this.#member, snapshot);
    this.#reading = new SnapshotReading(snapshot, store, config.snapshotChunkBytes, sink);
    if (state.disk !== null) state.empty();
    this.#readNext();
  }

  /** Does nothing while rows must be written first; `saved` then continues. */
  #readNext(): void {
    if (this.#reading === null || this.#member.state.disk?.fill() === false) return;
    this.#reading.readNext();
  }

  #retainSince(): number {
    const { now, config } = this.#member;
    return now - RETAIN_ELECTION_TIMEOUTS * config.electionTimeoutMax;
  }
}
