/** The random choices of a search. They use only arithmetic that is identical on every host. */
import type { Stream } from '../../../../../sim/src/index.ts';
import type { Draw } from '../inputs/dice.ts';

const WORDS = 0x1_0000_0000;
const KEYS = 30;

export class Random implements Draw {
  readonly #stream: Stream;

  constructor(stream: Stream) {
    this.#stream = stream;
  }

  below(limit: number): number {
    return this.#stream.below(limit);
  }

  integer(lowest: number, highest: number): number {
    return this.#stream.between(lowest, highest);
  }

  seed(): number {
    return this.below(1 << 30);
  }

  key(): string {
    return `k${this.below(KEYS)}`;
  }

  chance(probability: number): boolean {
    return this.#stream.uint32() < probability * WORDS;
  }

  /** Returns a number whose bit length is uniform from 1 to `bits`. `bits` must be at most 30. */
  magnitude(bits: number): number {
    const lowest = 1 << this.below(bits);
    return lowest + this.below(lowest);
  }

  pick<T>(list: readonly [T, ...T[]]): T;
  pick<T>(list: readonly T[]): T | undefined;
  pick<T>(list: readonly T[]): T | undefined {
    return list[this.below(list.length)];
  }

  /** Half of the picks are among the last three, since new rows are most likely still in use. */
  recent<T>(list: readonly T[]): T | undefined {
    if (this.chance(0.5)) return this.pick(list);
    return list.at(-1 - this.below(1 + this.below(Math.min(3, list.length))));
  }

  /** Returns an index into `weights`, with a probability proportional to its weight. */
  weighted(weights: readonly number[]): number {
    let left = (this.#stream.uint32() / WORDS) * weights.reduce((sum, one) => sum + one, 0);
    for (let at = 0; at < weights.length; at += 1) {
      left -= weights[at]!;
      if (left < 0) return at;
    }
    return weights.length - 1;
  }
}
