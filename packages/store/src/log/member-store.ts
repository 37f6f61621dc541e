/**
 * The store of a running member: implements the replica's `Store` port over an `Engine`.
 *
 * There is one fsync at a time; operations that arrive meanwhile form the next group. Every batch
 * is synced, so LevelDB loses nothing when it switches log files without a sync. For each group,
 * the batch is written and synced, then the tail marker is updated, then completions are reported.
 * The next batch may be written while the tail marker is.
 *
 * Invariants: no completion before the tail marker is updated; completions in the order of the
 * calls; nothing is deleted before its replacement is durable.
 */
import { crc32c } from '../../../codec/src/index.ts';
import type {
  Configuration,
  HardState,
  Index,
  Persist,
  SnapshotMetadata,
} from '../../../core/src/index.ts';
import type { Store } from '../../../replica/src/index.ts';
import type { Base } from '../format/base.ts';
import { ChunkIndex, MAX_CHUNK_BYTES } from '../format/chunk.ts';
import type { Engine, WriteFailure } from '../format/engine.ts';
import { isIntact } from '../format/integrity.ts';
import { assertStore } from '../format/invariant.ts';
import { chunkKey, familyOf, groupFamily } from '../format/keys.ts';
import type { StoreEvents } from '../format/store-events.ts';
import { encodeTailMarker, type Slot } from '../format/tail-marker.ts';
import { isWithoutBytes } from '../format/without-bytes.ts';
import { buildBatch, type Operation, type PendingBatch } from './batcher.ts';
import { type Chain, lastIndexAfterAppend, tailMarkerOf } from './chain.ts';
import { EntryReader } from './entry-reader.ts';
import { PendingReads } from './pending-reads.ts';
import type { Resumption } from './resumption.ts';
import { SnapshotReader } from './snapshot-reader.ts';

export interface MemberStoreOptions {
  readonly engine: Engine;
  readonly events: StoreEvents;
  readonly resumption: Resumption;
  /**
   * `default`: the tail marker is synced when the hard state has changed, and by `flush` (100 ms
   * later, and at stop). The remaining risk: a power loss together with damage within the last ~100
   * ms of commits may go unnoticed. `paranoid`: always synced, without that risk.
   */
  readonly durability: 'default' | 'paranoid';
  /** Called when all entries that were missing at the start are durable again. */
  readonly onRepaired?: () => void;
  readonly policy?: BatchPolicy;
}

export interface BatchPolicy {
  /** Limit for the bytes of entries in one group; a single larger persist is allowed. */
  readonly groupBytes: number;
  /** Limit for the bytes of a snapshot in one record. */
  readonly chunkBytes: number;
  /** Limit for the deletions in one batch, so that a long backlog does not slow down a sync. */
  readonly deletes: number;
  /**
   * Maximum number of chunks in one `reclaim`, some 16 MB. Writes may have to wait while the engine
   * compacts them.
   */
  readonly reclaimedChunks: number;
}

const DEFAULTS: BatchPolicy = {
  groupBytes: 1 << 20,
  chunkBytes: MAX_CHUNK_BYTES,
  deletes: 512,
  reclaimedChunks: 64,
};
/**
 * Minimum run of deleted keys that is worth a `reclaim`. Under load, a group or chunk may have a
 * megabyte.
 */
const MIN_RECLAIMED = 4;

export class MemberStore implements Store {
  readonly #options: MemberStoreOptions;
  readonly #policy: BatchPolicy;
  readonly #engine: Engine;
  readonly #events: StoreEvents;
  readonly #chain: Chain;
  readonly #snapshots: Map<string, ChunkIndex>;
  readonly #reads: PendingReads;
  readonly #reader: SnapshotReader;
  readonly #entries: EntryReader;

  #queue: Operation[] = [];
  #inFlight: PendingBatch | null = null;
  #token = 0;
  /** Durable batches whose completions wait for the tail marker. */
  #awaitingMarker: PendingBatch[] = [];
  /**
   * Number of these batches that the current tail marker write covers, or -1 if none is in
   * progress.
   */
  #batchesBeingMarked = -1;
  #markerToken = 0;
  #nextSlot: Slot;
  /** The hard state in the last synced write of the tail marker. */
  #markedHardState: HardState;
  #isMarkerSynced = true;

