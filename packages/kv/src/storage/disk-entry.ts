/**
 * An entry on disk is one row. Its value has the facts, all that a write of the key needs of the
 * old entry: [revision, expiry or 0, hash (2), size], then the type unless it is a plain value, and
 * the length and sums of the pages. Its content is the entry's bytes.
 *
 * Rows of earlier layouts have the bytes in the value, either in place of the size (1d06e8b) or
 * after the expiry (d32d940, where a row of its own has hash and size).
 */
import { decodeShared, encodeBy, putList, putNumber } from 'seedraft/codec';
import type { KvType } from '../contract/command.ts';
import { type Pages, pagesIn } from './pages.ts';
import { NEVER, TYPES } from './table.ts';

export interface Facts {
  readonly type: KvType;
  readonly revision: number;
  readonly expires: number;
  /** The entry's hash, as signed 32-bit integers. */
  readonly hi: number;
  readonly lo: number;
  /** What the entry adds to the size of the table. */
  readonly size: number;
  readonly pages: Pick<Pages, 'length' | 'sums' | 'count'> | null;
  /** Its row has an earlier layout. */
  readonly isOlder?: boolean;
}

export interface StoredEntry extends Facts {
  readonly bytes: Uint8Array;
}

export function encodeFacts(facts: Facts): Uint8Array {
  return encodeBy(0, writeFacts, facts);
}

function writeFacts({ type, revision, expires, hi, lo, size, pages }: Facts): void {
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

type FactsTuple = [
  ...[revision: number, expires: number, hi: number, lo: number, size: number, type?: number],
  ...[length?: number, pagesHi?: number, pagesLo?: number, pagesSize?: number],
];

const NOT_READ: Uint8Array = new Uint8Array(0);

/**
 * The bytes are a view of the row, which never changes. An entry of an earlier layout has the size
 * 0.
 */
export function decodeEntry(value: Uint8Array, content = NOT_READ): StoredEntry {
  const decoded = decodeShared(value);
  if (!decoded.ok) throw new Error(`invariant broken: a row is malformed: ${decoded.reason}`);
  const tuple = decoded.value as unknown[];
  let bytes = content;
  if (tuple[2] instanceof Uint8Array) [bytes] = tuple.splice(2, 1, 0, 0, 0) as [Uint8Array];
  else if (tuple[4] instanceof Uint8Array) [bytes] = tuple.splice(4, 1, 0) as [Uint8Array];
  const [revision, expires, hi, lo, size, type = 0, length, ...sums] = tuple as FactsTuple;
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
