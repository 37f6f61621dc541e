/**
 * Decides how much of the log stays, on the disk and in memory, and tells the core. Entries that
 * stay only on the disk are read back here for the followers that need them.
 */
import {
  type AppendEntries,
  type Entry,
  entrySize,
  type Index,
  type SnapshotMetadata,
} from '../../../core/src/index.ts';
import type { SnapshotPolicy } from '../contract/settings.ts';
import type { Member } from '../member.ts';
import type { OwnSnapshots } from './own-snapshots.ts';
import { OutgoingEntries } from './transfer.ts';

export class Compaction {
  /** The archive of the log holds compaction back. */
  archiver: { readonly entriesToKeep: number } | null = null;
  readonly #member: Member;
  readonly #policy: SnapshotPolicy;
  readonly #own: OwnSnapshots;
  readonly #outgoingEntries: OutgoingEntries;
  /** Entries up to this index are to leave the log, so that no member applies them again. */
  #dropUpTo: Index = 0;
  /** The size of the entries applied since entries were last unloaded from memory. */
  #unloadable = 0;
  /** Entries to keep before the snapshot being taken. */
  #keep = 0;

  constructor(member: Member, policy: SnapshotPolicy, own: OwnSnapshots) {
    this.#member = member;
    this.#policy = policy;
    this.#own = own;
    this.#outgoingEntries = new OutgoingEntries(member.store, member.config);
  }

  // --- compacting to a snapshot

  /** Makes the next snapshot due, and keeps none of the applied entries before it. */
  dropApplied(): void {
    this.#dropUpTo = this.#member.state.index;
  }

  /** Whether entries that are to leave the log still wait for a snapshot. In a dispute they stay. */
  get needsSnapshot(): boolean {
    if (this.#dropUpTo === 0 || this.#member.state.isDisputed) return false;
    return this.#own.hasKeptLog || this.#dropUpTo > (this.#own.base?.lastIncludedIndex ?? 0);
  }

  /** Called when a snapshot begins. Returns the number of entries that will stay before it. */
  plan(): number {
    this.#keep = this.entriesToKeep();
    return this.#keep;
  }

  /** Compacts the log as planned, now that the snapshot is durable. */
  compactTo(snapshot: SnapshotMetadata): void {
    this.#compact(snapshot, this.#own.hasKeptLog ? snapshot.lastIncludedIndex : this.#keep);
  }

  /**
   * Number of newest applied entries to keep within the limits of the policy: a few large ones can
   * be larger than the snapshot.
   */
  entriesToKeep(): number {
    const { state, raft } = this.#member;
    const { keepBytes } = this.#policy;
    const since = this.#dropUpTo === 0 ? Infinity : state.index - this.#dropUpTo;
    const keep = Math.min(this.#policy.keep, since);
    // A snapshot of a state on disk ends with the rows that were saved last.
    const unsaved = state.index - (state.disk?.saved?.snapshot.lastIncludedIndex ?? state.index);
    const unarchived = this.archiver ? Math.min(this.archiver.entriesToKeep - unsaved, since) : 0;
    if (unarchived >= keep) return Math.max(keep, unarchived);
    let bytes = 0;
    for (let kept = 0; kept < keep; kept += 1) {
      bytes += raft.log.entryAt(state.index - kept)?.data.length ?? Infinity;
      if (bytes > keepBytes) return Math.max(kept, unarchived);
    }
    return keep;
  }

  #compact(base: SnapshotMetadata, keep: number, unloadTo = 0): void {
    const { now: at, raft, state } = this.#member;
    // The core accepts a snapshot that replaces the rows only once it has been loaded.
    const snapshot = base.lastIncludedIndex > state.index ? raft.snapshot : base;
    if (snapshot === null) return;
    const { storedFrom } = this.#own;
    this.#member.put({ type: 'Compact', at, snapshot, keep, storedFrom, unloadTo });
  }

  // --- unloading entries from memory

  noteApplied(entry: Entry): void {
    this.#unloadable += entrySize(entry);
  }

  /**
   * Unloads applied entries from memory when they take a quarter of the log's limit there. They
   * stay on disk, so the log can be long and snapshots of a large state rare.
   */
  unloadIfDue(): void {
    const { config, state } = this.#member;
    if (this.#unloadable * 4 > config.maxLogBytes && this.#canUnload()) this.#unload(state.index);
  }

  /** Frees memory for the core's log. Returns false if only a snapshot can. */
  makeRoom(): boolean {
    if (!this.#canUnload()) return false;
    const { isLeader, raft, state } = this.#member;
    // A follower reads entries that wait for the state back from the disk. A leader refuses new
    // commands instead (LOG_LIMIT), since clients wait for it.
    this.#unload(isLeader ? state.index : raft.deliveredIndex);
    return true;
  }

  #canUnload(): boolean {
    return this.#own.storedFrom > 0 && this.#own.base !== null && !this.#member.isAheadOfLog;
  }

  #unload(to: Index): void {
    this.#unloadable = 0;
    this.#compact(this.#own.base!, this.entriesToKeep(), to);
  }

  // --- sending entries from the disk

  /** Sends entries that the core no longer has, once they have been read. */
  sendStored(message: AppendEntries): void {
    this.#outgoingEntries.fetch(message);
  }

  entriesRead(from: Index, entries: readonly Entry[]): void {
    const messages = this.#outgoingEntries.fill(from, entries);
    for (const message of messages ?? []) this.#member.transport.send(message);
    // The entries may also have been deleted while they were asked for. Then the core knows
    // already, or will with the seal.
    if (messages !== null || this.#own.base === null || !this.#own.keeps(from)) return;
    // They cannot be read: followers get a snapshot again.
    this.#own.noteUnreadable();
    this.#compact(this.#own.base, this.#keep);
  }
}
