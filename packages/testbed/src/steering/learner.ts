/**
 * Learns the best seeds of one scenario during a campaign. Coverage is not stored, since any code
 * change shifts its positions. Instead, previously learned seeds run first and are measured again.
 */
import type { Coverage } from '../campaign/coverage.ts';
import type { NewSeed } from './new-seeds.ts';
import { ranked } from './ranking.ts';

interface Measured {
  readonly seed: string;
  readonly coverage: Coverage;
}

/** Ranking takes about as long as one run. */
const RUNS_PER_RANKING = 50;

export class Learner {
  readonly #newSeed: NewSeed;
  readonly #capacity: number;
  readonly #notStarted: string[];
  readonly #notMeasured: Set<string>;
  #best: readonly Measured[] = [];
  readonly #unranked = new Map<string, Measured>();

  /** Keeps up to `capacity` seeds, or as many as were learned before if that is more. */
  constructor(seeds: readonly string[], capacity: number, newSeed: NewSeed) {
    this.#newSeed = newSeed;
    this.#capacity = Math.max(capacity, seeds.length);
    this.#notStarted = [...seeds];
    this.#notMeasured = new Set(seeds);
  }

  /** Returns the seed to run instead of `plain`, the default seed for this number. */
  next(number: number, plain: string): string {
    return this.#notStarted.shift() ?? this.#newSeed(this.seeds, number, plain);
  }

  /** Records the coverage of a run. Returns true if the seeds were ranked again. */
  take(seed: string, coverage: Coverage): boolean {
    this.#notMeasured.delete(seed);
    this.#unranked.set(seed, { seed, coverage });
    const isDue = this.#unranked.size >= Math.min(RUNS_PER_RANKING, this.#capacity);
    if (isDue) this.rank();
    return isDue;
  }

  rank(): void {
    const others = this.#best.filter(({ seed }) => !this.#unranked.has(seed));
    const slots = this.#capacity - this.#notMeasured.size;
    this.#best = ranked([...others, ...this.#unranked.values()], slots);
    this.#unranked.clear();
  }

  /** The seeds as last ranked, followed by old seeds that this campaign has not measured yet. */
  get seeds(): string[] {
    return [...this.#best.map(({ seed }) => seed), ...this.#notMeasured];
  }
}
