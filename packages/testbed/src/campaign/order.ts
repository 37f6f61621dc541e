/**
 * The order in which units (one scenario with one seed) start. It affects how soon a failure is
 * found, but never a result.
 *
 * 1. Among the first units, those that are cheap and enable many kinds of fault start first. Units
 *    that simulate only the Raft core (`bare: true`) are not moved, so that they keep their share
 *    of the time.
 * 2. Later units start in order of their number: by seed, and within a seed by scenario.
 * 3. Among the last units, the longest start first, so that the workers finish together.
 */
import type { Plan } from '../../../../sim/src/index.ts';

/** The units that are sorted at the start; more would only delay the first complete seeds. */
const OPENING_UNITS = 48;
/** The units for each worker that are sorted at the end. */
const CLOSING_UNITS = 4;
/** A client waits for its reply, which limits its operations per second to about this. */
const CLIENT_RATE = 20;
/**
 * With `bare: true` (only the Raft core), one run may simulate many clusters in a row. This is the
 * estimated cost of such a run, on the scale of `Estimate.cost`.
 */
const SERIES_COST = 5_000;

export interface Estimate {
  /** Relative to that of other runs. Its rank correlation with the time is about 0.7. */
  readonly cost: number;
  /** The classes of faults that the seed has enabled. */
  readonly classes: number;
  readonly isSeries?: true;
}

export function estimateOf(plan: Plan): Estimate {
  if (plan.series !== undefined) return { cost: SERIES_COST, classes: 0, isSeries: true };
  const { schedule, duration, members, raft, workload, bytes, swarm } = plan;
  const operations = Math.min(workload.rate, CLIENT_RATE * workload.clients);
  const perSecond = members.length * (2000 / raft.heartbeatInterval + operations);
  const cost = schedule?.length ?? (duration / 1e6) * perSecond * (bytes ? 2 : 1);
  return { cost, classes: swarm.length };
}

type Estimated = Estimate & { readonly unit: number };

/** By cost alone the calmest runs would come first, and planted bugs took 1.4 times as long. */
const byCostPerClass = (one: Estimate, other: Estimate): number =>
  one.cost / (1 + one.classes) - other.cost / (1 + other.classes);

const longestFirst = (one: Estimate, other: Estimate): number => other.cost - one.cost;

export interface OrderOptions {
  /** The lowest unit. */
  readonly first: number;
  readonly scenarios: number;
  /** The number of workers, if they should end together; otherwise 1. */
  readonly workers: number;
  readonly estimateOf: (unit: number) => Estimate;
}

/**
 * Lists the numbers of the first and last runs of a campaign. Only these runs get reordered.
 * `limit` is one more than the number of the last run.
 */
export function sortedUnits(
  { first, scenarios, workers }: Omit<OrderOptions, 'estimateOf'>,
  limit: number,
): number[] {
  const range = (from: number, to: number): number[] =>
    Array.from({ length: to - from }, (_, index) => from + index);
  const opened = Math.min(limit, first + Math.max(OPENING_UNITS, scenarios));
  const closing = workers > 1 ? Math.max(opened, limit - CLOSING_UNITS * workers) : limit;
  return [...range(first, opened), ...range(closing, limit)];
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

  /** The units that the opening has passed over now go by number. */
  endOpening(): void {
    if (this.#isOpening) this.#waiting.sort((one, other) => one - other);
    this.#isOpening = false;
  }

  /** Counts the runs with a number below `limit` that `take` has not returned yet. */
  countBelow(limit: number): number {
    return this.#waiting.filter((unit) => unit < limit).length + Math.max(0, limit - this.#next);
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

  /** The next units in their order, out of the `left` from `#next` on. */
  #batch(left: number): number[] {
    const { first, workers } = this.#options;
    const unitsOf = (batch: Estimated[]): number[] => batch.map(({ unit }) => unit);
    this.#isOpening &&= this.#next === first;
    if (this.#isOpening) return unitsOf(this.#opening(left));

    const isClosing = workers > 1 && left <= CLOSING_UNITS * workers;
    return isClosing ? unitsOf(this.#estimates(left).sort(longestFirst)) : [this.#next];
  }

  /** If too few units follow for a closing, the second half of the work serves as that. */
  #opening(left: number): Estimated[] {
    const { workers, scenarios } = this.#options;
    const count = Math.min(left, Math.max(OPENING_UNITS, scenarios));
    const all = this.#estimates(count);
    const others = all.filter(({ isSeries }) => !isSeries).sort(byCostPerClass);
    const sorted = all.map((one) => (one.isSeries ? one : others.shift()!));
    if (workers === 1 || left - count >= CLOSING_UNITS * workers) return sorted;

    let half = sorted.reduce((sum, { cost }) => sum + cost, 0) / 2;
    const middle = sorted.findIndex(({ cost }) => {
      half -= cost;
      return half < 0;
    });
    return [...sorted.slice(0, middle), ...sorted.slice(middle).sort(longestFirst)];
  }

  #estimates(count: number): Estimated[] {
    const units = Array.from({ length: count }, (_, index) => this.#next + index);
    return units.map((unit) => ({ unit, ...this.#options.estimateOf(unit) }));
  }
}
