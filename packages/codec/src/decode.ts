/**
 * Decodes CBOR strictly and in one pass. A general library such as cbor-x would need a validating
 * pass first, which costs more than it saves: its tags create dates and sets, large integers become
 * BigInt, and invalid UTF-8 passes. The tests use it as a second implementation.
 *
 * Invariants: the result holds no BigInt, undefined, class instance or object whose prototype the
 * input chose; byte strings are copies unless views are asked for; no allocation exceeds what the
 * remaining bytes can fill; the nesting limit is the same on all engines.
 */
import { copyBytes } from './bytes.ts';
import { MAX_DEPTH } from './encode.ts';
import { CodecError, type Refused, refusalOf } from './error.ts';
import { asciiDecode, utf8Decode } from './text.ts';

export type Decoded = { readonly ok: true; readonly value: unknown } | Refused;

/**
 * Decodes one value that takes all bytes from offset `from` on. Byte strings are copied, so the
 * input may be reused at once.
 */
export function decode(bytes: Uint8Array, from = 0): Decoded {
  return tryReadAll(bytes, from, false);
}

/** Like `decode`, but byte strings are views of `bytes`, which must never be written to again. */
export function decodeShared(bytes: Uint8Array, from = 0): Decoded {
  return tryReadAll(bytes, from, true);
}

/**
 * Like `decode`, but throws CodecError. For bytes that were checked before, where a failure is a
 * broken invariant.
 */
export function decodeOrThrow(bytes: Uint8Array): unknown {
  return readAll(bytes, 0, false);
}

function tryReadAll(bytes: Uint8Array, from: number, shared: boolean): Decoded {
  try {
    return { ok: true, value: readAll(bytes, from, shared) };
  } catch (thrown) {
    return refusalOf(thrown);
  }
}

// The cursor is module-level for speed. Decoding is synchronous and calls no code of the caller, so
// it is never re-entered.
const EMPTY = new Uint8Array(0);
let source: Uint8Array = EMPTY;
/** The `byteLength` of `source`. Node 26 computes wrongly with a `length` of 2 GiB or more. */
let end = 0;
let position = 0;
let depth = 0;
let sharing = false;

function readAll(bytes: Uint8Array, from: number, shared: boolean): unknown {
  source = bytes;
  end = bytes.byteLength;
  position = from;
  depth = 0;
  sharing = shared;
  try {
    const value = read();
    if (position !== end) {
      throw new CodecError('TRAILING', `${end - position} bytes follow the value`);
    }
    return value;
  } finally {
    source = EMPTY;
  }
}

function read(): unknown {
  const initial = byte();
  const low = initial & 0x1f;
  switch (initial >> 5) {
    case 0:
      return low < 24 ? low : readArgument(low);
    case 1:
      return negative(low < 24 ? low : readArgument(low));
    case 2:
      return readBytes(readArgument(low));
    case 3:
      return readText(readArgument(low));
    case 4:
      return readArray(readArgument(low));
    case 5:
      return readObject(readArgument(low));
    case 6:
      throw new CodecError(
        'UNSUPPORTED',
        `the CBOR tag at offset ${position - 1} is not supported`,
      );
    default:
      return readSimple(low);
  }
}

function byte(): number {
  if (position >= end) throw truncated();
  return source[position++]!;
}

function consume(length: number): number {
  const at = position;
  if (length > end - at) throw truncated();
  position = at + length;
  return at;
}

function truncated(): CodecError {
  return new CodecError('TRUNCATED', `the bytes end inside a value, at offset ${end}`);
}

/** Reads the number after the initial byte: a value, a length or a count. */
function readArgument(low: number): number {
  if (low < 24) return low;
  if (low === 24) return byte();
  if (low === 25) {
    const at = consume(2);
    return (source[at]! << 8) | source[at + 1]!;
  }
  if (low === 26) return uint32(consume(4));
  if (low === 27) {
    const at = consume(8);
    const high = uint32(at);
    if (high > 0x1fffff) throw unsafe();
    return high * 0x1_0000_0000 + uint32(at + 4);
  }
  if (low === 31)
    throw new CodecError('UNSUPPORTED', 'a CBOR item of indefinite length is not supported');
  throw new CodecError(
    'MALFORMED',
    `the item at offset ${position - 1} begins with a byte that CBOR reserves`,
  );
}

function uint32(at: number): number {
  return (
    ((source[at]! << 24) | (source[at + 1]! << 16) | (source[at + 2]! << 8) | source[at + 3]!) >>> 0
  );
}

function unsafe(): CodecError {
  return new CodecError('UNSAFE_INTEGER', 'an integer beyond 2^53 - 1 would lose its last digits');
}

