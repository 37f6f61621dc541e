/**
 * Writes a member's state to its rows. The Raft log is the journal, so rows are written seldom and
 * in large batches, and the log may be compacted up to the last durable batch.
 *
 * What is durable, and what a crash leaves:
 * - A batch has all rows that changed since the previous one, the changed sessions, and the index
 *   up to which they are complete. It is cut between two entries, is atomic and synced, and the
 *   next one begins only afterwards. So the rows always hold the state at one index, the `saved`
 *   one.
 * - Entries after that index are in the log, which is compacted only when the batch is durable. A
 *   start applies them again.
 * - A received snapshot is first made durable in the store. Then the rows are deleted, and refilled
 *   from its bytes by batches without `saved`. Until the first batch with `saved`, a start finds no
 *   state in the rows, and begins again from the bytes.
 */
import { encode } from '../../../codec/src/index.ts';
import type { Index, MemberId } from '../../../core/src/index.ts';
import type { RowBatch, RowStore, SavedState } from '../contract/ports.ts';
import type { MachineOnDisk, Row } from '../contract/rows.ts';
import { PRODUCTION, type RowsPolicy } from '../contract/settings.ts';
import { rowsUnreadable, writeFailed } from '../contract/stopped.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { FrozenRows } from './frozen-rows.ts';
import { Prefetcher } from './prefetch.ts';
import { RowCheck } from './row-check.ts';
import { SESSION_ROWS } from './row-names.ts';
import { RowReads } from './row-reads.ts';
import { RowSnapshot } from './row-snapshot.ts';
import { RowTable } from './row-table.ts';
import { UnsavedRows } from './unsaved-rows.ts';

/**
 * While a snapshot is loaded into the rows, a batch may grow to this many times `batchBytes`. More
 * would block the member for too long.
 */
const FILLED_BATCHES = 2;
/** A write that a full disk has refused is retried after at most this many ms. */
const MAX_RETRY_DELAY = 1000;
/** How many pages of a dropped prefix are deleted per batch. */
const SWEPT_PAGES = 8;

/** Session rows are named so that they sort by id. */
const nameOfSession = (id: number): string => SESSION_ROWS + id.toString(16).padStart(14, '0');

export class StateOnDisk {
  readonly rows: RowTable;
  readonly lookahead: Prefetcher;
  readonly #store: RowStore;
  readonly #reads: RowReads;
  readonly #machine: MachineOnDisk;
  readonly #policy: RowsPolicy;
  /** The last durable state; null while the rows hold none that is whole. */
  saved: SavedState | null;
  /** Whether the rows can be checked against their digest, as those of keys and tables can. */
  isCheckable = false;
  /** True from a failed check until the rows are deleted, or pass without their stray rows. */
  isCorrupt: boolean;
  /** Called when a check has first failed, with whether stray rows may be the cause. */
  onCorruption: (mayBeStray: boolean) => void = () => {};
  /** How many batches have been begun. */
  batches = 0;
  /** The size of all those batches. */
  batchedBytes = 0;
  /** True while the machine has not been given the rows, because it would stop at one of them. */
  isUnusable: boolean;
  #writing: RowBatch | null = null;
  #isClearing = false;
  /** True while a snapshot is being loaded into the rows. */
  #isFilling = false;
  /** True if the disk was full and the write must be repeated. */
  #isRefused = false;
  /** The token of the last write or clear. Completions of earlier ones are ignored. */
  #token = 0;
  /** When the next batch is due, on the local clock. */
  #dueAt = Infinity;
  #isSweeping = false;
  /** Size of the unwritten rows after the last input. */
  #bytesBeforeInput = 0;
  readonly #frozen = new Set<FrozenRows>();

