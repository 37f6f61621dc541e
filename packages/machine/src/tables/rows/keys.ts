/**
 * Encodes keys as ASCII strings that sort like the keys themselves: numbers, then strings in the
 * order of `<`, then tuples part by part. No encoded key is a prefix of another.
 */

export type KeyPart = string | number;
/** The key of a row, in a table or in an index. */
export type Key = KeyPart | readonly KeyPart[];

/** Sorts after every character of an encoded key. */
export const AFTER = '\x80';

const NUMBER = '1';
const STRING = '2';
const TUPLE = '3';
const END = '\0';
const LOW_ESCAPE = '\x01';
const HIGH_ESCAPE = '\x7f';
/** Each 32-bit half of a double is encoded as five groups of seven bits. */
const GROUPS = 5;

// biome-ignore lint/suspicious/noControlCharactersInRegex: these are what needs an escape.
const UNSAFE = /[^\x02-\x7e]/g;
/** `replace` with a function is slow even if nothing matches. */
const HAS_UNSAFE = new RegExp(UNSAFE.source);
// biome-ignore lint/suspicious/noControlCharactersInRegex: these are the escapes.
const ESCAPED = /\x01.|\x7f.../gs;

const double = new DataView(new ArrayBuffer(8));

export function isKey(key: unknown): key is Key {
  // `every` would skip the holes of an array.
  return Array.isArray(key) ? key.findIndex((part) => !isPart(part)) === -1 : isPart(key);
}

const isPart = (part: unknown): boolean =>
  typeof part === 'string' || (typeof part === 'number' && !Number.isNaN(part));

/** Counts the characters of a key's strings, plus one for each other part. */
export function lengthOfKey(key: Key): number {
  if (typeof key !== 'object') return typeof key === 'string' ? key.length : 1;
  return key.reduce<number>((sum, part) => sum + Math.max(1, lengthOfKey(part)), 0);
}

export function encodeKey(key: Key): string {
  if (typeof key === 'string')
    return STRING + (HAS_UNSAFE.test(key) ? key.replace(UNSAFE, escaped) : key) + END;
  if (typeof key === 'number') return NUMBER + encodeNumber(key);
  return TUPLE + key.map(encodeKey).join('') + END;
}

/** Returns the common prefix of the encodings of all strings or tuples that start with `prefix`. */
export function encodePrefix(prefix: string | readonly KeyPart[]): string {
  return encodeKey(prefix).slice(0, -END.length);
}

function escaped(character: string): string {
  const unit = character.charCodeAt(0);
  if (unit < 2) return LOW_ESCAPE + unit;
  return (
    HIGH_ESCAPE + String.fromCharCode(48 + (unit >> 12), 48 + ((unit >> 6) & 63), 48 + (unit & 63))
  );
}

function unescaped(sequence: string): string {
  const bits = (at: number): number => sequence.charCodeAt(at) - 48;
  const isLow = sequence[0] === LOW_ESCAPE;
  return String.fromCharCode(isLow ? bits(1) : (bits(1) << 12) | (bits(2) << 6) | bits(3));
}

/** To make the bits sort like the value, this flips the sign bit, or all bits of a negative one. */
function encodeNumber(number: number): string {
  // Adding 0 turns -0 into 0, as a Map does.
  double.setFloat64(0, number + 0);
  const flip = number < 0 ? -1 : 0;
  const high = double.getInt32(0) ^ (flip | (1 << 31));
  return encodeWord(high) + encodeWord(double.getInt32(4) ^ flip);
}

function encodeWord(word: number): string {
  const group = (shift: number): number => (word >>> shift) & 127;
  return String.fromCharCode(group(28), group(21), group(14), group(7), group(0));
}

function decodeWord(text: string, at: number): number {
  let word = 0;
  for (let n = 0; n < GROUPS; n += 1) word = (word << 7) | text.charCodeAt(at + n);
  return word;
}

function decodeNumber(text: string, at: number): number {
  const high = decodeWord(text, at);
  const flip = high < 0 ? 0 : -1;
  double.setInt32(0, high ^ (flip | (1 << 31)));
  double.setInt32(4, decodeWord(text, at + GROUPS) ^ flip);
  return double.getFloat64(0);
}

/** Returns the position just after the key that begins at `at`. */
export function endOfKey(text: string, at: number): number {
  if (text[at] === NUMBER) return at + 1 + 2 * GROUPS;
  if (text[at] === STRING) return text.indexOf(END, at) + 1;
  let end = at + 1;
  while (end < text.length && text[end] !== END) end = endOfKey(text, end);
  return end + 1;
}

/** Decodes the key that begins at `at`. */
export function decodeKey(text: string, at = 0): Key {
  if (text[at] === NUMBER) return decodeNumber(text, at + 1);
  const last = endOfKey(text, at) - 1;
  if (text[at] === STRING) {
    const key = text.slice(at + 1, last);
    return HAS_UNSAFE.test(key) ? key.replace(ESCAPED, unescaped) : key;
  }
  const parts: KeyPart[] = [];
  for (let next = at + 1; next < last; next = endOfKey(text, next)) {
    parts.push(decodeKey(text, next) as KeyPart);
  }
  return parts;
}
