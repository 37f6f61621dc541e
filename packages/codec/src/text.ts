/**
 * UTF-8. TextEncoder and TextDecoder exist in Node and in every browser, but not in the language's `lib`.
 * The parts needed are declared here, so that the pure packages need neither DOM nor Node types.
 */

declare const TextEncoder: new () => { encode(text: string): Uint8Array };
declare const TextDecoder: new (
  label: string,
  options: { fatal: boolean; ignoreBOM: boolean },
) => { decode(bytes: Uint8Array): string };

const { charCodeAt } = String.prototype;

/**
 * `text.charCodeAt(at)` for loops that see texts of every origin. V8 has more kinds of strings than
 * an inline cache holds, and would look the method up again for each character.
 */
export const unitAt = (text: string, at: number): number => charCodeAt.call(text, at);

/**
 * The native `isWellFormed` takes constant time for strings of one-byte characters. Older browsers
 * lack it.
 */
const nativeCheck = (String.prototype as { isWellFormed?(): boolean }).isWellFormed;

const encoder = new TextEncoder();
// ignoreBOM keeps a leading U+FEFF, which would otherwise be lost.
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Encodes a text as UTF-8. A lone surrogate becomes U+FFFD, as in every TextEncoder. */
export function utf8Encode(text: string): Uint8Array {
  return encoder.encode(text);
}

/** Decodes UTF-8; null if the bytes are not UTF-8. */
export function utf8Decode(bytes: Uint8Array): string | null {
  try {
    return decoder.decode(bytes);
  } catch {
    return null;
  }
}

/**
 * Decodes bytes[from, to) as ASCII; null if a byte is not ASCII. For short texts this is faster
 * than the platform's decoder.
 */
export function asciiDecode(bytes: Uint8Array, from = 0, to = bytes.length): string | null {
  const length = to - from;
  if (length > MAX_CACHED_LENGTH) return buildAscii(bytes, from, to);

  let hash = length;
  for (let i = from; i < to; i += 1) hash = Math.imul(hash ^ bytes[i]!, 0x9e3779b1);
  const slot = hash >>> CACHE_SHIFT;
  if (hashes[slot] !== hash) {
    hashes[slot] = hash;
    return buildAscii(bytes, from, to);
  }
  const known = cache[slot]!;
  if (known.length === length) {
    let i = 0;
    while (i < length && unitAt(known, i) === bytes[from + i]) i += 1;
    if (i === length) return known;
  }

  const text = buildAscii(bytes, from, to);
  if (text !== null) cache[slot] = text;
  return text;
}

/**
 * Cache of recently decoded short texts, by the hash of their bytes. Names of commands, fields and
 * keys repeat in every message, and a cached string needs no allocation. A hit is measurable by
 * timing, so do not decode secrets whose recent use must stay hidden.
 */
const MAX_CACHED_LENGTH = 32;
const CACHE_SHIFT = 22;
const cache: string[] = new Array<string>(1 << (32 - CACHE_SHIFT)).fill('');
/** A text is cached when its hash comes again, so the many keys that come once are not kept. */
const hashes = new Int32Array(1 << (32 - CACHE_SHIFT));

/**
 * V8 concatenates longer texts than this to a tree, which their first reader must flatten. So these
 * are made by one call, from a lasting list of units for each length.
 */
const MAX_CONCATENATED_LENGTH = 12;
const unitsByLength = Array.from({ length: 65 }, (_, length) => Array.from({ length }, () => 0));

function buildAscii(bytes: Uint8Array, from: number, to: number): string | null {
  if (to - from > MAX_CONCATENATED_LENGTH && to - from < unitsByLength.length) {
    const units = unitsByLength[to - from]!;
    let all = 0;
    for (let i = from; i < to; i += 1) {
      units[i - from] = bytes[i]!;
      all |= bytes[i]!;
    }
    return all > 0x7f ? null : String.fromCharCode.apply(null, units);
  }

  let text = '';
  let i = from;
  for (; i + 4 <= to; i += 4) {
    const a = bytes[i]!;
    const b = bytes[i + 1]!;
    const c = bytes[i + 2]!;
    const d = bytes[i + 3]!;
    if ((a | b | c | d) > 0x7f) return null;
    text += String.fromCharCode(a, b, c, d);
  }
  for (; i < to; i += 1) {
    const a = bytes[i]!;
    if (a > 0x7f) return null;
    text += String.fromCharCode(a);
  }
  return text;
}

const LONE_SURROGATE = /\p{Surrogate}/u;

/** False if the text holds a lone surrogate, which UTF-8 cannot represent. */
export function isWellFormed(text: string): boolean {
  return nativeCheck === undefined ? !LONE_SURROGATE.test(text) : nativeCheck.call(text);
}

/** Number of bytes that `utf8Encode` would return. */
export function utf8Length(text: string): number {
  let length = text.length;
  for (let i = 0; i < text.length; i += 1) {
    const unit = unitAt(text, i);
    if (unit < 0x80) continue;
    if (unit < 0x800) length += 1;
    else {
      length += 2;
      // A surrogate pair takes four bytes.
      if (unit >= 0xd800 && unit < 0xdc00) i += 1;
    }
  }
  return length;
}
