/**
 * Moves a state from disk into memory. The rows are turned into the bytes of a snapshot. They are
 * deleted only when a snapshot of the in-memory state is durable, since a start needs them until
 * then.
 */

import type { RowStore, SavedState } from '../contract/ports.ts';
import type { MachineOnDisk, Row } from '../contract/rows.ts';
import { drain, SnapshotWriter } from '../contract/snapshot-stream.ts';
import { MemberStopped } from '../contract/stopped.ts';
import type { SnapshotMeter } from './capacity.ts';
import { FrozenRows } from './frozen-rows.ts';
import { RowCheck } from './row-check.ts';
import { RowReads } from './row-reads.ts';

/** In memory, corrupt rows would get a digest that matches them, and pass for sound ones. */
const CORRUPT =
  "the rows on the disk of this member do not match their digest, so they are not moved into memory. The rows are unchanged. Start the member with --state disk (state: 'disk' of createNode) until it has repaired them: see 'Corrupt rows' in docs/operating/disaster-recovery.md";

export class RowsToMemory {
  readonly #store: RowStore;
  readonly #reads: RowReads;
  readonly #pieces: FrozenRows;
  readonly #writer: SnapshotWriter;
  readonly #meter: SnapshotMeter;
  readonly #chunks: Uint8Array[] = [];
  readonly #done: (parts: Iterable<Uint8Array>, size: number) => void;

  /** Calls `done` with all bytes, never before the first call of `read`. */
  constructor(
    store: RowStore,
    machine: MachineOnDisk,
    saved: SavedState,
    chunkBytes: number,
    meter: SnapshotMeter,
    isCheckable: boolean,
    done: (parts: Iterable<Uint8Array>, size: number) => void,
  ) {
    this.#store = store;
    this.#reads = new RowReads(store);
    this.#done = done;
    this.#pieces = new FrozenRows(store, this.#reads, machine, saved);
    this.#pieces.onMore = () => this.#gather();
    this.#pieces.onChunk = (chunk) => meter.addChunk(chunk);
    if (isCheckable) {
      this.#pieces.check = new RowCheck(machine, saved, false, () => {
        throw new MemberStopped('STATE_CORRUPT', CORRUPT);
      });
    }
    this.#meter = meter;
    this.#writer = new SnapshotWriter(this.#pieces, chunkBytes);
  }

  read(token: number, page: readonly Row[], isLast: boolean): void {
    this.#reads.arrived(token, page, isLast);
  }

  /** Stops reading. `done` will not be called. */
  stopReading(): void {
    this.#pieces.return();
    this.#chunks.length = 0;
  }

  delete(): void {
    this.#store.clear(this.#reads.token());
  }

  #gather(): void {
    for (;;) {
      const chunk = this.#writer.next();
      if (chunk === undefined) return;
      if (chunk === null) break;
      this.#meter.addBytes(chunk.length);
      this.#chunks.push(chunk);
    }
    this.#done(drain(this.#chunks), this.#writer.size);
  }
}
