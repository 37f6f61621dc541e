/**
 * The results of a campaign, which arrive in any order. A seed is complete when all scenarios have
 * run with it and with all seeds before it. Its results are then added up and dropped, so memory
 * does not grow with the number of seeds.
 */
import { CampaignTally } from './tally.ts';
import type { UnitResult } from './unit.ts';

export type Totals = Record<'units' | 'failed' | 'events' | 'simulatedMicros', number>;

/** A seed number, with its results for all scenarios. */
export interface CompleteSeed {
  readonly seed: number;
  readonly results: readonly UnitResult[];
}

export class CampaignLedger {
  readonly tally = new CampaignTally();
  /** Totals over all finished runs, also those that are not counted yet. */
  readonly totals: Totals = { units: 0, failed: 0, events: 0, simulatedMicros: 0 };
  /** The first unit that has not finished, and the first that is not counted. */
  contiguous: number;
  counted: number;
  /** The lowest unit that has failed, or Infinity. */
  firstFailed = Infinity;
  /** The lowest unit that timed out. It is never counted, and so no later unit is. */
  unfinished: UnitResult | null = null;

  readonly #scenarios: number;
  readonly #finished = new Map<number, UnitResult>();
  /** Failures that are not counted yet, and those that still wait for their second run. */
  readonly #failed = new Map<number, UnitResult>();

  constructor(first: number, scenarios: number) {
    this.contiguous = first;
    this.counted = first;
    this.#scenarios = scenarios;
  }

  /** Keeps a failure, so that it is reported whenever the campaign ends. */
  fail(result: UnitResult): void {
    if (!this.#failed.has(result.unit)) this.totals.failed += 1;
    this.firstFailed = Math.min(this.firstFailed, result.unit);
    if (result.verdict !== 'unfinished') this.#failed.set(result.unit, result);
    else if (result.unit < (this.unfinished?.unit ?? Infinity)) this.unfinished = result;
  }

  /**
   * Takes the final result of a unit, and returns the seeds that it completes. A failure must have
   * been passed to `fail`.
   */
  finish(result: UnitResult): CompleteSeed[] {
    if (result.verdict === 'unfinished') return [];
    this.totals.units += 1;
    this.totals.events += result.events;
    this.totals.simulatedMicros += result.simulatedMicros;
    this.#finished.set(result.unit, result);

    while (this.#finished.has(this.contiguous)) this.contiguous += 1;
    const complete = Math.floor((this.contiguous - this.counted) / this.#scenarios);
    return Array.from({ length: complete }, () => this.#countSeed());
  }

  /** The failures that are not in the tally, by unit. */
  get beyond(): UnitResult[] {
    const unfinished = this.unfinished === null ? [] : [this.unfinished];
    return [...this.#failed.values(), ...unfinished].sort((one, other) => one.unit - other.unit);
  }

  /** The number of runs that have finished, but are not included in the campaign's totals. */
  get uncounted(): number {
    return new Set([...this.#finished.keys(), ...this.beyond.map(({ unit }) => unit)]).size;
  }

  get uncountedReasons(): string[] {
    const undecided = this.#finished.values().filter(({ verdict }) => verdict === 'inconclusive');
    return [...new Set(undecided.map(({ sentence }) => sentence ?? ''))];
  }

  #countSeed(): CompleteSeed {
    const { counted } = this;
    const results = Array.from(
      { length: this.#scenarios },
      (_, at) => this.#finished.get(counted + at)!,
    );
    for (const result of results) {
      this.tally.take(result);
      this.#finished.delete(result.unit);
      this.#failed.delete(result.unit);
    }
    this.counted += this.#scenarios;
    return { seed: counted / this.#scenarios, results };
  }
}
