/** The client's random choices. `Math.random` is seeded on simulated machines. */

/** The probability of choosing a large size. It is low because large sizes cost CPU time. */
const LARGE_SHARE = 0.4;

export const pick = <T>(list: readonly T[]): T => list[Math.floor(list.length * Math.random())]!;

export const sizeAmong = (small: readonly number[], large: readonly number[]): number =>
  pick(Math.random() < LARGE_SHARE ? large : small);

/** Returns one size just below the limit and one just above it. */
export const around = (limit: number, margin = 1): number[] => [limit - margin, limit + margin];
