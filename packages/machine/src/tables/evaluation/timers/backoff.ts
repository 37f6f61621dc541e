/** The backoff of a timer, a migration or a timer's row that has failed. All times are in ms. */

const FIRST_DELAY = 1000;
export const LONGEST_DELAY = 60_000;

export interface Backoff {
  /** The date of the next attempt. */
  readonly at: number;
  readonly delay: number;
}

/** Work that is held back for `hold` ms has not run, so its delay does not grow. */
export function nextBackoff(time: number, before: Backoff | undefined, hold: number): Backoff {
  if (hold > 0) return { at: time + Math.min(hold, LONGEST_DELAY), delay: before?.delay ?? 0 };
  const delay = Math.min(Math.max(FIRST_DELAY, 2 * (before?.delay ?? 0)), LONGEST_DELAY);
  return { at: time + delay, delay };
}
