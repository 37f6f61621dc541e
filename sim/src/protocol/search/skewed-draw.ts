/**
 * Biases a workload's random values in a short run. The few operations of such a run should hit the
 * same keys and include rare kinds, so each run favours different values in choices with few
 * options. Every value returned is one that an unbiased draw could also return.
 */

import type { WorkloadPlan } from '../../plan/plan.ts';
import { combine, type Stream } from '../../time/random.ts';
import { WorkloadDraw } from '../../workloads/user-workload.ts';

/** Choices among more values are not biased, since the workload may rely on them being unique. */
const MAX_SMALL_CHOICE = 16;

/** Only so many choices per operation are biased, since a workload may loop until values differ. */
const MAX_SKEWED_CHOICES = 32;

const SKEWED_CHANCES = [0.05, 0.5, 0.5, 0.95];

export interface Skew {
  /** The probability that a skewed choice takes the run's favourite value. */
  readonly strength: number;
  readonly salt: number;
}

export class SkewedDraw extends WorkloadDraw {
  readonly #skew: Skew;
  readonly #skewed = { operation: 0, choices: 0 };

  constructor(stream: Stream, client: number, plan: WorkloadPlan, skew: Skew) {
    super(stream, client, plan);
    this.#skew = skew;
  }

  override integer(lowest: number, highest: number): number {
    const drawn = super.integer(lowest, highest);
    return lowest + (this.#favourite(Math.floor(highest) - lowest + 1) ?? drawn - lowest);
  }

  override pick<T>(from: readonly T[]): T {
    const drawn = super.pick(from);
    const favourite = this.#favourite(from.length);
    return favourite === undefined ? drawn : from[favourite]!;
  }

  /** May replace the probability for this run, so that a rare outcome becomes common. */
  override chance(probability: number): boolean {
    const choice = Math.round(-1000 * probability);
    if (probability <= 0 || probability >= 1 || !this.#isSkewed(choice))
      return super.chance(probability);
    return super.chance(SKEWED_CHANCES[(combine(this.#skew.salt, choice) >>> 2) & 3]!);
  }

  override weighted<Name extends string>(weights: Readonly<Record<Name, number>>): Name {
    const drawn = super.weighted(weights);
    const possible = (Object.keys(weights) as Name[]).filter((name) => weights[name] > 0);
    return this.#isSkewed(possible.length) ? super.pick(possible) : drawn;
  }

  /**
   * This run's favoured value for a choice, if any. Choices are identified by their number of
   * values.
   */
  #favourite(values: number): number | undefined {
    if (values > MAX_SMALL_CHOICE || !this.#isSkewed(values)) return undefined;
    return (combine(this.#skew.salt, values) >>> 2) % values;
  }

  /** Whether to bias this choice now. In each run, half of the choices are never biased. */
  #isSkewed(choice: number): boolean {
    const { salt, strength } = this.#skew;
    if ((combine(salt, choice) & 1) === 1) return false;
    const skewed = this.#skewed;
    skewed.choices = skewed.operation === this.id ? skewed.choices + 1 : 1;
    skewed.operation = this.id;
    return skewed.choices <= MAX_SKEWED_CHOICES && super.chance(strength);
  }
}
