/** Helpers for the keys that index functions return, and for lists of index entries. */

/** Searching a longer list of entries is slower than making a Set of it. */
const SHORT_LIST = 16;

/** An array may be part of the row, so it is copied before the handler can mutate it. */
export const copyKey = (key: unknown): unknown => (Array.isArray(key) ? key.map(copyKey) : key);

/** Compares keys, or lists of them. */
export function isSameKey(one: unknown, other: unknown): boolean {
  if (!Array.isArray(one) || !Array.isArray(other)) return one === other;
  if (one.length !== other.length) return false;
  for (let at = 0; at < one.length; at += 1) if (!isSameKey(one[at], other[at])) return false;
  return true;
}

export function without(entries: readonly string[], others: readonly string[]): string[] {
  if (others.length <= SHORT_LIST) return entries.filter((entry) => !others.includes(entry));
  const excluded = new Set(others);
  return entries.filter((entry) => !excluded.has(entry));
}
