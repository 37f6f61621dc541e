/**
 * Reads a sorted table and verifies the checksum of every block. LevelDB verifies them only on
 * request, and its binding cannot request it. Our databases are not compressed, so that one flipped
 * bit stays one flipped bit. Source: LevelDB's doc/table_format.md.
 */
import { copyInto, crc32c } from 'seedraft/codec';
import { isIntact } from '../format/integrity.ts';
import { textOfKey } from '../format/keys.ts';
import { ByteReader } from './byte-reader.ts';
import { maskChecksum } from './log-format.ts';
import type { FileDefect } from './log-reader.ts';
import { type Change, TYPE_VALUE } from './write-batch.ts';

export const FOOTER_BYTES = 48;
export const BLOCK_TRAILER_BYTES = 5;
/** Little-endian 0xdb4775248b80fb57. */
export const TABLE_MAGIC = [0x57, 0xfb, 0x80, 0x8b, 0x24, 0x75, 0x47, 0xdb] as const;

/** Bytes that one step of `verifyTable` checks. */
const STEP_BYTES = 256 << 10;

export interface TableChange extends Change {
  /** Offset of its value in the file; for a deletion, of its block. */
  readonly offset: number;
}

export interface TableContents {
  readonly changes: readonly TableChange[];
  readonly defects: readonly FileDefect[];
}

interface Handle {
  readonly offset: number;
  readonly size: number;
}

/** Reads a table. With `skipsChecksums` it verifies nothing, like LevelDB's own compactions. */
export function readTable(
  bytes: Uint8Array,
  skipsChecksums = false,
  decodeKey = textOfKey,
): TableContents {
  return new TableReader(bytes, skipsChecksums).read(decodeKey);
}

/**
 * Verifies all checksums without decoding the records, which takes most of the time. A table may
 * have 32 MB, so each step verifies a part of it. Returns whether there is no damage.
 */
export function verifyTable(bytes: Uint8Array): Generator<void, boolean> {
  return new TableReader(bytes, false).verify();
}

/** Whether the table is complete: LevelDB writes the footer last. */
export function hasFooter(bytes: Uint8Array): boolean {
  return TABLE_MAGIC.every((byte, i) => bytes.at(i - TABLE_MAGIC.length) === byte);
}

class TableReader {
  readonly #bytes: Uint8Array;
  readonly #skipsChecksums: boolean;
  readonly #changes: TableChange[] = [];
  readonly #defects: FileDefect[] = [];

  constructor(bytes: Uint8Array, skipsChecksums: boolean) {
    this.#bytes = bytes;
    this.#skipsChecksums = skipsChecksums;
  }

  read(decodeKey: typeof textOfKey): TableContents {
    for (const block of this.#findBlocks()) {
      if (this.#verify(block, 'a block')) this.#readData(block, decodeKey);
    }
    return { changes: this.#changes, defects: this.#defects };
  }

  *verify(): Generator<void, boolean> {
    let bytes = 0;
    for (const block of this.#findBlocks()) {
      this.#verify(block, 'a block');
      bytes += block.size;
      if (bytes < STEP_BYTES) continue;
      bytes = 0;
      yield;
    }
    return this.#defects.length === 0;
  }

  #findBlocks(): readonly Handle[] {
    const blocks: Handle[] = [];
    const footer = this.#bytes.length - FOOTER_BYTES;
    if (footer < 0) {
      this.#bad(0, 'the table has no footer');
    } else {
      if (!hasFooter(this.#bytes)) this.#bad(footer + 40, 'the footer is not that of a table');
      const reader = new ByteReader(this.#bytes, footer, footer + 40);
      const metaindex = readHandle(reader);
      const index = readHandle(reader);
      if (reader.failed) this.#bad(footer, 'the footer does not say where the index is');
      else this.#readIndex(metaindex, index, blocks);
    }
    return blocks;
  }

  #readIndex(metaindex: Handle, index: Handle, blocks: Handle[]): void {
    this.#verifyMeta(metaindex);
    if (!this.#verify(index, 'the index')) return;
    const isRead = this.#forEach(index, (_key, _length, value) => {
      const reader = new ByteReader(value);
      const handle = readHandle(reader);
      if (reader.failed) this.#bad(index.offset, 'the index points nowhere');
      else blocks.push(handle);
    });
    if (!isRead) this.#bad(index.offset, 'the index cannot be decoded');
  }

  /**
   * The metaindex names the filter block. A damaged filter would hide existing values from LevelDB.
   */
  #verifyMeta(metaindex: Handle): void {
    if (!this.#verify(metaindex, 'the metaindex')) return;
    const isRead = this.#forEach(metaindex, (_key, _length, value) => {
      const reader = new ByteReader(value);
      const handle = readHandle(reader);
      if (reader.failed) this.#bad(metaindex.offset, 'the metaindex points nowhere');
      else this.#verify(handle, 'the filter');
    });
    if (!isRead) this.#bad(metaindex.offset, 'the metaindex cannot be decoded');
  }

