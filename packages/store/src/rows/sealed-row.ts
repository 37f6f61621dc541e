/**
 * Rows and contents as they lie on the disk. Each has a CRC32C (4 bytes, little-endian), which is
 * tested at each read, since LevelDB never verifies what it reads.
 *
 * - A row: the checksum of its key and the rest, then its value. If all bits of the checksum are
 *   inverted, the row has a content, and [value, content] or [value, place, length] follow.
 * - A content that lies apart: its length (4 bytes), the checksum of its place and itself, then the
 *   content. The place is its offset among all contents.
 */
import {
  allocate,
  crc32c,
  decodeShared,
  encodeBy,
  putBytes,
  putList,
  putNumber,
} from 'seedraft/codec';
import type { Put } from '../format/engine.ts';
import { isIntact } from '../format/integrity.ts';
import { checksumOfKey } from '../format/keys.ts';

const HEADER = 4;
/** What a content that lies apart takes besides itself. */
export const CONTENT_HEADER = 8;

export interface Place {
  readonly place: number;
  readonly length: number;
}

export interface OpenedRow {
  readonly key: string;
  readonly value: Uint8Array;
  readonly content?: Uint8Array;
  /** Where the content is, unless it is here. */
  readonly apart?: Place;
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
  const isHere = content instanceof Uint8Array;
  putList(isHere ? 2 : 3);
  putBytes(value);
  if (isHere) {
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

/** Null: the row is damaged. */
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
    ? { key, value, apart: { place: content, length } }
    : { key, value, content };
}

/** Null: one is damaged. */
export function openRows(stored: readonly Put[]): OpenedRow[] | null {
  const rows: OpenedRow[] = [];
  for (const { key, value } of stored) {
    const opened = openRow(key, value);
    if (opened === null) return null;
    rows.push(opened);
  }
  return rows;
}

/** Writes a content to `target`, which begins at the place `from`. */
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

/** Null: the content is damaged. */
export function openContent(place: number, stored: Uint8Array): Uint8Array | null {
  if (stored.length < CONTENT_HEADER) return null;
  const content = stored.subarray(CONTENT_HEADER);
  const isWhole = readUint32(stored, 0) === content.length;
  return isWhole && isIntact(readUint32(stored, 4), crc32c(content, place >>> 0)) ? content : null;
}

/**
 * Verifies the contents in `bytes`, which begin at `place`. Returns the number of bytes of those
 * that are whole: less than all if the last one is longer, and if one is damaged, less than
 * `CONTENT_HEADER` or the length that it claims.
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
