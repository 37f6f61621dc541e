import { UsageError } from './exit-codes.ts';

/** Parses the value of a flag as a whole number from `min` to `max`, or throws UsageError. */
export function wholeNumber(flag: string, text: string, least = 0, most = Infinity): number {
  const value = /^\d{1,15}$/.test(text) ? Number(text) : -1;
  if (value >= least && value <= most) return value;
  const range = most < Infinity ? ` from ${least} to ${most}` : least > 0 ? ' above 0' : '';
  throw new UsageError(`${flag} ${text}: give a whole number${range}.`);
}
