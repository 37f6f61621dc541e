/**
 * Snapshots that this member takes itself (section 7): when to take one, how to write it chunk by
 * chunk, and which ones to keep. Only one is taken at a time. The log may be compacted only after
 * the store has sealed the snapshot, because until then the entries are the only durable copy.
 */
import type { Configuration, Index, SnapshotMetadata, Term } from '../../../core/src/index.ts';
import type { Store } from '../contract/ports.ts';
import type { SnapshotPolicy } from '../contract/settings.ts';
import { SnapshotWriter } from '../contract/snapshot-stream.ts';
import { FrozenRows } from '../rows/frozen-rows.ts';
import type { RowCheck } from '../rows/row-check.ts';
import type { RowSnapshot } from '../rows/row-snapshot.ts';
import type { ReplicatedState } from '../state/state.ts';

/**
 * The snapshot being taken. It holds the state as of its beginning, while later entries are
 * applied.
 */
interface Taking {
  readonly id: string;
  /**
   * Produces the snapshot's bytes. Null if the log is compacted to the saved rows, without bytes.
   */
  writer: SnapshotWriter | null;
  /** True while the store writes one of its chunks. */
  isWriting: boolean;
  /**
   * For a state on disk, regenerates the bytes when they are sent. Taking the snapshot only
   * computes their size and checksum.
   */
  rows: RowSnapshot | null;
  /** The check of those rows. */
  readonly check: RowCheck | null;
  readonly index: Index;
  readonly term: Term;
  readonly configuration: Configuration;
  readonly configurationIndex: Index;
  /** Entries to keep before it. */
  readonly keep: number;
  /** False for a copy that replaces the state. */
  readonly isOwnState: boolean;
  /** Whether all entries stay in the log when it is sealed. */
  keepsLog: boolean;
  /** The first entry that stays on the disk when it is sealed. */
  storedFrom: Index;
  /** Set once all bytes are written and the store was asked to seal it. */
  sealing: SnapshotMetadata | null;
}

/** The pieces of a snapshot, which may have to be waited for: see `FrozenRows`. */
export interface LatePieces extends Iterator<Uint8Array | null> {
  onMore: () => void;
}

/**
 * A disputed leader takes no commands. So a member that applies more than this in a dispute follows
 * others that serve again, and that can send their state.
 */
const MAX_BYTES_IN_DISPUTE = 16 * 1024 * 1024;

export class OwnSnapshots {
  #bytesInDispute = 0;
  /**
   * Whether the base was sealed during a dispute, so that no entry has left the log for it. A start
   * cannot tell, and assumes so if the log has entries that the base covers.
   */
  hasKeptLog: boolean;
  readonly #policy: SnapshotPolicy;
  readonly #chunkBytes: number;
  readonly #store: Store;
  readonly #neededAfter: () => Index;
  readonly #replacesLog: (snapshot: SnapshotMetadata) => boolean;
  readonly #isDisputed: () => boolean;
  /**
   * The prefix of this boot's snapshot ids, unique because each boot has a new seed. Every snapshot
   * needs its own id: equal states need not have equal bytes, so a transfer must not switch
   * snapshots.
   */
  readonly #prefix: string;
  #ordinal = 0;
  #entries = 0;
  /** Cumulative bytes of all applied entries. */
  #bytes = 0;
  /** Cumulative log bytes at each retained snapshot index, oldest first. */
  #marks: { readonly index: Index; readonly bytes: number }[];
  /** The first entry on disk, whether or not it is also in memory. It never decreases. */
  #firstStored: Index;
  /** True if a read of entries has failed since the last snapshot. */
  #isUnreadable = false;
  #taking: Taking | null = null;
  /** The newest durable snapshot that can be read. */
  #base: SnapshotMetadata | null;
  /**
   * Maps each durable snapshot to the local time at which a transfer of it last got further.
   */
  readonly #kept = new Map<string, number>();
  /** The durable snapshots whose bytes are generated from rows. */
  readonly #rows = new Map<string, RowSnapshot>();
  #hasInherited = false;

