/**
 * Reads a sorted table and verifies the checksum of every block. LevelDB verifies them only on
 * request, and its binding cannot request it. Our databases are not compressed, so that one flipped
 * bit stays one flipped bit. Source: LevelDB's doc/table_format.md.
 */
import { textOfKey } from '../format/keys.ts';
import { ByteReader } from './byte-reader.ts';
import type { FileDefect } from './log-reader.ts';
import { BlockCursor, findDefect, type Handle, readHandle } from './table-block.ts';
import type { Change } from './write-batch.ts';

export const FOOTER_BYTES = 48;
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
    const isRead = this.#forEach(index, (value) => {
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
    const isRead = this.#forEach(metaindex, (value) => {
      const reader = new ByteReader(value);
      const handle = readHandle(reader);
      if (reader.failed) this.#bad(metaindex.offset, 'the metaindex points nowhere');
      else this.#verify(handle, 'the filter');
    });
    if (!isRead) this.#bad(metaindex.offset, 'the metaindex cannot be decoded');
  }

  #readData(handle: Handle, decodeKey: typeof textOfKey): void {
    const entry = new BlockCursor(this.#bytes, handle);
    while (entry.next()) {
      const { sequence, valueOffset: offset } = entry;
      const key = sequence === null ? null : decodeKey(entry.key, entry.userKeyLength);
      if (key === null || sequence === null) this.#bad(offset, 'a key cannot be decoded');
      else
        this.#changes.push({ key, sequence, value: entry.isDeletion ? null : entry.value, offset });
    }
    if (entry.failed) this.#bad(handle.offset, 'a block cannot be decoded');
  }

  /** Verifies a block. Returns false after recording a defect. */
  #verify(handle: Handle, what: string): boolean {
    const defect = findDefect(this.#bytes, handle, this.#skipsChecksums);
    return defect === null || this.#bad(defect.offset, `${what} ${defect.reason}`);
  }

  /** Visits the values of a block; false if it cannot be decoded. */
  #forEach(handle: Handle, visit: (value: Uint8Array) => void): boolean {
    const entry = new BlockCursor(this.#bytes, handle);
    while (entry.next()) visit(entry.value);
    return !entry.failed;
  }

  #bad(offset: number, reason: string): false {
    this.#defects.push({ offset, reason });
    return false;
  }
}
