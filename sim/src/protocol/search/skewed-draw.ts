/**
 * The random values of a workload in a short run. Its few operations must meet on the same keys,
 * and must include the rare kinds, so each run skews the small choices in its own way. Every value
 * that it returns is one that the workload could have got anyway.
 */

import type { WorkloadPlan } from '../../plan/plan.ts';
import { combine, type Stream } from '../../time/random.ts';
import { WorkloadDraw } from '../../workloads/user-workload.ts';

/** A choice among more values may be meant to be unique. */
const MAX_SMALL_CHOICE = 16;

/** A workload may draw until two values differ, so an operation's later choices are fair. */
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

  /** A rare outcome may become as likely as the other, or the usual one. */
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

  /** The number of values is all that tells one choice of a workload from another. */
  #favourite(values: number): number | undefined {
    if (values > MAX_SMALL_CHOICE || !this.#isSkewed(values)) return undefined;
    return (combine(this.#skew.salt, values) >>> 2) % values;
  }

  /** Half of the choices stay as they are. */
  #isSkewed(choice: number): boolean {
    const { salt, strength } = this.#skew;
    if ((combine(salt, choice) & 1) === 1) return false;
    const skewed = this.#skewed;
    skewed.choices = skewed.operation === this.id ? skewed.choices + 1 : 1;
    skewed.operation = this.id;
    return skewed.choices <= MAX_SKEWED_CHOICES && super.chance(strength);
  }
}