  constructor(
    policy: SnapshotPolicy,
    chunkBytes: number,
    store: Store,
    prefix: string,
    base: SnapshotMetadata | null,
    firstIndex: Index,
    neededAfter: () => Index,
    replacesLog: (snapshot: SnapshotMetadata) => boolean = () => false,
    isDisputed: () => boolean = () => false,
  ) {
    this.#policy = policy;
    this.#chunkBytes = chunkBytes;
    this.#store = store;
    this.#prefix = prefix;
    this.#base = base;
    this.#neededAfter = neededAfter;
    this.#replacesLog = replacesLog;
    this.#isDisputed = isDisputed;
    this.hasKeptLog = base !== null && firstIndex <= base.lastIncludedIndex;
    this.#firstStored = firstIndex;
    this.#marks = [{ index: base?.lastIncludedIndex ?? 0, bytes: 0 }];
    if (base !== null) this.#kept.set(base.id, 0);
  }

  get base(): SnapshotMetadata | null {
    return this.#base;
  }

  get isTaking(): boolean {
    return this.#taking !== null;
  }

  /** Changes when a snapshot begins or grows. Snapshots without bytes do not count. */
  get progress(): string {
    const taking = this.#taking;
    return taking?.writer ? `${taking.id} ${taking.writer.size}` : '';
  }

