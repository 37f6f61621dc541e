/**
 * Keys of records. Each record has a new key, so nothing is ever overwritten. Numbers have a fixed
 * width, so that the order of keys is the order of sequence numbers and offsets.
 */

import { asciiDecode, crc32c, utf8Decode, utf8Encode } from '../../../codec/src/index.ts';

/** 14 hex digits can represent every safe integer. */
const DIGITS = 14;

const ZEROS = '0'.repeat(DIGITS);

function hex(value: number): string {
  const digits = value.toString(16);
  return ZEROS.slice(digits.length) + digits;
}

export const groupKey = (seq: number): string => `group/${hex(seq)}`;
export const baseKey = (firstSeq: number): string => `base/${hex(firstSeq)}`;
export const chunkKey = (id: string, offset: number): string => `chunk/${id}/${hex(offset)}`;

/** The common prefix of related keys: of all groups, or of all chunks of one snapshot. */
export const familyOf = (key: string): string => key.slice(0, -DIGITS);
export const groupFamily = familyOf(groupKey(0));

export type ParsedKey =
  | { readonly kind: 'group' | 'base'; readonly seq: number }
  | { readonly kind: 'chunk'; readonly id: string; readonly offset: number };

/** Parses a key. Returns null for one that this package never writes. */
export function parseKey(key: string): ParsedKey | null {
  const slash = key.lastIndexOf('/');
  const digits = key.slice(slash + 1);
  if (digits.length !== DIGITS || !/^[0-9a-f]+$/.test(digits)) return null;
  const number = Number.parseInt(digits, 16);
  const prefix = key.slice(0, slash);
  if (prefix === 'group' || prefix === 'base') return { kind: prefix, seq: number };
  if (!prefix.startsWith('chunk/')) return null;
  return { kind: 'chunk', id: prefix.slice('chunk/'.length), offset: number };
}

/**
 * Encodes a key as UTF-8. Nearly every key is short and ASCII, for which a loop is faster than the
 * platform's encoder.
 */
export function bytesOfKey(key: string): Uint8Array {
  const bytes = new Uint8Array(key.length);
  for (let i = 0; i < key.length; i += 1) {
    const unit = key.charCodeAt(i);
    if (unit > 0x7f) return utf8Encode(key);
    bytes[i] = unit;
  }
  return bytes;
}

/** Decodes the key in bytes[0, length); null if it is not UTF-8. */
export function textOfKey(bytes: Uint8Array, length = bytes.length): string | null {
  return asciiDecode(bytes, 0, length) ?? utf8Decode(bytes.subarray(0, length));
}

const encoded = new Uint8Array(128);

/** The CRC32C of the key in UTF-8, with a fast path for row names, whose units are below 256. */
export function checksumOfKey(key: string): number {
  if (2 * key.length > encoded.length) return crc32c(bytesOfKey(key));
  let length = 0;
  for (let i = 0; i < key.length; i += 1) {
    const unit = key.charCodeAt(i);
    if (unit > 0xff) return crc32c(utf8Encode(key));
    if (unit > 0x7f) encoded[length++] = 0xc0 | (unit >> 6);
    encoded[length++] = unit > 0x7f ? 0x80 | (unit & 0x3f) : unit;
  }
  return crc32c(encoded, 0, 0, length);
}
