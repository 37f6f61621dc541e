/** A point in a cluster's history, as an operator writes it: a time, or the index of an entry. */
import { UsageError } from '../../../../support/src/index.ts';
import { note } from '../output.ts';

export type Moment = { readonly index: number } | { readonly date: number };

const ZONE = / ?(Z|UTC|GMT|[+-]\d\d(?::?\d\d)?)$/;
const TIME = /^(?:(\d{4}-\d\d-\d\d)[T ])?([01]?\d|2[0-3])(:[0-5]\d(?::[0-5]\d(?:[.,]\d+)?)?)$/;
const DAY = /^(\d{4}-\d\d-\d\d)(?= ?(?:Z|UTC|GMT)?$)/;
/** The names of backups spell a time without separators. */
const COMPACT = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)?/;
const BACKUP_NAME = /^\d{8}T[\d.]+Z-entry-(\d+)(?:\.backup)?$/;
const DAY_MS = 86_400_000;

/** Splits a time into its local part and its zone, both normalised for `Date.parse`. */
function split(text: string): { readonly local: string; readonly zone: string } {
  const whole = text
    .trim()
    .toUpperCase()
    .replace(DAY, '$1T00:00')
    .replace(
      COMPACT,
      (_, y, m, d, hours, minutes, s = '00') => `${y}-${m}-${d}T${hours}:${minutes}:${s}`,
    );
  const zone = (ZONE.exec(whole)?.[1] ?? '').replace(/UTC|GMT/, 'Z').replace(/^...$/, '$&:00');
  return { local: whole.replace(ZONE, ''), zone };
}

/** Parses a log index or a time. The zone defaults to local, the day to today, the time to 0:00. */
export function parseMoment(flag: string, text: string, now = new Date()): Moment {
  const digits = BACKUP_NAME.exec(text)?.[1] ?? text;
  if (/^(0|[1-9]\d*)$/.test(digits) && Number.isSafeInteger(Number(digits)))
    return { index: Number(digits) };
  const { local, zone } = split(text);
  const [, givenDay, hours, rest] = TIME.exec(local) ?? [];
  const behindUtc =
    zone === '' ? now.getTimezoneOffset() * 60_000 : Date.parse(`1970-01-01T00:00${zone}`) || 0;
  const day = givenDay ?? dayOf(now.getTime() - behindUtc);
  const time = `${day}T${hours?.padStart(2, '0')}${rest?.replace(',', '.')}`;
  const date = Date.parse(time + zone);
  // Date.parse takes 30 February for a day in March.
  if (!(date > 0) || dayOf(Date.parse(day)) !== day)
    throw new UsageError(
      `${flag} ${text}: give a time such as 2030-01-31T14:02:00Z, 14:02 for today in local time, or the index of an entry.`,
    );
  if (zone === '') assertUnique(`${flag} ${text}`, time);
  return { date };
}

/** When daylight saving time begins or ends, a local time occurs twice or not at all. */
function assertUnique(given: string, time: string): void {
  const asUtc = Date.parse(`${time}Z`);
  const offsetAt = (date: number): number => -new Date(date).getTimezoneOffset();
  const offsets = [...new Set([offsetAt(asUtc - DAY_MS), offsetAt(asUtc + DAY_MS)])];
  const fitting = offsets.filter((offset) => offsetAt(asUtc - offset * 60_000) === offset);
  if (offsets.length === 1 || fitting.length === 1) return;
  const choices = offsets.map(
    (offset) => time + (offset < 0 ? '-' : '+') + showDate(Math.abs(offset) * 60_000).slice(11, 16),
  );
  throw new UsageError(
    `${given}: the local clocks were changed, so that time occurs ${fitting.length === 0 ? 'not at all' : 'twice'}. Give ${choices.join(' or ')}.`,
  );
}

/** Parses a flag, and says how a local time was read, since all times are printed in UTC. */
export function givenMoment(flag: string, text: string): Moment {
  const moment = parseMoment(flag, text);
  if ('date' in moment && split(text).zone === '')
    note(`${flag} ${text} in local time is ${showDate(moment.date)}`);
  return moment;
}

/** Explains that a bare number is a log index, and suggests a spelling if it looks like a time. */
export function numberIsEntry(index: number): string {
  const text = `${index}`;
  const [, hours, minutes] = /^([01]?\d|2[0-3])([0-5]\d)$/.exec(text) ?? [];
  let time = hours && `${hours}:${minutes}`;
  if (/^\d{10}(\d{3})?$/.test(text)) time = showDate(Number(text.padEnd(13, '0')));
  if (/^20\d\d[01]\d[0-3]\d$/.test(text)) time = text.replace(/(....)(..)/, '$1-$2-');
  return `A number is the index of an entry${time ? `; for a time, write ${time}` : ''}`;
}

export const showDate = (date: number): string => new Date(date).toISOString();

const dayOf = (date: number): string => showDate(date).slice(0, 10);
