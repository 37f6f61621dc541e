/** Copies, encodes and freezes the values of users. */
// biome-ignore-all lint/style/noRestrictedGlobals: states hold users' Dates; no clock is read.
import {
  isDate,
  isMap,
  isRecord,
  isSet,
  temporalClassOf,
  tryEncode,
} from '../../../packages/codec/src/index.ts';
import { BREACHES } from '../../../packages/replica/src/index.ts';
import { asTable, isTable, shown } from './show.ts';

export { isRecord };

/** Deeper parts are left out, which also ends cycles. */
export const MAX_DEPTH = 12;

/**
 * Returns a deep copy to be shown or compared. Instances of classes become plain objects, values
 * of `Temporal` become texts, and functions are dropped.
 */
export function copyOf(value: unknown, above: readonly object[] = []): unknown {
  if (typeof value === 'function') return undefined;
  if (typeof value !== 'object' || value === null) return value;
  if (above.length >= MAX_DEPTH || above.includes(value)) return '…';
  if (isDate(value)) return new Date(value.getTime());
  if (temporalClassOf(value) !== undefined) return String(value);
  if (ArrayBuffer.isView(value)) return Array.from(value as Uint8Array);

  const inner = [...above, value];
  const copy = (one: unknown): unknown => copyOf(one, inner);
  if (Array.isArray(value)) return value.map(copy);
  if (isSet(value)) return new Set(Array.from(value, copy));
  if (isMap(value)) {
    const map = new Map(Array.from(value, ([key, one]) => [copy(key), copy(one)]));
    return isTable(value) ? asTable(map) : map;
  }
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, copy(one)]));
}

/** Counts the values in a result of `copyOf`, as a measure of what it has cost. */
export function countValues(copy: unknown): number {
  if (typeof copy !== 'object' || copy === null) return 1;
  let count = 1;
  for (const part of isMap(copy) || isSet(copy) ? copy.values() : Object.values(copy))
    count += countValues(part);
  return count;
}

/** A copy with the keys of objects in order, and if asked also the entries of Maps and Sets. */
export function sorted(value: unknown, what: 'keys' | 'everything'): unknown {
  const inner = (one: unknown): unknown => sorted(one, what);
  const entries = (all: Iterable<unknown>): unknown[] =>
    what === 'keys' ? Array.from(all, inner) : byText(Array.from(all, inner));

  if (Array.isArray(value)) return value.map(inner);
  if (isSet(value)) return new Set(entries(value));
  if (isMap(value)) return new Map(entries(value) as [unknown, unknown][]);
  if (!isRecord(value)) return value;
  const keys = Object.keys(value).sort();
  return Object.fromEntries(keys.map((key) => [key, inner(value[key])]));
}

function byText(all: readonly unknown[]): unknown[] {
  return all
    .map((one) => ({ one, text: shown(one, Infinity) }))
    .sort((a, b) => Number(a.text > b.text) - Number(a.text < b.text))
    .map(({ one }) => one);
}

/** Encodes a value as the cluster would. If that is impossible, it throws what `error` returns. */
export function encodedOr(
  what: string,
  value: unknown,
  error: (problem: string) => Error,
): Uint8Array {
  const encoded = tryEncode(value);
  if (encoded.ok) return encoded.bytes;
  throw error(BREACHES.unencodable(what, encoded.code, encoded.reason));
}

/** Freezes plain data; bytes cannot be frozen, and remain as they are. */
export function frozen<T>(value: T): T {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value;
  if (ArrayBuffer.isView(value)) return value;
  Object.freeze(value);
  // `Object.values` is slow on a frozen object.
  for (const key of Object.keys(value)) frozen(value[key as keyof T]);
  return value;
}

/** Whether the error was caused by changing frozen data. */
export function isFrozenWrite(thrown: unknown): boolean {
  if (!(thrown instanceof TypeError)) return false;
  return /read only|not extensible|^Cannot (add|delete|define|redefine) property/.test(
    thrown.message,
  );
}
