/** What all encodings of values agree on. Browsers load this too, so it imports nothing. */

/** Keeps the recursion of every walk far from the limit of the stack, which varies by host. */
export const MAX_DEPTH = 512;
/** An import request nests each row in three arrays. */
export const MAX_IMPORT_DEPTH = MAX_DEPTH + 3;
/** cbor-x takes quadratic time for a bigint. */
export const MAX_BIGINT_BYTES = 1024;

export const TYPED_ARRAYS = {
  Uint8Array,
  Uint8ClampedArray,
  Int8Array,
  Uint16Array,
  Int16Array,
  Uint32Array,
  Int32Array,
  Float32Array,
  Float64Array,
  BigUint64Array,
  BigInt64Array,
} as const;

export const temporalAdvice = (name: string): string => `it is a ${name}. Use its toString()`;

export function propertyStep(key: string): string {
  return /^[A-Za-z_$][\w$]*$/.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`;
}
