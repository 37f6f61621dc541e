/**
 * Encodes plain values for the table. They are stored as canonical bytes: a later change to the
 * client's object cannot reach the state, equality is a comparison of bytes, and snapshots need no
 * encoding. Each read decodes the value.
 */
import {
  allocate,
  copyInto,
  decodeOrThrow,
  encode,
  isBytes,
  sameBytes,
  tryEncode,
  utf8Encode,
} from '../../../codec/src/index.ts';
import type { KvExpectation, KvValue } from '../contract/command.ts';
import type { Content, Entry } from '../storage/table.ts';
import { Refusal } from './refusal.ts';

/** Half of the codec's limit, because an answer nests a value up to some ten levels deeper. */
export const MAX_VALUE_DEPTH = 32;

export function contentOf(value: KvValue): Content {
  const encoded = tryEncode(value);
  if (!encoded.ok) throw new Refusal('BAD_VALUE', `${encoded.code}: ${encoded.reason}`);
  if (depthOf(value) > MAX_VALUE_DEPTH) {
    throw new Refusal('BAD_VALUE', `TOO_DEEP: nested deeper than ${MAX_VALUE_DEPTH} levels`);
  }
  return { type: 'value', bytes: encoded.bytes, pages: null };
}

export function plainValue(content: Content): KvValue {
  return decodeOrThrow(content.bytes) as KvValue;
}

/**
 * Whether the entry meets the expectation. Values are compared by their canonical bytes, which is
 * deep equality.
 */
export function meets(current: Entry | undefined, expected: KvExpectation): boolean {
  switch (expected[0]) {
    case 'absent':
      return current === undefined;
    case 'revision':
      return current?.revision === expected[1];
    case 'value': {
      const wanted = contentOf(expected[1]);
      return current?.type === 'value' && sameBytes(current.bytes, wanted.bytes);
    }
  }
}

function depthOf(value: KvValue): number {
  if (value === null || typeof value !== 'object' || isBytes(value)) return 0;
  let deepest = 0;
  for (const inner of Array.isArray(value) ? value : Object.values(value)) {
    if (typeof inner === 'object') deepest = Math.max(deepest, depthOf(inner));
  }
  return 1 + deepest;
}

/** The major types of CBOR, which are the upper three bits of a value's first byte. */
const [BYTES, TEXT, LIST, MAP] = [0x40, 0x60, 0x80, 0xa0];
const majorTypeOf = ({ bytes }: Content): number => bytes[0]! & 0xe0;

/** Whether the value is a text or bytes. Its encoding is then a head, and those bytes. */
export function isString(content: Content): boolean {
  return majorTypeOf(content) === BYTES || majorTypeOf(content) === TEXT;
}

function headLengthOf({ bytes }: Content): number {
  const low = bytes[0]! & 0x1f;
  return low < 24 ? 1 : 1 + (1 << (low - 24));
}

/** The length of what `bytesOfText` would return. It takes constant time. */
export function textLengthOf(content: Content): number | null {
  if (isString(content)) return content.bytes.length - headLengthOf(content);
  if (majorTypeOf(content) === LIST || majorTypeOf(content) === MAP) return null;
  return bytesOfText(plainValue(content))?.length ?? null;
}

/** Appends to a value that `isString`, with one copy. Two texts give a text, and all else bytes. */
export function appended(front: Content, tail: string | Uint8Array): Content {
  const back = bytesOfText(tail)!;
  const from = headLengthOf(front);
  const length = front.bytes.length - from + back.length;
  // A head is the encoding of the length, with another major type.
  const head = encode(length);
  const bytes = allocate(head.length + length);
  bytes.set(head);
  bytes[0]! |= typeof tail === 'string' ? majorTypeOf(front) : BYTES;
  copyInto(bytes, head.length, front.bytes, from, front.bytes.length);
  bytes.set(back, bytes.length - back.length);
  return { type: 'value', bytes, pages: null };
}

/** The bytes of a text, of bytes, or of the decimal text of a number; null for other values. */
export function bytesOfText(value: KvValue): Uint8Array | null {
  if (isBytes(value)) return value;
  if (typeof value === 'string') return utf8Encode(value);
  return typeof value === 'number' ? utf8Encode(String(value)) : null;
}
