/**
 * Generates the ids of simulated operations, and the names of their clients. If the plan sets
 * `date`, ids look like those of a real deployment (ids.ts): large, allocated in blocks, and
 * unordered across clients.
 *
 * A run must be replayable from a list of steps, which records only each client's index and each
 * operation's id. So each client takes its ids from its own range, its name is derived from that
 * range, and a new id depends only on earlier ids.
 */

import type { Randomness, Stream } from '../time/random.ts';
import { CLIENT_IDS, counterOfDate, ID_STEP } from './ids.ts';

/**
 * The size of one client's range of operation ids. The first range is reserved for plans without
 * `date`, whose operations are numbered 1, 2, 3, ...
 */
const RANGE = ID_STEP * (1 << 22);
const BLOCK = ID_STEP * CLIENT_IDS;
/**
 * Ids are derived from a date. Those of clients' operations use a date this many ms after the
 * plan's, so that they never collide with the ids that members give to requests.
 */
const HEAD_START = 30 * 86_400_000;
/** The chance, in ppm, that a client is replaced after an operation. Each run picks one value. */
const TURNOVERS = [0, 0, 30_000, 500_000];
const INDEX_DIGITS = 4;

const rangeOf = (operation: number): number => Math.floor(operation / RANGE);

/** Caches client names by client index, since each operation needs the name several times. */
const latestNames: { readonly range: number; readonly name: string }[] = [];

/** The client's name, as members and rules see it. */
export function clientName(index: number, operation: number): string {
  if (operation < RANGE) return `c${index}`;
  const range = rangeOf(operation);
  if (latestNames[index]?.range !== range)
    latestNames[index] = { range, name: `c${range}${String(index).padStart(INDEX_DIGITS, '0')}` };
  return latestNames[index]!.name;
}

/** Shortens a generated client name to `c0`, `c1`, ... for schedules and reports. */
export const shortClientName = (name: string): string =>
  /^c\d{5,}$/.test(name) ? `c${Number(name.slice(-INDEX_DIGITS))}` : name;

export class ClientNumbers {
  readonly #stream: Stream;
  readonly #turnover: number;
  /** The last range of ids that each member has allocated. Empty if the plan has no date. */
  readonly #ranges: number[];
  /** The highest operation id of each client, by the client's index. */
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

  /**
   * The id of the client's next operation. With `mayLeave`, a new client may take over this index.
   */
  next(index: number, mayLeave: boolean): number {
    if (this.#ranges.length === 0) return this.#highest + 1;
    const latest = this.#latest.get(index) ?? 0;
    const draw = (which: number): number => this.#stream.at(2 * this.#count + which);
    if (latest < RANGE || (mayLeave && draw(0) % 1_000_000 < this.#turnover)) {
      const position = draw(1) % this.#ranges.length;
      return (Math.max(this.#ranges[position]!, rangeOf(latest)) + 1) * RANGE + position;
    }
    // Sometimes skip a block of ids, as if another client had reserved it in a real deployment.
    const next = latest + ID_STEP;
    return next % BLOCK < ID_STEP ? next + (draw(1) % 2) * BLOCK : next;
  }

  /** Records the id of an operation that a client has begun, so that later ids do not repeat it. */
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
