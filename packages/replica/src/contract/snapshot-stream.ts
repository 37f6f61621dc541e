/**
 * The byte format of snapshots ("data" in Figure 13): pieces [kind, length, value]. First comes the
 * header (the feature level that a reader needs, and cluster time), then the session table, then
 * the chunks of the state machine. Pieces are produced one by one, so that a large state is written
 * in small steps. The chunks for store and network are cut independently of the pieces.
 *
 * One piece can have 2 GiB or more, and Node 26 computes wrongly with the `length` of such an array.
 * So this file reads `byteLength`.
 */
import { allocateOffHeap, crc32c, decodeOrThrow, encodeAfter } from '../../../codec/src/index.ts';
import type { SnapshotHeader } from './cluster-state.ts';
import { MemberStopped } from './stopped.ts';

export const HEADER = 1;
export const SESSIONS = 2;
export const MACHINE = 3;
export type PieceKind = typeof HEADER | typeof SESSIONS | typeof MACHINE;

/** Number of sessions in one piece. */
export const SESSIONS_PER_PIECE = 64;

export interface Piece {
  readonly kind: PieceKind;
  readonly value: unknown;
}

/** One byte for the kind, four for the length. */
const FRAME = 5;

/** Frames a value with its kind and length. Throws CodecError if it cannot be encoded. */
export function encodePiece(kind: PieceKind, value: unknown): Uint8Array {
  const bytes = encodeAfter(FRAME, value);
  const length = bytes.byteLength - FRAME;
  bytes[0] = kind;
  bytes[1] = length >>> 24;
  bytes[2] = length >>> 16;
  bytes[3] = length >>> 8;
  bytes[4] = length;
  return bytes;
}

/** `beginning` must include the snapshot's header. */
export function headerOfSnapshot(beginning: Uint8Array): SnapshotHeader {
  return new PieceReader().take(beginning).next().value!.value as SnapshotHeader;
}

/** Returns the beginning of a snapshot with another header, as that header and the rest. */
export function replaceHeader(beginning: Uint8Array, header: SnapshotHeader): Uint8Array[] {
  const length = new DataView(beginning.buffer, beginning.byteOffset).getUint32(1);
  const parts = [encodePiece(HEADER, header), beginning.subarray(FRAME + length)];
  return parts.filter((part) => part.byteLength > 0);
}

/** Returns the beginning of a snapshot, which includes the machine's first chunk, with another. */
export function replaceFirstChunk(beginning: Uint8Array, chunk: unknown): Uint8Array[] {
  const view = new DataView(beginning.buffer, beginning.byteOffset, beginning.byteLength);
  const after = (at: number): number => at + FRAME + view.getUint32(at + 1);
  let at = 0;
  while (beginning[at] !== MACHINE) at = after(at);
  return [beginning.subarray(0, at), encodePiece(MACHINE, chunk), beginning.subarray(after(at))];
}

/** Returns the feature level that a reader needs. */
export const levelOfSnapshot = (beginning: Uint8Array): number => headerOfSnapshot(beginning)[0];

/** Parses the pieces of a snapshot whose bytes arrive in parts. It never joins more than a piece. */
export class PieceReader {
  readonly #size: number | undefined;
  #taken = 0;
  #firstKind: number | undefined;
  /** The bytes after the last complete piece. A large piece is joined once, when it is complete. */
  #parts: Uint8Array[] = [];
  #length = 0;
  #needed = FRAME;

  /** `size` is that of the whole snapshot, if it is known in advance. */
  constructor(size?: number) {
    this.#size = size;
  }

