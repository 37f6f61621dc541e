/** The names of seeds whose runs one machine can play without a cluster. */

const SOLO_SEED = /\+solo([1-9]\d?)$/;
const SOLO_SEEDS = 12;

/**
 * Seeds for a search without a cluster. In their runs an operation ends before the next begins,
 * and the only fault is a restart of all members from a new snapshot. So one machine alone comes
 * to the same results, and a failure that it finds can be replayed like that of any other seed.
 */
export const soloSeeds = (seed: string): string[] =>
  Array.from({ length: SOLO_SEEDS }, (_, n) => `${seed}+solo${n + 1}`);

/** From 1, or 0 for any other seed. */
export const soloNumberOf = (seed: string): number => Number(SOLO_SEED.exec(seed)?.[1] ?? 0);

export const isSoloSeed = (seed: string): boolean => soloNumberOf(seed) > 0;
