/**
 * How messages, inputs and outputs are copied and frozen in transit, in simulation and deployment.
 */

import { isWellFormed, MAX_DEPTH, sortKeys } from '../../../packages/codec/src/index.ts';
import { MAX_PAYLOAD_BYTES } from '../../../packages/wire/src/index.ts';
import { frozen } from '../values/copy.ts';

/**
 * The largest encoded message, input or output. The rest of a frame is left to the other fields.
 */
export const MAX_VALUE_BYTES = MAX_PAYLOAD_BYTES - (1 << 20);

export const tooLarge = (what: string, bytes: number): string =>
  `${what} has ${bytes} bytes, and the limit is ${MAX_VALUE_BYTES}: send it in parts`;

/**
 * Returns what the receiver of an encodable value gets: a frozen copy with sorted keys and plain
 * bytes. It equals the decoded encoding, at a fraction of the cost.
 */
export function asReceived<T>(value: T): T {
  if (typeof value === 'object' && value !== null) return frozenCopy(value);
  return value === 0 ? (0 as T) : value;
}

function frozenCopy<T extends object>(value: T): T {
  if (Array.isArray(value)) {
    const list: unknown[] = [...value];
    for (let n = 0; n < list.length; n += 1) list[n] = asReceived(list[n]);
    return Object.freeze(list) as T;
  }
  if (ArrayBuffer.isView(value)) return new Uint8Array(value as unknown as Uint8Array) as T;

  const copy: Record<string, unknown> = {};
  const keys = sortKeys(Object.keys(value));
  for (let n = 0; n < keys.length; n += 1) {
    const key = keys[n]!;
    const inner = asReceived((value as Record<string, unknown>)[key]);
    if (key === '__proto__') Object.defineProperty(copy, key, { value: inner, enumerable: true });
    else copy[key] = inner;
  }
  return Object.freeze(copy) as T;
}

/**
 * Freezes an encodable value, and returns it, or a copy if its sender could still change it. That
 * is the case for byte arrays, and for the contents of an object that the sender has already
 * frozen.
 */
export function asSent<T>(value: T): T {
  return seal(value) < Infinity ? value : asReceived(frozen(value));
}

/** The maximum encoded size of a number, or of the header of a string, list or object. */
const HEAD_BYTES = 9;
const BYTES_PER_UNIT = 3;

/**
 * Returns an upper bound on a primitive's encoded size, or Infinity if it may not be encodable.
 * This is separate from the recursive `seal` so that V8 can inline it.
 */
function boundOf(value: unknown): number {
  if (typeof value === 'string')
    return isWellFormed(value) ? HEAD_BYTES + BYTES_PER_UNIT * value.length : Infinity;
  if (typeof value === 'number') return Number.isFinite(value) ? HEAD_BYTES : Infinity;
  return typeof value === 'boolean' || value === null ? 1 : Infinity;
}

/**
 * Checks and freezes a value in one pass. Returns an upper bound of its encoded length, or Infinity
 * if it is not surely encodable, or can still be changed. After Infinity, the caller must encode
 * the value to learn whether it is valid.
 */
export function seal(value: unknown, mayFreeze = true, depth = 0): number {
  if (typeof value !== 'object' || value === null) return boundOf(value);
  if (depth === MAX_DEPTH) return Infinity;
  const isOpen = !Object.isFrozen(value);
  if (isOpen && !mayFreeze) return Infinity;

  let bytes = HEAD_BYTES;
  if (Array.isArray(value)) {
    for (let n = 0; n < value.length && bytes < Infinity; n += 1)
      bytes += seal(value[n], isOpen, depth + 1);
  } else if (Object.getPrototypeOf(value) === Object.prototype) {
    // biome-ignore lint/suspicious/noForIn: a sum does not depend on the order.
    for (const key in value) {
      const inner: unknown = value[key as keyof object];
      bytes +=
        boundOf(key) +
        (typeof inner === 'object' ? seal(inner, isOpen, depth + 1) : boundOf(inner));
      if (bytes === Infinity) break;
    }
  } else return Infinity;
  if (isOpen && bytes < Infinity) Object.freeze(value);
  return bytes;
}
