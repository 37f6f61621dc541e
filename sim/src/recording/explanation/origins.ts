/** Finds the operations that wrote the values in the message of a user's rule. */
import type { RecordedOperation } from '../format/recording.ts';

/** A value in more operations than this is a common key or a field, and does not identify one. */
const RARE = 3;

/** Returns, for each value in the message, the operations whose input contains it. */
export function originsOf(
  message: string,
  operations: readonly RecordedOperation[],
): ReadonlyMap<string, readonly number[]> {
  const text = plain(message);
  const origins = new Map<string, number[]>();
  for (const { id, input } of operations) {
    for (const value of valuesIn(input)) {
      if (text.includes(plain(value))) origins.set(value, [...(origins.get(value) ?? []), id]);
    }
  }
  return new Map([...origins].filter(([, ids]) => ids.length <= RARE));
}

/** Normalises a text to words between single spaces, so that `v6` is not found in `v61`. */
export function plain(text: string): string {
  return ` ${text.replace(/[^\p{L}\p{N}]+/gu, ' ').trim()} `;
}

/** Collects the numbers, short strings and field names in a value, at any depth. */
export function valuesIn(value: unknown, found: Set<string> = new Set()): ReadonlySet<string> {
  if (typeof value === 'number' || (typeof value === 'string' && value.length <= 60)) {
    if (value !== '') found.add(String(value));
  } else if (typeof value === 'object' && value !== null && !ArrayBuffer.isView(value)) {
    for (const [name, inner] of value instanceof Map ? value : Object.entries(value)) {
      if (!Array.isArray(value)) valuesIn(name, found);
      valuesIn(inner, found);
    }
  }
  return found;
}
