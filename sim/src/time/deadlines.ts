/** How far cluster time can jump for the timers of a user's machine. */

/** Twenty years in ms. A later deadline is a date, or means never. */
export const TIMER_HORIZON = 20 * 366 * 86_400_000;

/** A machine that knows each of its timers, and not only the next. */
export interface FarDeadlines {
  /** A cluster time by which each far timer has run up to `runs` more times, or Infinity. */
  farDeadline(runs: number): number;
}

/** A definition with tables, whose timers follow the date. */
export interface DatedTimers {
  /** The ms until the next far timer is due, or Infinity. */
  untilFarDeadline(): number;
}
