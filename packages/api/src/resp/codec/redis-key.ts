/**
 * Converts keys between bytes (Redis) and well-formed strings. UTF-8 bytes become their text, so
 * that other protocols see the same key. Any other byte becomes a character at the end of the last
 * private plane, U+10FF80 to U+10FFFF, one for each byte from 0x80. The conversion is reversible,
 * so bytes that encode such a character are treated as four single bytes.
 */
import { MAX_KEY_LENGTH } from '../../../../kv/src/index.ts';
import { Failure } from './reply.ts';

const BASE = 0x10_ff00;
/** Replacement characters of invalid UTF-8, and the characters that stand for single bytes. */
const UNUSUAL = /\ufffd|\udbff[\udf80-\udfff]/;
const STANDS_FOR_BYTE = /\udbff[\udf80-\udfff]/;

/** Converts bytes to a key. Throws a Failure if it is too long. */
export function keyOf(bytes: Buffer): string {
  const text = textOf(bytes);
  if (text.length <= MAX_KEY_LENGTH) return text;
  throw new Failure(`ERR a key has at most ${MAX_KEY_LENGTH} characters`);
}

export function textOf(bytes: Buffer): string {
  const text = bytes.toString();
  return UNUSUAL.test(text) ? decodeByCharacter(bytes) : text;
}

export function bytesOf(key: string): Buffer {
  if (!STANDS_FOR_BYTE.test(key)) return Buffer.from(key);
  const pieces: Uint8Array[] = [];
  for (const character of key) {
    const point = character.codePointAt(0)!;
    pieces.push(point >= BASE + 0x80 ? Uint8Array.of(point - BASE) : Buffer.from(character));
  }
  return Buffer.concat(pieces);
}

function decodeByCharacter(bytes: Buffer): string {
  let text = '';
  for (let at = 0; at < bytes.length;) {
    const length = characterAt(bytes, at);
    if (length === 0) text += String.fromCodePoint(BASE + bytes[at]!);
    else text += bytes.toString('utf8', at, at + length);
    at += Math.max(1, length);
  }
  return text;
}

/**
 * The length of the UTF-8 character at `at`. Returns 0 if it is invalid, or one of those that stand
 * for a single byte.
 */
function characterAt(bytes: Buffer, at: number): number {
  const first = bytes[at]!;
  if (first < 0x80) return 1;
  const length = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
  if (at + length > bytes.length) return 0;
  const character = bytes.toString('utf8', at, at + length);
  const point = character.codePointAt(0)!;
  // Decoding and encoding must give the same bytes, which excludes overlong forms and surrogates.
  const isExact = bytes.compare(Buffer.from(character), 0, undefined, at, at + length) === 0;
  return isExact && character.length === (length === 4 ? 2 : 1) && point < BASE + 0x80 ? length : 0;
}
