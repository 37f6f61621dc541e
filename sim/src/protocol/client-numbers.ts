/**
 * The numbers of simulated operations, and the names of their clients. With a date in the plan they
 * are like a deployment's (ids.ts): large, in blocks from any member, and unordered across clients.
 *
 * A step of a schedule has only its client's index and its number. So each client's blocks lie in a
 * range of its own, from which its name follows, and a new number depends only on the earlier ones.
 */

import type { Randomness, Stream } from '../time/random.ts';
import { CLIENT_IDS, counterOfDate, ID_STEP } from './ids.ts';

/** The size of a range. Numbers in the first one belong to no deployment. */
const RANGE = ID_STEP * (1 << 22);
const BLOCK = ID_STEP * CLIENT_IDS;
/** Ranges begin this many ms after the date, which keeps them clear of the numbers of requests. */
const HEAD_START = 30 * 86_400_000;
/** By run: the chance that a new client takes the place of one that is done, in ppm. */
const TURNOVERS = [0, 0, 30_000, 500_000];
const INDEX_DIGITS = 4;

const rangeOf = (operation: number): number => Math.floor(operation / RANGE);

/** The name that members and rules see. */
export function clientName(index: number, operation: number): string {
  if (operation < RANGE) return `c${index}`;
  return `c${rangeOf(operation)}${String(index).padStart(INDEX_DIGITS, '0')}`;
}

/** Schedules and reports call a client `c0`, `c1`, ... by its index. Other names stay. */
export const shortClientName = (name: string): string =>
  /^c\d{5,}$/.test(name) ? `c${Number(name.slice(-INDEX_DIGITS))}` : name;

export class ClientNumbers {
  readonly #stream: Stream;
  readonly #turnover: number;
  /** By member: the last range that it has given out. Empty without a date. */
  readonly #ranges: number[];
  /** By index of a client: its highest number. */
  readonly #latest = new Map<number, number>();
  #highest = 0;
  #count = 0;

  /** `date` is in ms, or 0 if the plan has none. */
  constructor(randomness: Randomness, date: number, members: number) {
    const start = randomness.stream('client.ranges');
    const first = rangeOf(counterOfDate(date + HEAD_START) * ID_STEP);
    this.#stream = randomness.stream('client.numbers');
    this.#turnover = TURNOVERS[start.below(TURNOVERS.length)]!;
    this.#ranges = Array.from({ length: date === 0 ? 0 : members }, () => first + start.below(64));
  }

  /** The number for the client's next operation. With `mayLeave` it may be a new client's. */
  next(index: number, mayLeave: boolean): number {
    if (this.#ranges.length === 0) return this.#highest + 1;
    const latest = this.#latest.get(index) ?? 0;
    const draw = (which: number): number => this.#stream.at(2 * this.#count + which);
    if (latest < RANGE || (mayLeave && draw(0) % 1_000_000 < this.#turnover)) {
      const position = draw(1) % this.#ranges.length;
      return (Math.max(this.#ranges[position]!, rangeOf(latest)) + 1) * RANGE + position;
    }
    // A deployed client reserves its numbers in blocks, and other clients may have taken the next.
    const next = latest + ID_STEP;
    return next % BLOCK < ID_STEP ? next + (draw(1) % 2) * BLOCK : next;
  }

  /** Notes the number of an operation that has begun. */
  onInvoke(index: number, operation: number): void {
    this.#count += 1;
    this.#highest = Math.max(this.#highest, operation);
    if (this.#ranges.length === 0) return;
    this.#latest.set(index, Math.max(this.#latest.get(index) ?? 0, operation));
    const position = operation % ID_STEP;
    if (position < this.#ranges.length)
      this.#ranges[position] = Math.max(this.#ranges[position]!, rangeOf(operation));
  }
}
