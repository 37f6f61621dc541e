/**
 * Writes LevelDB's formats as LevelDB does: version edits, and sorted tables (uncompressed).
 * packages/store/src/leveldb-reader writes its logs, and reads all these formats, both here and from
 * the real LevelDB.
 */
import { copyInto, utf8Encode } from '../../../packages/codec/src/index.ts';
import {
  ByteWriter,
  bytesOfKey,
  FULL,
  fragmentChecksum,
  LAST,
  LOG_BLOCK_BYTES,
  LOG_HEADER_BYTES,
  maskChecksum,
  TABLE_MAGIC,
  TAG_COMPARATOR,
  TAG_DELETED_FILE,
  TAG_LAST_SEQUENCE,
  TAG_LOG_NUMBER,
  TAG_NEW_FILE,
  TAG_NEXT_FILE_NUMBER,
  type TableFile,
  TYPE_DELETION,
  TYPE_VALUE,
  writeFrames,
} from '../../../packages/store/src/index.ts';

/** Converts between keys as the simulator holds them (strings) and as files do (bytes). */
export interface KeyCoding {
  readonly encode: (key: string) => Uint8Array;
  /** Decodes bytes[0, length). Without it, keys are UTF-8. */
  readonly decode?: (bytes: Uint8Array, length?: number) => string;
}

export const TEXT_KEYS: KeyCoding = { encode: bytesOfKey };

/** The framed bytes of a record that is appended at `offset` of a log. */
export function frameRecord(record: Uint8Array, offset: number): Uint8Array {
  return writeFrames(new ByteWriter(), record, offset).take();
}

/** Returns what LevelDB reads of a damaged log: it skips the rest of a block after a bad record. */
export function withoutDamagedBlocks(log: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(log);
  const view = new DataView(bytes.buffer);
  for (let block = 0; block < bytes.length; block += LOG_BLOCK_BYTES) {
    const end = Math.min(bytes.length, block + LOG_BLOCK_BYTES);
    let at = block;
    while (at + LOG_HEADER_BYTES <= end) {
      const from = at + LOG_HEADER_BYTES;
      const to = from + view.getUint16(at + 4, true);
      const type = bytes[at + 6]!;
      if (to > end || type < FULL || type > LAST) break;
      if (view.getUint32(at, true) !== fragmentChecksum(type, bytes, from, to)) break;
      at = to;
    }
    bytes.fill(0, at, end);
  }
  return bytes;
}

export interface TableRow {
  readonly key: string;
  readonly sequence: number;
  readonly value: Uint8Array | null;
}

export interface BuiltTable {
  readonly number: number;
  readonly level: number;
  readonly bytes: Uint8Array;
  readonly smallest: Uint8Array;
  readonly largest: Uint8Array;
}

export interface VersionEdit {
  readonly logNumber: number;
  readonly nextFileNumber: number;
  readonly lastSequence: number;
  readonly deleted: readonly TableFile[];
  readonly added: readonly TableFile[];
}

export function encodeVersionEdit(edit: VersionEdit): Uint8Array {
  const writer = new ByteWriter();
  writer.varint(TAG_COMPARATOR).prefixed(utf8Encode('leveldb.BytewiseComparator'));
  writer.varint(TAG_LOG_NUMBER).varint(edit.logNumber);
  writer.varint(TAG_NEXT_FILE_NUMBER).varint(edit.nextFileNumber);
  writer.varint(TAG_LAST_SEQUENCE).varint(edit.lastSequence);
  for (const { level, number } of edit.deleted) {
    writer.varint(TAG_DELETED_FILE).varint(level).varint(number);
  }

  for (const { level, number, size, smallest, largest } of edit.added) {
    writer.varint(TAG_NEW_FILE).varint(level).varint(number).varint(size);
    writer.prefixed(smallest).prefixed(largest);
  }
  return writer.take();
}

const NOTHING = new Uint8Array(0);
const BLOCK_BYTES = 4096;
const RESTART_INTERVAL = 16;
const UNCOMPRESSED = 0;

interface BlockHandle {
  readonly key: Uint8Array;
  readonly offset: number;
  readonly size: number;
}

/**
 * Builds a sorted table from at least one row. Rows are in order of key, newest first within a key.
 */
export function buildTable(
  number: number,
  level: number,
  rows: readonly TableRow[],
  keys = TEXT_KEYS,
): BuiltTable {
  const file = new ByteWriter();
  const handles: BlockHandle[] = [];
  const smallest = internalKey(rows[0]!, keys);
  let largest = smallest;
  let block = new BlockWriter(file);
  for (const row of rows) {
    largest = internalKey(row, keys);
    block.add(largest, row.value ?? NOTHING);
    if (block.size < BLOCK_BYTES) continue;
    handles.push(block.finish(largest));
    block = new BlockWriter(file);
  }

  if (block.size > 0) handles.push(block.finish(largest));
  const metaindex = new BlockWriter(file).finish(NOTHING);
  const index = new BlockWriter(file);
  const value = new ByteWriter();
  for (const handle of handles) index.add(handle.key, writeHandle(value.reset(), handle).view());

  const indexHandle = index.finish(NOTHING);
  const footer = file.length;
  writeHandle(writeHandle(file, metaindex), indexHandle);
  file.zeros(footer + 40 - file.length).raw(Uint8Array.from(TABLE_MAGIC));
  return { number, level, bytes: file.take(), smallest, largest };
}

function writeHandle(writer: ByteWriter, { offset, size }: BlockHandle): ByteWriter {
  return writer.varint(offset).varint(size);
}

/** The sort key of a table: the key, then sequence and type. */
function internalKey({ key, sequence, value }: TableRow, { encode }: KeyCoding): Uint8Array {
  const name = encode(key);
  const bytes = new Uint8Array(name.length + 8);
  copyInto(bytes, 0, name, 0, name.length);
  bytes[name.length] = value === null ? TYPE_DELETION : TYPE_VALUE;
  let rest = sequence;
  for (let i = name.length + 1; i < bytes.length; i += 1) {
    bytes[i] = rest % 256;
    rest = Math.floor(rest / 256);
  }
  return bytes;
}

/** Writes one block at a time to the end of the file. */
class BlockWriter {
  readonly #file: ByteWriter;
  readonly #offset: number;
  readonly #restarts: number[] = [0];
  #count = 0;
  #previous: Uint8Array = NOTHING;

  constructor(file: ByteWriter) {
    this.#file = file;
    this.#offset = file.length;
  }

  get size(): number {
    return this.#file.length - this.#offset;
  }

  add(key: Uint8Array, value: Uint8Array): void {
    let shared = 0;
    if (this.#count % RESTART_INTERVAL !== 0) {
      const limit = Math.min(key.length, this.#previous.length);
      while (shared < limit && key[shared] === this.#previous[shared]) shared += 1;
    } else if (this.#count > 0) {
      this.#restarts.push(this.size);
    }

    this.#file
      .varint(shared)
      .varint(key.length - shared)
      .varint(value.length)
      .raw(key, shared)
      .raw(value);
    this.#previous = key;
    this.#count += 1;
  }

  /** Ends the block with its trailer. */
  finish(key: Uint8Array): BlockHandle {
    for (const restart of this.#restarts) this.#file.fixed32(restart);
    this.#file.fixed32(this.#restarts.length);
    const handle = { key, offset: this.#offset, size: this.size };
    this.#file.byte(UNCOMPRESSED);
    this.#file.fixed32(maskChecksum(this.#file.checksum(this.#offset)));
    return handle;
  }
}
