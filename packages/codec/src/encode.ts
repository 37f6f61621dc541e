/**
 * Encodes values as bytes, deterministically: a value has the same bytes on every engine. This is
 * the core deterministic encoding of RFC 8949, section 4.2.1 (shortest lengths, sorted map keys, no
 * indefinite items), with one exception: all numbers other than integers in [-2^32, 2^32) are
 * 64-bit floats. The result is a plain Uint8Array that shares its bytes with nothing else, so it
 * may be kept, sent or compared.
 *
 * Values outside the data model are refused, not converted: a replicated value that differs from
 * the one the client sent would be a silent consistency bug. The key-value store copies these error
 * messages into replicated answers, so rewording one needs a feature level.
 */

import { allocate, copyInto, MAX_POOLED } from './bytes.ts';
import { CodecError, type Refused, refusalOf } from './error.ts';
import { isBytes, isError, prototypeOf } from './realm.ts';
import { isWellFormed, unitAt, utf8Encode, utf8Length } from './text.ts';

/**
 * Deepest nesting, for encoding and decoding: far above any message, far below the stack limit of
 * any engine.
 */
export const MAX_DEPTH = 64;

/**
 * Encodes a value. Throws CodecError for values outside the data model: undefined, functions,
 * symbols, bigints, class instances, NaN and infinities, lone surrogates, cycles, and nesting
 * deeper than MAX_DEPTH.
 */
export function encode(value: unknown): Uint8Array {
  return encodeAfter(0, value);
}

/**
 * Like `encode`, with `headroom` zero bytes in front, where a frame header can be written without
 * another copy.
 */
export function encodeAfter(headroom: number, value: unknown): Uint8Array {
  return encodeBy(headroom, putValue, value);
}

/**
 * Encodes what `writer` writes of `subject` with the `put…` functions: one value, field by field,
 * for callers that know its shape. This avoids building an array and testing the type of each
 * field. `writer` must not call other encoding functions.
 */
export function encodeBy<T>(
  headroom: number,
  writer: (subject: T) => void,
  subject: T,
): Uint8Array {
  position = 0;
  depth = 0;
  reserve(headroom);
  for (let i = 0; i < headroom; i += 1) target[i] = 0;
  writer(subject);
  const bytes = copyOut(target, position);
  shrink();
  return bytes;
}

/** The length of what `encode` returns, without the cost of a copy. It throws in the same cases. */
export function encodedLength(value: unknown): number {
  position = 0;
  depth = 0;
  putValue(value);
  shrink();
  return position;
}

/** Medium sizes are cut from shared blocks; larger ones are allocated without zeroing. */
function copyOut(slab: Uint8Array<ArrayBuffer>, length: number): Uint8Array {
  if (length > MAX_POOLED) return new Uint8Array(slab.buffer.slice(0, length));
  const bytes = allocate(length);
  copyInto(bytes, 0, slab, 0, length);
  return bytes;
}

/** Like `encode`, but returns a refusal instead of throwing. */
export function tryEncode(
  value: unknown,
): { readonly ok: true; readonly bytes: Uint8Array } | Refused {
  try {
    return { ok: true, bytes: encode(value) };
  } catch (thrown) {
    return refusalOf(thrown);
  }
}

/** Size of the slab: large enough for a full batch of entries, so that it rarely has to grow. */
const SLAB_BYTES = 1 << 19;

// Every value is written to this slab before its bytes are copied out. Encoding is synchronous. A
// getter or Proxy of the caller that encodes while it is being encoded would corrupt the result.
let target = new Uint8Array(SLAB_BYTES);
/** The length of `target`. Node 26 computes wrongly with a `length` of 2 GiB or more. */
let capacity = SLAB_BYTES;
let position = 0;
let depth = 0;

/** Begins a list: exactly `length` values must follow. */
export function putList(length: number): void {
  writeHead(4, length);
}

export function putNumber(value: number): void {
  writeNumber(value);
}

export function putText(text: string): void {
  writeText(text);
}

export function putFlag(flag: boolean): void {
  writeByte(flag ? 0xf5 : 0xf4);
}

export function putBytes(bytes: Uint8Array): void {
  writeBlock(2, bytes);
}

