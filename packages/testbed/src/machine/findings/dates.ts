/** Handlers keep dates as numbers of ms, which nobody can read in a finding. */
import { FIRST_DATE, TIMER_HORIZON } from '../../../../../sim/src/index.ts';

/** Matches a number between the delimiters of a shown value, which a part of a text seldom has. */
const NUMBER = /(?<=^|":|[,[(]|[>s] )\d{13}(?=\.?$|[,\])};]| =>)/g;
const TIME_NAME = /(At|Date|Time|Until|["_](at|date|time|until|start|end|expires))":$/;

/** Whether a number is so near the simulated time that it is most likely a date. */
export const isDate = (number: number): boolean =>
  Number.isInteger(number) &&
  number > FIRST_DATE - TIMER_HORIZON / 2 &&
  number < FIRST_DATE + 2 * TIMER_HORIZON;

export const dateText = (time: number): string =>
  new Date(time).toISOString().replace(/(:00)?\.000Z$/, 'Z');

/** A large amount can be in the range of dates, so a doubtful number stays beside its date. */
export const withDates = (text: string): string =>
  text.replace(NUMBER, (digits, at: number) => {
    const number = Number(digits);
    if (!isDate(number)) return digits;
    const isCertain = number % 60_000 === 0 || TIME_NAME.test(text.slice(Math.max(0, at - 12), at));
    return isCertain ? dateText(number) : `${digits} (${dateText(number)})`;
  });
