/** Tells a real difference between two releases from noise. */

/** The maximum probability that comparing two equal releases reports any regression. */
const FALSE_ALARMS = 0.01;

/** One measure under the same plans of faults, in the same order. Larger values are worse. */
export interface Sample {
  readonly baseline: readonly number[];
  readonly candidate: readonly number[];
  readonly margin: number;
}

export const mean = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / values.length;

export const looksWorse = ({ baseline, candidate, margin }: Sample): boolean =>
  mean(candidate) - mean(baseline) > margin;

/** Differences are rounded to this share of the margin, so that their sums can be counted. */
const RESOLUTION = 0.1;

/**
 * The exact, one-sided permutation test for pairs. If the releases are equal, each difference is as
 * likely to have one sign as the other. This returns the share of all choices of signs whose sum is
 * at least the observed one.
 */
export function pValue({ baseline, candidate, margin }: Sample): number {
  let observed = 0;
  // The chance of each sum of the differences that get a plus sign.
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
