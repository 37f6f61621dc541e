/**
 * An entry on disk is one row, whose content is the entry's bytes. The row's value holds the
 * metadata, so that a write never reads the old content: [revision, expiry or 0, hash (2), size],
 * then the type unless it is a plain value, then the length and sums of the pages.
 *
 * Two legacy layouts have the bytes in the value: in place of the size, or after the expiry, with
 * hash and size in a separate row.
 */
import { decodeShared, encodeBy, putList, putNumber } from '../../../codec/src/index.ts';
import type { KvType } from '../contract/command.ts';
import { type Pages, pagesIn } from './pages.ts';
import { NEVER, TYPES } from './table.ts';

export interface Metadata {
  readonly type: KvType;
  readonly revision: number;
  readonly expires: number;
  /** The entry's hash, as signed 32-bit integers. */
  readonly hi: number;
  readonly lo: number;
  /** What the entry adds to the size of the table. */
  readonly size: number;
  readonly pages: Pick<Pages, 'length' | 'sums' | 'count'> | null;
  /** True if its row has a legacy layout. */
  readonly isLegacy?: boolean;
}

export interface StoredEntry extends Metadata {
  readonly bytes: Uint8Array;
}

export function encodeMetadata(metadata: Metadata): Uint8Array {
  return encodeBy(0, writeMetadata, metadata);
}

function writeMetadata({ type, revision, expires, hi, lo, size, pages }: Metadata): void {
  if (type === 'value') putList(5);
  else putList(pages === null ? 6 : 10);
  putNumber(revision);
  putNumber(expires === NEVER ? 0 : expires);
  putNumber(hi);
  putNumber(lo);
  putNumber(size);
  if (type === 'value') return;
  putNumber(TYPES.indexOf(type));
  if (pages === null) return;
  putNumber(pages.length);
  putNumber(pages.sums.hi);
  putNumber(pages.sums.lo);
  putNumber(pages.sums.size);
}

type MetadataTuple = [
  ...[revision: number, expires: number, hi: number, lo: number, size: number, type?: number],
  ...[length?: number, pagesHi?: number, pagesLo?: number, pagesSize?: number],
];

const NOT_READ: Uint8Array = new Uint8Array(0);

/**
 * Decodes a row. The bytes are a view of the row, which never changes. An entry in a legacy layout
 * has size 0.
 */
export function decodeEntry(value: Uint8Array, content = NOT_READ): StoredEntry {
  const decoded = decodeShared(value);
  if (!decoded.ok) throw new Error(`invariant broken: a row is malformed: ${decoded.reason}`);

  const tuple = decoded.value as unknown[];
  let bytes = content;
  if (tuple[2] instanceof Uint8Array) [bytes] = tuple.splice(2, 1, 0, 0, 0) as [Uint8Array];
  else if (tuple[4] instanceof Uint8Array) [bytes] = tuple.splice(4, 1, 0) as [Uint8Array];

  const [revision, expires, hi, lo, size, type = 0, length, ...sums] = tuple as MetadataTuple;
  return {
    type: TYPES[type]!,
    revision,
    expires: expires === 0 ? NEVER : expires,
    hi,
    lo,
    size,
    pages:
      length === undefined
        ? null
        : { length, count: pagesIn(length), sums: { hi: sums[0]!, lo: sums[1]!, size: sums[2]! } },
    bytes,
  };
}
