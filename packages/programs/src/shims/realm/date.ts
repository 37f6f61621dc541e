/** `Date`, with the wall clock and the time zone of the running machine. */
import { runningThread } from '../thread-host.ts';
import { RealDateTimeFormat, timeZoneOf } from './locale.ts';
import { wrapMethod } from './methods.ts';

/** The start of virtual time: 1 January 2027, UTC. */
export const EPOCH_MS = 1_798_761_600_000;

/** The global may be one of the simulator's traps. */
const RealDate = Date.prototype.constructor as DateConstructor;
const { parse: realParse, now: realNow, UTC } = RealDate;
const { getTime, setTime, toUTCString } = RealDate.prototype;

const DAY_MS = 86_400_000;
const MAX_MS = 8.64e15;

const formats = new Map<string, Intl.DateTimeFormat>();

function zoneName(zone: string, time: number, style: 'long' | 'longOffset'): string {
  const key = `${zone} ${style}`;
  const format =
    formats.get(key) ?? new RealDateTimeFormat('en-US', { timeZone: zone, timeZoneName: style });
  formats.set(key, format);
  const parts = format.formatToParts(Math.max(-MAX_MS, Math.min(MAX_MS, time)));
  return parts.find(({ type }) => type === 'timeZoneName')!.value;
}

/** Returns the milliseconds by which local time is ahead of UTC. */
function offsetAt(zone: string, time: number): number {
  if (zone === 'UTC' || Number.isNaN(time)) return 0;
  const [, sign, hours = 0, minutes = 0, seconds = 0] =
    /([+-])(\d+):(\d+)(?::(\d+))?/.exec(zoneName(zone, time, 'longOffset')) ?? [];
  return (
    (sign === '-' ? -1000 : 1000) * ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds))
  );
}

/** A local time that occurs twice or never takes the offset before the change, as in V8. */
function fromLocal(zone: string, local: number): number {
  const [before, after] = [offsetAt(zone, local - DAY_MS), offsetAt(zone, local + DAY_MS)];
  const fits = (offset: number): boolean => offsetAt(zone, local - offset) === offset;
  return local - (before === after || fits(before) || !fits(after) ? before : after);
}

function zoneNow(): string | null {
  const host = runningThread();
  return host && timeZoneOf(host);
}

const ISO_DATE = /^([+-]\d\d)?\d{4}(-\d\d){0,2}$/;
const HAS_ZONE = /(?<![a-z])(z|ut|utc|gmt|[ecmp][sd]t)(?![a-z])|:\d\d(\.\d+)?\s*([ap]m\s*)?[+-]\d/i;

function parse(given: unknown): number {
  const text = `${given as string}`;
  const zone = zoneNow();
  const time = realParse(text);
  const bare = text.replace(/\(.*\)/, '').trim();
  if (zone === null || Number.isNaN(time) || ISO_DATE.test(text) || HAS_ZONE.test(bare))
    return time;
  return fromLocal(zone, realParse(/\dT\d/i.test(bare) ? `${bare}Z` : `${bare} UTC`));
}

function now(): number {
  const host = runningThread();
  if (host === null) return realNow();
  host.readClock();
  return host.wallMillis();
}

function timeOf(args: readonly unknown[]): unknown {
  if (args.length === 0) return now();
  if (args.length === 1) return typeof args[0] === 'string' ? parse(args[0]) : args[0];
  const zone = zoneNow();
  if (zone === null) return Reflect.construct(RealDate, args);
  return fromLocal(zone, Reflect.apply(UTC, null, args) as number);
}

function construct(...args: unknown[]): unknown {
  if (new.target === undefined) return new RealDate(now()).toString();
  const time = timeOf(args) as number;
  return new.target === construct
    ? new RealDate(time)
    : Reflect.construct(RealDate, [time], new.target);
}

const method = (value: unknown): PropertyDescriptor => ({
  value,
  writable: true,
  configurable: true,
});

export const SimulatedDate = Object.defineProperties(construct, {
  name: { value: 'Date' },
  length: { value: 7 },
  prototype: { value: RealDate.prototype },
  now: method(now),
  parse: method(parse),
  UTC: method(UTC),
}) as unknown as DateConstructor;

/** Returns the two halves of `toString`. */
function textsOf(zone: string, time: number): readonly [date: string, time: string] {
  const offset = offsetAt(zone, time);
  const [weekday, day, month, year, clock] = toUTCString
    .call(new RealDate(time + offset))
    .split(/,? /);
  const minutes = Math.floor(Math.abs(offset) / 60_000);
  const digits = String(Math.floor(minutes / 60) * 100 + (minutes % 60)).padStart(4, '0');
  const name = zoneName(zone, time, 'long');
  return [
    `${weekday} ${month} ${day} ${year}`,
    `${clock} GMT${offset < 0 ? '-' : '+'}${digits} (${name})`,
  ];
}

type Local = (date: Date, zone: string, args: unknown[]) => unknown;

/** Replaces a method of dates while a program runs. */
function localise(name: string, local: Local): void {
  wrapMethod(
    RealDate.prototype,
    name,
    (original) =>
      function (...args) {
        const zone = zoneNow();
        return zone === null
          ? Reflect.apply(original, this, args)
          : local(this as Date, zone, args);
      },
  );
}

export function installDate(): void {
  const prototype = RealDate.prototype as unknown as Record<string, (...args: unknown[]) => number>;
  const shifted = (date: Date, zone: string): Date => {
    const time = getTime.call(date);
    return new RealDate(time + offsetAt(zone, time));
  };

  for (const field of 'FullYear Month Date Day Hours Minutes Seconds Milliseconds'.split(' ')) {
    const { [`getUTC${field}`]: get, [`setUTC${field}`]: set } = prototype;
    localise(`get${field}`, (date, zone) => get!.call(shifted(date, zone)));
    localise(`set${field}`, (date, zone, args) =>
      setTime.call(date, fromLocal(zone, set!.apply(shifted(date, zone), args))),
    );
  }
  localise('getYear', (date) => date.getFullYear() - 1900);
  localise('setYear', (date, _, [given]) => {
    const year = Number(given);
    return date.setFullYear(year >= 0 && year < 100 ? 1900 + year : year);
  });
  localise('getTimezoneOffset', (date, zone) => {
    const time = getTime.call(date);
    return Number.isNaN(time) ? time : 0 - offsetAt(zone, time) / 60_000;
  });

  const halves = { toString: [0, 2], toDateString: [0, 1], toTimeString: [1, 2] };
  for (const [name, range] of Object.entries(halves)) {
    localise(name, (date, zone) => {
      const time = getTime.call(date);
      return Number.isNaN(time)
        ? 'Invalid Date'
        : textsOf(zone, time)
            .slice(...range)
            .join(' ');
    });
  }
  Object.defineProperty(RealDate.prototype, 'constructor', { value: SimulatedDate });
}