  /** Unnecessary keys, deleted by later batches in order of insertion. */
  readonly #garbage: Set<string>;
  /** Deleted keys that have not been reported to the engine. */
  readonly #deleted = new Set<string>();
  /** Snapshots to delete when no durable record depends on them. */
  #dropped: string[] = [];
  #pendingBase: Base | null = null;
  /** Set by `forgetRows`, while records are left that name a snapshot without bytes. */
  #forgetting: { readonly keys: Set<string>; readonly done: () => void } | null = null;
  /** The code of any failure but NO_SPACE. Only a restart with recovery clears it. */
  #broken: string | null = null;
  /**
   * After NO_SPACE, the persist that must be repeated first. Later ones were sent before the member
   * learned of it, and are ignored.
   */
  #refusedFrom: number | null = null;

  constructor(options: MemberStoreOptions) {
    const { chain, snapshots, garbage, nextSlot } = options.resumption;
    this.#options = options;
    this.#policy = options.policy ?? DEFAULTS;
    this.#engine = options.engine;
    this.#events = options.events;
    this.#chain = chain;
    this.#snapshots = snapshots;
    this.#garbage = new Set(garbage);
    this.#nextSlot = nextSlot;
    this.#markedHardState = chain.hardState;
    this.#reads = new PendingReads(options.engine);
    this.#reader = new SnapshotReader(this.#reads, options.events);
    this.#entries = new EntryReader(this.#reads, chain, options.events);
  }

  /** True while an operation is not durable yet. */
  get pending(): boolean {
    return this.#inFlight !== null || this.#queue.length > 0 || this.#awaitingMarker.length > 0;
  }

  /**
   * False if a power loss now would lose the last change of the tail marker; `flush` then writes
   * it.
   */
  get isTailMarkerSynced(): boolean {
    return this.#isMarkerSynced;
  }

