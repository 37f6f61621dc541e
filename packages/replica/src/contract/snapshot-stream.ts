/**
 * The byte format of snapshots ("data" in Figure 13): pieces [kind, length, value]. First comes the
 * header (the feature level that a reader needs, and cluster time), then the session table, then
 * the chunks of the state machine. Pieces are produced one by one, so that a large state is written
 * in small steps. The chunks for store and network are cut independently of the pieces.
 */
import { allocateOffHeap, crc32c, decodeOrThrow, encodeAfter } from '#codec';
import type { SnapshotHeader } from './cluster-state.ts';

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
  const length = bytes.length - FRAME;
  bytes[0] = kind;
  bytes[1] = length >>> 24;
  bytes[2] = length >>> 16;
  bytes[3] = length >>> 8;
  bytes[4] = length;
  return bytes;
}

/** Decodes the pieces of a complete snapshot, whose checksum has been verified, one by one. */
export function* readPieces(bytes: Uint8Array): Generator<Piece, undefined> {
  let at = 0;
  while (at < bytes.length) {
    const kind = bytes[at]! as PieceKind;
    const length =
      ((bytes[at + 1]! << 24) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 8) | bytes[at + 4]!) >>>
      0;
    const from = at + FRAME;
    at = from + length;
    yield { kind, value: decodeOrThrow(bytes.subarray(from, at)) };
  }
}

/** `beginning` must include the snapshot's header. */
export function headerOfSnapshot(beginning: Uint8Array): SnapshotHeader {
  return readPieces(beginning).next().value!.value as SnapshotHeader;
}

/** Returns the beginning of a snapshot with another header, as that header and the rest. */
export function replaceHeader(beginning: Uint8Array, header: SnapshotHeader): Uint8Array[] {
  const length = new DataView(beginning.buffer, beginning.byteOffset).getUint32(1);
  const parts = [encodePiece(HEADER, header), beginning.subarray(FRAME + length)];
  return parts.filter((part) => part.length > 0);
}

/** Returns the beginning of a snapshot, which includes the machine's first chunk, with another. */
export function replaceFirstChunk(beginning: Uint8Array, chunk: unknown): Uint8Array[] {
  const view = new DataView(beginning.buffer, beginning.byteOffset, beginning.length);
  const after = (at: number): number => at + FRAME + view.getUint32(at + 1);
  let at = 0;
  while (beginning[at] !== MACHINE) at = after(at);
  return [beginning.subarray(0, at), encodePiece(MACHINE, chunk), beginning.subarray(after(at))];
}

/** Returns the feature level that a reader needs. */
export const levelOfSnapshot = (beginning: Uint8Array): number => headerOfSnapshot(beginning)[0];

/** Parses the pieces of a snapshot whose bytes arrive in parts. */
export class PieceReader {
  /** The bytes after the last complete piece. A large piece is joined once, when it is complete. */
  #parts: Uint8Array[] = [];
  #length = 0;
  #needed = FRAME;

  /** Adds bytes, and yields the pieces that they complete. */
  *take(bytes: Uint8Array): Generator<Piece, undefined> {
    this.#length += bytes.length;
    if (this.#length < this.#needed) {
      // The caller may use its buffer again.
      this.#parts.push(new Uint8Array(bytes));
      return;
    }
    const all = new Uint8Array(this.#length);
    let at = 0;
    for (const part of [...this.#parts, bytes]) {
      all.set(part, at);
      at += part.length;
    }
    const whole = endOfPieces(all);
    this.#parts = [all.subarray(whole)];
    this.#length -= whole;
    const hasFrame = this.#length >= FRAME;
    this.#needed = FRAME + (hasFrame ? new DataView(all.buffer).getUint32(whole + 1) : 0);
    yield* readPieces(all.subarray(0, whole));
  }
}

/** The state machine's chunks in a snapshot whose bytes are given in parts. */
export function* machineChunksIn(parts: Iterable<Uint8Array>): Generator<unknown, undefined> {
  const pieces = new PieceReader();
  for (const part of parts) {
    for (const { kind, value } of pieces.take(part)) if (kind === MACHINE) yield value;
  }
}

/** Where the last complete piece ends. */
function endOfPieces(bytes: Uint8Array): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let end = 0;
  while (end + FRAME <= bytes.length) {
    const next = end + FRAME + view.getUint32(end + 1);
    if (next > bytes.length) break;
    end = next;
  }
  return end;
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
      if (piece.length <= free) {
        chunk.set(piece, filled);
        used += 1;
        filled += piece.length;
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
        this.#bufferedBytes += pulled.value.length;
      }
    }
  }
}
