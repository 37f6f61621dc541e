/**
 * Steps through a sorted run, which is a table of level 0 or all tables of a lower level. It
 * verifies each block that it enters, and holds only one index and a small part of one table.
 */
import { ByteReader } from './byte-reader.ts';
import { type Directory, readExtent } from './directory.ts';
import { tableName } from './file-names.ts';
import {
  BLOCK_TRAILER_BYTES,
  BlockCursor,
  findDefect,
  type Handle,
  readHandle,
} from './table-block.ts';
import { FOOTER_BYTES, hasFooter } from './table-reader.ts';
import type { TableFile } from './version.ts';

const READ_BYTES = 256 << 10;

export class DamagedTable extends Error {
  constructor(table: TableFile) {
    super(`${tableName(table.number)} is damaged`);
  }
}

export class RunCursor {
  /** These three describe the current entry, after `next` has returned true. */
  entry!: BlockCursor;
  sequence = 0;
  table!: TableFile;
  readonly #directory: Directory;
  readonly #tables: Iterator<TableFile, undefined>;
  #index: BlockCursor | null = null;
  /** The bytes of the table from `#offset` on. */
  #bytes: Uint8Array = new Uint8Array(0);
  #offset = 0;

  /** The tables must be in the order of their keys. */
  constructor(directory: Directory, tables: readonly TableFile[]) {
    this.#directory = directory;
    this.#tables = tables.values();
  }

  /** Moves to the next entry, or returns false if there is none. Throws DamagedTable. */
  next(): boolean {
    while (this.#index === null || !this.entry.next()) {
      if (this.#index !== null && this.entry.failed) throw new DamagedTable(this.table);
      if (!this.#enterBlock()) return false;
    }
    const { sequence } = this.entry;
    if (sequence === null) throw new DamagedTable(this.table);
    this.sequence = sequence;
    return true;
  }

  #enterBlock(): boolean {
    while (!this.#index?.next()) {
      if (this.#index?.failed) throw new DamagedTable(this.table);
      const { value: table } = this.#tables.next();
      if (table === undefined) return false;
      this.table = table;
      this.#index = this.#readIndex();
    }
    this.entry = this.#readBlock(readHandle(new ByteReader(this.#index.value)));
    return true;
  }

  #readIndex(): BlockCursor {
    this.#load(this.table.size - FOOTER_BYTES, FOOTER_BYTES);
    if (!hasFooter(this.#bytes)) throw new DamagedTable(this.table);
    const reader = new ByteReader(this.#bytes);
    // The first handle is that of the metaindex.
    readHandle(reader);
    return this.#readBlock(readHandle(reader));
  }

  #readBlock({ offset, size }: Handle): BlockCursor {
    const length = size + BLOCK_TRAILER_BYTES;
    if (offset < this.#offset || offset + length > this.#offset + this.#bytes.length) {
      this.#load(offset, length);
    }
    const handle = { offset: offset - this.#offset, size };
    if (findDefect(this.#bytes, handle) !== null) throw new DamagedTable(this.table);
    return new BlockCursor(this.#bytes, handle);
  }

  /** Reads at least `length` bytes into a new array, so that earlier values stay valid. */
  #load(offset: number, length: number): void {
    const { number, size } = this.table;
    if (offset < 0 || offset + length > size) throw new DamagedTable(this.table);
    const wanted = Math.min(Math.max(length, READ_BYTES), size - offset);
    // Bytes that cannot be read are zeros, and fail the checksum of their block.
    this.#bytes = readExtent(this.#directory, tableName(number), offset, wanted).bytes;
    this.#offset = offset;
  }
}
