/**
 * The order in which units start. It decides when a failure is found, and no result. Short runs
 * come first, and long ones are not left for last, when the other workers would have to wait.
 */
import type { Plan } from 'seedraft/sim';

/** The units that are sorted at the start; more would only delay the first complete seeds. */
const OPENING_UNITS = 48;
/** The units for each worker that are sorted at the end. */
const CLOSING_UNITS = 4;
/** A client waits for its reply, which limits its operations per second to about this. */
const CLIENT_RATE = 20;

/** Estimates the relative cost of a run. Its rank correlation with the time is about 0.7. */
export function costOf({ schedule, duration, members, raft, workload, bytes }: Plan): number {
  if (schedule !== undefined) return schedule.length;
  const operations = Math.min(workload.rate, CLIENT_RATE * workload.clients);
  const perSecond = members.length * (2000 / raft.heartbeatInterval + operations);
  return (duration / 1e6) * perSecond * (bytes ? 2 : 1);
}

export interface OrderOptions {
  /** The lowest unit. */
  readonly first: number;
  readonly scenarios: number;
  /** The number of workers, if they should end together; otherwise 1. */
  readonly workers: number;
  readonly costOf: (unit: number) => number;
}

export class UnitOrder {
  readonly #options: OrderOptions;
  /** Units before `#next` that have not been taken, in their order. */
  #waiting: number[] = [];
  #next: number;
  #isOpening = true;

  constructor(options: OrderOptions) {
    this.#options = options;
    this.#next = options.first;
  }

  /** From now on no unit comes early for being short, and those that were passed over catch up. */
  endOpening(): void {
    if (this.#isOpening) this.#waiting.sort((one, other) => one - other);
    this.#isOpening = false;
  }

  /** Takes the next unit below `limit`, which must never rise. */
  take(limit: number): number | undefined {
    this.#waiting = this.#waiting.filter((unit) => unit < limit);
    if (this.#waiting.length === 0 && this.#next < limit) {
      this.#waiting = this.#batch(limit - this.#next);
      this.#next += this.#waiting.length;
    }
    return this.#waiting.shift();
  }

  #batch(left: number): number[] {
    const { first, scenarios, workers } = this.#options;
    this.#isOpening &&= this.#next === first;
    if (this.#isOpening)
      return this.#opening(Math.min(left, Math.max(OPENING_UNITS, scenarios)), left);
    if (workers === 1 || left > CLOSING_UNITS * workers) return [this.#next];
    return this.#shortestFirst(left)
      .reverse()
      .map(({ unit }) => unit);
  }

  /** If little follows, the runs that make up the longer half of the work go longest first. */
  #opening(count: number, left: number): number[] {
    const { workers } = this.#options;
    const sorted = this.#shortestFirst(count);
    const units = sorted.map(({ unit }) => unit);
    if (workers === 1 || left - count >= CLOSING_UNITS * workers) return units;

    let half = sorted.reduce((sum, { cost }) => sum + cost, 0) / 2;
    const short = sorted.findIndex(({ cost }) => {
      half -= cost;
      return half < 0;
    });
    return [...units.slice(0, short), ...units.slice(short).reverse()];
  }

  #shortestFirst(count: number): { unit: number; cost: number }[] {
    return Array.from({ length: count }, (_, index) => this.#next + index)
      .map((unit) => ({ unit, cost: this.#options.costOf(unit) }))
      .sort((one, other) => one.cost - other.cost);
  }
}
