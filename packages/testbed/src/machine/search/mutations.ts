/** Generates values close to a known one, since that is where handlers most often go wrong. */
import { isDate } from '../../../../codec/src/index.ts';
import type { Domain } from '../inputs/dice.ts';
import type { Leaf } from './leaves.ts';
import type { Literals } from './literals.ts';
import type { Random } from './random.ts';

const HOUR = 3_600_000;
const DAY = 86_400_000;
const UNITS = [1000, 60_000, HOUR, DAY, DAY, 7 * DAY, 30 * DAY] as const;
const SMALL = [1, 1, 1, 2, 2, 3, 5, 12] as const;

/** Returns a round duration in ms, such as five minutes or two days. */
export const drawDuration = (random: Random): number => random.pick(UNITS) * random.pick(SMALL);

/** Returns a date near `time`, usually a later one, in the field's format. */
export function drawTime(random: Random, time: number, domain: Domain): Leaf {
  const unit = random.pick(UNITS);
  const exact = time + unit * random.integer(-2, 6);
  return inFormat(random.chance(0.5) ? exact : exact - (exact % unit), domain);
}

/** Returns a whole hour or day soon after `time`, which a calendar is likely to accept. */
export function drawLaterTime(random: Random, time: number, domain: Domain): Leaf {
  const unit = domain.format === 'date' ? DAY : random.pick([HOUR, DAY]);
  return inFormat(time - (time % unit) + unit * random.pick(SMALL), domain);
}

function inFormat(time: number, { type, format }: Domain): Leaf {
  if (type === 'number') return time;
  const date = new Date(time);
  return type === 'date' ? date : date.toISOString().slice(0, format === 'date' ? 10 : undefined);
}

export const drawSmall = (random: Random, { fits }: Domain): number | undefined =>
  random.pick([1, 1, 1, 2, 3].filter(fits));

/**
 * Returns a number near the upper bound. Without a bound it is modest, since a handler may loop
 * that often.
 */
export function drawLarge(random: Random, { fits, isBounded }: Domain): number | undefined {
  let number = (1 << 30) + random.below(1 << 30);
  while (number > 0 && !(fits(number) && (isBounded || number < 1 << 14))) number >>= 1;
  return fits(number) ? number : undefined;
}

/** Returns NaN for a text without a zone, whose time would depend on the host. */
export function timeOf(value: Leaf): number {
  if (typeof value !== 'string') return Number(value);
  return /^\d{4}-\d\d-\d\d(T.*Z)?$/.test(value) ? Date.parse(value) : NaN;
}

/** `others` are the other values of the same record. */
export function mutate(
  random: Random,
  value: Leaf,
  others: readonly Leaf[],
  literals: Literals,
): Leaf {
  if (typeof value === 'string') return mutateText(random, value, literals);
  if (typeof value === 'bigint') return value + random.pick([1n, -1n]);
  if (isDate(value)) return new Date(value.getTime() + random.pick([1, -1, DAY, -DAY]));
  const other = random.pick(others.filter((one) => typeof one === 'number')) ?? 2;
  return random.pick([
    value + 1,
    value - 1,
    value + other,
    value - other,
    Math.floor(value / 2),
    random.magnitude(14),
  ]);
}

function mutateText(random: Random, text: string, { strings }: Literals): string {
  const literal = random.pick(strings) ?? '-';
  const [short, digit] = [random.pick(['a', 'b', '1', '2']), random.below(10)];
  // The neighbours of a path are its children and its parent.
  if (text.includes('/') && random.chance(0.6))
    return random.chance(0.7) ? `${text}/${short}` : text.slice(0, text.lastIndexOf('/'));
  return random.pick([
    text.replace(/[a-z]+/g, (letters) => letters.toUpperCase()),
    text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase()),
    text.replace(/^[a-z]/, (letter) => letter.toUpperCase()),
    random.pick([`${text} `, ` ${text}`]),
    random.pick([text + short, text + digit]),
    text.slice(0, -1),
    // Paths, slugs and joined keys grow by a separator and a part.
    text + (literal.length === 1 ? literal : random.pick(['/', '/', '-', ':', '.', ' '])) + short,
    random.pick([literal + text, text + literal]),
  ]);
}

/** Returns the nth of a series of distinct variants of `value`, or undefined if none fits. */
export function numbered(value: Leaf, n: number, { fits }: Domain): Leaf | undefined {
  if (isDate(value)) return new Date(value.getTime() + n * DAY);
  if (typeof value !== 'string') return typeof value === 'bigint' ? value + BigInt(n) : value + n;
  const digits = String(n);
  const letters = digits.replace(/\d/g, (digit) => 'abcdefghij'[Number(digit)]!);
  const ends = [digits, letters, letters.toUpperCase()].map(
    (end) => value.slice(0, -end.length) + end,
  );
  return [value + n, n + value, value + letters, ...ends].find(fits);
}
