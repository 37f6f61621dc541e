/** Times of events, exactly as written: nanoseconds since 1970 do not fit into a double. */
import type { Node } from './node.ts';

export interface Time {
  /**
   * A number as given. For a date, nanoseconds since the year 0; for a time of day, since midnight.
   */
  readonly value: number | bigint;
  /** Only times of one kind can be compared. */
  readonly kind: 'number' | 'date' | 'time of day';
}

const DAY = 86_400_000_000_000n;
const DATE =
  /^(?:(\d{4})-(\d\d)-(\d\d)[T ])?(\d\d):(\d\d):(\d\d)(?:[.,](\d{1,9}))?\d* ?(?:Z|([-+])(\d\d):(\d\d))?$/;

/**
 * Parses a number, a date (2026-01-31T12:00:00.123456789Z, UTC by default) or a time of day
 * (12:00:00.123). Returns null for anything else.
 */
export function exactTime(node: Node): Time | null {
  if (node.kind === 'number') return integer(node.text);
  if (node.kind === 'tagged') return date(node.text);
  if (node.kind !== 'literal') return null;
  if (typeof node.value === 'number') return { value: node.value, kind: 'number' };
  return typeof node.value === 'string' ? (integer(node.value) ?? date(node.value)) : null;
}

function integer(text: string): Time | null {
  return /^-?\d+$/.test(text) ? { value: BigInt(text), kind: 'number' } : null;
}

function date(text: string): Time | null {
  const found = DATE.exec(text);
  if (found === null) return null;
  const [year, month, day, hour, minute, second] = found.slice(1, 7).map(Number) as number[];
  const [, , , , , , , fraction = '', sign, hours = 0, minutes = 0] = found;
  const ahead = (Number(hours) * 60 + Number(minutes)) * (sign === '-' ? -1 : 1);
  const days = found[1] === undefined ? 0 : daysSince0(year!, month!, day!);
  const past = (days * 24 + hour!) * 60 + minute! - ahead;
  const value = BigInt(past * 60 + second!) * 1_000_000_000n + BigInt(fraction.padEnd(9, '0'));
  return { value, kind: found[1] === undefined ? 'time of day' : 'date' };
}

/**
 * Values whose order is that of the times. A run may cross midnight: each time of day is taken at
 * most 12 hours from the first.
 */
export function comparable(times: readonly Time[]): readonly (number | bigint)[] {
  const [first] = times;
  if (first?.kind !== 'time of day') return times.map(({ value }) => value);
  return times.map(({ value }) => (BigInt(value) - BigInt(first.value) + (5n * DAY) / 2n) % DAY);
}

/**
 * Days of the Gregorian calendar; years begin in March, so that a leap day is the last of its year.
 */
function daysSince0(year: number, month: number, day: number): number {
  const years = month > 2 ? year : year - 1;
  const leapDays = Math.floor(years / 4) - Math.floor(years / 100) + Math.floor(years / 400);
  return years * 365 + leapDays + Math.floor((153 * ((month + 9) % 12) + 2) / 5) + day;
}