  #readData(handle: Handle, decodeKey: typeof textOfKey): void {
    const isRead = this.#forEach(handle, (internalKey, length, value, offset) => {
      // A key of this package, a type byte, and seven bytes of sequence.
      const end = length - 8;
      const type = end < 0 ? 0xff : internalKey[end]!;
      const sequence = end < 0 ? 0 : sequenceAt(internalKey, end + 1);
      const key = decodeKey(internalKey, Math.max(0, end));
      if (type > TYPE_VALUE || key === null || !Number.isSafeInteger(sequence)) {
        this.#bad(offset, 'a key cannot be decoded');
        return;
      }
      this.#changes.push({
        key,
        sequence,
        value: type === TYPE_VALUE ? value : null,
        offset,
      });
    });
    if (!isRead) this.#bad(handle.offset, 'a block cannot be decoded');
  }

  /** Verifies a block. Returns false after recording a defect. */
  #verify({ offset, size }: Handle, what: string): boolean {
    const bytes = this.#bytes;
    const trailer = offset + size;
    if (trailer + BLOCK_TRAILER_BYTES > bytes.length) {
      return this.#bad(offset, `${what} lies beyond the end`);
    }

    const recorded = new ByteReader(bytes, trailer + 1).fixed32();
    const computed = maskChecksum(crc32c(bytes, 0, offset, trailer + 1));
    if (!this.#skipsChecksums && !isIntact(recorded, computed)) {
      return this.#bad(offset, `${what} fails its checksum`);
    }
    if (bytes[trailer] !== 0) return this.#bad(trailer, `${what} is compressed`);
    return true;
  }

  /**
   * Visits the entries of a block; false if it cannot be decoded. A key consists of a prefix shared
   * with the previous key and the rest, so each is built over the one before, in the first `length`
   * bytes of the same array.
   */
  #forEach(
    { offset, size }: Handle,
    visit: (key: Uint8Array, length: number, value: Uint8Array, valueOffset: number) => void,
  ): boolean {
    const end = offset + size;
    if (size < 4) return false;
    const restarts = new ByteReader(this.#bytes, end - 4, end).fixed32();
    const limit = end - 4 - 4 * restarts;
    if (limit < offset) return false;

    const reader = new ByteReader(this.#bytes, offset, limit);
    let key = new Uint8Array(64);
    let keyLength = 0;
    while (!reader.atEnd) {
      const shared = reader.varint();
      const unshared = reader.varint();
      const length = reader.varint();
      const from = reader.position;
      reader.skip(unshared);
      if (reader.failed || shared > keyLength) return false;
      keyLength = shared + unshared;
      if (keyLength > key.length) key = grow(key, keyLength);
      copyInto(key, shared, this.#bytes, from, from + unshared);
      const value = reader.slice(length);
      if (reader.failed) return false;
      visit(key, keyLength, value, reader.position - length);
    }
    return true;
  }

  #bad(offset: number, reason: string): false {
    this.#defects.push({ offset, reason });
    return false;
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

function readHandle(reader: ByteReader): Handle {
  return { offset: reader.varint(), size: reader.varint() };
}
