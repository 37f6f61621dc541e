/**
 * Replaces the state with one that this member has stored: a durable snapshot, or rows that move
 * from the disk into memory.
 */
import type { SnapshotMetadata } from '../../../core/src/index.ts';
import type { RowStore, SavedState } from '../contract/ports.ts';
import type { MachineOnDisk, Row } from '../contract/rows.ts';
import type { Member } from '../member.ts';
import { RowsToMemory } from '../rows/rows-to-memory.ts';
import { sinkFor } from './sinks.ts';
import { SnapshotReading } from './transfer.ts';

export class SnapshotLoader {
  readonly #member: Member;
  /** A durable snapshot that is being read into memory. */
  #reading: SnapshotReading | null = null;
  /** Whether the snapshot that was durable at boot is in memory. */
  #hasLoaded: boolean;
  /** Rows that are being moved into memory, or are not deleted yet. */
  #leftoverRows: RowsToMemory | null = null;
  #isMoving = false;

  /** Starts loading `base`, the snapshot that was durable at boot. */
  constructor(member: Member, base: SnapshotMetadata | null) {
    this.#member = member;
    // A snapshot of size 0 stands for the saved rows.
    this.#hasLoaded = base === null || base.size === 0;
    if (!this.#hasLoaded) this.load(base!);
  }

  get hasLoaded(): boolean {
    return this.#hasLoaded && !this.#member.state.isRestoring;
  }

  noteRestored(snapshot: SnapshotMetadata): void {
    const { tracer, state } = this.#member;
    this.#reading = null;
    this.#hasLoaded = true;
    state.watches.loseAll();
    tracer?.onRestore?.(snapshot, state.digest());
  }

  // --- loading a snapshot

  /** The reading that is under way, if any. */
  get reading(): SnapshotReading | null {
    return this.#reading;
  }

  load(snapshot: SnapshotMetadata): void {
    const { store, config, state } = this.#member;
    const sink = sinkFor(this.#member, snapshot);
    this.#reading = new SnapshotReading(snapshot, store, config.snapshotChunkBytes, sink);
    if (state.disk !== null) state.empty();
    this.readNext();
  }

  /** Does nothing while rows must be written first; `Snapshots.saved` then continues. */
  readNext(): void {
    if (this.#reading === null || this.#member.state.disk?.fill() === false) return;
    this.#reading.readNext();
  }

  /** Takes the bytes that the reading awaits. Returns true if they have replaced the state. */
  add(bytes: Uint8Array): boolean {
    const reading = this.#reading!;
    const isWhole = reading.add(bytes, () => this.readNext());
    if (isWhole) this.noteRestored(reading.metadata);
    return isWhole;
  }

  // --- moving rows into memory

  get isMoving(): boolean {
    return this.#isMoving;
  }

  /** Whether rows stay on the disk until a snapshot of the state in memory is durable. */
  get hasLeftoverRows(): boolean {
    return this.#leftoverRows !== null;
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
      (parts, size) => {
        this.#isMoving = false;
        member.state.restore({ ...saved.snapshot, size }, parts, member.now);
        this.noteRestored(saved.snapshot);
      },
    );
  }

  /** Takes rows for a move into memory. Returns true if they complete it. */
  rowsRead(token: number, page: readonly Row[], isLast: boolean): boolean {
    const wasMoving = this.#isMoving;
    this.#leftoverRows?.read(token, page, isLast);
    return wasMoving && !this.#isMoving;
  }

  stopMoving(): void {
    this.#leftoverRows?.stopReading();
    this.#isMoving = false;
  }

  deleteLeftoverRows(): void {
    this.#leftoverRows?.delete();
    this.#leftoverRows = null;
  }
}
