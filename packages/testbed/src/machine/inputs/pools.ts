/**
 * Inputs are drawn from small pools of numbers, strings and dates, so that operations collide. The
 * first four values of a pool are drawn most often, and edge cases follow them. Fields with equal
 * constraints have equal pools, so `cancel` is called with the same seats as `book`.
 */

import type { Domain } from './dice.ts';
import { type Below, stringsFor } from './pattern.ts';

export interface NumberConstraints {
  readonly minimum?: number | undefined;
  readonly maximum?: number | undefined;
  readonly exclusiveMinimum?: number;
  readonly exclusiveMaximum?: number;
  readonly multipleOf?: number;
}

export interface StringConstraints {
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly format?: string;
  readonly pattern?: string;
}

/** Keys that every object inherits. Drawn strings and keys include them. */
export const INHERITED = ['constructor', '__proto__', 'toString', 'valueOf', 'hasOwnProperty'];

const POOL_SIZE = 40;
/** Longer strings and lists would fill the log of a simulated cluster. */
export const MAX_LENGTH = 1_000;
const DAY = 86_400_000;

const numbered = <T>(make: (n: number) => T): T[] =>
  Array.from({ length: POOL_SIZE }, (_, n) => make(n));

/** A generator for values that must be the same in every run. */
export function fixedRandom(seed = 1): Below {
  let state = seed;
  return (limit) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * limit);
  };
}

/** Tells the user's bounds from the safe-integer bounds that libraries add to every integer. */
const isChosen = (n: number): boolean => Math.abs(n) < Number.MAX_SAFE_INTEGER / 4;

export function numberDomain(constraints: NumberConstraints, isInteger: boolean): Domain {
  const { exclusiveMinimum: above = -Infinity, exclusiveMaximum: under = Infinity } = constraints;
  const { minimum = -Infinity, maximum = Infinity } = constraints;
  const isWithin = (n: number): boolean => n >= minimum && n <= maximum && n > above && n < under;
  return {
    type: 'number',
    isBounded: isChosen(Math.min(maximum, under)),
    fits: (n) => typeof n === 'number' && isWithin(n) && (!isInteger || Number.isInteger(n)),
  };
}

export function numberPool(constraints: NumberConstraints, isInteger: boolean): number[] {
  const { exclusiveMinimum: above = -Infinity, exclusiveMaximum: under = Infinity } = constraints;
  const { minimum = -Infinity, maximum = Infinity, multipleOf } = constraints;
  const isStepped = isInteger || multipleOf !== undefined;
  const step = multipleOf ?? 1;
  const { fits } = numberDomain(constraints, false);

  // The numbers below are in multiples of `step`.
  const low = Math.max(Math.ceil(minimum / step), Math.floor(above / step) + 1);
  const high = Math.min(Math.floor(maximum / step), Math.ceil(under / step) - 1);
  const first = Math.max(low, Math.min(1, high - 2));
  const bounds = isStepped ? [low, high] : [minimum, maximum];
  const [from, to] = [Math.max(minimum, above), Math.min(maximum, under)];
  const fractions = isStepped ? [] : [first + 0.5, 0.1, (from + to) / 2];
  const edges = [0, -1, high - 1, low + 1, 10, 9, 100, 1_000, Math.round((low + high) / 2)];
  const all = [first, first + 1, ...bounds, first + 2, ...fractions, ...edges];

  const values = [...all, ...numbered((n) => first + n)]
    .filter(isChosen)
    // The rounding turns 3 * 0.1 into 0.3, and adding 0 turns -0 into 0.
    .map((n) => (Number.isInteger(step) ? n * step : Number((n * step).toPrecision(15))) + 0);
  return [...new Set(values.filter(fits))];
}

/**
 * Realistic dates: an afternoon, the last moment of a year, a leap day, the end of a long month, a
 * past date, and the overflow of 32-bit Unix time. None is near the cluster time.
 */
const CALENDAR = [
  '2030-06-15T13:45:30.123Z',
  '2030-12-31T23:59:59.999Z',
  '2032-02-29T12:00:00.000Z',
  '2030-01-31T00:00:00.000Z',
  '2020-03-29T01:30:00.000Z',
  '2038-01-19T03:14:08.000Z',
];

