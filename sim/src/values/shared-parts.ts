/** Tells whether a function returns its large parts as they are, or builds them at each call. */

/** Building this many values costs about as much as a step. */
const MAX_NEW_VALUES = 256;

/** Whether `after` consists of the very objects of `before`, apart from a few values. */
export function isMostlyShared(before: unknown, after: unknown): boolean {
  let left = MAX_NEW_VALUES;
  const visit = (old: unknown, value: unknown): boolean => {
    // Two texts are equal also if each call has built its own.
    left -= typeof value === 'string' ? 1 + value.length / 64 : 1;
    if (left < 0) return false;
    if (value === old || typeof value !== 'object' || value === null) return true;
    if (ArrayBuffer.isView(value)) return value.byteLength <= MAX_NEW_VALUES;
    if (Array.isArray(value) || value instanceof Map || value instanceof Set) {
      for (const item of value.values()) if (!visit(undefined, item)) return false;
      return true;
    }
    return Object.entries(value).every(([key, field]) => visit(Object(old)[key], field));
  };
  return visit(before, after);
}
