/** What becomes of a message, input or output on its way, in the simulator as in a deployment. */

import { sortKeys } from 'seedraft/codec';
import { MAX_PAYLOAD_BYTES } from 'seedraft/wire';

/**
 * The largest encoded message, input or output. The rest of a frame is left to the other fields.
 */
export const MAX_VALUE_BYTES = MAX_PAYLOAD_BYTES - 2 ** 20;

export const tooLarge = (what: string, bytes: number): string =>
  `${what} has ${bytes} bytes, and the limit is ${MAX_VALUE_BYTES}: send it in parts`;

/**
 * Returns what the receiver of an encodable value gets: a frozen copy with sorted keys and plain
 * bytes. It equals the decoded encoding, at a fraction of the cost.
 */
export function asReceived<T>(value: T): T {
  if (typeof value !== 'object' || value === null) return value === 0 ? (0 as T) : value;
  if (Array.isArray(value)) {
    const list: unknown[] = [];
    for (let n = 0; n < value.length; n += 1) list.push(asReceived(value[n]));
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
 * holds for bytes, and for what lies inside of an object that the sender has frozen itself.
 */
export function asSent<T>(value: T): T {
  return seal(value, true) ? value : asReceived(value);
}

function seal(value: unknown, mayFreeze: boolean): boolean {
  if (typeof value !== 'object' || value === null) return true;
  if (ArrayBuffer.isView(value)) return false;
  const wasFrozen = Object.isFrozen(value);
  if (!wasFrozen && !mayFreeze) return false;
  if (!wasFrozen) Object.freeze(value);

  let isSealed = true;
  if (Array.isArray(value)) {
    for (let n = 0; n < value.length; n += 1) if (!seal(value[n], !wasFrozen)) isSealed = false;
  } else {
    for (const key in value) if (!seal(value[key as keyof object], !wasFrozen)) isSealed = false;
  }
  return isSealed;
}
