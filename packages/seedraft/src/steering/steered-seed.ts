/** The seeds of a steered campaign: first the learned ones, then variations of the best of them and new seeds in turn. */
import { hash64 } from 'seedraft/codec';
import { variedSeed } from 'seedraft/sim';

/** What was learned about one scenario. */
export interface Learned {
  /** The best first. */
  readonly seeds: readonly string[];
  /** Whether the seed draws faults, so that a variation is another run. */
  readonly varies: boolean;
}

/** The seeds after these mostly repeat what these reach. */
const VARIED = 64;

/** The seed that stands for `plain`, which has this number (from 1 on). */
export function steeredSeed(learned: Learned, number: number, plain: string): string {
  return learned.seeds[number - 1] ?? newSeed(learned, number, plain);
}

export function newSeed({ seeds, varies }: Learned, number: number, plain: string): string {
  if (!varies || seeds.length === 0 || number % 2 === 0) return plain;
  const { hi, lo } = hash64(plain);
  return variedSeed(seeds[(hi >>> 0) % Math.min(VARIED, seeds.length)]!, (lo >>> 0) % 1_000_000);
}
