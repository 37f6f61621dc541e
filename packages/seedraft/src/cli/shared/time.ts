/** Parses durations in flags. */
import { microsOf } from '../../../../basics/src/index.ts';
import { UsageError } from '../../../../support/src/index.ts';

/** The least default duration of a campaign when neither --seeds nor --for is given. */
export const CAMPAIGN_SECONDS = 45;

/** Parses `90s`, `2m`, `1.5h` or a number of seconds into whole milliseconds, at least one. */
export function parseTime(flag: string, text: string): number {
  const time = parseTimeOrZero(flag, text);
  if (time === 0) throw new UsageError(`${flag} ${text}: give a time above 0, such as 60s.`);
  return time;
}

export function parseTimeOrZero(flag: string, text: string): number {
  const written = text.trim();
  const micros = microsOf(written) ?? microsOf(`${written}s`);
  if (micros !== null) return Math.ceil(micros / 1000);
  throw new UsageError(
    `${flag} ${text}: give a time as one number and its unit (us, ms, s, m, h or d), such as 60s, 2m or 1.5h.`,
  );
}