  constructor(
    store: RowStore,
    machine: MachineOnDisk,
    saved: SavedState | null,
    policy: Partial<RowsPolicy> = {},
    isUnusable = false,
  ) {
    this.#store = store;
    this.#machine = machine;
    const { batchAfter = PRODUCTION.rows.batchAfter } = machine;
    this.#policy = Object.assign({}, PRODUCTION.rows, { batchAfter }, policy);
    this.#reads = new RowReads(store, this.#policy.pageRows);
    this.rows = new RowTable(
      store,
      this.#reads,
      this.#policy.cacheBytes,
      saved?.dropped ?? [],
      machine.cacheShare,
    );
    this.lookahead = new Prefetcher(machine, this.rows, this.#policy.fewestPrefetched);
    this.saved = saved;
    this.isCorrupt = isUnusable;
    this.isUnusable = isUnusable;
    // Nothing may be saved over rows that the machine does not know.
    this.#isFilling = isUnusable;
    if (!isUnusable) machine.open(this.rows);
  }

  /** Returns the machine's restorer. The rows must have been cleared. */
  restorer(): ReturnType<MachineOnDisk['restorer']> {
    if (this.isUnusable) this.#machine.open(this.rows);
    this.isUnusable = false;
    return this.#machine.restorer();
  }

  noteCorruption(mayBeStray = false): void {
    if (this.isCorrupt) return;
    this.isCorrupt = true;
    this.onCorruption(mayBeStray);
  }

  /** Whether the rows are being deleted or loaded. A read could then cache a row of the old state. */
  get isReplacing(): boolean {
    return this.#isClearing || this.#isFilling;
  }

  /** Whether a write must be answered before the next one. */
  get isWriting(): boolean {
    return this.#writing !== null || this.#isClearing;
  }

  /**
   * Whether applying must pause until the next write is durable. More changes would take too much
   * memory or, when many entries are applied at once, block the member for too long.
   */
  get isFull(): boolean {
    const { batchBytes, mostBytes } = this.#policy;
    const { bytes } = this.rows;
    return (
      bytes >=
      Math.min(this.#bytesBeforeInput + 2 * batchBytes, this.isWriting ? mostBytes : Infinity)
    );
  }

  /** Whether a view that was frozen at this value of `batchedBytes` holds too much space. */
  isViewCostly(frozenAt: number): boolean {
    return this.#isRefused || this.batchedBytes - frozenAt > this.#policy.slowCheckBytes;
  }

  /** Whether a full disk has refused the last write. */
  get isRefused(): boolean {
    return this.#isRefused;
  }

  /** Whether the state at `index` is durable, and nothing is being written. */
  isSaved(index: Index): boolean {
    return !this.isWriting && this.saved?.snapshot.lastIncludedIndex === index;
  }

  /**
   * When to call `write`, on the local clock; Infinity if nothing is due before the next
   * completion.
   */
  get dueAt(): number {
    if (this.#isRefused) return this.#dueAt;
    return this.isWriting || this.#isFilling || this.rows.isHeld ? Infinity : this.#dueAt;
  }

  /** Whether `write` would write a batch at local time `at`. */
  isSaveDue(at: number): boolean {
    if (this.isWriting || this.#isFilling || this.rows.isHeld) return false;
    return at >= this.#dueAt || this.rows.bytes >= this.#policy.batchBytes;
  }

  /** Whether a batch is being written, or should have been begun by local time `at`. */
  isOverdue(at: number): boolean {
    return this.isWriting || this.#dueAt <= at;
  }

  /** Notes that entries were applied at local time `at`. */
  changed(at: number): void {
    this.#dueAt = Math.min(this.#dueAt, at + this.#policy.batchAfter);
  }

  /** Makes the next batch due at once. */
  hurry(): void {
    this.#dueAt = 0;
  }

  /** Repeats a write that a full disk refused. */
  retry(at: number): void {
    if (this.#isRefused && at >= this.#dueAt) this.#issue();
  }

  /**
   * Writes a batch if one is due at local time `at`. Called between two entries; `describe` returns
   * the state there.
   */
  write(
    at: number,
    sessions: Sessions,
    describe: () => Omit<SavedState, 'dropped'>,
    size: () => number | undefined,
  ): void {
    this.#bytesBeforeInput = this.isWriting ? this.rows.bytes : 0;
    if (!this.isSaveDue(at)) return;
    this.#complete(sessions);
    const { snapshot, clusterTime, level, cluster, digest } = describe();
    this.#dueAt = Infinity;
    const { dropped } = this.rows;
    const stateBytes = dropped.length === 0 ? size() : undefined;
    this.#issueBatch({ snapshot, clusterTime, level, cluster, digest, dropped }, stateBytes);
  }

  #issueBatch(saved: SavedState | null, stateBytes?: number): void {
    this.batchedBytes += this.rows.bytes;
    const { deletes, puts } = this.rows.take();
    this.batches += 1;
    this.#writing = { deletes, puts, saved, stateBytes };
    this.#issue();
  }

  /** Writes the machine's in-memory totals and the changed sessions into the rows. */
  #complete(sessions: Sessions): void {
    this.#machine.save();
    for (const [id, session] of sessions.takeChanged()) {
      this.rows.write(nameOfSession(id), session === null ? null : encode(session));
    }
  }

  // --- a received snapshot

  /** Deletes all rows. With `isFilling`, a snapshot is loaded into them afterwards. */
  clear(isFilling = true): void {
    this.saved = null;
    for (const frozen of this.#frozen) frozen.replace();
    this.#reads.forgetAll();
    this.rows.clear();
    this.isCorrupt = false;
    this.#writing = null;
    this.#isClearing = true;
    this.#isFilling = isFilling;
    this.#isSweeping = false;
    this.#dueAt = Infinity;
    this.#issue();
  }

  /**
   * Writes the rows of a partly loaded snapshot. Returns false if its next part must wait for the
   * write.
   */
  fill(): boolean {
    const { batchBytes } = this.#policy;
    if (this.rows.bytes < batchBytes) return !this.#isClearing;
    // Slower disks get larger batches.
    if (this.isWriting) return !this.#isClearing && this.rows.bytes < FILLED_BATCHES * batchBytes;
    this.#issueBatch(null);
    return true;
  }

  /** Called when the snapshot is fully loaded. The next batch completes it. */
  filled(): void {
    this.#isFilling = false;
    this.hurry();
  }

  // --- frozen views

  /**
   * Freezes the saved state, so that it can be read while later batches are written. Call it only
   * while no write is in progress.
   */
  freeze(saved = this.saved!, view = 0, reads: RowReads | UnsavedRows = this.#reads): FrozenRows {
    const end = (one: FrozenRows): void => void this.#frozen.delete(one);
    const frozen = new FrozenRows(this.#store, reads, this.#machine, saved, end, view);
    this.#frozen.add(frozen);
    frozen.check = this.#newCheck(saved, false);
    return frozen;
  }

  /** Like `freeze`, but only to check the rows, including those that snapshots leave out. */
  freezeForCheck(): FrozenRows {
    const frozen = this.freeze();
    frozen.check = this.#newCheck(this.saved!, true);
    frozen.hasBytes = false;
    return frozen;
  }

  #newCheck(saved: SavedState, isThorough: boolean): RowCheck | null {
    if (!this.isCheckable) return null;
    const onFailed = (): void => this.noteCorruption(this.#machine.deleteStray !== undefined);
    return new RowCheck(this.#machine, saved, isThorough, onFailed);
  }

  /**
   * Freezes the current state, which a full disk has kept from being saved. Call it between
   * entries.
   */
  freezeUnsaved(sessions: Sessions, present: Omit<SavedState, 'dropped'>): FrozenRows {
    this.#complete(sessions);
    const reads = new UnsavedRows(this.#reads, this.rows.unsaved());
    return this.freeze({ ...present, dropped: this.rows.dropped }, 0, reads);
  }

  /** Freezes the saved state for followers. Call it only while no write is in progress. */
  snapshot(): RowSnapshot {
    const saved = this.saved!;
    const view = this.#store.freeze();
    return new RowSnapshot(
      () => this.freeze(saved, view),
      () => this.#store.release(view),
    );
  }

  // --- completions of the row store

  read(token: number, page: readonly Row[], isLast: boolean): void {
    this.#reads.arrived(token, page, isLast);
  }

  /** Handles a completed write. Returns false if it was an earlier one, which no longer matters. */
  written(token: number): boolean {
    if (token !== this.#token) return false;
    const writing = this.#writing;
    this.#writing = null;
    this.#isClearing = false;
    if (writing === null) return true;
    this.saved = writing.saved;
    this.rows.written();
    this.#sweep();
    return true;
  }

  /** Schedules a write again if the disk was full. Any other failure throws MemberStopped. */
  failed(id: MemberId, token: number, code: string, at: number): void {
    const isRead = this.#reads.isWaiting(token);
    if (!isRead && token !== this.#token) return;
    if (isRead) throw rowsUnreadable(id, code);
    if (code !== 'NO_SPACE') throw writeFailed(id, code);
    this.#isRefused = true;
    this.#dueAt = at + Math.min(this.#policy.batchAfter, MAX_RETRY_DELAY);
  }

  #issue(): void {
    this.#isRefused = false;
    this.#token = this.#reads.token();
    if (this.#writing === null) this.#store.clear(this.#token);
    else this.#store.write(this.#token, this.#writing);
  }

  /** Deletes the rows of dropped prefixes, a few pages with each batch. */
  #sweep(): void {
    const [prefix] = this.rows.dropped;
    if (prefix === undefined || this.#isSweeping) return;
    this.#isSweeping = true;
    const take = (page: readonly Row[], isLast: boolean): void => {
      this.#isSweeping = false;
      for (const { key } of page) this.rows.write(key, null);
      if (isLast) this.rows.swept(prefix);
      this.hurry();
    };
    // No character of a name is as high as U+FFFF.
    this.#reads.read(
      0,
      prefix,
      `${prefix}\uffff`,
      take,
      SWEPT_PAGES * this.#policy.pageRows,
      false,
    );
  }
}
