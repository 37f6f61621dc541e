/** Decides whether a measure, such as a member's memory, has levelled off. */

/** The means of the first and the second half of the samples, and the peak. */
export type Growth = readonly [first: number, second: number, peak: number];

/** Growth by this fraction counts as noise. */
const NOISE = 0.1;
/** So does growth of memory or disk usage by this many bytes. */
export const NOISE_BYTES = 8e6;

export function measureGrowth(samples: readonly number[]): Growth {
  const middle = Math.floor(samples.length / 2);
  return [mean(samples.slice(0, middle)), mean(samples.slice(middle)), Math.max(0, ...samples)];
}

/** `noise` is the amount by which even a small measure may grow. */
export const isGrowing = ([first, second]: Growth, noise: number): boolean =>
  second - first > Math.max(NOISE * first, noise);

const mean = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / Math.max(1, values.length);