function negative(encoded: number): number {
  const value = -1 - encoded;
  if (value < -Number.MAX_SAFE_INTEGER) throw unsafe();
  return value;
}

function readBytes(length: number): Uint8Array {
  const at = consume(length);
  if (sharing) return new Uint8Array(source.buffer, source.byteOffset + at, length);
  return copyBytes(source, at, at + length);
}

function readText(length: number): string {
  const at = consume(length);
  if (length <= 256) {
    const ascii = asciiDecode(source, at, at + length);
    if (ascii !== null) return ascii;
  }
  const text = utf8Decode(source.subarray(at, at + length));
  if (text === null) throw new CodecError('BAD_TEXT', `a text at offset ${at} is not UTF-8`);
  return text;
}

/**
 * Refuses a count beyond the remaining bytes before memory is allocated for it: every element takes
 * at least one byte.
 */
function enterContainer(count: number, bytesEach: number): void {
  if (count * bytesEach > end - position) throw truncated();
  if (++depth > MAX_DEPTH) {
    throw new CodecError('TOO_DEEP', `nested deeper than ${MAX_DEPTH} levels`);
  }
}

/** Maximum length of the tuples in our messages. */
const MAX_TUPLE = 16;

/**
 * Arrays are copies of these, for two reasons. Tuples get their exact length, where V8 would give a
 * growing array room for 17. And all get the same kind of elements, so that their readers stay
 * monomorphic, and one large number does not make doubles of the indexes and terms beside it.
 */
const NULLS: readonly null[] = Array.from({ length: MAX_TUPLE }).flatMap(() => null);

function readArray(count: number): unknown[] {
  enterContainer(count, 1);
  const array: unknown[] = NULLS.slice(0, count);
  for (let i = 0; i < count; i += 1) array[i] = read();
  depth -= 1;
  return array;
}

function readObject(count: number): Record<string, unknown> {
  enterContainer(count, 2);
  const object: Record<string, unknown> = {};
  for (let i = 0; i < count; i += 1) {
    const initial = byte();
    if (initial >> 5 !== 3) throw new CodecError('BAD_KEY', 'a map key is not a string');
    const key = readText(readArgument(initial & 0x1f));
    if (Object.hasOwn(object, key))
      throw new CodecError('DUPLICATE_KEY', 'a map has the same key twice');
    if (key === '__proto__') defineOwn(object, key, read());
    else object[key] = read();
  }
  depth -= 1;
  return object;
}

/**
 * Defines a property even for names like `__proto__`, whose assignment would change the prototype.
 * JSON.parse does the same.
 */
function defineOwn(object: object, key: string, value: unknown): void {
  const isPlain = { writable: true, enumerable: true, configurable: true };
  Object.defineProperty(object, key, { value, ...isPlain });
}

function readSimple(low: number): boolean | null | number {
  if (low === 20) return false;
  if (low === 21) return true;
  if (low === 22) return null;
  if (low === 25) return finite(readHalfFloat(consume(2)));
  if (low === 26) return finite(float(consume(4), 4));
  if (low === 27) return finite(float(consume(8), 8));
  throw new CodecError(
    'UNSUPPORTED',
    `the CBOR simple value at offset ${position - 1} is not supported`,
  );
}

const floatBytes = new DataView(new ArrayBuffer(8));

function float(at: number, size: 4 | 8): number {
  for (let i = 0; i < size; i += 1) floatBytes.setUint8(i, source[at + i]!);
  return size === 4 ? floatBytes.getFloat32(0) : floatBytes.getFloat64(0);
}

/** Reads an IEEE 754 half-precision number: 1 sign bit, 5 exponent bits, 10 fraction bits. */
function readHalfFloat(at: number): number {
  const bits = (source[at]! << 8) | source[at + 1]!;
  const exponent = (bits >> 10) & 0x1f;
  const fraction = bits & 0x3ff;
  const negative = (bits & 0x8000) !== 0;
  if (exponent === 31) return Number.NaN;
  // A subnormal number is its fraction times 2^-24, exactly.
  if (exponent === 0) return (negative ? -fraction : fraction) / 0x100_0000;
  floatBytes.setUint32(
    0,
    (negative ? 0x8000_0000 : 0) + ((exponent + 112) << 23) + (fraction << 13),
  );
  return floatBytes.getFloat32(0);
}

function finite(value: number): number {
  if (!Number.isFinite(value)) throw new CodecError('NOT_FINITE', 'a number is not finite');
  // Minus zero becomes zero, because values with equal encodings must be equal.
  return value === 0 ? 0 : value;
}