/** Writes any value as `encode` does. */
export function putValue(value: unknown): void {
  try {
    write(value);
  } catch (thrown) {
    if (thrown instanceof CodecError) throw thrown;
    // A getter or Proxy of the caller: its error must not end the member or client that carries the
    // value.
    const cause = isError(thrown) ? `: ${thrown.message}` : '';
    throw new CodecError('UNSUPPORTED', `reading the value throws an error${cause}`);
  }
}

function reserve(length: number): number {
  const at = position;
  if (at + length > capacity) grow(at + length);
  position = at + length;
  return at;
}

/** Lengths have 32 bits here, and in the frames, records and snapshots around a value. */
const MAX_ENCODED_BYTES = 0xffff_ffff;

function grow(needed: number): void {
  if (needed > MAX_ENCODED_BYTES) {
    throw new CodecError('UNSUPPORTED', 'the value has 4 GiB or more; split it into parts');
  }
  const larger = new Uint8Array(Math.min(Math.max(needed, capacity * 2), MAX_ENCODED_BYTES));
  larger.set(target.subarray(0, position));
  target = larger;
  capacity = larger.byteLength;
}

/** One huge value must not keep its memory allocated forever. */
function shrink(): void {
  if (capacity === SLAB_BYTES) return;
  target = new Uint8Array(SLAB_BYTES);
  capacity = SLAB_BYTES;
}

/**
 * Never write `target[reserve(1)] = ...`: it evaluates `target` before the slab grows, and writes
 * to the old one.
 */
function writeByte(byte: number): void {
  const at = reserve(1);
  target[at] = byte;
}

function write(value: unknown): void {
  switch (typeof value) {
    case 'number':
      writeNumber(value);
      return;
    case 'string':
      writeText(value);
      return;
    case 'boolean':
      writeByte(value ? 0xf5 : 0xf4);
      return;
    case 'object':
      writeObject(value);
      return;
    case 'undefined':
      throw new CodecError('UNDEFINED', 'undefined cannot be encoded; use null');
    default:
      throw new CodecError('UNSUPPORTED', `a ${typeof value} cannot be encoded`);
  }
}

/** Writes the initial byte and its argument (a value, length or count) in the fewest bytes. */
function writeHead(major: number, argument: number): void {
  const first = major << 5;
  if (argument < 24) {
    writeByte(first | argument);
  } else if (argument < 0x100) {
    const at = reserve(2);
    target[at] = first | 24;
    target[at + 1] = argument;
  } else if (argument < 0x1_0000) {
    const at = reserve(3);
    target[at] = first | 25;
    target[at + 1] = argument >> 8;
    target[at + 2] = argument;
  } else {
    const at = reserve(5);
    target[at] = first | 26;
    target[at + 1] = argument >>> 24;
    target[at + 2] = argument >>> 16;
    target[at + 3] = argument >>> 8;
    target[at + 4] = argument;
  }
}

const floatBytes = new DataView(new ArrayBuffer(8));

function writeNumber(value: number): void {
  // Minus zero is encoded as zero, so that equal values have equal bytes.
  if (value >>> 0 === value) {
    writeHead(0, value >>> 0);
    return;
  }
  const encoded = -1 - value;
  if (encoded >>> 0 === encoded) {
    writeHead(1, encoded);
    return;
  }
  if (!Number.isFinite(value)) {
    throw new CodecError('NOT_FINITE', `${value} has no place in a message`);
  }
  const at = reserve(9);
  target[at] = 0xfb;
  floatBytes.setFloat64(0, value);
  for (let i = 0; i < 8; i += 1) target[at + 1 + i] = floatBytes.getUint8(i);
}

function writeText(text: string): void {
  const length = text.length;
  if (length <= 256) {
    // Assumes ASCII first, since nearly every short text is: its bytes are then its units, and the
    // platform's encoder, whose call takes a microsecond, is not needed. If that was wrong, the
    // bytes written so far are discarded.
    const before = position;
    writeHead(3, length);
    const at = reserve(length);
    const slab = target;
    let i = 0;
    for (; i < length; i += 1) {
      const unit = unitAt(text, i);
      if (unit > 0x7f) break;
      slab[at + i] = unit;
    }
    if (i === length) return;
    position = before;
  }
  if (!isWellFormed(text)) {
    throw new CodecError('BAD_TEXT', 'a text holds a lone surrogate, which UTF-8 cannot carry');
  }
  writeBlock(3, utf8Encode(text));
}

