/** Compares the snapshots of two state machines. */
import { shown } from '../format/shown.ts';

export interface Difference {
  /** A path such as `k1` or `orders.7.price`, or '' for the whole state. */
  readonly path: string;
  /** Both values as text. A missing one reads `nothing`. */
  readonly values: readonly [string, string];
}

/** Limits of the search. */
const MAX_DIFFERENCES = 100;
const DEPTH = 6;

export function differencesOf(one: unknown, other: unknown, path = '', depth = 0): Difference[] {
  if (shown(one, Infinity) === shown(other, Infinity)) return [];
  const [left, right] = [fieldsOf(one), fieldsOf(other)];
  if (left === null || right === null || depth === DEPTH) {
    return [{ path, values: [shown(one, 60), shown(other, 60)] }];
  }
  return [...new Set([...left.keys(), ...right.keys()])]
    .flatMap((key) => {
      const inner = path === '' ? key : `${path}.${key}`;
      return differencesOf(left.get(key), right.get(key), inner, depth + 1);
    })
    .slice(0, MAX_DIFFERENCES);
}

/**
 * Returns the fields of a value, or null for a scalar. Lists of pairs, such as the entries of a
 * map, are compared by key.
 */
function fieldsOf(value: unknown): ReadonlyMap<string, unknown> | null {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return null;
  if (value instanceof Map) return new Map([...value].map(([key, one]) => [String(key), one]));
  if (!Array.isArray(value)) return new Map(Object.entries(value));
  const keys = new Set(value.map((one) => (isPair(one) ? one[0] : one)));
  const isByKey = value.every(isPair) && keys.size === value.length;
  return new Map(value.map((one, n) => (isByKey ? [String(one[0]), one[1]] : [String(n), one])));
}

function isPair(value: unknown): value is readonly [string | number, unknown] {
  return Array.isArray(value) && value.length === 2 && /string|number/.test(typeof value[0]);
}
