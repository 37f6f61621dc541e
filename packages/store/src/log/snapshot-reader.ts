/**
 * Reads snapshot bytes while the member runs. They may have been damaged since recovery, so every
 * chunk is verified again before it is sent to a peer.
 */
import { type ChunkExtent, type ChunkIndex, openChunk } from '../format/chunk.ts';
import { chunkKey } from '../format/keys.ts';
import type { StoreEvents } from '../format/store-events.ts';
import type { PendingReads } from './pending-reads.ts';

interface Request {
  readonly id: string;
  readonly offset: number;
  readonly end: number;
  /** Chunks still to be read, in order. */
  readonly extents: ChunkExtent[];
  readonly bytes: Uint8Array;
}

export class SnapshotReader {
  readonly #reads: PendingReads;
  readonly #events: StoreEvents;

  constructor(reads: PendingReads, events: StoreEvents) {
    this.#reads = reads;
    this.#events = events;
  }

  read(id: string, index: ChunkIndex | undefined, offset: number, length: number): void {
    if (index === undefined) {
      this.#events.snapshotFailed(id, 'UNKNOWN_SNAPSHOT');
      return;
    }
    const end = Math.max(offset, Math.min(offset + length, index.size));
    const extents = index.covering(offset, end);
    this.#next({ id, offset, end, extents, bytes: new Uint8Array(end - offset) });
  }

  #next(request: Request): void {
    const extent = request.extents.shift();
    if (extent === undefined) {
      this.#events.snapshotRead(request.id, request.offset, request.bytes);
      return;
    }
    this.#reads.read(chunkKey(request.id, extent.offset), (value, code) => {
      if (code === '') this.#take(request, extent, value);
      else this.#events.snapshotFailed(request.id, code);
    });
  }

  #take(request: Request, extent: ChunkExtent, value: Uint8Array | null): void {
    const opened = value === null ? null : openChunk(request.id, extent.offset, value);
    if (opened?.status !== 'intact' || opened.bytes.length !== extent.length) {
      this.#events.snapshotFailed(request.id, 'DAMAGED');
      return;
    }
    const from = Math.max(request.offset, extent.offset);
    const to = Math.min(request.end, extent.offset + extent.length);
    const part = opened.bytes.subarray(from - extent.offset, to - extent.offset);
    request.bytes.set(part, from - request.offset);
    this.#next(request);
  }
}
