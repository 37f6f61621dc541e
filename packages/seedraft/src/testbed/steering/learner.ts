/**
 * Learns the best seeds of one scenario while a campaign runs. Coverage is not stored, since any
 * change of the code moves its places: the seeds that were learned before run first, and are
 * measured again.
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
  readonly #most: number;
  readonly #notBegun: string[];
  readonly #notMeasured: Set<string>;
  #best: readonly Measured[] = [];
  readonly #unranked = new Map<string, Measured>();

  /** Keeps `most` seeds, or as many as were learned before. */
  constructor(seeds: readonly string[], most: number, newSeed: NewSeed) {
    this.#newSeed = newSeed;
    this.#most = Math.max(most, seeds.length);
    this.#notBegun = [...seeds];
    this.#notMeasured = new Set(seeds);
  }

  /** The seed to run in place of `plain`, which has this number. */
  next(number: number, plain: string): string {
    return this.#notBegun.shift() ?? this.#newSeed(this.seeds, number, plain);
  }

  /** True: the seeds were ranked anew. */
  take(seed: string, coverage: Coverage): boolean {
    this.#notMeasured.delete(seed);
    this.#unranked.set(seed, { seed, coverage });
    const isDue = this.#unranked.size >= Math.min(RUNS_PER_RANKING, this.#most);
    if (isDue) this.rank();
    return isDue;
  }

  rank(): void {
    const others = this.#best.filter(({ seed }) => !this.#unranked.has(seed));
    const room = this.#most - this.#notMeasured.size;
    this.#best = ranked([...others, ...this.#unranked.values()], room);
    this.#unranked.clear();
  }

  /** As last ranked. Old seeds that a short campaign has not come to are kept. */
  get seeds(): string[] {
    return [...this.#best.map(({ seed }) => seed), ...this.#notMeasured];
  }
}
