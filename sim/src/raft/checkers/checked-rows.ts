/**
 * Wraps a member's row store and checks its use in one boot. A state on disk may be very large, so
 * it is read as a whole only for a follower, a backup, the verifier, or after a member's rows have failed their
 * check (S25). Frozen views and dropped rows take
 * space until they are released (S22).
 */

import type { MemberStopped, RowBatch, RowStore } from '../../../../packages/replica/src/index.ts';
import { BOUNDS } from '../../violations/bounds.ts';
import type { CheckId } from '../../violations/checks.ts';
import type { Part } from '../../violations/text.ts';
import { msg, ref } from '../../violations/text.ts';
import type { Violation } from '../../violations/violation.ts';
import { violated } from '../../violations/violation.ts';

export type CheckDone = (isOver: boolean) => void;

export class CheckedRows implements RowStore {
  readonly #rows: RowStore;
  readonly #name: string;
  /** False if this boot moves the state from the rows into memory. */
  readonly isUsed: boolean;
  /** The index of the state in the latest batch of this boot, or null if that had none. */
  savedIndex: number | null = null;
  /** Whether a follower, a backup or a failed check has needed the whole state. */
  #isWanted: boolean;

  /** The backups that were handed to an operator, and are neither read nor abandoned. */
  #openBackups = 0;
  readonly #views = new Set<number>();
  /** True while the verifier's step runs, and the view of its pass, or 0. */
  #isChecking = false;
  #checkedView = 0;
  /** The last view that belongs to no snapshot yet, or 0. */
  #newest = 0;
  #beforeNewest = 0;
  readonly #viewOf = new Map<string, number>();
  /** Views of snapshots that were dropped. */
  #ended: number[] = [];
  /** Batches with dropped prefixes that were written before any of those rows was read. */
  readonly #unswept = new Set<RowBatch>();
  #isSweeping = false;
  /** Tokens of the reads and writes in progress. */
  readonly #awaited = new Set<number>();
  readonly #reads = new Set<number>();

  constructor(rows: RowStore, name: string, isUsed: boolean) {
    this.#rows = rows;
    this.#name = name;
    this.isUsed = isUsed;
    this.#isWanted = !isUsed;
  }

  get isBusy(): boolean {
    return this.#awaited.size > 0;
  }

  /** The oldest frozen view, unless a backup may be reading it. */
  get oldestView(): number | undefined {
    return this.#openBackups > 0 ? undefined : this.#views.values().next().value;
  }

  get isReading(): boolean {
    return this.#reads.size > 0;
  }

  answered(token: number): void {
    this.#reads.delete(token);
    this.#awaited.delete(token);
  }

  wanted(): void {
    this.#isWanted = true;
  }

  /** Records that the newest view belongs to a backup, and not to a snapshot. */
  backupBegan(): void {
    this.#openBackups += 1;
    this.#newest = this.#beforeNewest;
  }

  backupEnded(): void {
    this.#openBackups -= 1;
  }

  sealed(snapshot: string): void {
    this.#viewOf.set(snapshot, this.#newest);
    this.#newest = 0;
    if (this.#ended.some((view) => this.#views.has(view))) {
      throw this.#violation(
        'S22.rows-space',
        'keeps the frozen view of a snapshot that it has dropped',
      );
    }
    this.#ended = [];
  }

  dropped(snapshot: string): void {
    this.#ended.push(this.#viewOf.get(snapshot) ?? 0);
    this.#viewOf.delete(snapshot);
  }

  /** At rest, each view belongs to a snapshot or to a backup. */
  checkViews(): void {
    const ofSnapshots = new Set(this.#viewOf.values());
    const others = [...this.#views].filter((view) => !ofSnapshots.has(view));
    if (others.length <= this.#openBackups) return;
    throw this.#violation('S22.rows-space', 'keeps a frozen view of its rows that nobody reads');
  }

  /**
   * Runs a step of the verifier, which may read the whole state. It is left out while the rows are
   * busy, since a view that is frozen later could not be told from that of a snapshot.
   */
  checkPage(step: (done: CheckDone) => void, done: CheckDone): void {
    if (this.isBusy && this.#checkedView === 0) {
      done(false);
      return;
    }
    this.#isChecking = true;
    step((isOver) => {
      this.#isChecking = false;
      if (isOver && this.#checkedView !== 0)
        throw this.#violation('S22.rows-space', 'keeps the frozen view of a check that is over');
      done(isOver);
    });
  }

  freeze(): number {
    if (this.#isChecking) {
      this.#checkedView = this.#rows.freeze();
      return this.#checkedView;
    }
    if (!this.#isWanted)
      throw this.#violation(
        'S25.scan',
        'reads its whole state, although no follower or backup needs it',
      );
    this.#beforeNewest = this.#newest;
    this.#newest = this.#rows.freeze();
    this.#views.add(this.#newest);
    return this.#newest;
  }

  release(view: number): void {
    if (view === this.#checkedView) this.#checkedView = 0;
    this.#views.delete(view);
    this.#rows.release(view);
  }

  write(token: number, batch: RowBatch): void {
    this.savedIndex = batch.saved?.snapshot.lastIncludedIndex ?? null;
    const prefix = batch.saved?.dropped[0];
    if (prefix === undefined) {
      this.#isSweeping = false;
      this.#unswept.clear();
    } else if (!this.#isSweeping && this.#unswept.add(batch).size > BOUNDS.writesUntilDeleted) {
      throw this.#violation(
        'S22.rows-space',
        msg`does not delete the dropped rows ${JSON.stringify(prefix)}`,
      );
    }
    this.#awaited.add(token);
    this.#rows.write(token, batch);
  }

  read(...asked: Parameters<RowStore['read']>): void {
    const [token, , , , , withContents] = asked;
    this.#reads.add(token);
    this.#awaited.add(token);
    // Only rows that are to be deleted are read without their contents.
    this.#isSweeping ||= withContents === false;
    this.#rows.read(...asked);
  }

  clear(token: number): void {
    this.savedIndex = null;
    this.#unswept.clear();
    this.#awaited.add(token);
    this.#rows.clear(token);
  }

  get(name: string): Uint8Array | undefined {
    return this.#rows.get(name);
  }

  content(name: string): Uint8Array | undefined {
    return this.#rows.content(name);
  }

  prefetch(names: readonly string[]): void {
    this.#rows.prefetch(names);
  }

  damaged(name: string): MemberStopped {
    return this.#rows.damaged(name);
  }

  #violation(check: CheckId, what: Part): Violation {
    return violated(check, msg`${ref.store(this.#name, this.#name)} ${what}`);
  }
}
