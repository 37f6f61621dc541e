/**
 * Copies what a user's class returns. A class may return a part of its state, and change that part
 * in the next command, before the member has encoded the reply.
 */
import { isBytes, MAX_DEPTH, prototypeOf } from '../../../codec/src/index.ts';

/** Returns a copy of plain data. Other objects are kept, since they cannot be sent anyway. */
export function detached(value: unknown): unknown {
  let isTooDeep = false;
  const copy = (part: unknown, depth: number): unknown => {
    if (typeof part !== 'object' || part === null) return part;
    // This also ends a cycle.
    isTooDeep ||= depth > MAX_DEPTH;
    if (isTooDeep) return part;
    // The `slice` of a Buffer would share its bytes.
    if (isBytes(part)) return Uint8Array.prototype.slice.call(part);
    if (Array.isArray(part)) return part.map((item) => copy(item, depth + 1));
    const prototype = prototypeOf(part);
    if (prototype !== Object.prototype && prototype !== null) return part;
    const object: Record<string, unknown> = { ...part };
    for (const key of Object.keys(object)) object[key] = copy(object[key], depth + 1);
    return object;
  };
  return copy(value, 0);
}
