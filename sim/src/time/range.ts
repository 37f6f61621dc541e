/** A range of durations as people write it: `1s..3s`, or `1..3s`. */
import { z } from 'zod';
import { duration } from './units.ts';

/** The lower and upper bound in microseconds. They are equal for a single duration. */
export type Range = readonly [least: number, most: number];

export const RANGE_FORM = /^(\d+(?:\.\d+)?)(us|ms|s|m|h)? *\.\. *(\d+(?:\.\d+)?)(us|ms|s|m|h)$/;

export const isRange = (written: unknown): written is string =>
  typeof written === 'string' && written.includes('..');

const EXPECTED = 'expected a range of durations with their units, such as 1s..3s';
const single = duration();

/** A schema that accepts a range such as `1s..3s`, but not a single duration. */
export function range() {
  return z
    .string()
    .regex(RANGE_FORM, EXPECTED)
    .transform((written, context): Range => {
      const [, first, firstUnit, last, unit] = RANGE_FORM.exec(written)!;
      const ends = [`${first}${firstUnit ?? unit}`, `${last}${unit}`];
      const [least, most] = ends.map((one) => single.safeParse(one).data);
      const isTooLong = least === undefined || most === undefined;
      if (!isTooLong && least <= most) return [least, most];
      const message = isTooLong
        ? 'expected at most one hour (1h)'
        : `a range begins with its lower end: write ${ends[1]}..${ends[0]}`;
      context.addIssue({ code: 'custom', message });
      return z.NEVER;
    });
}

/**
 * A schema that accepts a duration or a range. For invalid text, it reports only the error of the
 * form that the text resembles.
 */
export function durationOrRange() {
  const several = range();
  const one = single.transform((micros): Range => [micros, micros]);
  return z.unknown().transform((written, context): Range => {
    const { data, error } = (isRange(written) ? several : one).safeParse(written);
    if (error) context.addIssue({ code: 'custom', message: error.issues[0]!.message });
    return data ?? z.NEVER;
  });
}