  /** Whether the store has been asked to make the snapshot being taken the base. */
  get isSealing(): boolean {
    return Boolean(this.#taking?.sealing);
  }

  /** The first entry that can be read from disk, or 0 if none can. */
  get storedFrom(): Index {
    return this.#isStoring() && !this.#isUnreadable ? this.#firstStored : 0;
  }

  noteUnreadable(): void {
    this.#isUnreadable = true;
  }

  /**
   * Whether the store must still have this entry. It may delete entries for a snapshot before it
   * reports the seal.
   */
  keeps(index: Index): boolean {
    return index >= Math.max(this.storedFrom, this.#taking?.storedFrom ?? 0);
  }

  /** Whether the policy calls for a snapshot. `stateBytes` is its approximate size. */
  isDue(stateBytes: number): boolean {
    if (this.#taking !== null) return false;
    const { everyEntries, everyBytes, mostBytes } = this.#policy;
    if (this.#entries >= everyEntries) return true;
    return (
      this.#bytes - this.#marks.at(-1)!.bytes >=
      Math.max(everyBytes, Math.min(stateBytes, mostBytes))
    );
  }

  noteApplied(bytes: number): void {
    this.#entries += 1;
    this.#bytes += bytes;
    this.#bytesInDispute = this.#isDisputed() ? this.#bytesInDispute + bytes : 0;
  }

  /** Whether the member is in a dispute whose outcome may still depend on its log and its state. */
  get isDisputeOpen(): boolean {
    return this.#isDisputed() && this.#bytesInDispute <= MAX_BYTES_IN_DISPUTE;
  }

  /**
   * Freezes the state and writes the first chunk. The caller has checked that no other snapshot is
   * being taken, and that a state on disk is saved. `hasBytes` is false for a state on disk that no
   * follower has asked for.
   */
  begin(state: ReplicatedState, keep = this.#policy.keep, hasBytes = true): void {
    const snapshot = state.disk?.saved?.snapshot ?? state.metadata;
    const index = snapshot.lastIncludedIndex;
    // Entries that were applied while the state was being written to disk are not in this snapshot.
    // If there are enough of them, the next snapshot is already due.
    const later = state.index - index;
    this.#entries = later >= this.#policy.everyEntries ? later : 0;

    const rows = (hasBytes && state.disk?.snapshot()) || null;
    const pieces = rows?.pieces() ?? (hasBytes ? state.freeze() : null);
    if (pieces instanceof FrozenRows) pieces.onMore = () => this.#continue();
    this.#take(snapshot, pieces, rows, keep, true);
  }

  /** Like `begin`, but stores the given pieces as the state that `snapshot` describes. */
  beginCopy(snapshot: SnapshotMetadata, pieces: LatePieces, keep: number): void {
    pieces.onMore = () => this.#continue();
    this.#take(snapshot, pieces, null, keep, false);
  }

  #take(
    snapshot: SnapshotMetadata,
    pieces: Iterator<Uint8Array | null> | null,
    rows: RowSnapshot | null,
    keep: number,
    isOwnState: boolean,
  ): void {
    const { lastIncludedIndex: index, lastIncludedTerm: term } = snapshot;
    this.#marks.push({ index, bytes: this.#bytes });
    this.#taking = {
      id: `${index}-${term}-${this.#prefix}-${++this.#ordinal}`,
      writer: pieces && new SnapshotWriter(pieces, this.#chunkBytes),
      isWriting: false,
      rows,
      check: rows && (pieces as FrozenRows).check,
      index,
      term,
      configuration: snapshot.configuration,
      configurationIndex: snapshot.configurationIndex,
      keep,
      isOwnState,
      keepsLog: false,
      storedFrom: 0,
      sealing: null,
    };
    this.#writeNext(this.#taking);
  }

  /** Continues after more of the frozen state was read. */
  #continue(): void {
    const taking = this.#taking;
    if (taking?.isWriting === false && taking.sealing === null) this.#writeNext(taking);
  }

  /**
   * Writes the next chunk after one was written. Only one is in progress at a time, so that a large
   * state never blocks a turn.
   */
  written(id: string): void {
    if (this.#taking?.id === id) this.#writeNext(this.#taking);
  }

  /**
   * Handles a sealed snapshot. Returns its metadata, to which the log can be compacted, or null if
   * it had been abandoned.
   */
  sealed(id: string, retainSince: number): SnapshotMetadata | null {
    const metadata = this.#taking?.id === id ? this.#taking.sealing : null;
    if (metadata === null) {
      this.#store.dropSnapshot(id);
      return null;
    }
    const { storedFrom, rows, keepsLog } = this.#taking!;
    this.hasKeptLog = keepsLog;
    this.#storeFrom(storedFrom);
    this.#taking = null;
    if (rows !== null) this.#rows.set(id, rows);
    this.#replaceBase(metadata, retainSince);
    return metadata;
  }

  /**
   * Handles a failure of the store. The next attempt follows after the usual number of entries.
   * Returns false if the failure concerns another snapshot.
   */
  failed(id: string): boolean {
    if (this.#taking?.id !== id) return false;
    this.#taking.writer?.abandon();
    this.#taking.rows?.release();
    this.#taking = null;
    this.#store.dropSnapshot(id);
    return true;
  }

  /**
   * Abandons the snapshot being taken, because a received one is about to replace the state.
   * Returns false if there is none.
   */
  abandon(): boolean {
    const taking = this.#taking;
    if (taking === null) return false;
    taking.writer?.abandon();
    taking.rows?.release();
    this.#taking = null;
    // If it is being sealed, it is dropped when the store answers, since a drop could overtake the
    // seal.
    if (taking.sealing === null) this.#store.dropSnapshot(taking.id);
    return true;
  }

  /** Makes a received snapshot the base, now that it is durable. */
  installed(metadata: SnapshotMetadata, retainSince: number): void {
    this.#entries = 0;
    this.hasKeptLog = false;
    this.#marks = [{ index: metadata.lastIncludedIndex, bytes: this.#bytes }];
    this.#storeFrom(metadata.lastIncludedIndex + 1);
    // The rows are about to be replaced.
    for (const id of this.#rows.keys()) this.#drop(id);
    this.#replaceBase(metadata, retainSince);
  }

  /**
   * Stops using an unreadable snapshot, even though the log before it is gone. Its bytes stay on
   * disk for a manual repair.
   */
  forget(id: string): void {
    this.#kept.delete(id);
    if (this.#base?.id === id) this.#base = null;
  }

  /** Takes over a snapshot of an earlier boot, and drops it when the next snapshot is durable. */
  inherit(id: string): void {
    this.#kept.set(id, 0);
    this.#hasInherited = true;
  }

  get hasInherited(): boolean {
    return this.#hasInherited;
  }

  /** Returns the rows behind a snapshot, or undefined if the store has its bytes. */
  rowsOf(id: string): RowSnapshot | undefined {
    return this.#rows.get(id);
  }

  /** The ids of the durable snapshots that hold a frozen view of the rows. */
  get withViews(): readonly string[] {
    return [...this.#rows.keys()];
  }

  /** Whether the bytes of a snapshot that once had some can still be read. */
  hasBytes(id: string): boolean {
    return this.#base?.id === id ? this.#base.size > 0 : this.#kept.has(id);
  }

  /** Releases the view of a snapshot. The base remains, as the snapshot without bytes. */
  releaseView(id: string): void {
    if (this.#base?.id !== id) {
      this.#drop(id);
      return;
    }
    this.#base = { ...this.#base, size: 0, checksum: 0 };
    this.#kept.set(id, 0);
    this.#rows.get(id)!.release();
    this.#rows.delete(id);
  }

  /**
   * Notes that a transfer has got further at local time `at`. The snapshot is then kept for a
   * while; otherwise a transfer slower than the snapshot interval would never end.
   */
  noteSent(id: string, at: number): void {
    if (this.#kept.has(id)) this.#kept.set(id, at);
  }

  #storeFrom(index: Index): void {
    this.#firstStored = index;
    this.#isUnreadable = false;
  }

  /**
   * Drops older snapshots, except those whose transfer has got further since
   * `retainSince`.
   */
  #replaceBase(metadata: SnapshotMetadata, retainSince: number): void {
    this.#base = metadata;
    this.#hasInherited = false;
    this.#kept.delete(metadata.id);
    for (const [id, sentAt] of this.#kept) {
      if (sentAt > 0 && sentAt >= retainSince) continue;
      this.#drop(id);
    }
    this.#kept.set(metadata.id, 0);
  }

  #drop(id: string): void {
    this.#kept.delete(id);
    this.#rows.get(id)?.release();
    this.#rows.delete(id);
    this.#store.dropSnapshot(id);
  }

  #writeNext(taking: Taking): void {
    if (taking.rows !== null && taking.check?.hasPassed === false) {
      // No follower may get these rows, but the log can still be compacted to them.
      taking.rows.release();
      taking.rows = null;
      taking.writer = null;
    }
    const { writer, rows } = taking;
    const offset = writer?.size ?? 0;
    let chunk = writer === null ? null : writer.next();
    while (rows !== null && chunk) chunk = writer!.next();
    taking.isWriting = Boolean(chunk);
    if (chunk === undefined) return;
    if (chunk !== null) {
      this.#store.writeSnapshot(taking.id, offset, chunk);
      return;
    }

    taking.sealing = {
      id: taking.id,
      lastIncludedIndex: taking.index,
      lastIncludedTerm: taking.term,
      configuration: taking.configuration,
      configurationIndex: taking.configurationIndex,
      size: writer?.size ?? 0,
      checksum: writer?.checksum ?? 0,
    };

    // A disputed member sends its state to nobody, so a voter that returns can make a majority only
    // from the entries. Any member may lead by then.
    taking.keepsLog = taking.isOwnState && this.isDisputeOpen;
    const compactTo = taking.keepsLog ? 0 : Math.max(0, taking.index - taking.keep);
    const stored = rows === null ? taking.sealing : { ...taking.sealing, size: 0, checksum: 0 };
    // A snapshot that replaces the log is installed instead of sealed.
    if (this.#replacesLog(stored)) return;
    if (this.#isStoring()) {
      taking.storedFrom = taking.keepsLog ? this.#firstStored : this.#firstToStore(taking.index);
      this.#store.sealSnapshot(stored, compactTo, taking.storedFrom);
    } else this.#store.sealSnapshot(stored, compactTo);
  }

  #isStoring(): boolean {
    return this.#policy.storedBytes > 0;
  }

  #firstToStore(index: Index): Index {
    const { storedBytes } = this.#policy;
    this.#marks = this.#marks.filter(
      (mark) => mark.index === index || this.#bytes - mark.bytes <= storedBytes,
    );
    const wanted = Math.min(index, Math.max(this.#marks[0]!.index, this.#neededAfter()));
    return Math.max(wanted, this.#firstStored);
  }
}
