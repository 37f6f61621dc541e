/** The blocks of a sorted table. Source: LevelDB's doc/table_format.md. */
import { copyInto, crc32c } from '../../../codec/src/index.ts';
import { isIntact } from '../format/integrity.ts';
import { ByteReader } from './byte-reader.ts';
import { maskChecksum } from './log-format.ts';
import type { FileDefect } from './log-reader.ts';
import { TYPE_DELETION, TYPE_VALUE } from './write-batch.ts';

export const BLOCK_TRAILER_BYTES = 5;
/** In a block of data, a key of this package is followed by a type and seven bytes of sequence. */
export const KEY_TRAILER_BYTES = 8;

/** The position of a block, without its trailer. */
export interface Handle {
  readonly offset: number;
  readonly size: number;
}

export function readHandle(reader: ByteReader): Handle {
  return { offset: reader.varint(), size: reader.varint() };
}

/** Verifies a block. The reason lacks its subject. */
export function findDefect(
  bytes: Uint8Array,
  { offset, size }: Handle,
  skipsChecksum = false,
): FileDefect | null {
  const trailer = offset + size;
  if (trailer + BLOCK_TRAILER_BYTES > bytes.length)
    return { offset, reason: 'lies beyond the end' };

  const recorded = new ByteReader(bytes, trailer + 1).fixed32();
  const computed = maskChecksum(crc32c(bytes, 0, offset, trailer + 1));
  if (!skipsChecksum && !isIntact(recorded, computed)) {
    return { offset, reason: 'fails its checksum' };
  }
  return bytes[trailer] === 0 ? null : { offset: trailer, reason: 'is compressed' };
}

/** Steps through the entries of a block. */
export class BlockCursor {
  /**
   * A key consists of a prefix shared with the previous key and the rest, so each is built over the
   * one before, at the start of this array.
   */
  key: Uint8Array = new Uint8Array(64);
  valueOffset = 0;
  /** True if the block cannot be decoded. */
  failed: boolean;
  readonly #bytes: Uint8Array;
  readonly #reader: ByteReader;
  #keyLength = 0;

  constructor(bytes: Uint8Array, { offset, size }: Handle) {
    const end = offset + size;
    const limit = size < 4 ? -1 : end - 4 - 4 * new ByteReader(bytes, end - 4, end).fixed32();
    this.failed = limit < offset;
    this.#bytes = bytes;
    this.#reader = new ByteReader(bytes, offset, limit);
  }

  /** Moves to the next entry. Returns false at the end, or after a failure. */
  next(): boolean {
    const reader = this.#reader;
    if (this.failed || reader.atEnd) return false;
    const shared = reader.varint();
    const unshared = reader.varint();
    const length = reader.varint();
    const from = reader.position;
    reader.skip(unshared);
    this.valueOffset = reader.position;
    reader.skip(length);
    this.failed = reader.failed || shared > this.#keyLength;
    if (this.failed) return false;

    this.#keyLength = shared + unshared;
    if (this.#keyLength > this.key.length) this.key = grow(this.key, this.#keyLength);
    copyInto(this.key, shared, this.#bytes, from, from + unshared);
    return true;
  }

  get value(): Uint8Array {
    return this.#bytes.subarray(this.valueOffset, this.#reader.position);
  }

  get userKeyLength(): number {
    return this.#keyLength - KEY_TRAILER_BYTES;
  }

  get isDeletion(): boolean {
    return this.key[this.userKeyLength] === TYPE_DELETION;
  }

  /** Null if the key has no valid trailer. */
  get sequence(): number | null {
    const end = this.userKeyLength;
    if (end < 0 || this.key[end]! > TYPE_VALUE) return null;
    const sequence = sequenceAt(this.key, end + 1);
    return Number.isSafeInteger(sequence) ? sequence : null;
  }
}

function sequenceAt(bytes: Uint8Array, at: number): number {
  const low = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16);
  const high =
    bytes[at + 3]! | (bytes[at + 4]! << 8) | (bytes[at + 5]! << 16) | (bytes[at + 6]! << 24);
  return low + (high >>> 0) * 0x100_0000;
}

function grow(bytes: Uint8Array, length: number): Uint8Array<ArrayBuffer> {
  const larger = new Uint8Array(Math.max(length, 2 * bytes.length));
  larger.set(bytes);
  return larger;
}
