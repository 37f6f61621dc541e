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
const MONTHS = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ');

const CLOCK = String.raw`(?<hour>[01]?\d|2[0-3]):(?<minute>[0-5]\d):(?<second>[0-5]\d|60)`;
const FRACTION = String.raw`(?:[.,](?<fraction>\d{1,9})\d*)?`;
/**
 * Go, Java and JavaScript add the name of the zone to its offset. A name without an offset is
 * ambiguous, unless it is UTC.
 */
const ZONE = String.raw` ?(?:Z|UTC|GMT)?(?:(?<sign>[-+])(?<hours>[01]\d|2[0-3])(?::?(?<minutes>[0-5]\d))?(?: [A-Z]{3,5}| [-+]\d+| \(.+\)|\[.+\])?|\[UTC\])?`;
/** Go also prints the reading of its monotonic clock. */
const MONOTONIC = String.raw`(?: m=[-+][\d.]+)?`;
const WEEKDAY = '(?:[A-Z]{3},? )?';

/** Forms such as 03/04/2026 are left out, since their day and month cannot be told apart. */
const DATES = [
  // 2026-03-04T10:00:01, 2026/03/04 10:00:01 and 10:00:01
  String.raw`(?:(?<year>\d{4})[-/](?<month>\d\d)[-/](?<day>\d\d)[T ])?${CLOCK}`,
  // 20260304T100001
  String.raw`(?<year>\d{4})(?<month>\d\d)(?<day>\d\d)T(?<hour>[01]\d|2[0-3])(?<minute>[0-5]\d)(?<second>[0-5]\d)`,
  // Wed, 04 Mar 2026 10:00:01 and 04/Mar/2026:10:00:01
  String.raw`${WEEKDAY}(?<day>\d\d?)[-/ ](?<month>[A-Z]{3})[-/ ](?<year>\d{4})[: ]${CLOCK}`,
  // Wed Mar 04 2026 10:00:01
  String.raw`${WEEKDAY}(?<month>[A-Z]{3}) (?<day>\d\d?),? (?<year>\d{4}) ${CLOCK}`,
].map((form) => new RegExp(`^${form}${FRACTION}${ZONE}${MONOTONIC}$`, 'i'));

/**
 * Parses a number, a date (2026-01-31T12:00:00.123456789Z, UTC by default) or a time of day
 * (12:00:00.123). Returns null for anything else.
 */
export function exactTime(node: Node): Time | null {
  if (node.kind === 'number') return number(node.text);
  if (node.kind === 'tagged') return date(node.text);
  if (node.kind !== 'literal') return null;
  if (typeof node.value === 'number') return { value: node.value, kind: 'number' };
  if (typeof node.value !== 'string') return null;
  const text = node.value.trim();
  return number(text) ?? date(text);
}

/** A fraction is rounded to a double, which keeps seconds since 1970 to a microsecond. */
function number(text: string): Time | null {
  if (/^-?\d+$/.test(text)) return { value: BigInt(text), kind: 'number' };
  const isDecimal = /^-?\d+(\.\d+)?(e[-+]?\d+)?$/i.test(text) && Number.isFinite(Number(text));
  return isDecimal ? { value: Number(text), kind: 'number' } : null;
}

function date(text: string): Time | null {
  for (const form of DATES) {
    const parts = form.exec(text)?.groups;
    if (parts === undefined) continue;
    const { year, month, day, hour, minute, second, fraction = '', sign } = parts;
    const days = year === undefined ? 0 : dayOf(Number(year), month!, Number(day));
    if (days === null) return null;
    const ahead = Number(parts.hours ?? 0) * 60 + Number(parts.minutes ?? 0);
    const past = (days * 24 + Number(hour)) * 60 + Number(minute) - (sign === '-' ? -ahead : ahead);
    const seconds = BigInt(past * 60 + Number(second));
    const value = seconds * 1_000_000_000n + BigInt(fraction.padEnd(9, '0'));
    return { value, kind: year === undefined ? 'time of day' : 'date' };
  }
  return null;
}

/** Returns null for a day that the calendar lacks. `written` is a month's number or name. */
function dayOf(year: number, written: string, day: number): number | null {
  const month = Number(written) || MONTHS.indexOf(written.toLowerCase()) + 1;
  if (month < 1 || month > 12 || day < 1) return null;
  const days = daysSince0(year, month, day);
  return days < daysSince0(year, month + 1, 1) ? days : null;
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