  persist(write: Persist): void {
    const refusal =
      this.#broken ?? validateEntries(write) ?? this.#validateSnapshot(write.snapshot);
    if (refusal !== null) {
      this.#broken ??= refusal;
      this.#events.persistFailed(write.seq, refusal);
      return;
    }
    if (this.#refusedFrom !== null) {
      if (write.seq !== this.#refusedFrom) return;
      this.#refusedFrom = null;
    }
    this.#enqueue({ kind: 'persist', write });
  }

  writeSnapshot(id: string, offset: number, bytes: Uint8Array): void {
    if (this.#broken !== null) {
      this.#events.snapshotFailed(id, this.#broken);
      return;
    }
    if (offset === 0) this.#restartSnapshot(id);
    const index = this.#snapshots.get(id);
    if (index === undefined || offset !== index.size) {
      this.#events.snapshotFailed(id, 'GAP');
      return;
    }

    let from = 0;
    do {
      const part = bytes.subarray(from, from + this.#policy.chunkBytes);
      from += part.length;
      const end = from === bytes.length ? offset + from : null;
      const operation = { kind: 'chunk' as const, id, offset: index.size, bytes: part, end };
      index.append(part);
      this.#enqueue(operation);
    } while (from < bytes.length);
  }

  sealSnapshot(metadata: SnapshotMetadata, compactTo: Index, storedFrom = Infinity): void {
    const refusal = this.#broken ?? this.#validateSnapshot(metadata);
    if (refusal !== null) this.#events.snapshotFailed(metadata.id, refusal);
    else this.#enqueue({ kind: 'seal', metadata, compactTo, storedFrom });
  }

  readSnapshot(id: string, offset: number, length: number): void {
    this.#reader.read(id, this.#snapshots.get(id), offset, length);
  }

  readEntries(from: Index, maxEntries: number, maxBytes: number): void {
    this.#entries.read(from, maxEntries, maxBytes);
  }

  dropSnapshot(id: string): void {
    this.#dropped.push(id);
    if (this.#inFlight === null && this.#hasEnoughGarbage()) this.#writeNext();
  }

  /**
   * Whether the pending deletions are worth a sync of their own. Otherwise they wait for the next
   * write.
   */
  #hasEnoughGarbage(): boolean {
    if (this.#forgetting !== null && (this.#pendingBase !== null || this.#garbage.size > 0)) {
      return true;
    }
    let keys = this.#garbage.size;
    for (const id of this.#dropped) {
      if (id !== this.#chain.snapshot?.id) keys += this.#snapshots.get(id)?.extents.length ?? 0;
    }
    return keys >= this.#policy.deletes;
  }

  /**
   * Call this when the state has moved from disk to memory. It deletes the records that name rows,
   * so that no recovery needs the rows, as soon as a snapshot covers the entries before them. Until then, no
   * entry that a snapshot covers is kept for followers.
   */
  forgetRows(done: () => void): void {
    this.#forgetting = { keys: new Set(this.#options.resumption.withoutBytes), done };
    const { snapshot } = this.#chain;
    if (snapshot !== null && !isWithoutBytes(snapshot)) {
      this.#pendingBase = this.#chain.baseFor(snapshot.lastIncludedIndex);
    }
    if (this.#inFlight === null && this.#hasEnoughGarbage()) this.#writeNext();
  }

  #noteDeleted(deletes: readonly string[]): void {
    const forgetting = this.#forgetting;
    if (forgetting === null) return;
    for (const key of deletes) forgetting.keys.delete(key);
    if (forgetting.keys.size > 0) return;
    this.#forgetting = null;
    forgetting.done();
  }

  writeBootstrap(configuration: Configuration): void {
    if (this.#broken !== null) this.#events.bootstrapFailed(this.#broken);
    else this.#enqueue({ kind: 'bootstrap', configuration });
  }

  /**
   * Syncs the tail marker. Call it at most 100 ms after an unsynced write, and at stop. Returns
   * false if a write is in progress; call it again then.
   */
  flush(): boolean {
    if (this.#isMarkerSynced || this.#broken !== null) return true;
    if (this.#batchesBeingMarked !== -1) return false;
    this.#writeTailMarker(true);
    return true;
  }

  // --- completions of the engine

  written(token: number): void {
    const pending = this.#inFlight;
    assertStore(pending !== null && token === this.#token, 'a write completes once, in order');
    this.#inFlight = null;

    const wasUnderRepair = this.#chain.repairUntil > 0;
    if (pending.group !== null) this.#chain.append(pending.group.group, pending.group.hash);
    if (wasUnderRepair && this.#chain.repairUntil === 0) this.#options.onRepaired?.();
    if (pending.base !== null) {
      for (const key of this.#chain.moveBase(pending.base)) this.#garbage.add(key);
    }
    for (const operation of pending.operations) {
      if (operation.kind === 'chunk') this.#discardIfUnknown(operation.id, operation.offset);
      else this.#planBase(operation);
    }

    this.#reclaim(pending.batch.deletes);
    this.#noteDeleted(pending.batch.deletes);

    const seq = lastSeqOf(pending);
    if (seq !== null) this.#events.durable(seq);
    this.#awaitingMarker.push(pending);
    // Starts the next sync before the write of the tail marker, since the disk is the bottleneck.
    if (this.#queue.length > 0 || this.#hasEnoughGarbage()) this.#writeNext();
    this.#advance();
  }

  writeFailed(token: number, code: WriteFailure): void {
    const pending = this.#inFlight;
    assertStore(pending !== null && token === this.#token, 'a write fails once, in order');
    this.#inFlight = null;
    if (code !== 'NO_SPACE') this.#broken = code;
    this.#fail([...pending.operations, ...this.#queue.splice(0)], code);
    if (code !== 'NO_SPACE') return;
    // Nothing of the batch was written, so its deletions must be repeated.
    for (const key of pending.batch.deletes) this.#garbage.add(key);
    const isBootstrap = pending.operations.some(({ kind }) => kind === 'bootstrap');
    if (!isBootstrap) this.#pendingBase ??= pending.base;
  }

  /** Reports that the tail marker was written. */
  tailMarkerWritten(token: number): void {
    if (token !== this.#markerToken || this.#batchesBeingMarked === -1) return;
    const done = this.#awaitingMarker.splice(0, this.#batchesBeingMarked);
    this.#batchesBeingMarked = -1;
    for (const pending of done) this.#report(pending);
    this.#advance();
  }

  /** Reports that the tail marker could not be written. */
  tailMarkerFailed(token: number, code: WriteFailure): void {
    if (token !== this.#markerToken || this.#batchesBeingMarked === -1) return;
    this.#batchesBeingMarked = -1;
    this.#broken = code;
    const unreported = this.#awaitingMarker.splice(0).flatMap((pending) => pending.operations);
    this.#fail([...unreported, ...this.#queue.splice(0)], code);
  }

  valueRead(token: number, value: Uint8Array | null): void {
    this.#reads.ended(token, value, '');
  }

  readFailed(token: number, code: string): void {
    this.#reads.ended(token, null, code);
  }

  // --- groups

  #enqueue(operation: Operation): void {
    this.#queue.push(operation);
    if (this.#inFlight === null) this.#writeNext();
  }

  #writeNext(): void {
    // A failed write may have left half a record. With another after it, the next start would take
    // that for damage.
    if (this.#broken !== null) return;

    this.#settleDrops();
    const operations = this.#takeGroup();
    let base = this.#pendingBase;
    for (const operation of operations) {
      // A snapshot that starts over may reuse a key that waits to be deleted.
      if (operation.kind === 'chunk') {
        const key = chunkKey(operation.id, operation.offset);
        this.#garbage.delete(key);
        this.#deleted.delete(key);
      } else if (operation.kind === 'bootstrap') {
        base = { ...(base ?? this.#chain.base), configuration: operation.configuration };
      }
    }

    const deletes = this.#takeGarbage();
    this.#pendingBase = null;
    const { incarnation } = this.#chain.base;
    this.#inFlight = buildBatch(operations, this.#chain, incarnation, { deletes, base });
    this.#token += 1;
    this.#engine.write(this.#token, this.#inFlight.batch);
  }

  #takeGroup(): Operation[] {
    let bytes = 0;
    let count = 0;
    let last = this.#chain.lastIndex;
    while (count < this.#queue.length && bytes < this.#policy.groupBytes) {
      const operation = this.#queue[count++]!;
      if (operation.kind === 'chunk') bytes += operation.bytes.length;
      if (operation.kind !== 'persist') continue;
      const { snapshot, truncateFrom, entries } = operation.write;
      for (let i = 0; i < entries.length; i += 1) bytes += entries[i]!.data.length;
      if (snapshot !== null) last = snapshot.lastIncludedIndex;
      last = lastIndexAfterAppend(last, truncateFrom, entries);
      assertStore(last !== -1, 'the entries of a persist continue the log');
    }

    if (count < this.#queue.length) return this.#queue.splice(0, count);
    const all = this.#queue;
    this.#queue = [];
    return all;
  }

  /** After a seal or install is durable, checks whether the base can move. */
  #planBase(operation: Operation): void {
    const compactTo =
      operation.kind === 'seal'
        ? Math.min(operation.compactTo, operation.storedFrom - 1)
        : operation.kind === 'persist'
          ? (operation.write.snapshot?.lastIncludedIndex ?? null)
          : null;
    if (compactTo === null) return;
    const upTo = this.#forgetting === null ? compactTo : this.#chain.snapshot!.lastIncludedIndex;
    this.#pendingBase = this.#chain.baseFor(upTo) ?? this.#pendingBase;
  }

  // --- tail marker

  /**
   * Reports completions that need no tail marker, and starts the write of the tail marker for the
   * others.
   */
  #advance(): void {
    if (this.#batchesBeingMarked !== -1) return;
    while (this.#awaitingMarker.length > 0 && this.#awaitingMarker[0]!.group === null) {
      this.#report(this.#awaitingMarker.shift()!);
    }
    if (this.#awaitingMarker.length === 0) return;
    const { term, votedFor } = this.#chain.hardState;

    const known = this.#markedHardState;
    const hasChanged = known.term !== term || known.votedFor !== votedFor;
    this.#writeTailMarker(hasChanged || this.#options.durability === 'paranoid');
  }

  #writeTailMarker(sync: boolean): void {
    const chain = this.#chain;
    const slot = this.#nextSlot;
    this.#nextSlot = slot === 0 ? 1 : 0;
    this.#batchesBeingMarked = this.#awaitingMarker.length;
    this.#markerToken += 1;
    this.#isMarkerSynced = sync;
    if (sync) this.#markedHardState = chain.hardState;
    const bytes = encodeTailMarker(tailMarkerOf(chain));
    this.#engine.writeWitness(this.#markerToken, slot, bytes, sync);
  }

  // --- completions

  #report(pending: PendingBatch): void {
    const seq = lastSeqOf(pending);
    if (seq !== null) this.#events.persisted(seq);
    for (const operation of pending.operations) {
      if (operation.kind === 'seal') this.#events.snapshotSealed(operation.metadata.id);
      else if (operation.kind === 'bootstrap') this.#events.bootstrapWritten();
      if (operation.kind !== 'chunk' || operation.end === null) continue;
      this.#events.snapshotWritten(operation.id, operation.end);
    }
  }

  /** One persistFailed covers its seq and all later ones; each snapshot fails once. */
  #fail(operations: readonly Operation[], code: string): void {
    const first = operations.find((operation) => operation.kind === 'persist');
    if (first?.kind === 'persist') {
      if (code === 'NO_SPACE') this.#refusedFrom = first.write.seq;
      this.#events.persistFailed(first.write.seq, code);
    }

    const failed = new Set<string>();
    for (const operation of operations) {
      if (operation.kind === 'persist') continue;
      if (operation.kind === 'bootstrap') {
        this.#events.bootstrapFailed(code);
        continue;
      }
      const id = operation.kind === 'seal' ? operation.metadata.id : operation.id;
      if (failed.has(id)) continue;
      failed.add(id);
      // The transfer starts over, so it does not matter which of its chunks were written.
      if (operation.kind === 'chunk') this.#restartSnapshot(id);
      this.#events.snapshotFailed(id, code);
    }
  }

  // --- snapshots

  /** Starts an empty index for this id; its old chunks are garbage. */
  #restartSnapshot(id: string): void {
    this.#discard(id);
    this.#dropped = this.#dropped.filter((dropped) => dropped !== id);
    this.#snapshots.set(id, new ChunkIndex());
  }

  #discard(id: string): void {
    for (const { offset } of this.#snapshots.get(id)?.extents ?? []) {
      this.#garbage.add(chunkKey(id, offset));
    }
    this.#snapshots.delete(id);
  }

  /** The snapshot may have been dropped, or begun again, while this chunk waited for its write. */
  #discardIfUnknown(id: string, offset: number): void {
    const last = this.#snapshots.get(id)?.extents.at(-1)?.offset ?? -1;
    if (offset > last) this.#garbage.add(chunkKey(id, offset));
  }

  /** Deletes dropped snapshots, except one on which the durable chain still depends. */
  #settleDrops(): void {
    if (this.#dropped.length === 0) return;
    const current = this.#chain.snapshot?.id;
    for (const id of this.#dropped) if (id !== current) this.#discard(id);
    this.#dropped = this.#dropped.filter((id) => id === current);
  }

  #takeGarbage(): string[] {
    const keys: string[] = [];
    for (const key of this.#garbage) {
      if (keys.length === this.#policy.deletes) break;
      keys.push(key);
    }
    for (const key of keys) this.#garbage.delete(key);
    return keys;
  }

  /**
   * After all garbage was deleted, reports each run of adjacent deleted keys separately, so that no
   * needed key lies between them.
   */
  #reclaim(deletes: readonly string[]): void {
    for (const key of deletes) this.#deleted.add(key);
    if (this.#garbage.size > 0 || this.#deleted.size === 0) return;

    const runs = new Map<string, string[]>();
    for (const key of this.#deleted) {
      const family = familyOf(key);
      const run = runs.get(family);
      if (run === undefined) runs.set(family, [key]);
      else run.push(key);
    }
    this.#deleted.clear();

    for (const [family, run] of runs) {
      if (run.length < MIN_RECLAIMED) continue;
      run.sort();
      const maxKeys = family === groupFamily ? run.length : this.#policy.reclaimedChunks;
      for (let from = 0; from < run.length; from += maxKeys) {
        const part = run.slice(from, from + maxKeys);
        this.#engine.reclaim?.(part[0]!, part.at(-1)!);
      }
    }
  }

  #validateSnapshot(metadata: SnapshotMetadata | null): string | null {
    if (metadata === null || isWithoutBytes(metadata)) return null;
    const index = this.#snapshots.get(metadata.id);
    return index?.isWhole(metadata) === true ? null : 'SNAPSHOT_INCOMPLETE';
  }
}

function lastSeqOf(pending: PendingBatch): number | null {
  let seq: number | null = null;
  for (const operation of pending.operations) {
    if (operation.kind === 'persist') seq = operation.write.seq;
  }
  return seq;
}

/**
 * Entries whose bytes changed since they were proposed, in memory or on another member, are not
 * written.
 */
function validateEntries(write: Persist): string | null {
  const { entries } = write;
  for (let i = 0; i < entries.length; i += 1) {
    const { checksum, data } = entries[i]!;
    if (!isIntact(checksum, crc32c(data))) return 'ENTRY_DAMAGED';
  }
  return null;
}
