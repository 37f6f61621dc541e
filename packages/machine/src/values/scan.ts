/**
 * Checks the structure of CBOR from a client before cbor-x decodes it. The decoder trusts lengths,
 * recurses without a limit, and knows tags that build regular expressions and cycles.
 */
import { MAX_BIGINT_BYTES, MAX_IMPORT_DEPTH } from './kinds.ts';
import { RECORD_TAG, TEXT_TAG } from './tags.ts';

const BYTES = 2;
const TEXT = 3;
const ARRAY = 4;
const MAP = 5;
const TAG = 6;
const SIMPLE = 7;

const DATE_TAG = 1;
const SET_TAG = 258;
const MAP_TAG = 259;
const isBigintTag = (tag: number): boolean => tag === 2 || tag === 3;
const isTypedArrayTag = (tag: number): boolean => tag >= 64 && tag <= 86;

/** Whether the bytes are exactly one item of the kinds that `encodeValue` writes. */
export function isSafeCbor(bytes: Uint8Array): boolean {
  return endOfItem(bytes, 0, 0, Infinity) === bytes.length;
}

/** Returns the position after the item that begins at `from`, or -1 if it is not safe. */
function endOfItem(bytes: Uint8Array, from: number, depth: number, maxBytes: number): number {
  // A level of a value takes two here if it has a tag, and so does a string.
  if (from >= bytes.length || depth > 2 * MAX_IMPORT_DEPTH + 1) return -1;
  const major = bytes[from]! >> 5;
  const short = bytes[from]! & 31;
  if (short > 27) return -1;

  let at = from + 1 + (short < 24 ? 0 : 1 << (short - 24));
  if (at > bytes.length) return -1;
  let argument = short < 24 ? short : 0;
  for (let next = from + 1; next < at; next += 1) argument = argument * 256 + bytes[next]!;

  switch (major) {
    case BYTES:
    case TEXT:
      return argument <= Math.min(maxBytes, bytes.length - at) ? at + argument : -1;
    case ARRAY:
    case MAP:
      for (let left = major === MAP ? 2 * argument : argument; left > 0 && at >= 0; left -= 1) {
        at = endOfItem(bytes, at, depth + 1, Infinity);
      }
      return at;
    case TAG:
      return isContentOf(argument, bytes[at]! >> 5)
        ? endOfItem(bytes, at, depth + 1, isBigintTag(argument) ? MAX_BIGINT_BYTES : Infinity)
        : -1;
    default:
      // Of the simple values only false, true, null, undefined and floats are defined.
      return major !== SIMPLE || (short >= 20 && short !== 24) ? at : -1;
  }
}

/** Whether an item of this major type may follow the tag. */
function isContentOf(tag: number, major: number): boolean {
  if (isBigintTag(tag) || isTypedArrayTag(tag)) return major === BYTES;
  if (tag === TEXT_TAG) return major === BYTES;
  if (tag === SET_TAG || tag === RECORD_TAG) return major === ARRAY;
  if (tag === MAP_TAG) return major === MAP;
  return tag === DATE_TAG && (major <= 1 || major === SIMPLE);
}