/** `least` and `most` are in milliseconds. */
export function datePool(least = -Infinity, most = Infinity): Date[] {
  const first = Math.max(least, Math.min(Date.UTC(2030, 0, 1), most - 2 * DAY));
  const all = [first, first + DAY, least, most, ...CALENDAR.map(Date.parse), first + 1];
  const times = [...all, ...numbered((n) => first + n * DAY)];
  const fits = (time: number): boolean => Number.isFinite(time) && time >= least && time <= most;
  return [...new Set(times.filter(fits))].map((time) => new Date(time));
}

const isoTime = (n: number): string =>
  CALENDAR[n - 4] ?? new Date(Date.UTC(2030, 0, 1 + n, n)).toISOString();

/** Browser forms send times without a zone, which each member would parse in its own time zone. */
export const LOCAL_TIMES = ['2030-01-01T09:00', '2030-01-01T09:00:00'];

const FORMATS: ReadonlyMap<string, (n: number) => string> = new Map([
  ['email', (n: number) => `user${n}@example.com`],
  ['uri', (n) => `https://example.com/${n}`],
  ['hostname', (n) => `host${n}.example.com`],
  ['uuid', (n) => `00000000-0000-4000-8000-${String(n).padStart(12, '0')}`],
  ['ipv4', (n) => `192.0.2.${n}`],
  ['ipv6', (n) => `2001:db8::${n}`],
  ['date-time', isoTime],
  ['date', (n) => isoTime(n).slice(0, 10)],
  ['time', (n) => isoTime(n).slice(11)],
  ['duration', (n) => `PT${n + 1}S`],
]);

export function stringDomain(constraints: StringConstraints): Domain {
  const { minLength = 0, maxLength = Infinity, pattern = '', format } = constraints;
  const expression = new RegExp(pattern, /\\[pPu]\{/.test(pattern) ? 'u' : '');
  const fits = (text: unknown): boolean =>
    typeof text === 'string' &&
    text.length >= minLength &&
    text.length <= maxLength &&
    (pattern === '' || expression.test(text));
  return { type: 'string', format, fits };
}

function filterFor(constraints: StringConstraints): (all: readonly string[]) => string[] {
  const { fits } = stringDomain(constraints);
  return (all) => [...new Set(all)].filter(fits);
}

/** This length exceeds the usual limits at which applications truncate text. */
const LONG_TEXT = 300;

/**
 * Returns strings that tend to break handlers: keys that every object inherits, a lone surrogate,
 * letters whose order depends on the locale, and two runs of emoji. The runs are offset by one code
 * unit, so truncating at any position splits an emoji in one of them.
 */
export function oddStrings(constraints: StringConstraints): string[] {
  const { maxLength = Infinity, format } = constraints;
  if (format === 'date-time') return filterFor(constraints)(LOCAL_TIMES);
  if (FORMATS.has(format ?? '')) return [];
  const length = Math.min(maxLength, LONG_TEXT);
  const emoji = ['', 'a'].map(
    (start) => start + '😀'.repeat(Math.max(0, length - start.length) >> 1),
  );
  const fitting = filterFor(constraints);
  // The first two keys are the most harmful, so they are listed twice.
  return fitting(INHERITED.slice(0, 2)).concat(
    fitting([...INHERITED, ...emoji, '\ud83d', '\ufeffa', 'ä', 'I']),
  );
}

export function stringPool(constraints: StringConstraints): string[] {
  const { minLength = 0, maxLength = Infinity, format = '', pattern } = constraints;
  if (minLength > MAX_LENGTH) return [];
  const fitting = filterFor(constraints);

  const longest = maxLength <= MAX_LENGTH ? 'z'.repeat(maxLength) : 'z';
  const words = ['a', 'b', 'c', 'd', '', longest, 'A', '10', '9', 'a b', 'é😀'];
  const plain = [...words, ...numbered((n) => `k${n}`)].map((word) => word.padEnd(minLength, 'x'));
  const formatted = FORMATS.get(format);
  const pool = fitting(formatted === undefined ? plain : numbered(formatted));
  if (pattern === undefined || pool.length >= 4) return pool;

  const make = stringsFor(pattern);
  const below = fixedRandom();
  const made = [1, 3, 2 * minLength + 3].flatMap((extra) => numbered(() => make(below, extra)));
  return fitting([...pool, ...made]).slice(0, POOL_SIZE);
}