  /** Adds bytes, and yields the pieces that they complete. */
  *take(bytes: Uint8Array): Generator<Piece, undefined> {
    this.#firstKind ??= bytes[0];
    this.#taken += bytes.byteLength;
    this.#length += bytes.byteLength;
    if (this.#length < this.#needed) {
      // The caller may use its buffer again.
      this.#parts.push(new Uint8Array(bytes));
      return;
    }

    const all = new Uint8Array(this.#length);
    let at = 0;
    for (const part of [...this.#parts.splice(0), bytes]) {
      all.set(part, at);
      at += part.byteLength;
    }
    const view = new DataView(all.buffer);
    for (at = 0; ;) {
      this.#needed = FRAME + (this.#length >= FRAME ? view.getUint32(at + 1) : 0);
      if (this.#length < this.#needed) break;
      const from = at;
      at += this.#needed;
      const value = decodeOrThrow(all.subarray(from + FRAME, at));
      this.#length -= this.#needed;
      yield { kind: all[from] as PieceKind, value };
    }
    this.#parts.push(all.slice(at));
  }

  /** Yields the pieces in all parts of a snapshot, and then calls `end`. */
  *takeAll(parts: Iterable<Uint8Array>): Generator<Piece, undefined> {
    for (const part of parts) yield* this.take(part);
    this.end();
  }

  get isWhole(): boolean {
    return this.#fault() === null;
  }

  /** Throws MemberStopped (SNAPSHOT_UNREADABLE) unless the pieces so far are a whole snapshot. */
  end(): void {
    const fault = this.#fault();
    if (fault === null) return;
    throw new MemberStopped(
      'SNAPSHOT_UNREADABLE',
      `the snapshot is not whole: ${fault}. If it is a backup, use another one. If it is a member's own, start that member with an empty directory and --join`,
    );
  }

  #fault(): string | null {
    if (this.#size !== undefined && this.#taken !== this.#size)
      return `${this.#taken} bytes were read, and it must have ${this.#size}`;
    if (this.#length > 0) return `its last ${this.#length} bytes are no complete piece`;
    return this.#firstKind === HEADER ? null : 'it has no header';
  }
}

/** The state machine's chunks in a snapshot whose bytes are given in parts. */
export function* machineChunksIn(parts: Iterable<Uint8Array>): Generator<unknown, undefined> {
  for (const { kind, value } of new PieceReader().takeAll(parts)) if (kind === MACHINE) yield value;
}

/** Yields the parts of a list and empties it, so that each can be freed as soon as it is used. */
export function* drain(parts: Uint8Array[]): Generator<Uint8Array, undefined> {
  parts.reverse();
  while (parts.length > 0) yield parts.pop()!;
}

/**
 * Cuts a stream of pieces into chunks of at most `chunkBytes`, and computes size and checksum. A
 * null piece means that the next one is still being read: `next` then returns undefined, and must
 * be called again later.
 */
export class SnapshotWriter {
  readonly #pieces: Iterator<Uint8Array | null>;
  readonly #chunkBytes: number;
  #buffered: Uint8Array[] = [];
  #bufferedBytes = 0;
  #exhausted = false;
  #isWaiting = false;
  /** Number of bytes returned so far. */
  size = 0;
  /** CRC32C of the bytes returned so far. */
  checksum = 0;

  constructor(pieces: Iterator<Uint8Array | null>, chunkBytes: number) {
    this.#pieces = pieces;
    this.#chunkBytes = chunkBytes;
  }

  /** Ends the stream early. */
  abandon(): void {
    this.#pieces.return?.();
  }

  /** The next chunk; null at the end. Produces only the pieces that one chunk needs. */
  next(): Uint8Array | null | undefined {
    this.#fill();
    if (this.#isWaiting) return undefined;
    if (this.#bufferedBytes === 0) return null;

    const chunk = allocateOffHeap(Math.min(this.#chunkBytes, this.#bufferedBytes));
    let filled = 0;
    let used = 0;
    while (filled < chunk.length) {
      const piece = this.#buffered[used]!;
      const free = chunk.length - filled;
      if (piece.byteLength <= free) {
        chunk.set(piece, filled);
        used += 1;
        filled += piece.byteLength;
      } else {
        chunk.set(piece.subarray(0, free), filled);
        this.#buffered[used] = piece.subarray(free);
        filled += free;
      }
    }

    this.#buffered = this.#buffered.slice(used);
    this.#bufferedBytes -= chunk.length;
    this.size += chunk.length;
    this.checksum = crc32c(chunk, this.checksum);
    return chunk;
  }

  #fill(): void {
    this.#isWaiting = false;
    while (!this.#exhausted && this.#bufferedBytes < this.#chunkBytes) {
      const pulled = this.#pieces.next();
      if (pulled.done) {
        this.#exhausted = true;
      } else if (pulled.value === null) {
        this.#isWaiting = true;
        return;
      } else {
        this.#buffered.push(pulled.value);
        this.#bufferedBytes += pulled.value.byteLength;
      }
    }
  }
}
