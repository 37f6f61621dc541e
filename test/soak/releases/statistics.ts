/** Tells a real difference between two releases from noise. */

/** The maximum probability that comparing two equal releases reports any regression. */
const FALSE_ALARMS = 0.01;

/**
 * The values of one measure for both releases. Values at the same position come from runs with the
 * same faults. Larger values are worse.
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
 * `pValue` rounds each difference to a multiple of `margin * RESOLUTION`. Sums of differences can
 * then serve as array indexes.
 */
const RESOLUTION = 0.1;

/**
 * Runs an exact, one-sided, paired permutation test. If the releases are equal, each difference
 * between them is as likely to be positive as negative. Returns the probability that the
 * differences, given random signs, add up to at least their observed sum.
 */
export function pValue({ baseline, candidate, margin }: Sample): number {
  let observed = 0;
  // Suppose each difference gets a random sign. `chances[n]` is then the probability that the
  // positive differences add up to n.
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
 * retested. The significance level is divided by that number (Bonferroni correction). The sample
 * must not contain the runs that raised the suspicion.
 */
export const isWorse = (sample: Sample, suspects: number): boolean =>
  looksWorse(sample) && pValue(sample) <= FALSE_ALARMS / suspects;

/**
 * Returns the smallest number of seeds with which `isWorse` can be true. With fewer, the result is
 * not significant even if the candidate is worse on every seed.
 */
export const leastPairs = (suspects: number): number =>
  Math.ceil(Math.log2(suspects / FALSE_ALARMS));
