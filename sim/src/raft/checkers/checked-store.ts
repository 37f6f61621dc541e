/**
 * Wraps a member's store and checks its use. Needless use breaks no promise, but wears out or fills
 * the disk. So durable writes are not repeated, a full disk is retried only at intervals (S25), and
 * a snapshot releases the entries before it (S22). A member also must not rely on
 * entries that it has let the disk delete (S8).
 */

import type {
  Configuration,
  Index,
  Persist,
  SnapshotMetadata,
} from '../../../../packages/core/src/index.ts';
import type { Replica, Store } from '../../../../packages/replica/src/index.ts';
import type { Plan } from '../../plan/plan.ts';

import type { Micros } from '../../time/clock.ts';
import { BOUNDS } from '../../violations/bounds.ts';
import type { CheckId } from '../../violations/checks.ts';
import type { Part } from '../../violations/text.ts';
import { msg, ref } from '../../violations/text.ts';
import { Violation } from '../../violations/violation.ts';
import type { CheckedRows } from './checked-rows.ts';

interface User {
  readonly name: string;
  readonly raft?: { readonly role: string } | null;
  readonly rows?: CheckedRows | null;
  readonly replica?: Replica | null;
}

export class CheckedStore implements Store {
  /** The index of the last snapshot that the member has asked to seal in this boot. */
  sealedIndex: Index = 0;
  readonly #store: Store;
  readonly #user: User;
  readonly #keep: number;
  /** The ids of the snapshots that the member has not dropped. */
  readonly snapshots = new Set<string>();
  /** Whether the last chunk that was given to the disk followed another one. */
  #isPartial = false;
  #lastDurable = 0;
  readonly #reads: (string | null)[] = [];
  /** By snapshot: the number of its writes and seals in progress. */
  readonly #awaited = new Map<string, number>();
  /** The disk may have deleted the entries before this one. */
  #storedFrom: Index = 0;
  /** The same for each snapshot that is being sealed. */
  readonly #sealing = new Map<string, Index>();
  /** The true times of the full disk's refusals within the current heartbeat. */
  #refusals: Micros[] = [];
  readonly #heartbeat: Micros;
  /** At the last seal, the archive needed no entry of the log up to this one. */
  #archivedIndex: Index = 0;

  constructor(store: Store, user: User, plan: Pick<Plan, 'raft' | 'snapshot'>) {
    this.#store = store;
    this.#user = user;
    this.#keep = plan.snapshot.keep;
    this.#heartbeat = plan.raft.heartbeatInterval * 1000;
  }

  readEntries(from: Index, maxEntries: number, maxBytes: number): void {
    this.#reads.push(null);
    this.#store.readEntries(from, maxEntries, maxBytes);
  }

  get isReading(): boolean {
    return this.#reads.length > 0;
  }

  /** Records the end of a read of this snapshot, or of entries if `id` is null. */
  read(id: string | null): void {
    const at = this.#reads.indexOf(id);
    if (at >= 0) this.#reads.splice(at, 1);
  }

  /** Records that the member knows that everything up to `seq` is durable. */
  persisted(seq: number): void {
    this.#lastDurable = seq;
  }

  get isWritingSnapshot(): boolean {
    return this.#awaited.size > 0;
  }

  isWriting(id: string): boolean {
    return this.#awaited.has(id);
  }

  get hasPartialSnapshot(): boolean {
    return this.#isPartial && this.isWritingSnapshot;
  }

  get isSealing(): boolean {
    return this.#sealing.size > 0;
  }

  get storedFrom(): Index {
    return this.#storedFrom;
  }

  written(id: string): void {
    this.#await(id, -1);
  }

  failed(id: string): void {
    this.read(id);
    this.#sealing.delete(id);
    this.#awaited.delete(id);
  }

  #await(id: string, more: number): void {
    const count = (this.#awaited.get(id) ?? 0) + more;
    if (count > 0) this.#awaited.set(id, count);
    else this.#awaited.delete(id);
  }

  sealed(id: string): void {
    this.#await(id, -1);
    this.#storedFrom = Math.max(this.#storedFrom, this.#sealing.get(id) ?? 0);
    this.#sealing.delete(id);
  }

  refused(code: string, now: Micros): void {
    if (code !== 'NO_SPACE' || this.#refusals.at(-1) === now) return;
    if (now - (this.#refusals[0] ?? 0) >= this.#heartbeat) this.#refusals = [];
    this.#refusals.push(now);
    if (this.#refusals.length <= BOUNDS.fullDiskWrites) return;
    throw this.#violation(
      'S25.full-disk',
      'retries writes to its full disk again and again, without a pause',
    );
  }

  persist(write: Persist): void {
    if (write.seq <= this.#lastDurable) {
      throw this.#violation(
        'S25.rewrite',
        msg`issues write ${write.seq} again, although that write is already durable`,
      );
    }
    if (write.snapshot !== null) {
      this.#storedFrom = write.snapshot.lastIncludedIndex + 1;
    }
    this.#store.persist(write);
  }

  writeSnapshot(id: string, offset: number, bytes: Uint8Array): void {
    this.#await(id, 1);
    this.snapshots.add(id);
    this.#isPartial = offset > 0;
    this.#store.writeSnapshot(id, offset, bytes);
  }

  sealSnapshot(metadata: SnapshotMetadata, compactTo: Index, storedFrom?: Index): void {
    this.#await(metadata.id, 1);
    this.snapshots.add(metadata.id);
    this.#isPartial = false;
    this.#user.rows?.sealed(metadata.id);
    if (storedFrom !== undefined && storedFrom < this.#storedFrom) {
      throw this.#violation(
        'S8',
        msg`relies on index ${ref.index(storedFrom)} on its disk, although it has released that entry for deletion`,
      );
    }
    const first = Math.min(compactTo + 1, storedFrom ?? Infinity);
    // A leader may keep more entries on its disk, because its followers may need them.
    const own = this.#user.raft?.role === 'leader' ? compactTo + 1 : first;
    const isHeld = this.#mayKeepForArchive(own) || this.#user.replica?.dispute != null;
    if (own < metadata.lastIncludedIndex - this.#keep && !isHeld) {
      throw this.#violation(
        'S22.log-space',
        msg`keeps its entries from ${ref.index(own)} on, which is more than it needs beside a snapshot up to ${ref.index(metadata.lastIncludedIndex)}`,
      );
    }
    this.#sealing.set(metadata.id, first);
    this.sealedIndex = metadata.lastIncludedIndex;
    this.#store.sealSnapshot(metadata, compactTo, storedFrom);
  }

  /** A member decides what to keep when it begins a snapshot, which is after the last seal. */
  #mayKeepForArchive(first: Index): boolean {
    const { replica } = this.#user;
    const status = replica?.archiveStatus(0);
    if (!replica || !status) return false;
    const before = this.#archivedIndex;
    this.#archivedIndex = replica.appliedIndex - status.pendingEntries;
    return Math.max(first, replica.raft.log.firstIndex) >= before;
  }

  readSnapshot(id: string, offset: number, length: number): void {
    this.#reads.push(id);
    this.#store.readSnapshot(id, offset, length);
  }

  dropSnapshot(id: string): void {
    this.snapshots.delete(id);
    this.#user.rows?.dropped(id);

    this.#store.dropSnapshot(id);
  }

  writeBootstrap(configuration: Configuration): void {
    this.#store.writeBootstrap(configuration);
  }

  #violation(rule: CheckId | 'S8', what: Part): Violation {
    const { name } = this.#user;
    return new Violation(rule, msg`${ref.store(name, name)} ${what}`);
  }
}
