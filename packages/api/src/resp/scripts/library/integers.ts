/**
 * Converts numbers to C's integers as Redis does on x86-64. Our Lua's `long` has only 32 bits, and
 * it turns every larger number into the nearest one that fits.
 */
import type { Stack } from '../stack.ts';

/** The processor gives the lowest value for NaN and for a number that does not fit. */
export const toLong = (value: number): number =>
  Math.abs(value) < 2 ** 63 ? Math.trunc(value) : -(2 ** 63);

/** Without a `fallback` the argument is required. */
export function longArgument(stack: Stack, index: number, fallback?: number): number {
  return fallback !== undefined && stack.isAbsent(index) ? fallback : toLong(stack.number(index));
}

/** Lua keeps the lower 32 bits of a `long`. */
export function intArgument(stack: Stack, index: number, fallback?: number): number {
  return longArgument(stack, index, fallback) | 0;
}

/** A position in a text, counted from 1. A negative argument counts from the end. */
export function positionArgument(
  stack: Stack,
  index: number,
  length: number,
  fallback?: number,
): number {
  const position = longArgument(stack, index, fallback);
  return position < 0 ? Math.max(0, position + length + 1) : position;
}
