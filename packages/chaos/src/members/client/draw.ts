/** The client's choices. `Math.random` is seeded on simulated machines. */

/** Large sizes cost CPU time, so only this share of the draws takes one. */
const LARGE_SHARE = 0.4;

export const pick = <T>(list: readonly T[]): T => list[Math.floor(list.length * Math.random())]!;

export const sizeAmong = (small: readonly number[], large: readonly number[]): number =>
  pick(Math.random() < LARGE_SHARE ? large : small);

/** Returns a size on each side of a limit. */
export const around = (limit: number, margin = 1): number[] => [limit - margin, limit + margin];
