/**
 * The contents of a record in the write-ahead log: first sequence (8 bytes), count (4 bytes), then
 * puts and deletions.
 */
import { textOfKey } from '../format/keys.ts';
import { ByteReader } from './byte-reader.ts';

export const TYPE_DELETION = 0;
export const TYPE_VALUE = 1;

/** One change of one key; the highest sequence wins. */
export interface Change {
  readonly key: string;
  readonly sequence: number;
  /** A view of the value's bytes, or null for a deletion. */
  readonly value: Uint8Array | null;
}

/** The sequence of the last change in a write batch. */
export function lastSequence(bytes: Uint8Array): number {
  const reader = new ByteReader(bytes);
  return reader.fixed64() + reader.fixed32() - 1;
}

/** Decodes a write batch. Returns null if it is malformed. */
export function decodeWriteBatch(bytes: Uint8Array, decodeKey = textOfKey): Change[] | null {
  const reader = new ByteReader(bytes);
  const first = reader.fixed64();
  const count = reader.fixed32();
  const changes: Change[] = [];
  while (!reader.atEnd) {
    const type = reader.byte();
    const key = decodeKey(reader.prefixed());
    if (key === null || type > TYPE_VALUE) return null;
    const value = type === TYPE_VALUE ? reader.prefixed() : null;
    changes.push({ key, sequence: first + changes.length, value });
  }
  return reader.failed || changes.length !== count ? null : changes;
}