function writeBlock(major: 2 | 3, bytes: Uint8Array): void {
  // In Node 26, V8's Maglev compiler cuts a `length` of 2 GiB or more to 32 bits when it adds to it.
  const length = bytes.byteLength;
  writeHead(major, length);
  const at = reserve(length);
  copyInto(target, at, bytes, 0, length);
}

function writeObject(value: object | null): void {
  if (value === null) {
    writeByte(0xf6);
    return;
  }
  const isArray = Array.isArray(value);
  if (!isArray && isBytes(value)) {
    writeBlock(2, value);
    return;
  }
  if (++depth > MAX_DEPTH) {
    throw new CodecError('TOO_DEEP', `nested deeper than ${MAX_DEPTH} levels, or cyclic`);
  }
  if (isArray) {
    writeHead(4, value.length);
    for (let i = 0; i < value.length; i += 1) write(value[i]);
  } else {
    writeRecord(value as Record<string, unknown>);
  }
  depth -= 1;
}

function writeRecord(record: Record<string, unknown>): void {
  const prototype = prototypeOf(record);
  if (prototype !== Object.prototype && prototype !== null) {
    throw new CodecError('UNSUPPORTED', 'only plain objects, arrays and Uint8Array can be encoded');
  }
  const keys = sortKeys(Object.keys(record));
  writeHead(5, keys.length);
  for (let i = 0; i < keys.length; i += 1) {
    const key = keys[i]!;
    writeText(key);
    write(record[key]);
  }
}

/**
 * The keys of an object, as given and sorted. Messages and results have few shapes, so sorted
 * orders are cached.
 */
interface Order {
  readonly given: readonly string[];
  readonly sorted: readonly string[];
}

/** Limits of that cache: slots (a power of two), keys per object, and the length of a key. */
const SLOTS = 512;
const MAX_KEYS = 16;
const MAX_KEY_LENGTH = 32;
const orders: (Order | null)[] = Array.from({ length: SLOTS }, () => null);

/** Returns the keys in the order of their encoding. */
export function sortKeys(keys: string[]): readonly string[] {
  const count = keys.length;
  if (count < 2) return keys;

  let slot = count;
  for (let i = 0; i < count; i += 1) slot = (slot * 13 + keys[i]!.length) & (SLOTS - 1);
  const known = orders[slot]!;
  if (known !== null && isSame(known.given, keys)) return known.sorted;

  let isSorted = true;
  for (let i = 1; i < count && isSorted; i += 1) isSorted = compareKeys(keys[i - 1]!, keys[i]!) < 0;
  // JavaScript lists integer-like keys first and the others in order of insertion. Neither is the
  // canonical order.
  const sorted = isSorted ? keys : [...keys].sort(compareKeys);
  if (count <= MAX_KEYS && keys.every((key) => key.length <= MAX_KEY_LENGTH)) {
    orders[slot] = { given: keys, sorted };
  }
  return sorted;
}

function isSame(some: readonly string[], others: readonly string[]): boolean {
  if (some.length !== others.length) return false;
  for (let i = 0; i < some.length; i += 1) if (some[i] !== others[i]) return false;
  return true;
}

/**
 * The RFC's order of map keys, bytewise by their encoding: by UTF-8 length, then by code points.
 */
export function compareKeys(a: string, b: string): number {
  const byLength = utf8Length(a) - utf8Length(b);
  if (byLength !== 0) return byLength;
  for (let i = 0; i < a.length && i < b.length; i += 1) {
    const x = a.charCodeAt(i);
    const y = b.charCodeAt(i);
    // In UTF-8, surrogate pairs (code points above U+FFFF) sort after U+E000..U+FFFF, although
    // their UTF-16 units are smaller.
    if (x !== y) return x >= 0xd800 && y >= 0xd800 ? codePointRank(x) - codePointRank(y) : x - y;
  }
  return a.length - b.length;
}

function codePointRank(unit: number): number {
  return unit < 0xe000 ? unit + 0x2000 : unit - 0x800;
}
