/**
 * The name of a segment says all that uploading, planning and retention need, so only a replay
 * reads segments. Names sort by their last index: one listing finds all that follow an entry.
 */
import { hexOf } from '../../../codec/src/index.ts';
import type { Index } from '../../../core/src/index.ts';

export interface SegmentName {
  readonly first: Index;
  readonly last: Index;
  /** The date of its last entry that has one, in ms since 1970; otherwise 0. */
  readonly date: number;
  /** See `fingerprintOf`. It is that of the last entry. */
  readonly fingerprint: number;
  /** See `codeOf`. */
  readonly code: number;
  /**
   * `after-gap` declares that the entry before it was neither archived nor held by its writer.
   * `expired` is an empty object that stands for all deleted entries, so that nobody uploads them
   * again.
   */
  readonly kind: 'segment' | 'after-gap' | 'expired';
}

export const logFolder = (history: string): string => `${history}/log/`;

/** Exactly the names of the segments that end at this index or later sort after the result. */
export const namesFrom = (index: Index): string => String(index).padStart(16, '0');

export function formatSegmentName(name: SegmentName): string {
  const { first, last, date, fingerprint, code, kind } = name;
  return `${namesFrom(last)}-${first}-${date}-${hexOf(fingerprint)}-${hexOf(code)}.${kind}`;
}

const NAME =
  /^(\d{16})-(\d{1,16})-(\d{1,15})-([\da-f]{8})-([\da-f]{8})\.(segment|after-gap|expired)$/;

/** Returns null for any other name. */
export function parseSegmentName(text: string): SegmentName | null {
  const [, last, first, date, fingerprint, code, kind] = NAME.exec(text) ?? [];
  if (kind === undefined) return null;
  const name: SegmentName = {
    first: Number(first),
    last: Number(last),
    date: Number(date),
    fingerprint: Number(`0x${fingerprint}`),
    code: Number(`0x${code}`),
    kind: kind as SegmentName['kind'],
  };
  return name.first <= name.last && formatSegmentName(name) === text ? name : null;
}
