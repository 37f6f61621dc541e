/** Tells a real difference between two releases from noise. */

/** The maximum probability that comparing two equal releases reports any regression. */
const FALSE_ALARMS = 0.01;

/**
 * The values of one measure for both releases. Values at the same position come from the same fault
 * plan. Larger values are worse.
 */
export interface Sample {
  readonly baseline: readonly number[];
  readonly candidate: readonly number[];
  readonly margin: number;
}

export const mean = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / values.length;

export const looksWorse = ({ baseline, candidate, margin }: Sample): boolean =>
  mean(candidate) - mean(baseline) > margin;

/**
 * Differences are rounded to multiples of this fraction of the margin, so that the distribution of
 * their sums fits in an array.
 */
const RESOLUTION = 0.1;

/**
 * The exact, one-sided permutation test for pairs. If the releases are equal, each difference is as
 * likely to have one sign as the other. This returns the share of all choices of signs whose sum is
 * at least the observed one.
 */
export function pValue({ baseline, candidate, margin }: Sample): number {
  let observed = 0;
  // `chances[n]` is the probability that the differences that get a plus sign add up to n.
  let chances = [1];
  for (const [at, value] of candidate.entries()) {
    const size = Math.round(Math.abs(value - baseline[at]!) / (margin * RESOLUTION));
    if (value > baseline[at]!) observed += size;
    const before = chances;
    chances = Array.from(
      { length: before.length + size },
      (_, sum) => ((before[sum] ?? 0) + (before[sum - size] ?? 0)) / 2,
    );
  }
  return chances.slice(observed).reduce((sum, chance) => sum + chance, 0);
}

/**
 * Whether the candidate is significantly worse. `suspects` is the number of measures being
 * retested, which divides the significance level (Bonferroni). The sample must not contain the runs
 * that raised the suspicion.
 */
export const isWorse = (sample: Sample, suspects: number): boolean =>
  looksWorse(sample) && pValue(sample) <= FALSE_ALARMS / suspects;

/** With fewer pairs than this, `isWorse` is false even if every pair is worse. */
export const leastPairs = (suspects: number): number =>
  Math.ceil(Math.log2(suspects / FALSE_ALARMS));
