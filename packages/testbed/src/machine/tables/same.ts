/** Compares encoded outcomes. */
import type { Write } from '../../../../machine/src/index.ts';

export const isSameBytes = (
  one: Uint8Array | null | undefined,
  other: Uint8Array | null | undefined,
): boolean => (one == null || other == null ? one === other : Buffer.compare(one, other) === 0);

export function isSameAnswer(one: unknown, other: unknown): boolean {
  if (!Array.isArray(one) || !Array.isArray(other)) return one === other;
  return one[1] === other[1] && isSameBytes(one[0], other[0]);
}

export function isSameWrites(one: readonly Write[], other: readonly Write[]): boolean {
  return (
    one.length === other.length &&
    one.every(([name, value], at) => name === other[at]![0] && isSameBytes(value, other[at]![1]))
  );
}
