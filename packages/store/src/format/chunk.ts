/**
 * Snapshot bytes, in records of at most 256 KiB, whose keys contain snapshot and offset. A snapshot
 * exists only if the chain holds a seal or an install for it; other chunks are garbage.
 */
import { firstFrom } from '../../../basics/src/index.ts';
import { crc32c } from '../../../codec/src/index.ts';
import type { SnapshotMetadata } from '../../../core/src/index.ts';
import { field } from '../../../wire/src/index.ts';
import { isIntact } from './integrity.ts';
import { chunkKey } from './keys.ts';
import { encodeRecord, type Opened, openRecord } from './record.ts';

export const MAX_CHUNK_BYTES = 256 * 1024;

export function encodeChunk(id: string, offset: number, bytes: Uint8Array): Uint8Array {
  return encodeRecord(chunkKey(id, offset), [id, offset, bytes]);
}

export type OpenedChunk =
  { readonly status: 'intact'; readonly bytes: Uint8Array } | Exclude<Opened, { status: 'intact' }>;

export function openChunk(id: string, offset: number, record: Uint8Array): OpenedChunk {
  const opened = openRecord(chunkKey(id, offset), record);
  if (opened.status !== 'intact') return opened;
  const chunk = field.readOrNull(() => {
    const [recordedId, recordedOffset, bytes] = field.tuple(opened.body, 3);
    return {
      id: field.text(recordedId),
      offset: field.natural(recordedOffset),
      bytes: field.bytes(bytes),
    };
  });
  if (chunk === null || chunk.id !== id || chunk.offset !== offset) {
    return { status: 'damaged', reason: 'is not the chunk its key says' };
  }
  return { status: 'intact', bytes: chunk.bytes };
}

export interface ChunkExtent {
  readonly offset: number;
  readonly length: number;
}

const endOf = ({ offset, length }: ChunkExtent): number => offset + length;

/** Positions and checksum of the bytes of a snapshot. */
export class ChunkIndex {
  readonly extents: ChunkExtent[] = [];
  size = 0;
  checksum = 0;

  /** Adds a chunk at the end. */
  append(bytes: Uint8Array): void {
    this.extents.push({ offset: this.size, length: bytes.length });
    this.size += bytes.length;
    this.checksum = crc32c(bytes, this.checksum);
  }

  /** True if the chunks are exactly the bytes that `snapshot` describes. */
  isWhole(snapshot: SnapshotMetadata): boolean {
    return this.size === snapshot.size && isIntact(snapshot.checksum, this.checksum);
  }

  /** The chunks that overlap [offset, end). */
  covering(offset: number, end: number): ChunkExtent[] {
    // Binary search: a snapshot of gigabytes has tens of thousands of chunks.
    const first = firstFrom(this.extents.length, (at) => endOf(this.extents[at]!) <= offset);
    const after = firstFrom(this.extents.length, (at) => this.extents[at]!.offset < end);
    return this.extents.slice(first, after);
  }
}
