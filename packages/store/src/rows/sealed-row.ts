/**
 * The encoding of rows and contents on disk. Each has a CRC32C (4 bytes, little-endian), which is
 * verified at each read, since LevelDB never verifies what it reads.
 *
 * - A row: the checksum of its key and the rest, then its value. If all bits of the checksum are
 *   inverted, the row has a content, and [value, content] or [value, offset, length] follow.
 * - A content in the value log: its length (4 bytes), the checksum of its offset and itself, then
 *   the content.
 */
import {
  allocate,
  crc32c,
  decodeShared,
  encodeBy,
  putBytes,
  putList,
  putNumber,
} from '../../../codec/src/index.ts';
import type { Put } from '../format/engine.ts';
import { isIntact } from '../format/integrity.ts';
import { checksumOfKey } from '../format/keys.ts';

const HEADER = 4;
/** Size of the header of a content in the value log. */
export const CONTENT_HEADER = 8;

/** A range of the value log. `place` is its offset. */
export interface Place {
  readonly place: number;
  readonly length: number;
}

export interface OpenedRow {
  readonly key: string;
  readonly value: Uint8Array;
  readonly content?: Uint8Array;
  /** The content's range in the value log, unless it is inline. */
  readonly pointer?: Place;
}

export function sealRow(key: string, value: Uint8Array): Uint8Array {
  const stored = allocate(HEADER + value.length);
  stored.set(value, HEADER);
  return sealed(key, stored, 0);
}

export function sealWithContent(
  key: string,
  value: Uint8Array,
  content: Uint8Array | Place,
): Uint8Array {
  return sealed(key, encodeBy(HEADER, writeRow, { value, content }), -1);
}

interface RowWithContent {
  readonly value: Uint8Array;
  readonly content: Uint8Array | Place;
}

function writeRow({ value, content }: RowWithContent): void {
  const isInline = content instanceof Uint8Array;
  putList(isInline ? 2 : 3);
  putBytes(value);
  if (isInline) {
    putBytes(content);
    return;
  }
  putNumber(content.place);
  putNumber(content.length);
}

function sealed(key: string, stored: Uint8Array, inversion: 0 | -1): Uint8Array {
  writeUint32(stored, 0, crc32c(stored, checksumOfKey(key), HEADER) ^ inversion);
  return stored;
}

/** Verifies and decodes a row. Returns null if it is damaged. */
export function openRow(key: string, stored: Uint8Array): OpenedRow | null {
  if (stored.length < HEADER) return null;
  const recorded = readUint32(stored, 0);
  const checksum = crc32c(stored, checksumOfKey(key), HEADER);
  if (recorded !== ~checksum >>> 0) {
    return isIntact(recorded, checksum) ? { key, value: stored.subarray(HEADER) } : null;
  }
  const decoded = decodeShared(stored, HEADER);
  if (!decoded.ok) return null;
  const [value, content, length] = decoded.value as [Uint8Array, Uint8Array | number, number];
  return typeof content === 'number'
    ? { key, value, pointer: { place: content, length } }
    : { key, value, content };
}

/** Opens all rows. Returns null if any is damaged. */
export function openRows(stored: readonly Put[]): OpenedRow[] | null {
  const rows: OpenedRow[] = [];
  for (const { key, value } of stored) {
    const opened = openRow(key, value);
    if (opened === null) return null;
    rows.push(opened);
  }
  return rows;
}

/** Writes a content for the offset `place` into `target`, which begins at the offset `from`. */
export function writeContent(
  target: Uint8Array,
  from: number,
  place: number,
  content: Uint8Array,
): void {
  const at = place - from;
  writeUint32(target, at, content.length);
  writeUint32(target, at + 4, crc32c(content, place >>> 0));
  target.set(content, at + CONTENT_HEADER);
}

/** Verifies a content. Returns null if it is damaged. */
export function openContent(place: number, stored: Uint8Array): Uint8Array | null {
  if (stored.length < CONTENT_HEADER) return null;
  const content = stored.subarray(CONTENT_HEADER);
  const isWhole = readUint32(stored, 0) === content.length;
  return isWhole && isIntact(readUint32(stored, 4), crc32c(content, place >>> 0)) ? content : null;
}

/**
 * Verifies the contents in `bytes`, which begin at the offset `place`. Returns the total length of
 * those before the first incomplete or damaged one.
 */
export function lengthOfWhole(place: number, bytes: Uint8Array): number {
  let at = 0;
  while (at + CONTENT_HEADER <= bytes.length) {
    const end = at + CONTENT_HEADER + readUint32(bytes, at);
    if (end > bytes.length || openContent(place + at, bytes.subarray(at, end)) === null) break;
    at = end;
  }
  return at;
}

function writeUint32(bytes: Uint8Array, at: number, value: number): void {
  for (let i = 0; i < 4; i += 1) bytes[at + i] = value >>> (8 * i);
}

function readUint32(bytes: Uint8Array, at: number): number {
  return (
    (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0
  );
}
