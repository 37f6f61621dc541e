/**
 * Durations, ratios and bandwidths as people write them (`900ms`, `5%`, `8Mbit/s`), as schemas that
 * yield the plan's integers: microseconds, parts per million and bits per second. A bare number is
 * refused where its unit could be mistaken: most people read `restart: 500` as milliseconds, but
 * plans count microseconds. `format*` are the exact inverses, used when a plan is printed as a
 * scenario.
 */

import { z } from 'zod';
import { microsOf, TIME_FORM } from '../../../packages/basics/src/index.ts';

const RATIO = /^([+-]?\d+(?:\.\d+)?)(%|ppm)$/;
const EXPECTED_DURATION = 'expected a duration with its unit, such as 900ms, 2s or 250us';
const HOUR = 3_600_000_000;

/** Microseconds, or null when the text is not a duration of at most an hour. */
export function parseDuration(text: string): number | null {
  return parseUpTo(text, HOUR);
}

function parseUpTo(text: string, longest: number): number | null {
  const micros = microsOf(text);
  return micros !== null && micros <= longest ? micros : null;
}

/** Parts per million, or null when the text is not a ratio. */
export function parseRatio(text: string): number | null {
  const found = RATIO.exec(text);
  if (found === null) return null;
  return Math.round(Number(found[1]) * (found[2] === '%' ? 10_000 : 1));
}

/** The start of a day such as 2027-01-31, in ms since 1970 in UTC. */
export function millisOfDate(date: string): number {
  const [year, month, day] = date.split('-').map(Number);
  // biome-ignore lint/style/noRestrictedGlobals: no clock is read.
  return Date.UTC(year!, month! - 1, day);
}

/** The shortest exact way to write it: 50000 -> 5%, 200 -> 200ppm. */
export function formatRatio(ppm: number): string {
  return ppm % 10_000 === 0 ? `${ppm / 10_000}%` : `${ppm}ppm`;
}

/** A field's unit, kept in the schema's metadata: the printer of plans finds it there. */
export type Unit = 'duration' | 'signed-duration' | 'ratio' | 'bandwidth';

const isNegative = (written: unknown): boolean =>
  typeof written === 'string' && written.startsWith('-') && TIME_FORM.test(written.slice(1));

/** A duration in microseconds, written with its unit. */
export function duration(maxHours = 1, ifNegative = 'a duration cannot be negative') {
  const error = ({ input }: { readonly input?: unknown }): string =>
    isNegative(input) ? ifNegative : EXPECTED_DURATION;
  const longest = maxHours === 1 ? 'one hour (1h)' : `${maxHours}h`;
  return z
    .union([z.literal(0), z.string().regex(TIME_FORM, { error })], { error })
    .transform((written, context) => {
      const micros = written === 0 ? 0 : parseUpTo(written, maxHours * HOUR);
      if (micros !== null) return micros;
      context.addIssue({ code: 'custom', message: `expected at most ${longest}` });
      return z.NEVER;
    })
    .meta({ unit: 'duration' satisfies Unit });
}

/** A duration that may be negative: `-500ms`. */
export function signedDuration() {
  const error = 'expected a duration of at most an hour with its unit, such as 2s or -500ms';
  return z
    .string({ error })
    .transform((written, context) => {
      const micros = parseDuration(written.replace(/^[+-]/, ''));
      if (micros !== null) return written.startsWith('-') ? 0 - micros : micros;
      context.addIssue({ code: 'custom', message: error });
      return z.NEVER;
    })
    .meta({ unit: 'signed-duration' satisfies Unit });
}

function ratioWithin(low: number, high: number, meaning: string) {
  return z
    .union([z.number(), z.string().regex(RATIO, `expected ${meaning}`)], {
      error: `expected ${meaning}`,
    })
    .transform((written, context) => {
      const ppm = typeof written === 'number' ? Math.round(written * 1e6) : parseRatio(written);
      if (ppm !== null && ppm >= low && ppm <= high) return ppm;
      context.addIssue({ code: 'custom', message: `expected ${meaning}` });
      return z.NEVER;
    })
    .meta({ unit: 'ratio' satisfies Unit });
}

/** A share between 0 and 1 in ppm: `5%`, `200ppm` or 0.05. */
export function ratio() {
  return ratioWithin(0, 1_000_000, 'a share such as 5%, 200ppm or 0.05 (between 0 and 1)');
}

/** A multiple of 1 in ppm, from 0 up to 100: `250%` or 2.5. */
export function factor() {
  return ratioWithin(0, 100_000_000, 'a factor such as 250% or 2.5 (between 0 and 100)');
}

/** A signed rate error in ppm: `200ppm`, `-1%`. A clock never runs backwards. */
export function drift() {
  return ratioWithin(
    -999_999,
    10_000_000,
    'a rate error such as 200ppm or -1% (above -100%, at most 1000%)',
  );
}

const BANDWIDTH = /^(\d+(?:\.\d+)?) ?([kMG]?)(?:bit\/s|bit|bps)$/;
const BITS = { G: 1e9, M: 1e6, k: 1e3, '': 1 } as const;

/** A bandwidth in bits per second, written with its unit. */
export function bandwidth() {
  const error = 'expected a bandwidth from 1kbit/s to 1000Gbit/s with its unit, such as 8Mbit/s';
  return z
    .string({ error })
    .regex(BANDWIDTH, error)
    .transform((written, context) => {
      const [, amount, prefix] = BANDWIDTH.exec(written)!;
      const bits = Math.round(Number(amount) * BITS[prefix as keyof typeof BITS]);
      if (bits >= 1e3 && bits <= 1e12) return bits;
      context.addIssue({ code: 'custom', message: error });
      return z.NEVER;
    })
    .meta({ unit: 'bandwidth' satisfies Unit });
}

/** The shortest exact way to write a bandwidth: 8000000 -> 8Mbit/s, 1500000 -> 1500kbit/s. */
export function formatBandwidth(bits: number): string {
  const [prefix, size] = Object.entries(BITS).find(([, unit]) => bits % unit === 0) ?? ['', 1];
  return `${bits / size}${prefix}bit/s`;
}
