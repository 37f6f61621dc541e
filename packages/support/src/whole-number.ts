import { UsageError } from './exit-codes.ts';

/** Parses the value of a flag as a whole number from `min` to `max`, or throws UsageError. */
export function wholeNumber(flag: string, text: string, min = 0, max = Infinity): number {
  const value = /^\d+$/.test(text) ? Number(text) : -1;
  if (Number.isSafeInteger(value) && value >= min && value <= max) return value;
  const range = max < Infinity ? ` from ${min} to ${max}` : min > 0 ? ' above 0' : '';
  throw new UsageError(`${flag} ${text}: give a whole number${range}.`);
}
