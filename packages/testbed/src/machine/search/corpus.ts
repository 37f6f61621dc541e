/**
 * The checkpoints of a search. For each coverage feature (see features.ts), the corpus keeps a
 * state that reached it in few steps.
 */
import type { Feature } from './feature.ts';
import type { Random } from './random.ts';

interface Entry<State> {
  readonly state: State;
  readonly depth: number;
  /** The features for which this state is kept. */
  readonly features: Set<Kept<State>>;
  /** The number of operations spent so far on exploring from this state. */
  spent: number;
  /** The base weight for picking the state: its worth times the weight of its best feature. */
  weight: number;
}

interface Kept<State> {
  readonly entry: Entry<State>;
  readonly weight: number;
  /** How often any step has reached it. */
  count: number;
}

export type Picked<State> = Pick<Entry<State>, 'state' | 'spent'>;

/** A feature's state is replaced by one that needs less than this fraction of its steps. */
const SHORTCUT = 0.6;
/** This bounds the memory of a search that keeps finding new row shapes. */
const MAX_ENTRIES = 4000;
/** Once this many operations were spent on a state, it has a quarter of its initial weight. */
const AGEING = 30;
/** A state at this depth, in steps, has half the weight of one at depth 0. */
const DEEP = 40;
/** A feature that was reached this often has half the weight of a new one. */
const RARE = 8;

export class Corpus<State> {
  readonly #byFeature = new Map<Feature, Kept<State>>();
  readonly #entries: Entry<State>[] = [];
  readonly #untried = { first: [] as State[], second: [] as State[] };
  readonly #reached = new Map<Feature, number>();

  get features(): number {
    return this.#byFeature.size;
  }

  get hasNews(): boolean {
    return this.#reached.size > 0;
  }

  /** Reports that the current state has reached a feature after `depth` steps. */
  reach(feature: Feature, weight: number, depth: number): void {
    const known = this.#byFeature.get(feature);
    if (known !== undefined) known.count += 1;
    const isNew = depth < SHORTCUT * (known?.entry.depth ?? Infinity);
    if (isNew && this.#entries.length < MAX_ENTRIES) this.#reached.set(feature, weight);
  }

  /**
   * Keeps a state for the features that were reached since the last call. `worth` scales its
   * weight.
   */
  keep(state: State, depth: number, worth: number): void {
    const entry: Entry<State> = { state, depth, features: new Set(), spent: 0, weight: 0 };
    let novelty = 0;
    for (const [feature, weight] of this.#reached) {
      const known = this.#byFeature.get(feature);
      const old = known?.entry;
      if (old !== undefined && old.depth <= depth) continue;
      if (old?.features.delete(known!) && old.features.size === 0)
        this.#entries.splice(this.#entries.indexOf(old), 1);
      const kept = { entry, weight, count: known?.count ?? 1 };
      this.#byFeature.set(feature, kept);
      entry.features.add(kept);
      if (old === undefined) novelty = Math.max(novelty, weight);
      entry.weight = Math.max(entry.weight, worth * (old === undefined ? weight : weight / 2));
    }
    if (entry.features.size > 0) this.#entries.push(entry);
    if (novelty >= 1) this.#untried.first.push(state);
    else if (novelty >= 0.5) this.#untried.second.push(state);
    this.#reached.clear();
  }

  /** Returns each state that found an important new feature exactly once, newest first. */
  takeUntried(): State | undefined {
    return this.#untried.first.pop() ?? this.#untried.second.pop();
  }

  /** Prefers states with features that the search has seldom reached. */
  pickRare(random: Random, weightOf: (state: State) => number): Picked<State> | undefined {
    const weights = this.#entries.map(({ state, features, spent }) => {
      const factor = weightOf(state);
      let rarity = 0;
      if (factor > 0)
        for (const { weight, count } of features) rarity += (weight * weight) / (RARE + count);
      return (factor * rarity) / (1 + spent / AGEING);
    });
    const at = random.weighted(weights);
    return weights[at] ? this.#entries[at] : undefined;
  }

  /** Prefers states that are little explored, and shallow ones, whose invariants are cheap. */
  pick(
    random: Random,
    isWanted: (state: State) => boolean = () => true,
  ): Picked<State> | undefined {
    const entries = this.#entries.filter(({ state }) => isWanted(state));
    const weights = entries.map(({ spent, depth, weight }) => {
      const age = 1 + spent / AGEING;
      return weight / (age * age * (1 + (depth * depth) / (DEEP * DEEP)));
    });
    return entries[random.weighted(weights)];
  }
}
