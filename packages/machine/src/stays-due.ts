/** The error message for a timer that would run forever, with or without tables. */

export const describeStaysDue = (timer: string): string =>
  `${timer} stays due after it has run. Its run() must change the state so that at() returns a later time or undefined`;

/** This form is for reports that have already named the timer. */
export const STAYS_DUE = describeStaysDue('it');

/** This form is for reports that have already named the timer and its row. */
export const ROW_STAYS_DUE =
  "it stays due after it has run. The timer's run() must delete the row, or move or clear its deadline. To run again soon, set the deadline to time + 1";
