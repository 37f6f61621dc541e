/**
 * The tail marker: a small file (WITNESS) beside the database that records the end of the chain of
 * groups. It is written after each sync, before that sync is reported. A torn tail and a damaged
 * last record look alike, and only a second file can distinguish them: damage that shortens the
 * chain would also remove a marker inside the database.
 *
 * It has two slots, written alternately, each in two copies. Each copy fits one sector of its own
 * page, so a write replaces a copy completely or not at all, and leaves the other slot unchanged.
 * With only one copy, a single misdirected write could roll back both the marker and the log
 * unnoticed.
 */
import { allocate, type Digest, putList, putNumber, putText } from '../../../codec/src/index.ts';
import type { HardState, Index } from '../../../core/src/index.ts';
import { field } from '../../../wire/src/index.ts';
import { encodeRecordBy, type Opened, openRecord } from './record.ts';

/** Disks write at least this much at once. */
export const SLOT_BYTES = 512;
/**
 * Offsets of the copies of each slot. They lie on separate pages, so that writing one cannot damage
 * another on any disk.
 */
export const SLOT_OFFSETS = [
  [0, 8192],
  [4096, 12_288],
] as const;
export const TAIL_MARKER_BYTES = 12_288 + SLOT_BYTES;
export const TAIL_MARKER_FILE = 'WITNESS';

export type Slot = 0 | 1;

export interface TailMarker {
  readonly incarnation: string;
  /** Number and hash of the newest group. */
  readonly seq: number;
  readonly hash: Digest;
  readonly hardState: HardState;
  /**
   * Last index of the log. During a repair it is the index that the log must reach again, since the
   * groups that say so may be damaged too.
   */
  readonly lastIndex: Index;
}

export type OpenedSlot =
  | {
      readonly status: 'intact';
      readonly tailMarker: TailMarker;
    }
  | Exclude<Opened, { status: 'intact' }>;

/** Exactly SLOT_BYTES: a length (2 bytes, little-endian), a record, zeros. */
export function encodeTailMarker(marker: TailMarker): Uint8Array {
  const record = encodeRecordBy('witness', putTailMarker, marker);
  const slot = allocate(SLOT_BYTES);
  slot[0] = record.length & 0xff;
  slot[1] = record.length >>> 8;
  slot.set(record, 2);
  return slot;
}

/** Written field by field for speed, since it follows every sync. */
function putTailMarker({ incarnation, seq, hash, hardState, lastIndex }: TailMarker): void {
  putList(7);
  putText(incarnation);
  putNumber(seq);
  putNumber(hash.hi);
  putNumber(hash.lo);
  putNumber(hardState.term);
  putNumber(hardState.votedFor);
  putNumber(lastIndex);
}

export function openTailMarker(slot: Uint8Array): OpenedSlot {
  const length = (slot[0] ?? 0) | ((slot[1] ?? 0) << 8);
  if (length === 0 || 2 + length > slot.length) {
    return { status: 'damaged', reason: 'holds no tail marker' };
  }

  const opened = openRecord('witness', slot.subarray(2, 2 + length));
  if (opened.status !== 'intact') return opened;

  const marker = field.readOrNull(() => {
    const [incarnation, seq, hi, lo, term, votedFor, lastIndex] = field.tuple(opened.body, 7);
    return {
      incarnation: field.text(incarnation),
      seq: field.natural(seq),
      hash: { hi: field.natural(hi), lo: field.natural(lo) },
      hardState: { term: field.natural(term), votedFor: field.natural(votedFor) },
      lastIndex: field.natural(lastIndex),
    };
  });
  if (marker === null)
    return { status: 'damaged', reason: 'does not have the shape of a tail marker' };
  return { status: 'intact', tailMarker: marker };
}
