/** Tells whether a function returns its large parts as they are, or copies them at each call. */

/** Building this many values costs about as much as a step. */
const MAX_NEW_VALUES = 256;

/** Whether `after` consists of the very objects of `before`, apart from a few values. */
export function isMostlyShared(before: unknown, after: unknown): boolean {
  let left = MAX_NEW_VALUES;
  const visit = (old: unknown, value: unknown): boolean => {
    if (--left < 0) return false;
    if (value === old || typeof value !== 'object' || value === null) return true;
    const oldParts = partsOf(Object(old));
    for (const part of partsOf(value)) if (!visit(oldParts.next().value, part)) return false;
    return true;
  };
  return visit(before, after);
}

/** A collection is read lazily, since only its beginning is compared. */
function partsOf(value: object): IterableIterator<unknown> {
  if (Array.isArray(value) || value instanceof Map || value instanceof Set) return value.values();
  return value instanceof Uint8Array ? value.values() : Object.values(value).values();
}
