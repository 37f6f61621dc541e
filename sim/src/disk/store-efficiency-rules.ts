/**
 * Checks what the production store asks of its storage engine in one boot. Waste loses no data, so
 * no other rule notices it: the store must sync only for a reason (S25), and free the space of what
 * it no longer needs (S22).
 */

import type { HardState, Index } from '../../../packages/core/src/index.ts';
import {
  type Batch,
  type BatchPolicy,
  openTailMarker,
  parseKey,
  type Resumption,
} from '../../../packages/store/src/index.ts';
import { BOUNDS } from '../violations/bounds.ts';
import { type Audited, storeViolation } from './store-violation.ts';

export class StoreEfficiencyRules {
  readonly #member: Audited;
  readonly #chain: Resumption['chain'];
  readonly #policy: BatchPolicy;
  #synced: HardState;
  /** By snapshot: the keys of its chunks on the disk. */
  readonly #chunks = new Map<string, Set<string>>();
  readonly #dropped = new Set<string>();
  readonly #deletedChunks = new Set<string>();
  /**
   * Batches without deletions since groups were deleted and not yet compacted, or -1 if there are
   * no such groups.
   */
  #unreported = -1;
  #sealing: { readonly id: string; readonly compactTo: Index } | null = null;
  /** The groups before this one are compacted, and must be deleted. */
  #firstNeeded = 0;
  /** Writes since a compacted group was first left undeleted. */
  #overdue = 0;

  constructor(member: Audited, { chain }: Resumption, policy: BatchPolicy) {
    this.#member = member;
    this.#chain = chain;
    this.#policy = policy;
    this.#synced = chain.hardState;
  }

  onSnapshotWrite(snapshot: string): void {
    this.#dropped.delete(snapshot);
  }

  onSeal(id: string, compactTo: Index): void {
    this.#sealing = { id, compactTo };
  }

  onDrop(snapshot: string): void {
    this.#dropped.add(snapshot);
  }

  /** Records a durable batch, before the store is notified. */
  onWritten({ deletes, puts }: Batch): void {
    if (deletes.length + puts.length === 0)
      throw storeViolation(this.#member, 'S25.sync', 'syncs a batch with nothing in it');
    let groups = 0;
    for (const key of deletes) {
      const parsed = parseKey(key);
      if (parsed?.kind === 'group') groups += 1;
      else if (parsed?.kind === 'chunk') {
        this.#chunks.get(parsed.id)?.delete(key);
        this.#deletedChunks.add(key);
      }
    }

    for (const { key } of puts) if (key.startsWith('chunk/')) this.#noteChunk(key);

    // LevelDB frees space only when it compacts, so a full batch of deletions must ask it to.
    if (groups >= this.#policy.deletes) this.#unreported = 0;
    else if (deletes.length === 0 && this.#unreported >= 0) this.#unreported += 1;

    if (this.#unreported > BOUNDS.writesUntilDeleted) {
      throw storeViolation(
        this.#member,
        'S22.store-space',
        'does not free the disk space of deleted groups of log entries',
      );
    }
  }

  #noteChunk(key: string): void {
    const { id } = parseKey(key) as { readonly id: string };
    this.#chunks.set(id, (this.#chunks.get(id) ?? new Set<string>()).add(key));
    this.#deletedChunks.delete(key);
  }

  /** Checks the log after the store was notified of a durable batch. */
  checkLog(): void {
    const chain = this.#chain;
    this.#overdue = chain.base.firstSeq < this.#firstNeeded ? this.#overdue + 1 : 0;
    if (this.#overdue > BOUNDS.writesUntilDeleted) {
      throw storeViolation(
        this.#member,
        'S22.store-space',
        `keeps group ${chain.base.firstSeq} of its log entries, which a snapshot has replaced`,
      );
    }

    const sealing = this.#sealing;
    if (sealing === null || sealing.id !== chain.snapshot?.id) return;
    this.#sealing = null;
    this.#firstNeeded = chain.baseFor(sealing.compactTo)?.firstSeq ?? 0;
  }

  /** Checks the snapshots while the store is idle. A few deletions may wait for the next batch. */
  checkSnapshots(): void {
    let left = 0;
    for (const id of this.#dropped) {
      const chunks = this.#chunks.get(id)?.size ?? 0;
      if (chunks === 0) this.#dropped.delete(id);
      else if (id !== this.#chain.snapshot?.id) left += chunks;
    }
    if (left < this.#policy.deletes) return;
    throw storeViolation(
      this.#member,
      'S22.store-space',
      `keeps ${left} chunks of snapshots that were dropped`,
    );
  }

  /**
   * Checks a sync of the tail marker. `isAsked` is true if the durability setting or a timer
   * demands it.
   */
  onTailMarkerSync(bytes: Uint8Array, isAsked: boolean): void {
    const opened = openTailMarker(bytes);
    if (opened.status !== 'intact')
      throw storeViolation(this.#member, 'S22.store', 'writes a tail marker that cannot be read');
    const { term, votedFor } = this.#synced;
    const next = opened.tailMarker.hardState;
    this.#synced = next;
    if (isAsked || next.term !== term || next.votedFor !== votedFor) return;
    throw storeViolation(
      this.#member,
      'S25.sync',
      'syncs its tail marker, although its term and vote have not changed',
    );
  }

  /**
   * The engine is asked to compact a range, and writes wait meanwhile. Chunks that were deleted
   * earlier may lie in between. `kept` is a key in the range that still has a value, if there is
   * one.
   */
  onReclaim(first: string, last: string, kept?: string): void {
    if (kept !== undefined)
      throw storeViolation(
        this.#member,
        'S22.store',
        `compacts the keys ${first} to ${last} as deleted, but ${kept} still exists`,
      );

    if (parseKey(first)?.kind === 'group') this.#unreported = -1;
    const chunks = [...this.#deletedChunks].filter((key) => key >= first && key <= last);
    for (const key of chunks) this.#deletedChunks.delete(key);
    if (chunks.length <= 2 * this.#policy.reclaimedChunks) return;
    throw storeViolation(
      this.#member,
      'S22.store-batch',
      `compacts ${chunks.length} snapshot chunks at once, which is more than its limit`,
    );
  }
}
