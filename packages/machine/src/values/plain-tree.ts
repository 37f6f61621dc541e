/**
 * Copies a decoded value that has only plain objects, lists and dates, each in one place. That is
 * several times faster than decoding it again.
 */

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

export function isPlainTree(value: unknown, seen = new Set<object>()): boolean {
  if (!isObject(value)) return true;
  if (seen.has(value)) return false;
  seen.add(value);
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === Date.prototype) return true;
  if (prototype !== Object.prototype && prototype !== Array.prototype) return false;
  // Assigning this key would set the prototype.
  if (Object.hasOwn(value, '__proto__')) return false;
  return Object.values(value).every((part) => isPlainTree(part, seen));
}

/** Whether it is an object without further objects, which `copyFlat` can copy. */
export const isFlat = (tree: unknown): boolean =>
  isObject(tree) &&
  Object.getPrototypeOf(tree) === Object.prototype &&
  !Object.values(tree).some(isObject);

/** This is faster than `{ ...value }`. */
export const copyFlat = (value: unknown): unknown => Object.assign({}, value);

export function copyPlainTree(value: unknown): unknown {
  if (!isObject(value)) return value;
  if (Array.isArray(value)) return value.map(copyPlainTree);
  if (value instanceof Date) return new Date(value.getTime());
  const copy = copyFlat(value) as Record<string, unknown>;
  for (const key in copy) {
    const part = copy[key];
    if (isObject(part) && Object.hasOwn(copy, key)) copy[key] = copyPlainTree(part);
  }
  return copy;
}
